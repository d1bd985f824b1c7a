/** Tests groups with members of both protocols: the group converts while running, and no partition has two readers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Assignment, EMPTY_ASSIGNMENT } from '../consumer-groups/assignment.ts'
import { assertRejected, ok, topicAssignment } from '../consumer-groups/test/shard-fixture.ts'
import type { SyncResponse } from './classic-types.ts'
import { writeAssignment } from './consumer-protocol.ts'
import {
  ClassicFixture,
  codeOf,
  consumerJoinFields,
  expectJoined,
  partitionsOf,
  protocols,
  type Reply,
  TOPICS,
} from './test/classic-fixture.ts'

/** A classic member that reads all four partitions of `orders`. */
function withClassicMember(): { group: ClassicFixture; memberId: string; generation: number } {
  const group = new ClassicFixture()
  const { memberId, generation } = expectJoined(group.join('', consumerJoinFields()))
  group.sync(memberId, generation, { [memberId]: writeAssignment(topicAssignment(1, 0, 1, 2, 3), 1, TOPICS) })
  return { group, memberId, generation }
}

/**
 * Rejoins the member and fetches its assignment.
 * @param owned the partitions that it keeps meanwhile.
 */
function rejoin(
  group: ClassicFixture,
  memberId: string,
  owned?: Assignment,
): { generation: number; read: readonly number[] } {
  const { generation } = expectJoined(group.join(memberId, consumerJoinFields(owned)))
  const synced: Reply<SyncResponse> = group.sync(memberId, generation)
  return { generation, read: partitionsOf(synced) }
}

test('a consumer that joins a classic group converts it to server-side assignment, and the classic member rejoins', () => {
  const { group, memberId, generation } = withClassicMember()
  const joined = ok(group.consumerHeartbeat('new')).response
  assert.equal(joined.assignment?.size, 0, 'no partition is released yet')
  assert.equal(group.commit(memberId, generation), null, 'it still commits what it has read')
  assert.equal(group.heartbeat(memberId, generation), 'REBALANCE_IN_PROGRESS')
  const next = rejoin(group, memberId)
  assert.equal(next.read.length, 2)
  assert.equal(group.heartbeat(memberId, next.generation), null)
  assert.equal(group.heartbeat(memberId, generation), 'ILLEGAL_GENERATION')
  const taken = ok(group.consumerHeartbeat('new', joined.memberEpoch)).response.assignment
  assert.deepEqual([...next.read, ...[...taken!.values()].flat()].sort(), [0, 1, 2, 3])
  const { members, isClassic } = group.describeGroup()
  assert.equal(isClassic, false)
  assert.deepEqual(
    members.map((member) => [member.memberId, member.isClassic]),
    [
      [memberId, true],
      ['new', false],
    ],
  )
})

test('a cooperative member keeps reading its retained partitions, and releases the rest with its next JoinGroup', () => {
  const { group, memberId } = withClassicMember()
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  const first = rejoin(group, memberId, topicAssignment(1, 0, 1, 2, 3))
  assert.equal(first.read.length, 2)
  assert.equal(ok(group.consumerHeartbeat('new', memberEpoch)).response.assignment, null, 'nothing is released yet')
  assert.equal(group.heartbeat(memberId, first.generation), 'REBALANCE_IN_PROGRESS')
  const second = rejoin(group, memberId, topicAssignment(1, ...first.read))
  assert.deepEqual(second.read, first.read)
  const taken = ok(group.consumerHeartbeat('new', memberEpoch)).response.assignment
  assert.equal([...taken!.values()].flat().length, 2)
})

