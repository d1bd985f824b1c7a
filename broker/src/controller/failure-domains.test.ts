import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { BalancePlanner } from './balance/balance-planner.ts'
import { failureDomainOf, sharingCost } from './failure-domains.ts'

const HOSTS = ['a', 'a', 'a', 'b', 'b', 'c', 'c']

function assertOnDifferentHosts(brokerIds: readonly (readonly number[])[]): void {
  for (const ids of brokerIds) assert.equal(new Set(ids.map((id) => HOSTS[id - 1])).size, ids.length, `brokers ${ids}`)
}

test('creating, growing, replicating and decommissioning all keep replicas on different hosts', () => {
  const cluster = new DecisionCluster(HOSTS)
  cluster.create('orders', 7, 2)
  assertOnDifferentHosts(cluster.brokerIdsOf('orders'))
  cluster.run({ type: 'add-partitions', name: 'orders', partitionCount: 14 })
  assertOnDifferentHosts(cluster.brokerIdsOf('orders'))
  cluster.run({ type: 'change-replication-factor', name: 'orders', replicationFactor: 3 })
  cluster.completeMoves('orders')
  assertOnDifferentHosts(cluster.brokerIdsOf('orders'))
  cluster.run({ type: 'ensure-offsets-topic', partitionCount: 16 })
  cluster.run({ type: 'decommission-broker', brokerId: 7, decommissioning: true })
  assertOnDifferentHosts([...cluster.brokerIdsOf('orders'), ...cluster.brokerIdsOf('__consumer_offsets')])
})

test('balancing separates replicas that share a host, also when it replaces those of a lost broker', () => {
  const brokers = HOSTS.map((host, index) => {
    return { brokerId: index + 1, rack: '', host, takesReplicas: index < 6, isAbandoned: index === 6, disk: null }
  })
  const brokerIds: (readonly number[])[] = [
    [1, 2, 3],
    [4, 5, 1],
    [1, 4, 7],
    [2, 5, 7],
  ]
  const partitions = brokerIds.map((ids, partition) => {
    return { topic: 'orders', partition, brokerIds: ids, logBytes: 1, writtenBytesPerSecond: 0, isImmovable: false }
  })
  const planner = new BalancePlanner(brokers, partitions)
  for (let step = planner.next(); step !== null; step = planner.next()) brokerIds[step.partition] = step.to
  assertOnDifferentHosts(brokerIds)
  assert.equal(brokerIds.flat().includes(7), false)
})

test('racks come first, and hosts decide within a rack', () => {
  const cluster = new DecisionCluster([])
  for (const [index, name] of ['x a', 'x a', 'x b', 'y c'].entries()) {
    const [rack, peerHost] = name.split(' ') as [string, string]
    cluster.register(index + 1, { rack, peerHost })
  }
  cluster.create('pairs', 8, 2)
  cluster.create('triples', 8, 3)
  for (const ids of cluster.brokerIdsOf('pairs')) assert.ok(ids.includes(4))
  for (const ids of cluster.brokerIdsOf('triples')) assert.ok(ids.includes(3) && ids.includes(4))
})

test('brokers that all share one host receive equal shares', () => {
  const cluster = new DecisionCluster(['127.0.0.1', '127.0.0.1', 'localhost', '::1'])
  cluster.create('orders', 4, 3)
  assert.deepEqual(cluster.brokerIdsOf('orders').flat().sort(), [1, 1, 1, 2, 2, 2, 3, 3, 3, 4, 4, 4])
})

test('host names are compared without case, and a wildcard address identifies no host', () => {
  const domain = (brokerId: number, peerHost: string, host: string) =>
    failureDomainOf({ brokerId, rack: '', peerHost, host })
  assert.ok(sharingCost(domain(1, 'A.example.', 'x'), domain(2, 'a.example', 'y')) > 0)
  assert.ok(sharingCost(domain(1, '0.0.0.0', 'x'), domain(2, '::', 'x')) > 0)
  assert.equal(sharingCost(domain(1, '0.0.0.0', '0.0.0.0'), domain(2, '0.0.0.0', '0.0.0.0')), 0)
  assert.equal(sharingCost(domain(1, 'a', 'proxy'), domain(2, 'b', 'proxy')), 0)
})
