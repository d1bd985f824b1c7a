/** How followers learn of a new commit position: in a separate message, or piggybacked on the next one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryGroup } from '../testing/memory-group.ts'

const CARRIED = { commitNews: 'carried' } as const

function commitsOf(group: MemoryGroup): number[] {
  return [1, 2, 3].map((id) => group.at(id).node.commit)
}

test('a piggybacked commit position waits for the next append', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: CARRIED })
  group.elect(1)
  group.tickAll()
  group.propose(1, 'a')
  group.settle()
  assert.deepEqual(commitsOf(group), [2, 1, 1])
  group.propose(1, 'b')
  group.settle()
  assert.deepEqual(commitsOf(group), [3, 2, 2])
})

test('a piggybacked commit position arrives with the next heartbeat at the latest', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: CARRIED })
  group.elect(1)
  group.propose(1, 'a')
  group.settle()
  group.tickAll()
  assert.deepEqual(commitsOf(group), [2, 2, 2])
})

test('announceCommitsTo sends a follower each commit immediately, until the leader changes', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: CARRIED })
  group.elect(1)
  group.tickAll()
  group.at(1).node.announceCommitsTo(3)
  group.propose(1, 'a')
  group.settle()
  assert.deepEqual(commitsOf(group), [2, 1, 2])
  for (const [from, to] of [
    [1, 2],
    [2, 1],
  ] as const) {
    group.at(from).node.transferLeadership(to)
    group.settle()
  }
  group.tickAll()
  group.propose(1, 'b')
  group.settle()
  assert.deepEqual(commitsOf(group), [5, 4, 4])
})

test('the commit of a membership change is still sent immediately', () => {
  const group = new MemoryGroup({ voters: [1, 2, 3], raft: CARRIED })
  group.elect(1)
  group.tickAll()
  group.at(1).node.proposeConfChange({ transition: 'auto', steps: [{ kind: 'remove', id: 3 }] })
  group.settle()
  assert.deepEqual(group.at(2).node.confState.voters, [1, 2])
})

test('a recently contacted follower gets a heartbeat only if it carries new information', () => {
  const heartbeatsIn = (ticks: number, contactTicks: number): number => {
    const group = new MemoryGroup({ voters: [1, 2], raft: { ...CARRIED, contactTicks } })
    group.elect(1)
    group.tickAll()
    let count = 0
    for (let tick = 0; tick < ticks; tick++) {
      group.at(1).node.tick()
      group.pump(1)
      count += group.queue.filter(({ type }) => type === 'heartbeat').length
      group.settle()
    }
    return count
  }
  assert.equal(heartbeatsIn(8, 0), 8)
  assert.equal(heartbeatsIn(8, 4), 2)
})
