/**
 * Extensions to the Raft paper: spans, snapshots and start-position hand-over, priority, quiescence, empty-log leaders.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confStateOf } from '../core/conf-change.ts'
import { successionTicks } from '../core/succession.ts'
import { MemoryGroup } from '../testing/memory-group.ts'

function spansOf(group: MemoryGroup, id: number): string {
  const { storage } = group.at(id)
  const entries = storage.entries(storage.startPosition(), storage.endPosition(), Number.POSITIVE_INFINITY)
  return typeof entries === 'string' ? entries : entries.map((e) => `[${e.base},${e.end})@${e.term}`).join(' ')
}

test('entries cover several offsets, and positions are their ends', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { leaderEntry: 'unless-empty' } })
  group.elect(1)
  assert.deepEqual(group.propose(1, 'a', 5), { kind: 'accepted', base: 0, end: 5, term: 1 })
  assert.deepEqual(group.propose(1, 'b', 1), { kind: 'accepted', base: 5, end: 6, term: 1 })
  group.settle()
  for (const id of [1, 2, 3]) assert.equal(spansOf(group, id), '[0,5)@1 [5,6)@1')
  assert.equal(group.at(1).node.commit, 6)
})

test('a leader with an empty log appends nothing and is ready immediately', () => {
  const raft = { leaderEntry: 'unless-empty', checkQuorum: false } as const
  const group = new MemoryGroup({ voters: [1, 2, 3], raft })
  group.elect(1)
  assert.equal(group.at(3).node.leaderId, 1)
  group.at(1).node.transferLeadership(2)
  group.settle()
  assert.equal(group.at(2).node.status().endPosition, 0)
  assert.deepEqual(group.at(2).leaderReady, [0])
  group.at(2).node.readIndex('r')
  group.settle()
  assert.deepEqual(group.at(2).readStates, [{ context: 'r', position: 0 }])
})

test('diverging spans are truncated at a boundary and replaced', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { preVote: false, checkQuorum: false } })
  group.elect(1)
  group.propose(1, 'kept', 4)
  group.settle()
  group.isolate(1)
  group.propose(1, 'lost', 10)
  group.pump(1)
  group.settle()
  group.elect(2)
  group.propose(2, 'new', 3)
  group.settle()
  group.heal()
  group.tickAll(5)
  assert.equal(spansOf(group, 1), spansOf(group, 2))
  assert.equal(spansOf(group, 1), '[0,1)@1 [1,5)@1 [5,6)@2 [6,9)@2')
})

for (const catchUp of ['snapshot', 'start-position'] as const) {
  test(`a follower below the start of the log is served by ${catchUp}`, () => {
    const group = new MemoryGroup({ voters: [1, 2, 3], raft: { catchUp } })
    group.elect(1)
    group.isolate(3)
    for (const data of ['a', 'b', 'c']) group.propose(1, data, 10)
    group.settle()
    const { storage } = group.at(1)
    storage.saveSnapshot(21, 'state')
    storage.compactTo(21)
    group.heal()
    group.tickAll(15)
    assert.equal(group.at(3).storage.startPosition(), 21)
    assert.equal(spansOf(group, 3), '[21,31)@1')
    assert.equal(group.at(3).node.commit, 31)
    assert.equal(
      group
        .at(1)
        .node.status()
        .progress.find((peer) => peer.id === 3)?.state,
      'replicate',
    )
    const snapshot = group.at(3).storage.snapshot()
    assert.equal(snapshot === 'unavailable' ? null : snapshot.data, catchUp === 'snapshot' ? 'state' : null)
  })
}

test('a follower starts where the storage chooses, with its data, and waits while that is unavailable', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { catchUp: 'start-position' } })
  group.elect(1)
  group.isolate(3)
  for (const data of ['a', 'b', 'c']) group.propose(1, data, 10)
  group.settle()
  const { storage } = group.at(1)
  storage.saveSnapshot(11, null)
  storage.compactTo(11)
  Object.assign(storage, { catchUpStart: () => 'unavailable' })
  group.heal()
  group.tickAll(15)
  assert.equal(group.at(3).storage.endPosition(), 1)
  Object.assign(storage, { catchUpStart: () => ({ position: 21, data: 'chosen' }) })
  group.tickAll(15)
  assert.equal(spansOf(group, 3), '[21,31)@1')
  assert.partialDeepStrictEqual(group.at(3).storage.snapshot(), { position: 21, data: 'chosen' })
})

test('a start-position catch-up carries the current configuration, and older changes are ignored', () => {
  const group = new MemoryGroup({ voters: [1, 2], spares: [3, 4], raft: { catchUp: 'start-position' } })
  group.elect(1)
  group.propose(1, 'a')
  group.settle()
  group.at(1).storage.compactTo(2)
  group.at(1).node.proposeConfChange({ transition: 'explicit', steps: [{ kind: 'add-voter', id: 3 }] })
  group.settle()
  group.tickAll(3)
  assert.deepEqual(group.at(3).node.status().confState, group.at(1).node.status().confState)
  assert.equal(group.at(3).storage.startPosition(), 2)
})

test('a node of priority 0 votes but does not campaign until requested', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { priority: 0 } })
  group.tickAll(100)
  assert.equal(group.leader(), null)
  group.at(2).node.setPriority(10)
  group.tickAll(40)
  assert.equal(group.leader(), 2)
  group.at(2).node.transferLeadership(1)
  group.settle()
  assert.equal(group.leader(), 1)
})

test('with equal logs, the node with the highest priority is elected first', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3] })
  for (const [id, priority] of [
    [1, 2],
    [2, 9],
    [3, 5],
  ] as const)
    group.at(id).node.setPriority(priority)
  group.tickAll(40)
  assert.equal(group.leader(), 2)
})

test('an idle group becomes quiescent, and a proposal wakes it', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.propose(1, 'a')
  group.settle()
  group.tickAll(40)
  for (const { node } of group.members.values()) assert.ok(node.status().quiescent)
  for (const id of [1, 2, 3]) {
    group.tick(id, 1000)
    assert.equal(group.at(id).node.hasReady(), false)
  }
  assert.equal(group.queue.length, 0)
  assert.equal(group.leader(), 1)
  group.propose(1, 'b')
  group.settle()
  assert.equal(group.at(3).applied.length, 3)
})

test('when the shell reports the leader of a quiescent group as lost, another is elected', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.tickAll(60)
  assert.ok(group.at(2).node.status().quiescent)
  group.isolate(1)
  for (const id of [2, 3]) group.at(id).node.peerLost(1)
  for (let i = 0; i < 40; i++) {
    for (const id of [2, 3]) group.tick(id)
    group.settle()
  }
  assert.ok([2, 3].includes(group.leader()!))
})

test('followers of a lost leader campaign in order: one at the next tick, and a voter that rejects its log at the tick after', () => {
  const lose = (group: MemoryGroup): void => {
    group.isolate(1)
    for (const id of [2, 3]) group.at(id).node.peerLost(1)
  }
  const ticksToLeader = (group: MemoryGroup): number => {
    for (let ticks = 1; ticks < 40; ticks++) {
      for (const id of [2, 3]) group.tick(id)
      group.settle()
      if (group.leader() !== 1) return ticks
    }
    return Number.NaN
  }
  const whole = new MemoryGroup({ voters: [1, 2, 3] })
  whole.elect(1)
  lose(whole)
  assert.equal(ticksToLeader(whole), 1)
  const first = whole.leader()!

  const behind = new MemoryGroup({ voters: [1, 2, 3] })
  behind.elect(1)
  behind.isolate(first)
  behind.propose(1, 'a')
  behind.settle()
  behind.heal()
  lose(behind)
  assert.equal(ticksToLeader(behind), 2)
  assert.equal(behind.leader(), first === 2 ? 3 : 2)
})

test('a follower that campaigns before others have detected the loss repeats its pre-vote at the next tick', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3] })
  group.elect(1)
  group.isolate(1)
  const first = [2, 3].find((id) => successionTicks(0, confStateOf([1, 2, 3]), 1, id) === 1)!
  const other = first === 2 ? 3 : 2
  group.at(first).node.peerLost(1)
  group.tick(first)
  group.settle()
  assert.equal(group.leader(), 1)
  group.at(other).node.peerLost(1)
  group.tick(first)
  group.settle()
  assert.equal(group.leader(), first)
})

test('a follower whose election is deferred retries within two ticks, without delaying later elections', () => {
  let requestCount = 0
  let canCampaign = false
  const onElectionDue = (): boolean => {
    requestCount++
    return canCampaign
  }
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { canCampaign: onElectionDue } })
  group.elect(1)
  group.isolate(1)
  group.tick(2, 400)
  assert.ok(requestCount >= 190, `${requestCount} election attempts in 400 ticks`)
  group.heal()
  group.tickAll(5)
  assert.equal(group.leader(), 1)
  group.isolate(1)
  canCampaign = true
  for (let ticks = 0; ticks < 40; ticks++) {
    for (const id of [2, 3]) group.tick(id)
    group.settle()
  }
  assert.notEqual(group.leader(), 1)
})

test('proposals between two Readys travel in one message', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3] })
  group.elect(1)
  for (let i = 0; i < 10; i++) group.propose(1, `${i}`)
  const appends = group
    .at(1)
    .node.ready()
    .messages.filter((m) => m.type === 'append')
  assert.deepEqual(
    appends.map((m) => m.type === 'append' && m.entries.length),
    [10, 10],
  )
})

test('the uncommitted part of the log is bounded, and drains', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { maxUncommittedBytes: 100, maxProposalBytes: 80 } })
  group.elect(1)
  assert.deepEqual(group.propose(1, 'x'.repeat(81)), { kind: 'too-large', limitBytes: 80 })
  assert.equal(group.propose(1, 'x'.repeat(60)).kind, 'accepted')
  const refused = group.propose(1, 'x'.repeat(60))
  assert.deepEqual(refused, { kind: 'overloaded', limitBytes: 100, uncommittedBytes: 60 })
  group.settle()
  assert.equal(group.at(1).node.status().uncommittedBytes, 0)
  assert.equal(group.propose(1, 'x'.repeat(60)).kind, 'accepted')
})

test('entries that storage must load first are sent once they are loaded', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3] })
  group.elect(1)
  group.isolate(3)
  for (let i = 0; i < 5; i++) group.propose(1, `${i}`)
  group.settle()
  const { storage, node } = group.at(1)
  const read = storage.entries.bind(storage)
  storage.entries = () => 'pending'
  group.heal()
  group.tickAll(3)
  assert.equal(group.at(3).node.status().endPosition, 1)
  storage.entries = read
  node.storageReady()
  group.settle()
  assert.equal(group.at(3).node.status().endPosition, 6)
})

test('an idle group quiesces without a lost follower, and catches it up when it returns', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.tickAll(40)
  const isSilent = (id: number) => group.at(id).node.status().quiescent
  group.isolate(3)
  for (const id of [1, 2]) group.at(id).node.peerLost(3)
  assert.ok(isSilent(1) && isSilent(2), 'its loss wakes no node')
  group.propose(1, 'a')
  group.settle()
  group.tickAll(40)
  assert.ok(isSilent(1) && isSilent(2))
  group.heal()
  for (const id of [1, 2]) group.at(id).node.peerFound(3)
  group.settle()
  assert.ok(!isSilent(1) && isSilent(2), 'only the leader wakes')
  group.tickAll(10)
  assert.equal(group.at(3).applied.at(-1)?.data, 'a')
  assert.ok([1, 2, 3].every(isSilent))
})

test('an idle group stays quiescent when an up-to-date follower returns', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.propose(1, 'a')
  group.tickAll(60)
  group.restart(3)
  const leader = group.at(1).node
  leader.peerLost(3)
  leader.peerFound(3)
  group.settle()
  assert.ok([1, 2, 3].every((id) => group.at(id).node.status().quiescent))
  assert.equal(group.at(3).node.leaderId, 1)
})

test('a quiescent leader that loses its majority wakes and steps down', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.tickAll(40)
  group.isolate(1)
  for (const id of [2, 3]) group.at(1).node.peerLost(id)
  group.tick(1, 30)
  assert.equal(group.at(1).node.isLeader, false)
})

test('a late quiesce message from a lost leader does not make a follower quiescent', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { quiesceAfterTicks: 20 } })
  group.elect(1)
  group.tickAll(40)
  const { term } = group.at(1).node
  group.isolate(1)
  for (const id of [2, 3]) {
    const { node } = group.at(id)
    const end = node.endPosition
    node.peerLost(1)
    node.step({ type: 'quiesce', group: 0, from: 1, to: id, term, end, endTerm: term })
    assert.equal(node.quiescent, false)
  }
})

test('an election waits until the shell allows it', () => {
  let canCampaign = false
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: { canCampaign: () => canCampaign } })
  group.tickAll(100)
  assert.equal(group.leader(), null)
  assert.equal(group.at(1).node.term, 0)
  canCampaign = true
  group.tickAll(40)
  assert.notEqual(group.leader(), null)
})

test('two voters that campaign simultaneously without the third do not wait for an election timeout', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3] })
  group.elect(1)
  const { term } = group.at(1).node
  group.isolate(1)
  for (const id of [2, 3]) {
    group.at(id).node.peerLost(1)
    group.at(id).node.campaignIfLeaderless()
  }
  group.settle()
  const leaders = () => [2, 3].filter((id) => group.at(id).node.isLeader)
  assert.deepEqual([leaders(), group.at(2).node.term, group.at(3).node.term], [[], term + 1, term + 1])
  group.tickAll(1)
  assert.equal(leaders().length, 1)
})
