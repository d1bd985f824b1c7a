/** Tests Kafka's classic groups event by event: the response to each request, and its timing. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assignmentTextOf, ClassicFixture, codeOf, expectJoined, protocols } from './test/classic-fixture.ts'

test('a new dynamic member receives its id first; static members and old clients join immediately', () => {
  const group = new ClassicFixture()
  const first = group.join('', { requiresMemberId: true })
  assert.equal(codeOf(first), 'MEMBER_ID_REQUIRED')
  const { metadata } = first.response as unknown as { metadata: Record<string, string> }
  const joined = expectJoined(group.join(metadata['memberId'], { requiresMemberId: true }))
  assert.deepEqual([joined.memberId, joined.generation, joined.leaderId], ['m-1', 1, 'm-1'])
  assert.equal(codeOf(group.join('nobody')), 'UNKNOWN_MEMBER_ID')
  const other = new ClassicFixture()
  assert.equal(expectJoined(other.join('', { requiresMemberId: true, instanceId: 'i' })).memberId, 'm-1')
})

test('an unused member id expires after the session timeout, together with its group', () => {
  const group = new ClassicFixture()
  group.join('', { requiresMemberId: true })
  group.advanceTime(9999)
  assert.notEqual(group.state, 'gone')
  group.advanceTime(1)
  assert.equal(group.state, 'gone')
  assert.equal(group.log.length, 0)
})

test('all members join, the leader assigns, and each member receives its assignment', () => {
  const group = new ClassicFixture()
  const alone = expectJoined(group.join())
  assert.equal(group.state, 'completing')
  const second = group.join()
  assert.equal(second.response, null, 'the second member waits for the first to rejoin')
  assert.equal(group.heartbeat(alone.memberId, 1), 'REBALANCE_IN_PROGRESS')
  const leader = expectJoined(group.join(alone.memberId))
  const { memberId, generation, members } = expectJoined(second)
  assert.deepEqual([leader.generation, generation, leader.leaderId], [2, 2, 'm-1'])
  assert.deepEqual(
    leader.members.map((each) => [each.memberId, String(each.metadata)]),
    [
      ['m-1', 'range metadata'],
      ['m-2', 'range metadata'],
    ],
  )
  assert.equal(members.length, 0, 'only the leader receives the member list')
  const waiting = group.sync(memberId, 2)
  assert.equal(waiting.response, null, 'it waits for the leader')
  assert.equal(assignmentTextOf(group.sync('m-1', 2, { 'm-1': 'one', 'm-2': 'two' })), 'one')
  assert.equal(assignmentTextOf(waiting), 'two')
  assert.equal(assignmentTextOf(group.sync(memberId, 2)), 'two', 'a repeated SyncGroup gets the same assignment')
  assert.equal(group.heartbeat(memberId, 2), null)
})

test('the initial rebalance delay is extended while new members keep joining', () => {
  const group = new ClassicFixture({ initialRebalanceDelayMs: 3000 })
  const first = group.join()
  group.advanceTime(2000)
  const second = group.join()
  group.advanceTime(1000)
  assert.equal(first.response, null, 'a new member extends the delay')
  group.advanceTime(3000)
  assert.equal(expectJoined(first).generation, 1)
  assert.equal(expectJoined(second).generation, 1)
  assert.equal(expectJoined(first).members.length, 2)
})

test('a join to a stable group makes the others rejoin, and they can still commit', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2)
  const joining = group.join()
  assert.equal(group.state, 'preparing')
  for (const id of ids) {
    assert.equal(group.heartbeat(id, generation), 'REBALANCE_IN_PROGRESS')
    assert.equal(group.commit(id, generation), null)
    assert.equal(codeOf(group.sync(id, generation)), 'REBALANCE_IN_PROGRESS')
  }
  const [first, second] = ids.map((id) => group.join(id))
  assert.equal(expectJoined(joining).generation, generation + 1)
  assert.equal(expectJoined(first!).leaderId, ids[0], 'the leader stays')
  assert.equal(expectJoined(second!).members.length, 0)
  assert.equal(group.commit(ids[0]!, generation + 1), 'REBALANCE_IN_PROGRESS', 'nothing is assigned yet')
  assert.equal(group.commit(ids[0]!, generation), 'ILLEGAL_GENERATION')
  assert.equal(group.heartbeat(ids[0]!, generation), 'ILLEGAL_GENERATION')
  assert.equal(group.heartbeat('nobody', generation), 'UNKNOWN_MEMBER_ID')
})

test('members that do not rejoin are removed after the rebalance timeout', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2)
  const joining = group.join('', { rebalanceTimeoutMs: 20_000 })
  group.join(ids[1])
  for (let ms = 0; ms < 60_000; ms += 5000) {
    assert.equal(joining.response, null)
    group.heartbeat(ids[0]!, generation)
    group.advanceTime(5000)
  }
  const { memberId, generation: next } = expectJoined(joining)
  assert.deepEqual(
    group.describe().members.map((each) => each.memberId),
    [ids[1], memberId],
  )
  assert.equal(next, generation + 1)
  assert.equal(group.heartbeat(ids[0]!, generation), 'UNKNOWN_MEMBER_ID')
})

test('a member without heartbeats is removed, unless it is waiting for a response', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2)
  group.advanceTime(6000)
  assert.equal(group.heartbeat(ids[0]!, generation), null)
  group.advanceTime(5000)
  assert.equal(group.heartbeat(ids[0]!, generation), 'REBALANCE_IN_PROGRESS')
  assert.equal(group.describe().members.length, 1)
  const leader = expectJoined(group.join(ids[0]))
  const second = group.join()
  group.join(leader.memberId)
  const waiting = group.sync(expectJoined(second).memberId, expectJoined(second).generation)
  group.advanceTime(9000)
  group.heartbeat(leader.memberId, expectJoined(second).generation)
  group.advanceTime(9000)
  assert.equal(waiting.response, null)
  assert.equal(group.describe().members.length, 2)
})

test('members that do not send SyncGroup are removed', () => {
  const group = new ClassicFixture()
  group.createStableGroup(1)
  const second = group.join('', { sessionTimeoutMs: 100_000 })
  const leader = expectJoined(group.join('m-1', { sessionTimeoutMs: 100_000 }))
  assert.equal(assignmentTextOf(group.sync('m-1', leader.generation, {})), '')
  group.advanceTime(60_000)
  assert.equal(group.heartbeat(expectJoined(second).memberId, leader.generation), 'UNKNOWN_MEMBER_ID')
  assert.equal(group.heartbeat('m-1', leader.generation), 'REBALANCE_IN_PROGRESS')
})

test('the members vote among the protocols that all support', () => {
  const group = new ClassicFixture({ initialRebalanceDelayMs: 100 })
  const lists = [
    ['sticky', 'range'],
    ['range', 'sticky'],
    ['range', 'sticky', 'own'],
    ['own', 'sticky', 'range'],
  ]
  const replies = lists.map((names) => group.join('', { protocols: protocols(...names) }))
  assert.equal(codeOf(group.join('', { protocols: protocols('own') })), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(codeOf(group.join('', { protocolType: 'connect' })), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(codeOf(group.join('', { protocols: [] })), 'INCONSISTENT_GROUP_PROTOCOL')
  group.advanceTime(200)
  assert.equal(expectJoined(replies[0]!).protocol, 'sticky')
  const more = group.join('', { protocols: protocols('range', 'sticky') })
  for (const [i, reply] of replies.entries())
    group.join(expectJoined(reply).memberId, { protocols: protocols(...lists[i]!) })
  assert.equal(expectJoined(more).protocol, 'range')
})

test('a rejoin triggers a rebalance only if it is the leader or its metadata changed', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2)
  assert.equal(expectJoined(group.join(ids[1])).generation, generation)
  assert.equal(group.state, 'stable')
  group.join(ids[1], { protocols: protocols('range', 'other') })
  assert.equal(group.state, 'preparing')
  const other = new ClassicFixture()
  other.join(other.createStableGroup(2).ids[0])
  assert.equal(other.state, 'preparing')
})

test('a restarted static member keeps its partitions, and its former process is fenced', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2, (i) => ({ instanceId: `i-${i + 1}` }))
  const [leader, follower] = ids as [string, string]
  const back = expectJoined(group.join('', { instanceId: 'i-2' }))
  assert.deepEqual([back.generation, back.leaderId, back.skipsAssignment], [generation, leader, false])
  assert.equal(group.state, 'stable')
  assert.equal(group.heartbeat(follower, generation, 'i-2'), 'FENCED_INSTANCE_ID')
  assert.equal(group.heartbeat('', generation, 'i-2'), 'UNKNOWN_MEMBER_ID', 'an empty member id is unknown, not fenced')
  assert.equal(assignmentTextOf(group.sync(back.memberId, generation, {}, 'i-2')), `for ${follower}`)
  assert.equal(group.heartbeat(leader, generation, 'i-1'), null, 'the other members do not rebalance')
})

test('a static leader that returns is instructed to skip the assignment', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2, (i) => ({ instanceId: `i-${i + 1}` }))
  const back = expectJoined(group.join('', { instanceId: 'i-1' }))
  assert.deepEqual([back.generation, back.leaderId, back.skipsAssignment], [generation, back.memberId, true])
  assert.equal(back.members.length, 2)
  const older = expectJoined(group.join('', { instanceId: 'i-1', canSkipAssignment: false }))
  assert.deepEqual([older.leaderId, older.skipsAssignment, older.members.length], [back.memberId, false, 0])
  assert.notEqual(older.leaderId, older.memberId, 'an old client does not assign unless it leads')
  assert.equal(group.heartbeat(ids[1]!, generation, 'i-2'), null)
})

test('LeaveGroup removes several members, and static ones by instance id', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(3, (i) => (i === 2 ? { instanceId: 'i' } : {}))
  const dynamic = ids.filter((id) => id !== 'm-3')
  assert.deepEqual(
    group.leave(dynamic[0]!, 'nobody', { memberId: '', instanceId: 'i' }, { memberId: '', instanceId: 'x' }),
    [null, 'UNKNOWN_MEMBER_ID', null, 'UNKNOWN_MEMBER_ID'],
  )
  assert.equal(group.heartbeat(dynamic[1]!, generation), 'REBALANCE_IN_PROGRESS')
  assert.deepEqual(group.leave(dynamic[1]!), [null])
  assert.equal(group.state, 'empty')
  assert.deepEqual(group.leave(dynamic[1]!), ['UNKNOWN_MEMBER_ID'])
})

test('non-members can commit only to an empty group, and offsets may move back', () => {
  const group = new ClassicFixture()
  assert.equal(group.commit(null, -1, 10), null)
  const { ids, generation } = group.createStableGroup(1)
  assert.equal(group.commit(null, -1, 11), 'UNKNOWN_MEMBER_ID')
  assert.equal(group.commit(ids[0]!, generation, 5), null)
  const offsets = group.shard.offsets.fetch('g', null, null)
  assert.ok('response' in offsets)
  assert.equal(offsets.response[0]?.offset, 5)
  assert.deepEqual(group.leave(ids[0]!), [null])
  assert.equal(group.commit(null, -1, 3), null)
})

test('offsets are committed with a transaction by members that may commit, and only forward', () => {
  const group = new ClassicFixture()
  const transaction = { producerId: 7, producerEpoch: 0 }
  const { ids, generation } = group.createStableGroup(1)
  const committed = () => group.describeGroup().offsets.map(({ offset }) => offset)
  const isAbandoned = () => group.shard.offsets.staged(group.nowMs).map((each) => each.isAbandoned)
  assert.equal(group.commit(ids[0]!, generation + 1, 10, transaction), 'ILLEGAL_GENERATION')
  assert.equal(group.commit(ids[0]!, generation, 10, transaction), null)
  assert.deepEqual([committed(), isAbandoned()], [[], [false]])
  assert.equal(group.commit(ids[0]!, generation, 5), null)
  group.leave(ids[0]!)
  assert.deepEqual([committed(), isAbandoned()], [[5], [true]])
  group.shard.offsets.endStaged(group.groupId, 7, 1, 'commit', group.nowMs)
  assert.deepEqual([committed(), isAbandoned()], [[10], []])
})

test('offsets are committed with a transaction by clients without a member id, alongside members', () => {
  const group = new ClassicFixture()
  group.createStableGroup(1)
  assert.equal(group.commit(null, -1, 10, { producerId: 7, producerEpoch: 0 }), null)
  group.shard.offsets.endStaged(group.groupId, 7, 1, 'commit', group.nowMs)
  assert.deepEqual(
    group.describeGroup().offsets.map(({ offset }) => offset),
    [10],
  )
})

test('a group has a limited size', () => {
  const group = new ClassicFixture({ groupSizeMax: 2 })
  const { ids, generation } = group.createStableGroup(2)
  assert.equal(codeOf(group.join()), 'GROUP_MAX_SIZE_REACHED')
  assert.equal(group.heartbeat(ids[0]!, generation), null)
  assert.equal(codeOf(group.join('', { sessionTimeoutMs: 500 })), 'INVALID_SESSION_TIMEOUT')
})

test('a new coordinator resumes the generation, without a rebalance', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(3)
  const before = group.describe()
  group.failOver()
  assert.deepEqual(group.describe(), before)
  for (const id of ids) assert.equal(group.heartbeat(id, generation), null)
  assert.equal(group.commit(ids[0]!, generation), null)
  assert.equal(assignmentTextOf(group.sync(ids[1]!, generation)), `for ${ids[1]}`)
  assert.equal(expectJoined(group.join(ids[1])).generation, generation)
  group.advanceTime(10_000)
  assert.equal(group.state, 'empty')
  group.failOver()
  assert.equal(group.state, 'empty')
})

test('a rebalance that the former coordinator had begun restarts', () => {
  const group = new ClassicFixture()
  const { ids, generation } = group.createStableGroup(2)
  group.join()
  for (const id of ids) group.join(id)
  group.failOver()
  assert.equal(group.state, 'stable')
  assert.equal(group.heartbeat(ids[0]!, generation + 1), 'ILLEGAL_GENERATION')
  assert.equal(group.heartbeat(ids[0]!, generation), null)
  assert.equal(codeOf(group.join('m-3')), 'UNKNOWN_MEMBER_ID')
})

test('a new member that disconnects before it receives its id is removed', () => {
  const group = new ClassicFixture({ initialRebalanceDelayMs: 3000 })
  const first = group.join()
  const requestId = 1
  group.shard.classic.abandonJoin('g', requestId, group.nowMs)
  assert.equal(group.state, 'gone')
  assert.equal(first.response, null)
})
