/** Leaderships of three brokers whose certificates expire. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode, nodeOfReplica } from '../replication/raft-ids.ts'
import { LinkedRequests } from '../testing/network/linked-requests.ts'
import { rawIdentity } from '../testing/network/raw-peer.ts'
import { ExpiredCertificates } from './expired-certificates.ts'
import { type BalancedPartition, LeaderBalancer } from './leader-balancer.ts'

const IDS = [1, 2, 3]
const TOPIC_ID = Buffer.alloc(16, 7)
const STEP_MS = 100

/** The brokers of one partition whose preferred leader is broker 1. */
class Brokers {
  readonly expired = new Set<number>()
  readonly drained = new Set<number>()
  /** The leaders so far. */
  readonly leaders = [1]
  readonly #clock = new ManualClock()

  constructor() {
    const links = new LinkedRequests((_from, _to, _kind, send) => send())
    const ignore = (): void => undefined
    const logger = { info: ignore, warn: ignore, error: ignore }
    for (const brokerId of IDS) {
      const requests = links.add(rawIdentity(brokerId))
      const context = { brokerId, clock: this.#clock, image: () => this.#image(), requests, logger }
      const certificates = new ExpiredCertificates(context)
      certificates.start(() => this.expired.has(brokerId))
      const conditions = {
        acceptsRecords: () => true,
        hasDiskFault: () => false,
        hasExpiredCertificate: (id: number) => certificates.has(id),
      }
      new LeaderBalancer(context, conditions, () => (this.leaders.at(-1) === brokerId ? [this.#partition()] : []))
    }
  }

  async run(forMs: number): Promise<void> {
    for (let ms = 0; ms < forMs; ms += STEP_MS) await this.#clock.advance(STEP_MS)
  }

  #partition(): BalancedPartition {
    const stateOf = (brokerId: number): ReplicaState => {
      const nodeId = nodeOfReplica({ brokerId, generation: 0 })
      return { nodeId, role: 'voter', matchOffset: 0 as ReplicaState['matchOffset'], isLive: true, isCaughtUp: true }
    }
    return {
      topicId: TOPIC_ID,
      partition: 0,
      replicaStates: () => IDS.map(stateOf),
      transferLeadership: (nodeId) => {
        this.leaders.push(brokerOfNode(nodeId))
        return { kind: 'started' }
      },
    }
  }

  #image(): MetadataImage {
    const partitions = [{ partition: 0, replicas: IDS.map((brokerId) => ({ brokerId, generation: 0 })), target: null }]
    return {
      brokers: new Map(IDS.map((id) => [id, { isDrained: this.drained.has(id), isDecommissioning: false }])),
      topicsById: new Map([[TOPIC_ID.toString('hex'), { partitions }]]),
    } as unknown as MetadataImage
  }
}

test('leadership moves to a broker with a valid certificate, and returns only after the renewal', async () => {
  const brokers = new Brokers()
  brokers.expired.add(1).add(2)
  await brokers.run(3000)
  assert.deepEqual(brokers.leaders, [1, 3])
  await brokers.run(30_000)
  assert.deepEqual(brokers.leaders, [1, 3])
  brokers.expired.delete(1)
  await brokers.run(11_000)
  assert.deepEqual(brokers.leaders, [1, 3, 1])
})

test('if all certificates expire, leadership moves only for a drain or to a renewed broker', async () => {
  const brokers = new Brokers()
  for (const id of IDS) brokers.expired.add(id)
  await brokers.run(30_000)
  assert.deepEqual(brokers.leaders, [1])
  brokers.drained.add(1)
  await brokers.run(10_000)
  assert.deepEqual(brokers.leaders, [1, 2])
  brokers.expired.delete(3)
  await brokers.run(10_000)
  assert.deepEqual(brokers.leaders, [1, 2, 3])
})
