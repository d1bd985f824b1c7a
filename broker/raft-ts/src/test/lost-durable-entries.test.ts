/** Nodes that lost durable entries never help to elect a leader that may lack a committed one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryGroup } from '../testing/memory-group.ts'

/** Longer than any timeout. */
const TICKS = 1000

/** Restarts all nodes after they have committed an entry, which those in `lostIds` lose. */
function restarted(voters: readonly number[], lostIds: readonly number[]): MemoryGroup {
  const group = new MemoryGroup({ voters })
  group.elect(1)
  group.propose(1, 'x')
  group.settle()
  for (const id of lostIds) {
    const { storage } = group.at(id)
    storage.truncateTo(1)
    storage.hardState = { ...storage.hardState!, commit: 1 }
    storage.hasLostDurableEntries = true
  }
  for (const id of voters) group.restart(id, { isRecovering: lostIds.includes(id) })
  return group
}

test('no leader is elected if a majority has lost entries', () => {
  for (const [voters, lostIds] of [
    [[1], [1]],
    [
      [1, 2],
      [1, 2],
    ],
    [
      [1, 2, 3],
      [1, 2],
    ],
    [
      [1, 2, 3],
      [1, 2, 3],
    ],
  ] as const) {
    const group = restarted(voters, lostIds)
    group.tickAll(TICKS)
    assert.equal(group.leader(), null, `${lostIds} of ${voters}`)
  }
})

test('the node waits for the other voters without a timeout, and then catches up', () => {
  for (const voters of [
    [1, 2],
    [1, 2, 3],
  ]) {
    const group = restarted(voters, [1])
    group.isolate(2)
    group.tickAll(TICKS)
    assert.equal(group.leader(), null)
    group.heal()
    group.tickAll(100)
    assert.equal(group.at(1).node.recovering, false)
    assert.equal(group.at(1).node.commit, 3)
  }
})
