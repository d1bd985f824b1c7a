/** The choice of a new leader while a partition is being moved. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { LeaderBalancer } from './leader-balancer.ts'

const TOPIC_ID = Buffer.alloc(16, 7)

/** The broker to which the drained broker 1 hands a partition that moves from 1, 2 and 3 to `target`. */
async function successorOf(target: readonly number[], laggingIds: readonly number[]): Promise<number | null> {
  const replicasOn = (ids: readonly number[]) => ids.map((brokerId) => ({ brokerId, generation: 0 }))
  const partitions = [{ partition: 0, replicas: replicasOn([1, 2, 3]), target: replicasOn(target) }]
  const image = {
    brokers: new Map([1, 2, 3, 4, 5].map((id) => [id, { isDrained: id === 1, isDecommissioning: false }])),
    topicsById: new Map([[TOPIC_ID.toString('hex'), { partitions }]]),
  } as unknown as MetadataImage
  const states = [...new Set([1, 2, 3, ...target])].map(
    (nodeId) =>
      ({
        nodeId,
        role: nodeId <= 3 ? 'voter' : 'learner',
        isLive: true,
        isCaughtUp: !laggingIds.includes(nodeId),
      }) as ReplicaState,
  )
  let successor: number | null = null
  const clock = new ManualClock()
  const conditions = { acceptsRecords: () => true, hasDiskFault: () => false, hasExpiredCertificate: () => false }
  const transferLeadership = (nodeId: number) => {
    successor = nodeId
    return { kind: 'started' } as const
  }
  const led = [{ topicId: TOPIC_ID, partition: 0, replicaStates: () => states, transferLeadership }]
  const balancer = new LeaderBalancer({ brokerId: 1, clock, image: () => image }, conditions, () => led)
  await clock.advance(200)
  balancer.close()
  return successor
}

test('a replica that stays is preferred to one that the move removes', async () => {
  assert.equal(await successorOf([1, 4, 3], [4]), 3)
})

test('a replica that the move removes takes over only while the move is copying records', async () => {
  assert.equal(await successorOf([1, 4, 5], [5]), 2)
  assert.equal(await successorOf([1, 4, 5], []), null)
  assert.equal(await successorOf([1, 4, 3], [3]), null)
  assert.equal(await successorOf([1], []), null)
})
