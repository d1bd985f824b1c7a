/** Tests how a queue group's records store jobs that transactions have staged. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { QueueRecord } from './group-records.ts'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicId } from './test/shard-fixture.ts'

const [EMAILS, BILLS] = [topic('emails', 1, 2), topic('bills', 2, 1)]
const FIRST = { producerId: 7, producerEpoch: 0 }

class QueueFixture extends ShardFixture {
  constructor() {
    super([EMAILS, BILLS])
    this.save(1)
    this.save(2)
  }

  /** Stages jobs of partition 0. */
  save(topicNumber: number, producerEpoch = 0, ...offsets: number[]): void {
    const place = { groupId: 'g', topicId: topicId(topicNumber), partition: 0 }
    const end: QueueRecord = { type: 'queue-end', ...place, value: { endOffset: 100 } }
    const jobs = [{ topicId: place.topicId, partition: 0, offsets, stagedAtMs: this.nowMs }]
    const staged = offsets.length === 0 ? [] : [{ transaction: { ...FIRST, producerEpoch }, jobs }]
    const { records } = ok(this.shard.queues.save('g', [end], this.nowMs, staged))
    this.log.push(...records)
    this.shard.checkInvariants()
  }

  staged(topicNumber: number): readonly (readonly [epoch: number, ...offsets: number[]])[] {
    return this.shard.queues.staged.ofTopic('g', topicId(topicNumber)).map(({ transaction, jobs }) => {
      return [transaction.producerEpoch, ...jobs.flatMap(({ offsets }) => offsets)]
    })
  }
}

test('a transaction stages jobs of several queues, and they survive a failover', () => {
  const fixture = new QueueFixture()
  fixture.save(1, 0, 5)
  fixture.save(2, 0, 9)
  fixture.save(1, 0, 5, 3)
  fixture.save(1, 1, 8)
  const check = (): void => {
    assert.deepEqual(fixture.staged(1), [
      [0, 3, 5],
      [1, 8],
    ])
    assert.deepEqual(fixture.staged(2), [[0, 9]])
    assert.deepEqual(fixture.shard.queues.staged.topicIds('g', 7, 1), [topicId(1), topicId(2)])
    assert.deepEqual(fixture.shard.queues.staged.topicIds('g', 7, 0), [])
  }
  check()
  fixture.failOver()
  check()
  fixture.endTransaction(0, 'commit')
  assert.deepEqual([fixture.staged(1), fixture.staged(2)], [[[1, 8]], []])
})

test('old transactions are listed for a query, and abandoned ones immediately', () => {
  const fixture = new QueueFixture()
  fixture.save(1, 0, 5)
  fixture.nowMs += 300
  const outcomeQueries = () =>
    fixture.shard.offsets.staged(fixture.nowMs).map(({ ageMs, isAbandoned }) => [ageMs, isAbandoned])
  assert.deepEqual(outcomeQueries(), [[300, false]])
  fixture.shard.queues.staged.abandon('g', FIRST)
  assert.deepEqual(outcomeQueries(), [[300, true]])
  fixture.endTransaction(0, 'abort')
  fixture.save(1, 0, 5)
  assert.deepEqual(outcomeQueries(), [[0, false]])
})

test('jobs of a deleted topic, and of a queue that the group restarts, are not staged any more', () => {
  const fixture = new QueueFixture()
  fixture.save(1, 0, 5)
  fixture.save(2, 0, 9)
  ok(fixture.shard.queues.resetProgress('g', topicId(1), null, fixture.nowMs))
  assert.deepEqual([fixture.staged(1), fixture.staged(2)], [[], [[0, 9]]])
  fixture.setTopics(EMAILS)
  assert.deepEqual(fixture.shard.offsets.staged(fixture.nowMs), [])
})

test('nothing is staged by a fenced producer epoch', () => {
  const fixture = new QueueFixture()
  fixture.save(1, 4, 5)
  const check = (producerEpoch: number) => fixture.shard.queues.staged.check('g', { producerId: 7, producerEpoch })
  assert.equal(check(4), null)
  assertRejected(check(3), 'PRODUCER_FENCED')
  assertRejected(check(-1), 'INVALID_REQUEST', /producer_epoch/)
})

test('a group with staged jobs commits no offsets', () => {
  const fixture = new QueueFixture()
  fixture.save(1, 0, 5)
  assertRejected(fixture.commitInTransaction(null, 0, commitAt(2, 0, 1)), 'INCONSISTENT_GROUP_PROTOCOL')
  ok(fixture.shard.queues.progress('g', topicId(1), 2))
})
