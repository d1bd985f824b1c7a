import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import type { ReplicaStatus } from '../../cluster/cluster-types.ts'
import { CatchUp, type CatchUpOptions } from './catch-up.ts'

interface World {
  /** The replicas that the leader reports on broker 1; null without a leader. */
  own: readonly Partial<ReplicaStatus>[] | null
  /** Likewise, of the metadata log. */
  metadata: readonly Partial<ReplicaStatus>[] | null
  assigned: readonly number[]
  target: readonly number[] | null
}

const IN_SYNC = { brokerId: 1, role: 'voter', isLive: true, isCaughtUp: true }

/** Returns a probe of broker 1, which first applies a change and lets time pass. Broker 3 is always behind. */
function probeOf(): (change: Partial<World>, options?: { afterMs?: number; rechecks?: boolean }) => Promise<boolean> {
  const world: World = { own: [{}], metadata: [{}], assigned: [1, 2, 3], target: null }
  const statuses = (own: World['own']) => [
    ...(own ?? []).map((each) => ({ ...IN_SYNC, ...each })),
    { ...IN_SYNC, brokerId: 3, isCaughtUp: false },
  ]
  let nowMs = 0
  const catchUp = new CatchUp({
    brokerId: 1,
    clock: { monotonicMs: () => nowMs },
    image: () => ({
      controllers: [{ brokerId: 1 }],
      topicsById: new Map([['t', { partitions: [{ replicas: world.assigned.map((brokerId) => ({ brokerId })) }] }]]),
    }),
    cluster: {
      partitionStatuses: async () => [
        { topicId: 't', partition: 0, target: world.target, replicas: statuses(world.own), log: world.own && {} },
      ],
      quorum: async () => {
        if (world.metadata === null) throw new StratalogError('LEADER_NOT_AVAILABLE')
        return { voters: statuses(world.metadata) }
      },
    },
  } as unknown as CatchUpOptions)
  return (change, { afterMs = 1000, rechecks = false } = {}) => {
    Object.assign(world, change)
    nowMs += afterMs
    return catchUp.assertDone(rechecks).then(
      () => true,
      ({ code }: StratalogError) => code !== 'BROKER_NOT_AVAILABLE',
    )
  }
}

test('a broker has caught up once its own replicas are voters in sync, and stays so', async () => {
  const probe = probeOf()
  assert.equal(await probe({ own: [{ isCaughtUp: false }] }), false)
  assert.equal(await probe({ own: [{ role: 'learner' }] }), false)
  assert.equal(await probe({ own: [{}, { generation: 1, role: 'missing' }] }), false)
  assert.equal(await probe({ own: [{}], metadata: [{ isCaughtUp: false }] }), false)
  assert.equal(await probe({ metadata: [{}] }), true)
  assert.equal(await probe({ own: [{ isCaughtUp: false }] }), true)
  assert.equal(await probe({}, { rechecks: true }), false)
})

test('a partition without a leader delays it only for an election, and counts again once it has one', async () => {
  const probe = probeOf()
  assert.equal(await probe({ own: null, metadata: null }), false)
  assert.equal(await probe({}, { afterMs: 20_000 }), true)
  assert.equal(await probe({ own: [{ isCaughtUp: false }], metadata: [{}] }), false)
})

test('a replica that a move adds counts only while its partition has fewer than three', async () => {
  const learner = { own: [{ role: 'learner' as const }] }
  assert.equal(await probeOf()({ ...learner, assigned: [2, 3, 4], target: [1, 2, 3] }), true)
  assert.equal(await probeOf()({ ...learner, assigned: [2], target: [1, 2, 3] }), false)
  assert.equal(await probeOf()({ own: [], target: [2, 3, 4] }), true)
})
