/** Tests committed offsets, one rule per test. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { assignmentOf } from './assignment.ts'
import type { CommittedOffset, Result } from './group-types.ts'
import {
  assertRejected,
  commitAt,
  ok,
  ShardFixture,
  subscriptionTo,
  topic,
  topicAssignment,
  topicId,
} from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 4)
const CLICKS = topic('clicks', 2, 2)

function offsetOf(fixture: ShardFixture, id: number, partition: number): number {
  return ok(fixture.shard.offsets.fetch('g', null, topicAssignment(id, partition))).response[0]!.offset
}

/** The error of the only partition. */
function partitionError(result: Result<readonly CommittedOffset[]>): string | undefined {
  return ok(result).response[0]!.error?.code
}

test('a member commits offsets of its partitions, with metadata and leader epoch', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  const caller = { memberId: 'a', memberEpoch }
  const { records, response } = ok(fixture.commit(caller, commitAt(1, 2, 10, { leaderEpoch: 7, metadata: 'note' })))
  assert.equal(records.length, 1)
  assert.deepEqual(response, [
    {
      topicId: topicId(1),
      partition: 2,
      offset: 10,
      leaderEpoch: 7,
      metadata: 'note',
      committedAtMs: fixture.nowMs,
      error: null,
    },
  ])
  assert.deepEqual(ok(fixture.shard.offsets.fetch('g', caller, null)).response, response)
})

test('commits are fenced by member and epoch', () => {
  const fixture = new ShardFixture([ORDERS])
  const first = fixture.join('a', ['orders'])
  assertRejected(fixture.commit({ memberId: 'x', memberEpoch: 1 }, commitAt(1, 0, 1)), 'UNKNOWN_MEMBER_ID')
  fixture.join('b', ['orders'])
  const second = fixture.heartbeatOk('a', first.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  assertRejected(
    fixture.commit({ memberId: 'a', memberEpoch: first.memberEpoch }, commitAt(1, 0, 1)),
    'STALE_MEMBER_EPOCH',
  )
  assertRejected(
    fixture.commit({ memberId: 'a', memberEpoch: second.memberEpoch + 1 }, commitAt(1, 0, 1)),
    'FENCED_MEMBER_EPOCH',
  )
  assertRejected(fixture.commit({ memberId: 'a', memberEpoch: 0 }, commitAt(1, 0, 1)), 'FENCED_MEMBER_EPOCH')
  assertRejected(fixture.shard.offsets.fetch('g', { memberId: 'x', memberEpoch: 1 }, null), 'UNKNOWN_MEMBER_ID')
  assertRejected(
    fixture.shard.offsets.fetch('g', { memberId: 'a', memberEpoch: first.memberEpoch }, null),
    'STALE_MEMBER_EPOCH',
  )
})

test('a member that was removed cannot commit, nor one that is away', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'], {}, 'inst')
  fixture.leave('a', -2)
  assertRejected(
    fixture.commit({ memberId: 'a', memberEpoch: a.memberEpoch }, commitAt(1, 0, 1)),
    'FENCED_MEMBER_EPOCH',
  )
  fixture.advanceTime(45_000)
  assertRejected(fixture.commit({ memberId: 'a', memberEpoch: a.memberEpoch }, commitAt(1, 0, 1)), 'UNKNOWN_MEMBER_ID')
})

test('offsets of a revoked partition can be committed until it is released, and not afterwards', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  fixture.join('b', ['orders'])
  const { memberEpoch } = fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  const caller = { memberId: 'a', memberEpoch }
  assert.equal(partitionError(fixture.commit(caller, commitAt(1, 3, 5))), undefined)
  fixture.heartbeatOk('a', memberEpoch, topicAssignment(1, 0, 1, 2))
  assert.equal(partitionError(fixture.commit(caller, commitAt(1, 3, 6))), 'PARTITION_NOT_OWNED')
  assert.equal(partitionError(fixture.commit(caller, commitAt(1, 2, 6))), undefined)
  assert.equal(offsetOf(fixture, 1, 3), 5)
})

