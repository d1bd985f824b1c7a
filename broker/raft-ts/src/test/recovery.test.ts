/** Nodes that lost entries which they had acknowledged from memory: how their votes count, and how they recover. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryGroup } from '../testing/memory-group.ts'

const VOTERS = [1, 2, 3]

/** Kills a node, whose disk lacks all after `end`. */
function losePower(group: MemoryGroup, id: number, end: number): void {
  const { storage } = group.at(id)
  storage.truncateTo(Math.min(end, storage.endPosition()))
  const { hardState } = storage
  if (hardState !== null) storage.hardState = { ...hardState, commit: Math.min(hardState.commit, end) }
  group.restart(id, { isRecovering: true })
}

/** A group led by 1, in which 3 lacks the last entry, which is committed. */
function withLaggard(): MemoryGroup {
  const group = new MemoryGroup({ voters: VOTERS })
  group.elect(1)
  group.isolate(3)
  group.propose(1, 'x')
  group.settle()
  assert.equal(group.at(1).node.commit, 2)
  return group
}

test('a follower that lost an entry cannot elect a leader together with one that never had it', () => {
  const group = withLaggard()
  losePower(group, 2, 1)
  group.heal()
  group.isolate(1)
  group.tickAll(100)
  assert.equal(group.leader(), null)
  assert.equal(group.at(2).node.recovering, true)
  group.heal()
  group.tickAll(60)
  assert.equal(group.at(2).node.recovering, false)
  const leader = group.at(group.leader()!)
  assert.ok(leader.storage.entries(0, 2, 1000).length === 2, 'committed entries are preserved')
  for (const id of VOTERS) assert.equal(group.at(id).node.endPosition, leader.node.endPosition)
})

test('a surviving leader resends the entries that a follower has lost', () => {
  const group = withLaggard()
  group.heal()
  losePower(group, 2, 0)
  assert.equal(group.at(2).node.endPosition, 0)
  group.tickAll(3)
  assert.equal(group.leader(), 1)
  assert.equal(group.at(2).node.endPosition, 2)
  assert.equal(group.at(2).node.recovering, false)
  assert.equal(group.at(2).node.commit, 2)
})

test('when all nodes have lost entries, the one with the longest log is elected immediately', () => {
  const group = new MemoryGroup({ voters: VOTERS })
  group.elect(1)
  for (const data of ['a', 'b', 'c']) group.propose(1, data)
  group.settle()
  losePower(group, 1, 1)
  losePower(group, 2, 3)
  losePower(group, 3, 2)
  group.drop()
  group.tickAll(60)
  assert.equal(group.leader(), 2)
  for (const id of VOTERS) {
    assert.equal(group.at(id).node.endPosition, 4, 'two of three entries, and one for the new term')
    assert.equal(group.at(id).node.recovering, false)
  }
})

test('a sole voter is elected immediately', () => {
  const group = new MemoryGroup({ voters: [1] })
  group.elect(1)
  group.propose(1, 'x')
  group.settle()
  losePower(group, 1, 1)
  group.at(1).node.campaign()
  group.settle()
  assert.equal(group.leader(), 1)
  assert.equal(group.at(1).node.recovering, false)
})

test('after a timeout the group elects a leader without the node that may have more entries', () => {
  const group = withLaggard()
  losePower(group, 2, 1)
  group.heal()
  group.isolate(1)
  group.tickAll(290)
  assert.equal(group.at(2).node.leaderId, null)
  group.tickAll(60)
  assert.ok([2, 3].includes(group.leader()!))
})

test('a response to an earlier incarnation does not end a recovery', () => {
  const group = withLaggard()
  losePower(group, 2, 1)
  const { node } = group.at(2)
  const append = { type: 'append', group: 0, from: 1, to: 2, term: 1, prev: 1, prevTerm: 1, entries: [], commit: 1 }
  node.step({ ...append, type: 'append', recovery: { round: 1, end: 1 } })
  group.pump(2)
  assert.equal(node.recovering, true)
})
