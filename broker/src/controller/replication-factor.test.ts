import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../testing/decision-cluster.ts'

function change(cluster: DecisionCluster, replicationFactor: number, name = 'orders'): void {
  cluster.run({ type: 'change-replication-factor', name, replicationFactor })
}

function replicaCounts(cluster: DecisionCluster): number[] {
  const brokerIds = cluster.brokerIdsOf('orders').flat()
  return [...cluster.image.brokers.keys()].map((id) => brokerIds.filter((each) => each === id).length)
}

test('raising and lowering the factor keeps the preferred leaders and spreads the replicas evenly', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd'])
  cluster.create('orders', 8, 1)
  const leaders = cluster.brokerIdsOf('orders').flat()
  for (const factor of [3, 2, 1]) {
    change(cluster, factor)
    cluster.completeMoves('orders')
    const brokerIds = cluster.brokerIdsOf('orders')
    assert.deepEqual(new Set(brokerIds.map((ids) => new Set(ids).size)), new Set([factor]))
    assert.deepEqual(
      brokerIds.map(([first]) => first),
      leaders,
    )
    const counts = replicaCounts(cluster)
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 2, `factor ${factor}: ${counts}`)
  }
})

test('only the partitions that differ are moved, and repeating the command changes nothing', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.createOn('orders', [[1], [2], [3]])
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 1, brokerIds: [2, 3] })
  cluster.run({ type: 'move-partition', topic: 'orders', partition: 2, brokerIds: [3, 1, 2] })
  cluster.completeMoves('orders')
  change(cluster, 2)
  const started = cluster.topic('orders')
  assert.deepEqual(
    started.partitions.map(({ target }) => target?.length),
    [2, undefined, 2],
  )
  change(cluster, 2)
  assert.equal(cluster.topic('orders'), started)
})

test('replicas on brokers that are down are removed first, then those that share a host', () => {
  const cluster = new DecisionCluster(['a', 'b', 'b', 'c'])
  cluster.createOn('orders', [[1, 2, 3, 4]])
  cluster.downIds.add(1)
  change(cluster, 2)
  assert.deepEqual(cluster.brokerIdsOf('orders'), [[2, 4]])
})

test('a factor that cannot be reached is rejected', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.createOn('orders', [[3], [1]])
  cluster.run({ type: 'ensure-offsets-topic', partitionCount: 1 })
  const code = 'INVALID_REPLICATION_FACTOR'
  for (const factor of [0, -1, 1.5, 4]) assert.throws(() => change(cluster, factor), { code, message: /1 to 3/ })
  assert.throws(() => change(cluster, 2, '__consumer_offsets'), { code, message: /3 to 3/ })
  assert.throws(() => change(cluster, 2, 'unknown'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

test('the factor is reached after a move in progress and an outage', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.create('orders', 2, 1)
  change(cluster, 2)
  cluster.downIds.add(3)
  change(cluster, 3)
  cluster.converge()
  assert.deepEqual(replicaCounts(cluster).slice(0, 2), [2, 2])
  cluster.downIds.clear()
  cluster.converge()
  assert.deepEqual(replicaCounts(cluster), [2, 2, 2])
})