test('one bad partition does not stop the others', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  const caller = { memberId: 'a', memberEpoch }
  const { response, records } = ok(
    fixture.commit(
      caller,
      commitAt(2, 0, 1),
      commitAt(9, 0, 1),
      commitAt(1, 4, 1),
      commitAt(1, -1, 1),
      commitAt(1, 0, -1),
      commitAt(1, 0, 2 ** 53),
      commitAt(1, 0, 1, { leaderEpoch: -2 }),
      commitAt(1, 0, 1, { metadata: 'é'.repeat(4097) }),
      commitAt(1, 0, 1, { metadata: 'é'.repeat(4096) }),
    ),
  )
  assert.deepEqual(
    response.map(({ error }) => error?.code ?? 'ok'),
    [
      'PARTITION_NOT_OWNED',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'OFFSET_METADATA_TOO_LARGE',
      'ok',
    ],
  )
  assert.equal(records.length, 1)
})

test('a lower commit does not move the offset back, and returns the current one', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  const caller = { memberId: 'a', memberEpoch }
  fixture.commit(caller, commitAt(1, 0, 10, { leaderEpoch: 5 }))
  const { records, response } = ok(fixture.commit(caller, commitAt(1, 0, 9, { leaderEpoch: 5 })))
  assert.deepEqual(records, [])
  assert.equal(response[0]!.offset, 10)
  assert.equal(response[0]!.error, null)
  assert.deepEqual(
    ok(fixture.commit(caller, commitAt(1, 0, 10, { leaderEpoch: 5 }))).records,
    [],
    'a repeated commit writes no record',
  )
})

test('a commit with a higher leader epoch may move the offset back', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  const caller = { memberId: 'a', memberEpoch }
  fixture.commit(caller, commitAt(1, 0, 10, { leaderEpoch: 5 }))
  fixture.commit(caller, commitAt(1, 0, 3, { leaderEpoch: 6 }))
  assert.equal(offsetOf(fixture, 1, 0), 3)
})

test('a non-member can commit only while the group is empty', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.commit(null, commitAt(1, 0, 3)))
  assert.equal(fixture.state, 'empty')
  fixture.join('a', ['orders'])
  assertRejected(fixture.commit(null, commitAt(1, 0, 4)), 'GROUP_NOT_EMPTY')
  assertRejected(fixture.shard.offsets.reset('g', [commitAt(1, 0, 0)], fixture.nowMs), 'GROUP_NOT_EMPTY')
  assertRejected(fixture.shard.deleteGroup('g', fixture.nowMs), 'GROUP_NOT_EMPTY')
  assert.equal(fixture.shard.offsets.checkResettable('g')?.code, 'GROUP_NOT_EMPTY')
  fixture.leave('a')
  assert.equal(fixture.shard.offsets.checkResettable('g'), null)
  assert.equal(offsetOf(fixture, 1, 0), 3)
})

test('a reset may set any offset, and may create a group', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.shard.offsets.reset('g', [commitAt(1, 0, 100)], fixture.nowMs))
  ok(fixture.shard.offsets.reset('g', [commitAt(1, 0, 5), commitAt(1, 9, 5)], fixture.nowMs))
  assert.equal(offsetOf(fixture, 1, 0), 5)
  assert.equal(fixture.shard.groupCount, 1)
})

test('an offset that was never committed is -1, also for an unknown group', () => {
  const fixture = new ShardFixture([ORDERS])
  assert.equal(offsetOf(fixture, 1, 0), -1)
  assert.deepEqual(ok(fixture.shard.offsets.fetch('g', null, null)).response, [])
  assertRejected(fixture.shard.offsets.fetch('x'.repeat(32_768), null, null), 'INVALID_GROUP_ID')
  assert.equal(fixture.shard.groupCount, 0)
})

test('offsets of a topic that is subscribed to are not deleted; others are', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  assertRejected(fixture.shard.offsets.delete('g', topicAssignment(1, 0), fixture.nowMs), 'GROUP_ID_NOT_FOUND')
  ok(fixture.commit(null, commitAt(1, 0, 3), commitAt(2, 0, 4)))
  fixture.join('a', ['orders'])
  const set = assignmentOf([
    [topicId(1), [0]],
    [topicId(2), [0, 1]],
  ])
  const { response, records } = ok(fixture.shard.offsets.delete('g', set, fixture.nowMs))
  assert.deepEqual(
    response.map(({ error, offset }) => error?.code ?? offset),
    ['GROUP_SUBSCRIBED_TO_TOPIC', -1, -1],
  )
  assert.equal(records.length, 1)
  assert.equal(offsetOf(fixture, 2, 0), -1)
  assert.equal(offsetOf(fixture, 1, 0), 3)
})

