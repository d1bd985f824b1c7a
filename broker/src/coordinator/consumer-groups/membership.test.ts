/** Tests joining, heartbeats, partition moves and leaving, one rule per test. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_ASSIGNMENT, partitionCount } from './assignment.ts'
import type { HeartbeatResponse } from './group-types.ts'
import { assertRejected, ok, ShardFixture, subscriptionTo, topic, topicAssignment } from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 4)

test('the first member receives all partitions in its join response', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch, assignment, heartbeatIntervalMs } = fixture.join('a', ['orders'])
  assert.deepEqual(assignment, topicAssignment(1, 0, 1, 2, 3))
  assert.ok(memberEpoch > 0)
  assert.equal(heartbeatIntervalMs, 3000)
  assert.equal(fixture.state, 'stable')
})

test('a heartbeat that changes nothing has no records and no assignment', () => {
  const fixture = new ShardFixture([ORDERS])
  const { memberEpoch } = fixture.join('a', ['orders'])
  const outcome = ok(fixture.heartbeat('a', { memberEpoch, owned: topicAssignment(1, 0, 1, 2, 3) }))
  assert.deepEqual(outcome.records, [])
  assert.deepEqual(outcome.response, { memberEpoch, heartbeatIntervalMs: 3000, assignment: null, holdMs: 3000 })
})

test('a partition moves when its owner has reported the release, and only then', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  const b = fixture.join('b', ['orders'])
  assert.deepEqual(b.assignment, EMPTY_ASSIGNMENT, 'no partition is released yet')
  assert.equal(b.heartbeatIntervalMs, 300, 'a waiting member gets a shorter heartbeat interval')

  const response = fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  assert.deepEqual(response.assignment, topicAssignment(1, 0, 1))
  assert.equal(fixture.heartbeatOk('b', b.memberEpoch, EMPTY_ASSIGNMENT).assignment, null)

  fixture.heartbeatOk('a', response.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  assert.equal(
    fixture.heartbeatOk('b', b.memberEpoch).assignment,
    null,
    'acknowledging the epoch does not release the partitions',
  )

  const outcome = ok(fixture.heartbeat('a', { memberEpoch: response.memberEpoch, owned: topicAssignment(1, 0, 1, 3) }))
  assert.deepEqual(outcome.wakes, ['b'], 'the member that waits for the partition is woken')
  const first = fixture.heartbeatOk('b', b.memberEpoch)
  assert.deepEqual(first.assignment, topicAssignment(1, 2), 'a released partition is reassigned immediately')
  fixture.heartbeatOk('a', response.memberEpoch, topicAssignment(1, 0, 1))
  assert.deepEqual(
    fixture.heartbeatOk('b', first.memberEpoch, topicAssignment(1, 2)).assignment,
    topicAssignment(1, 2, 3),
  )
  assert.equal(fixture.state, 'stable')
})

test('a release counts only with the epoch that requested it', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  fixture.join('b', ['orders'])
  fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  const late = fixture.heartbeatOk('a', a.memberEpoch, EMPTY_ASSIGNMENT)
  assert.deepEqual(late.assignment, topicAssignment(1, 0, 1), 'the assignment is resent')
  assert.deepEqual(fixture.describe().members[0]!.revoking, topicAssignment(1, 2, 3))
})

test('a late duplicate of a join request releases nothing', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  const b = fixture.join('b', ['orders'])
  fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  const { records } = ok(fixture.heartbeat('a', { subscription: subscriptionTo(['orders']), owned: EMPTY_ASSIGNMENT }))
  assert.deepEqual(records, [])
  assert.equal(fixture.heartbeatOk('b', b.memberEpoch).assignment, null)
})

test('a lost response is repeated', () => {
  const fixture = new ShardFixture([ORDERS])
  const lost = fixture.join('a', ['orders'])
  assert.deepEqual(fixture.join('a', ['orders']), lost, 'the join response is repeated')
  fixture.join('b', ['orders'])
  const response = fixture.heartbeatOk('a', lost.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
  assert.deepEqual(
    fixture.heartbeatOk('a', lost.memberEpoch, topicAssignment(1, 0, 1, 2, 3)),
    response,
    'the response that revokes partitions is repeated',
  )
  assert.deepEqual(fixture.heartbeatOk('a', lost.memberEpoch), response)
})

test('a lost response is repeated when its request changed the subscription', () => {
  const fixture = new ShardFixture([ORDERS, topic('clicks', 2, 2)])
  const a = fixture.join('a', ['orders'])
  const request = {
    memberEpoch: a.memberEpoch,
    subscription: subscriptionTo(['clicks']),
    owned: topicAssignment(1, 0, 1, 2, 3),
  }
  const response = ok(fixture.heartbeat('a', request)).response
  assert.deepEqual(ok(fixture.heartbeat('a', request)).response, response)
})

test('members that a rebalance does not touch keep their epoch and write nothing', () => {
  const fixture = new ShardFixture([ORDERS, topic('clicks', 2, 2)])
  const a = fixture.join('a', ['orders'])
  fixture.join('b', ['clicks'])
  fixture.join('c', ['clicks'])
  const outcome = ok(fixture.heartbeat('a', { memberEpoch: a.memberEpoch }))
  assert.equal(outcome.response.memberEpoch, a.memberEpoch)
  assert.deepEqual(outcome.records, [])
})

test('a member that leaves frees its partitions, and leaving is idempotent', () => {
  const fixture = new ShardFixture([ORDERS])
  const members = new Map([['a', fixture.join('a', ['orders'])]])
  members.set('b', fixture.join('b', ['orders']))
  fixture.heartbeatUntilStable(members)
  assert.deepEqual(fixture.leave('a').wakes, ['b'])
  assert.deepEqual(fixture.heartbeatOk('b', members.get('b')!.memberEpoch).assignment, topicAssignment(1, 0, 1, 2, 3))
  assert.deepEqual(fixture.leave('a').records, [])
  assert.equal(fixture.leave('a').response.memberEpoch, -1)
})

test('unknown members and wrong epochs are refused', () => {
  const fixture = new ShardFixture([ORDERS])
  assertRejected(fixture.heartbeat('a', { memberEpoch: 3 }), 'UNKNOWN_MEMBER_ID')
  const a = fixture.join('a', ['orders'])
  assertRejected(fixture.heartbeat('b', { memberEpoch: 3 }), 'UNKNOWN_MEMBER_ID')
  assertRejected(fixture.heartbeat('a', { memberEpoch: a.memberEpoch + 1 }), 'FENCED_MEMBER_EPOCH', /sent epoch/)
  assertRejected(fixture.heartbeat('a', { memberEpoch: -3 }), 'INVALID_REQUEST', /member_epoch is -3/)
  assertRejected(fixture.heartbeat('a', { memberEpoch: 1.5 }), 'INVALID_REQUEST')
})

test('an epoch two changes old is refused', () => {
  const fixture = new ShardFixture([ORDERS])
  const members = new Map([['a', fixture.join('a', ['orders'])]])
  const { memberEpoch } = members.get('a')!
  members.set('b', fixture.join('b', ['orders']))
  fixture.heartbeatUntilStable(members)
  fixture.leave('b')
  fixture.heartbeatOk('a', members.get('a')!.memberEpoch)
  assertRejected(fixture.heartbeat('a', { memberEpoch }), 'FENCED_MEMBER_EPOCH')
})

test('a member without heartbeats is removed at its session timeout, and not before', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'], { sessionTimeoutMs: 10_000 })
  assert.equal(fixture.shard.nextDeadlineMs(), fixture.nowMs + 10_000)
  assert.deepEqual(fixture.advanceTime(9_999), [])
  fixture.heartbeatOk('a', a.memberEpoch)
  assert.deepEqual(fixture.advanceTime(9_999), [])
  const [change] = fixture.advanceTime(1)
  assert.match(change!.events.join(), /a of group g was removed: it sent no heartbeat for 10000 ms/)
  assertRejected(fixture.heartbeat('a', { memberEpoch: a.memberEpoch }), 'UNKNOWN_MEMBER_ID')
  assert.equal(fixture.state, 'empty')
})

test('a member that never acknowledges a revocation is removed at its rebalance timeout', () => {
  const fixture = new ShardFixture([ORDERS])
  let a = fixture.join('a', ['orders'], { rebalanceTimeoutMs: 20_000 })
  const b = fixture.join('b', ['orders'])
  a = fixture.heartbeatOk('a', a.memberEpoch)
  const beatBoth = (): void => {
    fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1, 2, 3))
    fixture.heartbeatOk('b', b.memberEpoch)
  }
  for (let second = 0; second < 19; second++) {
    assert.deepEqual(fixture.advanceTime(1000), [])
    beatBoth()
  }
  const [change] = fixture.advanceTime(1000)
  assert.match(change!.events.join(), /a of group g was removed: it did not release its partitions within 20000 ms/)
  assert.deepEqual(change!.wakes, ['a', 'b'], 'the removed member is woken too, to receive an error')
  assert.deepEqual(fixture.heartbeatOk('b', b.memberEpoch).assignment, topicAssignment(1, 0, 1, 2, 3))
  assertRejected(fixture.heartbeat('a', { memberEpoch: a.memberEpoch }), 'UNKNOWN_MEMBER_ID')
})

test('a static member keeps its partitions while it is away, and its successor gets them', () => {
  const fixture = new ShardFixture([ORDERS])
  const members = new Map([['a1', fixture.join('a1', ['orders'], {}, 'inst-a')]])
  members.set('b1', fixture.join('b1', ['orders'], {}, 'inst-b'))
  fixture.heartbeatUntilStable(members)
  const before = members.get('a1')!.assignment
  const { memberEpoch } = members.get('a1')!

  fixture.leave('a1', -2)
  assert.deepEqual(fixture.leave('a1', -2).records, [], 'leaving is idempotent')
  assert.equal(fixture.heartbeatOk('b1', members.get('b1')!.memberEpoch).assignment, null, 'nothing moves')
  assertRejected(fixture.heartbeat('a1', { memberEpoch }), 'FENCED_MEMBER_EPOCH')

  const back = fixture.join('a2', ['orders'], {}, 'inst-a')
  assert.deepEqual(back.assignment, before)
  assert.equal(fixture.heartbeatOk('b1', members.get('b1')!.memberEpoch).assignment, null)
  assertRejected(fixture.heartbeat('a1', { memberEpoch }), 'UNKNOWN_MEMBER_ID')
  assert.equal(fixture.state, 'stable')
})

test('the same static member may rejoin, even twice', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'], {}, 'inst-a')
  fixture.leave('a', -2)
  const back = fixture.join('a', ['orders'], {}, 'inst-a')
  assert.deepEqual(back.assignment, topicAssignment(1, 0, 1, 2, 3))
  assert.deepEqual(fixture.join('a', ['orders'], {}, 'inst-a'), back)
})

test('a static member that does not rejoin within its session timeout is removed', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'], { sessionTimeoutMs: 10_000 }, 'inst-a')
  fixture.leave('a', -2)
  assert.deepEqual(fixture.advanceTime(9_999), [])
  assert.equal(fixture.advanceTime(1).length, 1)
  assert.equal(fixture.state, 'empty')
})

test('an instance id is free once its member is away or has missed its heartbeats', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'], {}, 'inst')
  const request = { subscription: subscriptionTo(['orders']), instanceId: 'inst' }
  assertRejected(fixture.heartbeat('b', request), 'UNRELEASED_INSTANCE_ID', /inst is in use by member a/)
  fixture.advanceTime(8_999)
  assertRejected(fixture.heartbeat('b', request), 'UNRELEASED_INSTANCE_ID')
  fixture.advanceTime(1)
  assert.deepEqual(ok(fixture.heartbeat('b', request)).response.assignment, topicAssignment(1, 0, 1, 2, 3))
})

test('only a static member may leave temporarily', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'])
  assertRejected(fixture.heartbeat('a', { memberEpoch: -2 }), 'INVALID_REQUEST', /no instance id/)
})

test('a late duplicate of an old subscription does not replace a new one', () => {
  const fixture = new ShardFixture([ORDERS, topic('clicks', 2, 2)])
  const a = fixture.join('a', ['orders'])
  const old = { memberEpoch: a.memberEpoch, subscription: subscriptionTo(['orders']) }
  const response = ok(
    fixture.heartbeat('a', { memberEpoch: a.memberEpoch, subscription: subscriptionTo(['clicks']) }),
  ).response
  const late = ok(fixture.heartbeat('a', old))
  assert.deepEqual(late.records, [])
  assert.deepEqual(late.response, response)
})

test('a change of the client id alone changes the epoch and moves nothing', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  const subscription = subscriptionTo(['orders'], { clientId: 'renamed' })
  const { records } = ok(fixture.heartbeat('a', { memberEpoch: a.memberEpoch, subscription }))
  assert.deepEqual(
    records.map(({ type }) => type),
    ['member', 'current'],
  )
})

test('the group size limit is enforced', () => {
  const fixture = new ShardFixture([ORDERS], { groupSizeMax: 2 })
  fixture.join('a', ['orders'])
  fixture.join('b', ['orders'])
  assertRejected(
    fixture.heartbeat('c', { subscription: subscriptionTo(['orders']) }),
    'GROUP_MAX_SIZE_REACHED',
    /has 2 members/,
  )
})

test('idle members receive partitions when more are added', () => {
  const fixture = new ShardFixture([topic('orders', 1, 1)])
  const a = fixture.join('a', ['orders'])
  const b = fixture.join('b', ['orders'])
  assert.equal(fixture.state, 'stable')
  const [change] = fixture.setTopics(topic('orders', 1, 2))
  assert.deepEqual(change!.wakes, ['b'])
  assert.deepEqual(fixture.heartbeatOk('b', b.memberEpoch).assignment, topicAssignment(1, 1))
  assert.equal(fixture.heartbeatOk('a', a.memberEpoch).assignment, null)
})

test('fifty members that join one after another end with equal shares', () => {
  const fixture = new ShardFixture([topic('orders', 1, 3000)])
  const members = new Map<string, HeartbeatResponse>()
  for (let i = 0; i < 50; i++) members.set(`m-${i}`, fixture.join(`m-${i}`, ['orders']))
  fixture.heartbeatUntilStable(members)
  for (const { assignment } of members.values()) assert.equal(partitionCount(assignment!), 60)
})

test('the heartbeat interval is at most a third of the session timeout', () => {
  const fixture = new ShardFixture([ORDERS])
  const joined = fixture.join('a', ['orders'], { sessionTimeoutMs: 1200 })
  assert.equal(joined.heartbeatIntervalMs, 400)
})
