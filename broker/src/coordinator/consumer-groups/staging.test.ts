/** Tests transactional offset commits, one rule per test. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TRANSACTION_EPOCH_MAX } from '@stratalog/proto/records'
import { STAGED_TRANSACTIONS_MAX } from './group-limits.ts'
import type { MemberIdentity } from './group-types.ts'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicAssignment, topicId } from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 4)
const CLICKS = topic('clicks', 2, 2)

/** A group whose only member owns all partitions of `orders`. */
function withMember(): { fixture: ShardFixture; caller: MemberIdentity } {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  return { fixture, caller: { memberId: 'a', memberEpoch } }
}

function offsetOf({ shard }: ShardFixture, partition: number, id = 1): number {
  return ok(shard.offsets.fetch('g', null, topicAssignment(id, partition))).response[0]!.offset
}

/** The group's offsets or their errors, as returned to a client that requires stable offsets. */
function stable({ shard }: ShardFixture, ...partitions: number[]): (number | string)[] {
  const wanted = partitions.length === 0 ? null : topicAssignment(1, ...partitions)
  return ok(shard.offsets.fetch('g', null, wanted, true)).response.map(({ offset, error }) => error?.code ?? offset)
}

test('staged offsets are invisible until the transaction is committed', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commit(caller, commitAt(1, 0, 5)))
  const staged = ok(
    fixture.commitInTransaction(caller, 3, commitAt(1, 0, 10, { metadata: 'note' }), commitAt(1, 1, 20)),
  )
  assert.deepEqual(
    staged.response.map(({ offset, committedAtMs, error }) => [offset, committedAtMs, error]),
    [
      [10, -1, null],
      [20, -1, null],
    ],
  )
  assert.equal(staged.records.length, 1)
  assert.equal(offsetOf(fixture, 0), 5)
  assert.equal(offsetOf(fixture, 1), -1)
  fixture.advanceTime(10)
  const records = fixture.endTransaction(3, 'commit')
  assert.deepEqual(
    records.map(({ type }) => type),
    ['offset', 'offset', 'staged-offsets'],
  )
  const [committed] = ok(fixture.shard.offsets.fetch('g', null, topicAssignment(1, 0))).response
  assert.deepEqual(committed, {
    ...commitAt(1, 0, 10, { metadata: 'note' }),
    committedAtMs: fixture.nowMs,
    error: null,
  })
  assert.equal(offsetOf(fixture, 1), 20)
})

test('an abort discards staged offsets, and a group that has no other state', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 0, 10)))
  assert.deepEqual([fixture.shard.groupCount, fixture.state], [1, 'gone'], 'the group is kept, and not listed')
  fixture.endTransaction(0, 'abort')
  assert.equal(fixture.shard.groupCount, 0)
  assert.equal(fixture.shard.stateBytes, 0)
})

test('staged offsets are validated like regular commits', () => {
  const { fixture, caller } = withMember()
  assertRejected(fixture.commitInTransaction(null, 0, commitAt(1, 0, 1)), 'GROUP_NOT_EMPTY')
  assertRejected(
    fixture.commitInTransaction({ memberId: 'x', memberEpoch: 1 }, 0, commitAt(1, 0, 1)),
    'UNKNOWN_MEMBER_ID',
  )
  assertRejected(
    fixture.commitInTransaction({ ...caller, memberEpoch: caller.memberEpoch + 1 }, 0, commitAt(1, 0, 1)),
    'FENCED_MEMBER_EPOCH',
  )
  const large = { metadata: 'x'.repeat(4097) }
  const { response } = ok(
    fixture.commitInTransaction(
      caller,
      0,
      commitAt(2, 0, 1),
      commitAt(9, 0, 1),
      commitAt(1, 0, 1, large),
      commitAt(1, 0, -1),
      commitAt(1, 1, 4),
    ),
  )
  assert.deepEqual(
    response.map(({ error }) => error?.code ?? 'ok'),
    ['PARTITION_NOT_OWNED', 'UNKNOWN_TOPIC_OR_PARTITION', 'OFFSET_METADATA_TOO_LARGE', 'INVALID_REQUEST', 'ok'],
  )
  fixture.endTransaction(0, 'commit')
  assert.deepEqual(
    [0, 1].map((partition) => offsetOf(fixture, partition)),
    [-1, 4],
  )
})