test('a group is deleted with its offsets', () => {
  const fixture = new ShardFixture([ORDERS])
  assertRejected(fixture.shard.deleteGroup('g', fixture.nowMs), 'GROUP_ID_NOT_FOUND')
  ok(fixture.commit(null, commitAt(1, 0, 3), commitAt(1, 1, 4)))
  fixture.join('a', ['orders'])
  fixture.leave('a')
  const { records } = ok(fixture.shard.deleteGroup('g', fixture.nowMs))
  assert.equal(records.filter(({ value }) => value === null).length, 3)
  assert.equal(fixture.shard.groupCount, 0)
  assert.equal(fixture.shard.stateBytes, 0)
  assert.equal(offsetOf(fixture, 1, 0), -1)
})

test('offsets expire when the group has been empty for the retention, and the group with them', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  const { memberEpoch } = fixture.join('a', ['orders'])
  ok(fixture.commit({ memberId: 'a', memberEpoch }, commitAt(1, 0, 3)))
  fixture.advanceTime(44_000)
  fixture.heartbeatOk('a', memberEpoch)
  fixture.advanceTime(40_000)
  fixture.leave('a')
  fixture.advanceTime(99_999)
  assert.equal(offsetOf(fixture, 1, 0), 3)
  fixture.advanceTime(1)
  assert.equal(offsetOf(fixture, 1, 0), -1)
  assert.equal(fixture.shard.groupCount, 0)
})

test('the expiry time survives a failover, and a member suspends expiry', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  const { memberEpoch } = fixture.join('a', ['orders'])
  ok(fixture.commit({ memberId: 'a', memberEpoch }, commitAt(1, 0, 3)))
  fixture.leave('a')
  fixture.advanceTime(60_000)
  fixture.failOver()
  fixture.advanceTime(39_999)
  assert.equal(offsetOf(fixture, 1, 0), 3)
  const b = fixture.join('b', ['orders'])
  fixture.advanceTime(30_000)
  fixture.heartbeatOk('b', b.memberEpoch)
  fixture.advanceTime(30_000)
  assert.equal(offsetOf(fixture, 1, 0), 3)
})

test('a retention that ends during a downtime begins again, once', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  ok(fixture.commit(null, commitAt(1, 0, 3)))
  fixture.nowMs += 500_000
  fixture.failOver()
  fixture.advanceTime(60_000)
  fixture.failOver()
  fixture.advanceTime(39_999)
  assert.equal(offsetOf(fixture, 1, 0), 3)
  fixture.advanceTime(1)
  assert.equal(fixture.shard.groupCount, 0)
})

test('so does one that ends just before or after the start', () => {
  for (const downtimeMs of [95_000, 101_000]) {
    const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
    ok(fixture.commit(null, commitAt(1, 0, 3)))
    fixture.nowMs += downtimeMs
    fixture.failOver()
    fixture.advanceTime(99_999)
    assert.equal(offsetOf(fixture, 1, 0), 3)
  }
})

test('offsets committed by non-members expire individually, and a repeated commit renews them', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  ok(fixture.commit(null, commitAt(1, 0, 3), commitAt(1, 1, 3)))
  fixture.advanceTime(50_000)
  ok(fixture.commit(null, commitAt(1, 1, 3)))
  fixture.advanceTime(50_000)
  assert.equal(offsetOf(fixture, 1, 0), -1)
  assert.equal(offsetOf(fixture, 1, 1), 3)
  fixture.advanceTime(50_000)
  assert.equal(fixture.shard.groupCount, 0)
  assert.equal(fixture.shard.nextDeadlineMs(), null)
})

