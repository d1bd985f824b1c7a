import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { imageOfRows, rowChanges } from '../metadata/metadata-rows.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import type { PartitionStep } from './commands.ts'

/** Brokers 1, 2, 3 with four partitions, each with its replicas on two of them. */
class Cluster extends DecisionCluster {
  constructor(featureLevel = FEATURE_LEVEL_MAX) {
    super(['a', 'b', 'c'], featureLevel)
    const assignments = [0, 1, 2, 3].map((i) => [1 + (i % 3), 1 + ((i + 1) % 3)])
    this.createOn('t', assignments)
  }

  balance(...steps: readonly Omit<PartitionStep, 'topic'>[]): readonly MetadataRecord['type'][] {
    return this.run({ type: 'balance-partitions', steps: steps.map((step) => ({ topic: 't', ...step })) })
  }
}

const STEP = { partition: 0, from: [1, 2], to: [4, 2] }

test('a round begins when a broker joins or leaves, from feature level 2 on', () => {
  const cluster = new Cluster()
  assert.equal(cluster.image.balance.requestCount, 0)
  assert.deepEqual(cluster.register(4), ['broker-registered', 'balancing-requested'])
  assert.deepEqual(cluster.register(4), [])
  cluster.run({ type: 'decommission-broker', brokerId: 4, decommissioning: true })
  assert.deepEqual(cluster.run({ type: 'maybe-remove-broker', brokerId: 4 }), ['broker-removed', 'balancing-requested'])
  assert.deepEqual(new Cluster(1).register(4), ['broker-registered'])
  assert.throws(() => new Cluster(1).run({ type: 'request-balancing' }), /needs feature level 2/)
})

test('steps apply only in an unpaused round, and only if their assignment is still current', () => {
  const cluster = new Cluster()
  assert.deepEqual(cluster.balance(STEP), [])
  cluster.register(4)
  cluster.run({ type: 'pause-balancing', paused: true })
  assert.deepEqual(cluster.balance(STEP), [])
  assert.throws(() => cluster.run({ type: 'request-balancing' }), /balancing is paused/)
  cluster.run({ type: 'pause-balancing', paused: false })
  const others = [
    { ...STEP, from: [2, 1] },
    { ...STEP, partition: 9 },
    { partition: 1, from: [2, 3], to: [2, 7] },
  ]
  assert.deepEqual(cluster.balance(...others), [])
  assert.deepEqual(cluster.balance(STEP, STEP, ...others), ['partition-reassigned'])
})

test('a partition moved manually during a round stays in place until the round ends', () => {
  const cluster = new Cluster()
  const byHand = { type: 'move-partition', topic: 't', partition: 0, brokerIds: [2, 1] } as const
  assert.deepEqual(cluster.run(byHand), ['partition-reassigned'])
  cluster.run({ type: 'cancel-move', topic: 't', partition: 0 })
  cluster.register(4)
  assert.deepEqual(cluster.run(byHand), ['partition-reassigned', 'balancing-excluded'])
  cluster.run({ type: 'cancel-move', topic: 't', partition: 0 })
  assert.deepEqual(cluster.balance(STEP), [])
  assert.deepEqual(imageOfRows(rowsOf(cluster.image)).balance, cluster.image.balance)
  const { requestCount } = cluster.image.balance
  cluster.run({ type: 'request-balancing' })
  assert.deepEqual(cluster.run({ type: 'complete-balancing', requestCount }), [])
  assert.deepEqual(cluster.run({ type: 'complete-balancing', requestCount: requestCount + 1 }), ['balancing-completed'])
  assert.equal(cluster.image.balance.kept.size, 0)
  assert.deepEqual(imageOfRows(rowsOf(cluster.image)).balance, cluster.image.balance)
})

test('a manual move replaces a balancing move, but not another manual move', () => {
  const cluster = new Cluster()
  cluster.register(4)
  assert.deepEqual(cluster.balance(STEP), ['partition-reassigned'])
  const byHand = { type: 'move-partition', topic: 't', partition: 0, brokerIds: [4, 3] } as const
  const expected = ['partition-reassigned', 'balancing-excluded']
  assert.deepEqual(cluster.run(byHand), expected)
  const { target } = cluster.image.topicsByName.get('t')!.partitions[0]!
  assert.deepEqual(
    target!.map(({ brokerId }) => brokerId),
    [4, 3],
  )
  assert.throws(() => cluster.run({ ...byHand, brokerIds: [4, 1] }), /is already being moved to brokers 4, 3/)
})

function rowsOf(image: MetadataImage): [string, Buffer][] {
  return rowChanges(EMPTY_IMAGE, image).flatMap((each) => (each.kind === 'put' ? [[each.key, each.value]] : []))
}
