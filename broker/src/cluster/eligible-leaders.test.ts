/** Which replicas could take over while some disks have a fault. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ReplicaState } from '../replication/group-members.ts'
import { eligibleLeaders } from './eligible-leaders.ts'

/** One letter for each voter: working, with a disk fault, down, or behind. The node ids are the indexes. */
function eligibleAmong(voters: string): number[] {
  const states = Array.from(voters, (state, nodeId) => {
    const isLive = state !== 'd'
    return { nodeId, role: 'voter', isLive, isCaughtUp: isLive && state !== 'b', hasDiskFault: state === 'f' }
  })
  return eligibleLeaders(states as ReplicaState[]).map(({ nodeId }) => nodeId)
}

test('a replica on a disk with a fault is not eligible', () => {
  assert.deepEqual(eligibleAmong('fww'), [1, 2])
  assert.deepEqual(eligibleAmong('fwb'), [1])
  assert.deepEqual(eligibleAmong('fwdww'), [1, 3, 4])
})

test('no replica is eligible if its election needs a vote from such a disk', () => {
  for (const voters of ['fw', 'fwd', 'ffw', 'wwfff']) assert.deepEqual(eligibleAmong(voters), [], voters)
  assert.deepEqual(eligibleAmong('wwd'), [0, 1])
})
