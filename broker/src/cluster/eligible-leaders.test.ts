/** Which replicas could take over while some disks have a fault. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ReplicaState } from '../replication/group-members.ts'
import { eligibleLeaders } from './eligible-leaders.ts'

type Voter = 'good' | 'poor' | 'blocked' | 'down' | 'behind'

/** The broker ids begin at 1, which is the leader. Returns the other brokers that are eligible. */
function eligibleAmong(...voters: readonly Voter[]): number[] {
  const states = voters.map((voter, index) => {
    const isLive = voter !== 'down'
    const disk = voter === 'poor' || voter === 'blocked' ? voter : 'good'
    return { nodeId: index + 1, role: 'voter', isLive, isCaughtUp: isLive && voter !== 'behind', disk }
  })
  return eligibleLeaders(states as ReplicaState[], 1).flatMap(({ nodeId }) => (nodeId === 1 ? [] : nodeId))
}

test('a replica on a disk with a fault is not eligible', () => {
  assert.deepEqual(eligibleAmong('good', 'poor', 'good'), [3])
  assert.deepEqual(eligibleAmong('good', 'poor', 'poor'), [])
  assert.deepEqual(eligibleAmong('poor', 'good', 'behind'), [2])
  assert.deepEqual(eligibleAmong('blocked', 'good', 'down', 'good', 'good'), [2, 4, 5])
})

test('a poor disk is better than a blocked one, as a voter and as the last choice of a leader', () => {
  assert.deepEqual(eligibleAmong('blocked', 'poor', 'good'), [3])
  assert.deepEqual(eligibleAmong('blocked', 'poor', 'poor'), [2, 3])
})

test('no replica is eligible if its election needs a vote that may never come', () => {
  assert.deepEqual(eligibleAmong('blocked', 'good'), [])
  assert.deepEqual(eligibleAmong('poor', 'good', 'down'), [])
  assert.deepEqual(eligibleAmong('blocked', 'blocked', 'good'), [])
  assert.deepEqual(eligibleAmong('good', 'good', 'blocked', 'blocked', 'blocked'), [])
  assert.deepEqual(eligibleAmong('good', 'good', 'down'), [2])
})