test('the producer id and epoch of a transaction must be in range', () => {
  const { fixture, caller } = withMember()
  assertRejected(fixture.commitInTransaction(caller, -1, commitAt(1, 0, 1)), 'INVALID_REQUEST', /producer_epoch is -1/)
  assertRejected(fixture.commitInTransaction(caller, TRANSACTION_EPOCH_MAX + 1, commitAt(1, 0, 1)), 'INVALID_REQUEST')
  ok(fixture.commitInTransaction(caller, TRANSACTION_EPOCH_MAX, commitAt(1, 0, 1)))
  fixture.endTransaction(TRANSACTION_EPOCH_MAX, 'commit')
  assert.equal(offsetOf(fixture, 0), 1)
})

test('later offsets of a transaction replace earlier ones; a request that comes late does not', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10), commitAt(1, 1, 10)))
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 12), commitAt(1, 2, 3)))
  const { records, response } = ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10)))
  assert.deepEqual(records, [])
  assert.equal(response[0]!.offset, 12)
  fixture.endTransaction(0, 'commit')
  assert.deepEqual(
    [0, 1, 2].map((partition) => offsetOf(fixture, partition)),
    [12, 10, 3],
  )
})

test('the higher offset of a commit and a transaction wins, in either order', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10), commitAt(1, 1, 10)))
  ok(fixture.commit(caller, commitAt(1, 0, 15), commitAt(1, 1, 5)))
  assert.equal(offsetOf(fixture, 1), 5)
  fixture.endTransaction(0, 'commit')
  assert.deepEqual(
    [0, 1].map((partition) => offsetOf(fixture, partition)),
    [15, 10],
  )
  const { records, response } = ok(fixture.commitInTransaction(caller, 1, commitAt(1, 0, 14)))
  assert.deepEqual(records, [], 'an offset below the committed one is not staged')
  assert.equal(response[0]!.offset, 15)
})

test('an end marker leaves a later transaction open, and aborts an earlier one', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 4, commitAt(1, 0, 10)))
  ok(fixture.commitInTransaction(caller, 5, commitAt(1, 1, 20)))
  ok(fixture.commitInTransaction(caller, 6, commitAt(1, 2, 30)))
  assert.deepEqual(fixture.endTransaction(3, 'commit'), [])
  fixture.endTransaction(5, 'commit')
  assert.deepEqual(
    [0, 1, 2].map((partition) => offsetOf(fixture, partition)),
    [-1, 20, -1],
  )
  assert.deepEqual(fixture.endTransaction(5, 'commit'), [], 'a repeated end marker changes nothing')
  assert.deepEqual(fixture.endTransaction(4, 'abort'), [], 'a late end marker changes nothing')
  fixture.endTransaction(6, 'commit')
  assert.equal(offsetOf(fixture, 2), 30)
  assert.deepEqual(ok(fixture.shard.offsets.endStaged('nobody', 7, 1, 'commit', fixture.nowMs)).records, [])
})

test('an end marker of another producer changes nothing', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10)))
  assert.deepEqual(ok(fixture.shard.offsets.endStaged('g', 8, 1, 'commit', fixture.nowMs)).records, [])
  assert.deepEqual(stable(fixture, 0), ['UNSTABLE_OFFSET_COMMIT'])
})

test('a request of an earlier transaction is refused once a later one has staged offsets', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 5, commitAt(1, 0, 10)))
  assertRejected(fixture.commitInTransaction(caller, 4, commitAt(1, 1, 10)), 'PRODUCER_FENCED')
})

