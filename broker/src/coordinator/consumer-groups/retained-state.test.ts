import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertRejected, commitAt, ok, ShardFixture, topic, topicId } from './test/shard-fixture.ts'

const OLD = topic('orders', 1, 2)
const NEW = topic('orders', 2, 2)
const OLD_ID = topicId(1)

function offsetsOf({ shard, groupId }: ShardFixture): number[] {
  return ok(shard.offsets.fetch(groupId, null, null)).response.map(({ offset }) => offset)
}

function startQueue({ shard, groupId, nowMs }: ShardFixture, id: string): void {
  ok(shard.queues.resetProgress(groupId, id, new Map([[0, 4]]), nowMs))
}

test('offsets of a retained topic are hidden, survive a failover and return with the topic', () => {
  const fixture = new ShardFixture([OLD])
  ok(fixture.commit(null, commitAt(1, 0, 7)))
  ok(fixture.commitInTransaction(null, 0, commitAt(1, 1, 9)))
  fixture.setCatalog([], [OLD_ID])
  fixture.endTransaction(0, 'commit')
  fixture.failOver()
  fixture.dropUnknownTopics()
  assert.deepEqual([offsetsOf(fixture), fixture.describe().offsets, fixture.shard.positions()], [[], [], []])
  assert.equal(fixture.state, 'gone')
  fixture.setCatalog([OLD], [])
  assert.deepEqual(offsetsOf(fixture), [7, 9])
})

test('purging a retained topic removes its offsets, and not those of its successor', () => {
  const fixture = new ShardFixture([OLD])
  ok(fixture.commit(null, commitAt(1, 0, 7)))
  fixture.setCatalog([NEW], [OLD_ID])
  ok(fixture.commit(null, commitAt(2, 0, 3)))
  fixture.setCatalog([NEW], [])
  assert.deepEqual(offsetsOf(fixture), [3])
})

test('a member loses the partitions of a topic that returns under another name', () => {
  const fixture = new ShardFixture([OLD])
  fixture.join('a', ['orders'])
  fixture.setCatalog([topic('renamed', 1, 2)], [])
  assert.equal(fixture.describe().members[0]!.target.size, 0)
})

test('the id of a queue group whose queue is retained can be reused for a consumer group', () => {
  const fixture = new ShardFixture([OLD])
  startQueue(fixture, OLD_ID)
  fixture.setCatalog([NEW], [OLD_ID])
  assert.equal(fixture.shard.hasStartedOn(fixture.groupId, OLD_ID), true)
  ok(fixture.commit(null, commitAt(2, 0, 3)))
  assert.equal(fixture.shard.hasStartedOn(fixture.groupId, OLD_ID), false)
  assert.deepEqual(offsetsOf(fixture), [3])
})

test('the id of a consumer group whose topic is retained can be reused for a queue group', () => {
  const fixture = new ShardFixture([OLD])
  ok(fixture.commit(null, commitAt(1, 0, 7)))
  fixture.setCatalog([NEW], [OLD_ID])
  startQueue(fixture, topicId(2))
  fixture.setCatalog([NEW, topic('renamed', 1, 2)], [])
  assert.deepEqual(fixture.describe().offsets, [])
  assertRejected(fixture.commit(null, commitAt(1, 0, 8)), 'INCONSISTENT_GROUP_PROTOCOL')
})
