import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_INTENT } from '../../metadata/metadata-image.ts'
import { requiredReplicaCount } from '../../metadata/recovery-state.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'

const RECOVER_CONTROLLERS = {
  type: 'recover-controllers',
  controllerId: 3,
  survivors: [{ brokerId: 3, generation: 1 }],
  lostBrokerIds: [1, 2],
} as const

/** Recovers a cluster of three brokers on broker 3, and repeats every command as a resumed recovery would. */
function recoveredCluster(featureLevel?: number): DecisionCluster {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  const topicId = cluster.createOn('orders', [[1, 2, 3]])
  const partitions = [{ topicId, partition: 0, brokerId: 3, sourceGeneration: 0, endOffset: 7, leaderEpoch: 100_001 }]
  if (featureLevel !== undefined) cluster.rewindTo(featureLevel)
  cluster.downIds.add(1).add(2)
  for (let attempt = 0; attempt < 2; attempt++) {
    cluster.run(RECOVER_CONTROLLERS)
    cluster.run({ type: 'recover-partitions', partitions })
  }
  cluster.run({ type: 'complete-recovery' })
  return cluster
}

function lacksRedundancy(cluster: DecisionCluster): boolean {
  return cluster.plan().differences.length > 0
}

function requiredCount(cluster: DecisionCluster): number {
  return requiredReplicaCount(cluster.image, 'orders', cluster.topic('orders').partitions[0]!)
}

test('the survivor becomes the only controller and replica once, and the feature level is raised', () => {
  const cluster = recoveredCluster(2)
  const { controllers, featureLevel, nextProducerId } = cluster.image
  assert.deepEqual(controllers, [{ brokerId: 3, generation: 1 }])
  assert.deepEqual(cluster.topic('orders').partitions[0]?.replicas, [{ brokerId: 3, generation: 1 }])
  assert.equal(featureLevel, 6)
  assert.equal(Math.floor(nextProducerId / 1e9), 1, 'producer ids are skipped once')
})

test('the data directory of a lost broker is refused', () => {
  assert.throws(() => recoveredCluster().register(1), { code: 'BROKER_DECOMMISSIONED' })
})

test('a partition is under-replicated until its replicas are restored on new brokers', () => {
  const cluster = recoveredCluster()
  for (const brokerId of [4, 5]) {
    assert.ok(lacksRedundancy(cluster))
    assert.equal(requiredCount(cluster), 3)
    cluster.register(brokerId)
    cluster.reconcile()
    cluster.completeMoves('orders')
  }
  assert.deepEqual(cluster.brokerIdsOf('orders'), [[3, 4, 5]])
  assert.ok(!lacksRedundancy(cluster))
})

test('redundancy counts as restored after a move to a lost broker was cancelled', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.createOn('orders', [[3]])
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 0, brokerIds: [1] })
  cluster.run(RECOVER_CONTROLLERS)
  cluster.run({ type: 'cancel-move', topic: 'orders', partition: 0 })
  cluster.reconcile()
  cluster.completeMoves('orders')
  assert.equal(cluster.topic('orders').partitions[0]!.wantedReplicaCount, undefined)
})

test('a partition without a majority gets no new replica before it is recovered', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.createOn('orders', [[1, 2]])
  cluster.run(RECOVER_CONTROLLERS)
  assert.deepEqual(cluster.reconcile(), [])
})

test('a move continues on the survivors if most of its old replicas and a new one are lost', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e'])
  const topicId = cluster.createOn('orders', [[1, 2, 3]])
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 0, brokerIds: [3, 4, 5] })
  const target = cluster.topic('orders').partitions[0]!.target!
  cluster.run({ type: 'approve-promotion', topicId, partition: 0, target })
  cluster.downIds.add(1).add(2).add(4)
  cluster.run({ ...RECOVER_CONTROLLERS, lostBrokerIds: [1, 2, 4] })
  cluster.reconcile({ abandonedId: 4 })
  assert.deepEqual(cluster.brokerIdsOf('orders'), [[3, 5]])
  cluster.register(6)
  cluster.converge()
  assert.deepEqual(cluster.brokerIdsOf('orders'), [[3, 5, 6]])
  assert.deepEqual([...cluster.image.brokers.keys()], [3, 5, 6])
})

test('an operator can accept fewer replicas', () => {
  const cluster = recoveredCluster()
  for (const brokerId of [1, 2]) cluster.run({ type: 'maybe-remove-broker', brokerId })
  cluster.run({ type: 'change-replication-factor', name: 'orders', replicationFactor: 1 })
  assert.equal(requiredCount(cluster), 1)
})

test("a host's second controller is replaced once another host has a broker", () => {
  const cluster = new DecisionCluster(['a'])
  cluster.register(1001, { peerHost: 'a' })
  const controllers = [1, 1001].map((brokerId) => ({ brokerId, generation: 0 }))
  cluster.image = { ...cluster.image, controllers, intent: { ...NO_INTENT, controllerCount: 2 } }
  assert.equal(lacksRedundancy(cluster), false)
  cluster.register(2, { peerHost: 'b' })
  for (const id of [1, 2, 1001]) cluster.configure(id)
  assert.ok(lacksRedundancy(cluster))
  cluster.downIds.add(1001)
  assert.deepEqual(cluster.reconcile(), [])
  cluster.downIds.clear()
  cluster.reconcile()
  assert.deepEqual(
    cluster.image.controllers.map(({ brokerId }) => brokerId),
    [1, 2],
  )
  assert.equal(lacksRedundancy(cluster), false)
})

test('lost brokers are removed although a move to two of them was in progress, and no broker can replace them', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e'])
  const topicId = cluster.createOn('orders', [[4, 5, 1]])
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 0, brokerIds: [4, 3, 2] })
  const { target } = cluster.topic('orders').partitions[0]!
  cluster.run({ type: 'approve-promotion', topicId, partition: 0, target: target! })
  const lostBrokerIds = [1, 2, 3]
  for (const brokerId of lostBrokerIds) cluster.downIds.add(brokerId)
  const survivors = [4, 5].map((brokerId) => ({ brokerId, generation: 1 }))
  cluster.run({ type: 'recover-controllers', controllerId: 5, survivors, lostBrokerIds })
  for (const brokerId of lostBrokerIds) cluster.run({ type: 'maybe-remove-broker', brokerId })
  cluster.reconcile()
  cluster.completeMoves('orders')
  assert.deepEqual(cluster.brokerIdsOf('orders'), [[4, 5]])
  assert.equal(requiredCount(cluster), 3)
  for (const brokerId of lostBrokerIds) cluster.run({ type: 'maybe-remove-broker', brokerId })
  assert.deepEqual([...cluster.image.brokers.keys()], [4, 5])
})