test('a stable fetch reports offsets that a transaction may still change', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commit(caller, commitAt(1, 0, 5), commitAt(1, 1, 5)))
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 1, 10), commitAt(1, 2, 10)))
  assert.deepEqual(stable(fixture, 0, 1, 2, 3), [5, 'UNSTABLE_OFFSET_COMMIT', 'UNSTABLE_OFFSET_COMMIT', -1])
  assert.deepEqual(stable(fixture), [5, 'UNSTABLE_OFFSET_COMMIT', 'UNSTABLE_OFFSET_COMMIT'])
  let changeCount = 0
  const stop = fixture.shard.offsets.onStagedEnd('g', () => changeCount++)
  ok(fixture.commitInTransaction(caller, 1, commitAt(1, 3, 10)))
  assert.equal(changeCount, 0)
  fixture.endTransaction(0, 'abort')
  assert.equal(changeCount, 1)
  assert.deepEqual(stable(fixture, 0, 1, 2, 3), [5, 5, -1, 'UNSTABLE_OFFSET_COMMIT'])
  stop()
  fixture.endTransaction(1, 'commit')
  assert.equal(changeCount, 1)
  assert.deepEqual(stable(fixture, 3), [10])
})

test('open transactions are listed with their age, and whether their member is gone', () => {
  const { fixture, caller } = withMember()
  const listed = () => fixture.shard.offsets.staged(fixture.nowMs).map(({ ageMs, isAbandoned }) => [ageMs, isAbandoned])
  assert.deepEqual(listed(), [])
  ok(fixture.commitInTransaction(caller, 2, commitAt(1, 0, 10)))
  fixture.advanceTime(2000)
  ok(fixture.commitInTransaction(caller, 2, commitAt(1, 0, 11), commitAt(1, 1, 11)))
  fixture.advanceTime(500)
  const open = { groupId: 'g', producerId: 7, producerEpoch: 2 }
  assert.deepEqual(fixture.shard.offsets.staged(fixture.nowMs), [{ ...open, ageMs: 2500, isAbandoned: false }])
  fixture.failOver()
  assert.deepEqual(listed(), [[2500, false]])
  fixture.leave('a')
  assert.deepEqual(listed(), [[2500, true]])
  fixture.failOver()
  assert.deepEqual(listed(), [[2500, true]])
  fixture.endTransaction(2, 'commit')
  assert.deepEqual(listed(), [])
  assert.equal(offsetOf(fixture, 0), 11)
  ok(fixture.commitInTransaction(null, 3, commitAt(1, 0, 20)))
  assert.deepEqual(listed(), [[0, false]], 'the liveness of a client outside the group is unknown')
})

test('a transaction is abandoned when its member times out or leaves temporarily', () => {
  const fixture = new ShardFixture([ORDERS])
  const isAbandoned = () => fixture.shard.offsets.staged(fixture.nowMs)[0]?.isAbandoned
  const { memberEpoch } = fixture.join('a', ['orders'], {}, 'instance')
  ok(fixture.commitInTransaction({ memberId: 'a', memberEpoch }, 0, commitAt(1, 0, 10)))
  fixture.advanceTime(44_999)
  assert.equal(isAbandoned(), false)
  fixture.advanceTime(1)
  assert.equal(isAbandoned(), true)
  fixture.endTransaction(0, 'abort')
  const again = fixture.join('b', ['orders'], {}, 'instance')
  ok(fixture.commitInTransaction({ memberId: 'b', memberEpoch: again.memberEpoch }, 1, commitAt(1, 0, 10)))
  fixture.leave('b', -2)
  assert.equal(isAbandoned(), true)
})

test('the log and its checkpoint keep staged offsets, also when only a part of an end was written', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10), commitAt(1, 1, 20)))
  fixture.failOver([...fixture.shard.checkpoint()])
  assert.deepEqual(stable(fixture, 0, 1), ['UNSTABLE_OFFSET_COMMIT', 'UNSTABLE_OFFSET_COMMIT'])
  const before = [...fixture.log]
  const records = fixture.endTransaction(0, 'commit')
  for (let written = 0; written < records.length; written++) {
    fixture.failOver([...before, ...records.slice(0, written)])
    assert.deepEqual(stable(fixture, 0, 1), ['UNSTABLE_OFFSET_COMMIT', 'UNSTABLE_OFFSET_COMMIT'])
    fixture.endTransaction(0, 'commit')
    assert.deepEqual(stable(fixture, 0, 1), [10, 20])
  }
})