test('a cooperative member that missed its last assignment keeps what it reads when a consumer joins', () => {
  const group = new ClassicFixture()
  const assigned = (...partitions: number[]) => writeAssignment(topicAssignment(1, ...partitions), 1, TOPICS)
  group.join('', consumerJoinFields())
  group.join('', consumerJoinFields())
  const { generation } = expectJoined(group.join('m-1', consumerJoinFields()))
  group.sync('m-1', generation, { 'm-1': assigned(0, 1), 'm-2': assigned(2, 3) })
  assert.deepEqual(partitionsOf(group.sync('m-2', generation)), [2, 3])
  group.join('', consumerJoinFields())
  group.join('m-2', consumerJoinFields(topicAssignment(1, 2, 3)))
  group.join('m-1', consumerJoinFields(topicAssignment(1, 0, 1)))
  group.sync('m-1', generation + 1, { 'm-1': assigned(0, 1), 'm-2': assigned(2) })
  group.join('m-1', consumerJoinFields(topicAssignment(1, 0, 1)))
  assert.equal(codeOf(group.sync('m-2', generation + 1)), 'REBALANCE_IN_PROGRESS')
  group.join('m-2', consumerJoinFields(topicAssignment(1, 2, 3)))
  assert.equal(ok(group.consumerHeartbeat('new')).response.assignment?.size, 0, 'no partition is released yet')
})

test('partitions that a member reports as owned do not override the assignment of the leader', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2, (i) =>
    consumerJoinFields(i === 0 ? topicAssignment(1, 0, 1, 2, 3) : undefined),
  )
  const [first, second] = ids as [string, string]
  group.join(first, consumerJoinFields(topicAssignment(1, 0, 1, 2, 3)))
  const next = expectJoined(group.join(second, consumerJoinFields())).generation
  assert.equal(next, generation + 1)
  group.sync(first, next, {
    [first]: writeAssignment(topicAssignment(1, 0, 1), 1, TOPICS),
    [second]: writeAssignment(topicAssignment(1, 2, 3), 1, TOPICS),
  })
  ok(group.consumerHeartbeat('new'))
  const assigned = new Map(group.describeGroup().members.map((member) => [member.memberId, member.assigned]))
  assert.deepEqual([assigned.get(first), assigned.get(second)], [topicAssignment(1, 0, 1), topicAssignment(1, 2, 3)])
})

test('a classic member that joins a consumer group receives its id first', () => {
  const group = new ClassicFixture()
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  assert.equal(codeOf(group.join('', { ...consumerJoinFields(), requiresMemberId: true })), 'MEMBER_ID_REQUIRED')
  const { generation, leaderId, members } = expectJoined(
    group.join('given', { ...consumerJoinFields(), requiresMemberId: true }),
  )
  assert.deepEqual([leaderId, members.length], ['', 0], 'only the coordinator assigns')
  assert.deepEqual(partitionsOf(group.sync('given', generation)), [])
  const released = ok(group.consumerHeartbeat('new', memberEpoch, topicAssignment(1, 0, 1, 2, 3))).response
  assert.equal([...released.assignment!.values()].flat().length, 2)
  assert.equal(group.heartbeat('given', generation), null, 'no partition is released yet')
  ok(group.consumerHeartbeat('new', released.memberEpoch, released.assignment!))
  assert.equal(group.heartbeat('given', generation), 'REBALANCE_IN_PROGRESS')
  assert.equal(rejoin(group, 'given').read.length, 2)
})

test('the group returns to client-side assignment when the last consumer leaves', () => {
  const { group, memberId } = withClassicMember()
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  const { generation } = rejoin(group, memberId)
  ok(group.consumerHeartbeat('new', memberEpoch))
  ok(group.consumerHeartbeat('new', -1))
  assert.equal(group.describeGroup().isClassic, true)
  assert.equal(group.commit(memberId, generation), null, 'it still commits what it has read')
  assert.equal(group.heartbeat(memberId, generation), 'REBALANCE_IN_PROGRESS')
  const again = expectJoined(group.join(memberId, consumerJoinFields()))
  assert.deepEqual([again.leaderId, again.members.length], [memberId, 1])
  assert.ok(again.generation > generation)
})