test('offsets are stored with the date, and expire by the expiry time', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  const passTime = (dateMs: number, expiryMs: number, ms: number): void => {
    fixture.shard.setDateOffsets({ dateMs, expiryMs })
    fixture.shard.nextDeadlineMs()
    fixture.advanceTime(ms)
  }
  passTime(500_000, 0, 1)
  assert.equal(ok(fixture.commit(null, commitAt(1, 0, 3))).response[0]!.committedAtMs, fixture.nowMs + 500_000)
  passTime(900_000, 0, 100_000)
  assert.equal(offsetOf(fixture, 1, 0), 3)
  passTime(900_000, 900_000, 1)
  assert.equal(offsetOf(fixture, 1, 0), -1)
})

test('a changed retention applies to existing offsets', () => {
  const fixture = new ShardFixture([ORDERS], { offsetsRetentionMs: 100_000 })
  ok(fixture.commit(null, commitAt(1, 0, 3)))
  Object.assign(fixture.config, { offsetsRetentionMs: 200_000 })
  fixture.shard.nextDeadlineMs()
  fixture.advanceTime(100_000)
  assert.equal(fixture.shard.groupCount, 1)
  Object.assign(fixture.config, { offsetsRetentionMs: 110_000 })
  assert.equal(fixture.shard.nextDeadlineMs(), fixture.nowMs + 10_000)
  fixture.advanceTime(10_000)
  assert.equal(fixture.shard.groupCount, 0)
})

test('offsets of a topic that is deleted are dropped, in all groups', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  ok(fixture.commit(null, commitAt(1, 0, 3), commitAt(2, 0, 4)))
  const [change] = fixture.setTopics(CLICKS)
  assert.equal(change!.records.length, 1)
  assert.equal(offsetOf(fixture, 1, 0), -1)
  assert.equal(offsetOf(fixture, 2, 0), 4)
})

test('offsets of a topic that a new coordinator does not know are kept until its metadata is current', () => {
  const fixture = new ShardFixture([ORDERS, CLICKS])
  ok(fixture.commit(null, commitAt(1, 0, 3), commitAt(2, 0, 4)))
  const full = fixture.topics
  fixture.topics = { ...full, byId: new Map([...full.byId].filter(([id]) => id === topicId(2))) }
  fixture.failOver()
  fixture.advanceTime(3_600_000)
  assert.equal(offsetOf(fixture, 1, 0), 3)
  fixture.dropUnknownTopics()
  assert.equal(offsetOf(fixture, 1, 0), -1)
  assert.equal(offsetOf(fixture, 2, 0), 4)
})

test('group, member and instance ids are accepted at their length limit and rejected above it', () => {
  const fixture = new ShardFixture([ORDERS])
  const request = { subscription: subscriptionTo(['orders']) }
  const longest = 'x'.repeat(32_767)
  assert.ok(
    !(fixture.heartbeat(longest, { ...request, instanceId: longest, groupId: longest }) instanceof StratalogError),
  )
  assertRejected(
    fixture.heartbeat('a', { ...request, groupId: `${longest}x` }),
    'INVALID_GROUP_ID',
    /32768 bytes; the limit is 32767/,
  )
  assertRejected(fixture.heartbeat('a', { ...request, groupId: '' }), 'INVALID_GROUP_ID')
  assertRejected(fixture.heartbeat('a', { ...request, groupId: 'a\ud800' }), 'INVALID_GROUP_ID', /not valid Unicode/)
  assertRejected(fixture.heartbeat(`${longest}x`, request), 'INVALID_REQUEST', /member_id/)
  assertRejected(fixture.heartbeat('', request), 'INVALID_REQUEST', /member_id/)
  assertRejected(fixture.heartbeat('a', { ...request, instanceId: `${longest}x` }), 'INVALID_REQUEST', /instance_id/)
})

test('a group gets offset 0 in added partitions, also if it had no coordinator at that time', () => {
  const fixture = new ShardFixture([ORDERS])
  ok(fixture.commit(null, commitAt(1, 0, 10)))
  const offsets = (): number[] => [0, 3, 4, 5].map((partition) => offsetOf(fixture, 1, partition))
  fixture.failOver()
  assert.deepEqual(offsets(), [10, -1, -1, -1])
  const before = [...fixture.log]
  fixture.setTopics(topic('orders', 1, 6))
  assert.deepEqual(offsets(), [10, -1, 0, 0])
  fixture.failOver(before)
  assert.deepEqual(offsets(), [10, -1, 0, 0])
})