test('a reset or deletion overrides staged offsets', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.commit(null, commitAt(1, 0, 5), commitAt(1, 1, 5)))
  ok(
    fixture.commitInTransaction(
      null,
      0,
      commitAt(1, 0, 10),
      commitAt(1, 1, 10),
      commitAt(1, 2, 10),
      commitAt(1, 3, 10),
    ),
  )
  ok(fixture.shard.offsets.reset('g', [commitAt(1, 0, 2)], fixture.nowMs))
  ok(fixture.shard.offsets.delete('g', topicAssignment(1, 1, 2), fixture.nowMs))
  fixture.shard.checkInvariants()
  assert.deepEqual(stable(fixture, 0, 1, 2, 3), [2, -1, -1, 'UNSTABLE_OFFSET_COMMIT'])
  fixture.endTransaction(0, 'commit')
  assert.deepEqual(stable(fixture, 0, 1, 2, 3), [2, -1, -1, 10])
})

test('staged offsets are deleted with their group or topic', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 0, 10), commitAt(2, 0, 10)))
  ok(fixture.commitInTransaction(null, 1, commitAt(1, 1, 10)))
  fixture.setTopics(CLICKS)
  assert.deepEqual(
    fixture.shard.offsets.staged(fixture.nowMs).map(({ producerEpoch }) => producerEpoch),
    [0],
  )
  ok(fixture.shard.deleteGroup('g', fixture.nowMs))
  assert.equal(fixture.shard.groupCount, 0)
  assert.deepEqual(fixture.endTransaction(0, 'commit'), [])
  assert.equal(offsetOf(fixture, 0, 2), -1)
})

test('staged offsets of a topic unknown to a new coordinator are kept until its metadata is current', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 0, 10), commitAt(2, 0, 10)))
  const { topics } = fixture
  fixture.topics = { ...topics, byId: new Map([...topics.byId].filter(([id]) => id === topicId(2))) }
  fixture.failOver()
  fixture.advanceTime(3_600_000)
  assert.equal(stable(fixture).length, 2)
  fixture.dropUnknownTopics()
  assert.equal(stable(fixture).length, 1)
})

test('a group does not expire while a transaction may commit offsets in it', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  ok(fixture.commit(null, commitAt(1, 0, 5)))
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 1, 10)))
  fixture.advanceTime(100_000)
  assert.equal(offsetOf(fixture, 0), 5)
  fixture.endTransaction(0, 'commit')
  fixture.advanceTime(99_999)
  assert.equal(offsetOf(fixture, 1), 10)
  fixture.advanceTime(1)
  assert.equal(fixture.shard.groupCount, 0)
})

test('the number and size of open transactions in a group are limited', () => {
  const fixture = new ShardFixture([topic('wide', 3, 2000)])
  const commits = Array.from({ length: 2000 }, (_, partition) =>
    commitAt(3, partition, 1, { metadata: 'x'.repeat(1000) }),
  )
  assertRejected(
    fixture.commitInTransaction(null, 0, ...commits),
    'INVALID_REQUEST',
    /take \d+ bytes; the limit is 1048576/,
  )
  assert.equal(fixture.shard.groupCount, 0)
  const stage = (producerId: number) => {
    const transaction = { producerId, producerEpoch: 0 }
    return fixture.shard.offsets.commit('g', null, [commitAt(3, 0, 1)], fixture.nowMs, transaction)
  }
  for (let producerId = 0; producerId < STAGED_TRANSACTIONS_MAX; producerId++) ok(stage(producerId))
  assertRejected(stage(STAGED_TRANSACTIONS_MAX), 'OVERLOADED', /10001 open transactions/)
  ok(stage(0))
  ok(fixture.shard.offsets.endStaged('g', 0, 1, 'abort', fixture.nowMs))
  ok(stage(STAGED_TRANSACTIONS_MAX))
})

test('a group with staged offsets cannot work on a queue', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 0, 10)))
  assertRejected(fixture.shard.queues.progress('g', topicId(1), 4), 'INCONSISTENT_GROUP_PROTOCOL')
})

test('a partition that is staged twice in one request has the later offset', () => {
  const { fixture, caller } = withMember()
  ok(fixture.commitInTransaction(caller, 0, commitAt(1, 0, 10), commitAt(1, 0, 11)))
  fixture.endTransaction(0, 'commit')
  assert.equal(offsetOf(fixture, 0), 11)
})