test('a static member that missed a client-side rebalance can no longer commit', () => {
  const group = new ClassicFixture()
  const patient = { sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 5000 }
  const { ids } = group.createStableGroup(2, (i) => ({ ...consumerJoinFields(), ...patient, instanceId: `i-${i}` }))
  const [absent, present] = ids as [string, string]
  ok(group.consumerHeartbeat('new'))
  const instanceOf = (id: string): string => (id === ids[0] ? 'i-0' : 'i-1')
  const join = (id: string) => group.join(id, { ...consumerJoinFields(), ...patient, instanceId: instanceOf(id) })
  const { generation } = expectJoined(join(absent))
  assert.equal(group.commit(absent, generation), null)
  ok(group.consumerHeartbeat('new', -1))
  assert.equal(group.commit(absent, generation), null, 'no other member has its partitions yet')
  const joining = join(present)
  group.advanceTime(6000)
  const next = expectJoined(joining)
  assert.equal(next.leaderId, present)
  group.sync(
    present,
    next.generation,
    { [present]: writeAssignment(topicAssignment(1, 0, 1, 2, 3), 1, TOPICS) },
    instanceOf(present),
  )
  join(present)
  assert.equal(group.commit(absent, generation), 'ILLEGAL_GENERATION')
})

test('a new coordinator resumes with members of both kinds, and with a group that has just changed', () => {
  const { group, memberId } = withClassicMember()
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  const { generation } = rejoin(group, memberId)
  group.failOver()
  assert.equal(group.heartbeat(memberId, generation), null)
  ok(group.consumerHeartbeat('new', memberEpoch))
  ok(group.consumerHeartbeat('new', -1))
  group.failOver()
  assert.equal(group.describeGroup().isClassic, true)
  assert.equal(group.state, 'stable')
})

test('after every prefix of the log another coordinator can resume', () => {
  const { group, memberId } = withClassicMember()
  assert.deepEqual(group.leave(memberId), [null])
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  const { generation } = expectJoined(group.join('', consumerJoinFields()))
  assert.ok(generation > memberEpoch)
  ok(group.consumerHeartbeat('new', memberEpoch))
  ok(group.consumerHeartbeat('new', -1))
  expectJoined(group.join(group.describeGroup().members[0]!.memberId, consumerJoinFields()))
  ok(group.consumerHeartbeat('last'))
  const whole = [...group.log]
  for (let count = 0; count <= whole.length; count++) {
    group.log.length = 0
    group.log.push(...whole.slice(0, count))
    group.failOver()
    group.shard.checkInvariants()
  }
})

test('a classic member that does not rejoin in time is removed', () => {
  const { group, memberId, generation } = withClassicMember()
  const { memberEpoch } = ok(group.consumerHeartbeat('new')).response
  for (let ms = 0; ms < 60_000; ms += 5000) {
    assert.equal(group.heartbeat(memberId, generation), 'REBALANCE_IN_PROGRESS')
    ok(group.consumerHeartbeat('new', memberEpoch))
    group.advanceTime(5000)
  }
  assert.equal(group.heartbeat(memberId, generation), 'UNKNOWN_MEMBER_ID')
  const { assignment } = ok(group.consumerHeartbeat('new', memberEpoch)).response
  assert.equal([...assignment!.values()].flat().length, 4)
})

test('a mixed group requires the consumer protocol type and a common assignor', () => {
  const workers = new ClassicFixture()
  expectJoined(workers.join('', { protocolType: 'connect', protocols: protocols('own') }))
  assertRejected(workers.consumerHeartbeat('new'), 'INCONSISTENT_GROUP_PROTOCOL', /type connect/)
  const consumers = new ClassicFixture()
  ok(consumers.consumerHeartbeat('new'))
  assert.equal(codeOf(consumers.join('', { protocolType: 'connect' })), 'INCONSISTENT_GROUP_PROTOCOL')
  expectJoined(consumers.join('', consumerJoinFields(EMPTY_ASSIGNMENT, 'range')))
  assert.equal(
    codeOf(consumers.join('', consumerJoinFields(EMPTY_ASSIGNMENT, 'sticky'))),
    'INCONSISTENT_GROUP_PROTOCOL',
  )
})

test('offsets of a topic that a classic member reads are not deleted', () => {
  const { group, memberId, generation } = withClassicMember()
  assert.equal(group.commit(memberId, generation), null)
  const remove = () =>
    ok(group.shard.offsets.delete(group.groupId, topicAssignment(1, 0), group.nowMs)).response[0]!.error?.code
  assert.equal(remove(), 'GROUP_SUBSCRIBED_TO_TOPIC')
  group.leave(memberId)
  assert.equal(remove(), undefined)
})
