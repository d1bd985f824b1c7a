import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../testing/decision-cluster.ts'

/** Brokers 1, 2, 3 with four partitions, each with its replicas on two of them. */
class Cluster extends DecisionCluster {
  constructor() {
    super(['a', 'b', 'c'])
    this.create('t', 4, 2)
  }

  /** The partitions that the planner would move for balance. */
  balancedPartitions(): number[] {
    return this.plan().balanceSteps.map(({ partition }) => partition)
  }
}

test('a round begins when a broker joins or leaves', () => {
  const cluster = new Cluster()
  assert.equal(cluster.image.balance.requestCount, 0)
  assert.deepEqual(cluster.register(4), ['broker-registered', 'balancing-requested'])
  assert.deepEqual(cluster.register(4), [])
  cluster.run({ type: 'decommission-broker', brokerId: 4, decommissioning: true })
  assert.deepEqual(cluster.run({ type: 'maybe-remove-broker', brokerId: 4 }), ['broker-removed', 'balancing-requested'])
})

test('partitions are balanced only in an unpaused round', () => {
  const cluster = new Cluster()
  cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds: [3] })
  cluster.completeMoves('t')
  assert.deepEqual(cluster.reconcile(), [])
  cluster.register(4)
  cluster.run({ type: 'pause-balancing', paused: true })
  assert.deepEqual(cluster.reconcile(), [])
  assert.throws(() => cluster.run({ type: 'request-balancing' }), /balancing is paused/)
  cluster.run({ type: 'pause-balancing', paused: false })
  assert.deepEqual(new Set(cluster.reconcile()), new Set(['partition-reassigned']))
})

test('a manual move replaces a balancing move, but not another manual move', () => {
  const cluster = new Cluster()
  cluster.register(4)
  const [partition = -1] = cluster.balancedPartitions()
  cluster.reconcile()
  const byHand = { type: 'move-partition', topic: 't', partition, brokerIds: [3, 4] } as const
  assert.deepEqual(cluster.run(byHand), ['partition-reassigned', 'intent-changed', 'balancing-excluded'])
  assert.deepEqual(cluster.brokerIdsOf('t')[partition], [3, 4])
  assert.throws(() => cluster.run({ ...byHand, brokerIds: [4, 1] }), /is already being moved to brokers 3, 4/)
})
