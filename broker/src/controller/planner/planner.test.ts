/** What the planner does, and leaves alone, as a cluster grows, loses brokers and gets commands. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { surveyOf } from '../../cluster/balance-survey.ts'
import { replay } from '../../metadata/apply-records.ts'
import { brokerIdsOf } from '../../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'

function controllerIds({ image }: DecisionCluster): number[] {
  return brokerIdsOf(image.controllers).sort((left, right) => left - right)
}

function hostCounts(cluster: DecisionCluster, name: string): number[] {
  const hostOf = (id: number): string => cluster.image.brokers.get(id)!.peerHost
  return cluster.brokerIdsOf(name).map((ids) => new Set(ids.map(hostOf)).size)
}

function obstacles(cluster: DecisionCluster): string[] {
  return [...new Set(cluster.plan().differences.map(({ kind, obstacle }) => `${kind}: ${obstacle}`))]
}

test('a topic that is created while a broker is down or drained gets a replica on it', () => {
  for (const factor of [null, 3]) {
    const cluster = new DecisionCluster(['a', 'b', 'c'])
    cluster.downIds.add(3)
    cluster.create('down', 3, factor)
    cluster.run({ type: 'ensure-offsets-topic', partitionCount: 3 })
    cluster.downIds.clear()
    cluster.run({ type: 'drain-broker', brokerId: 3, drained: true, force: true })
    cluster.create('drained', 3, factor)
    for (const name of ['down', 'drained', OFFSETS_TOPIC]) assert.deepEqual(hostCounts(cluster, name), [3, 3, 3])
  }
})

test('a host that is down keeps its place in the spread, but a broker that is not needed gets nothing', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'a', 'b', 'c'])
  cluster.downIds.add(3).add(6)
  cluster.create('three', 4, 3)
  assert.deepEqual(hostCounts(cluster, 'three'), [3, 3, 3, 3])
  cluster.fullIds.add(1)
  cluster.create('two', 4, 2)
  assert.deepEqual(new Set(cluster.brokerIdsOf('two').flat()), new Set([2, 4, 5]))
  assert.throws(() => cluster.createOn('manual', [[1]]), /the disk of broker 1 is full/)
})

test('without a majority of the brokers, only a default factor is accepted, and its replicas follow', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.downIds.add(2).add(3)
  assert.throws(() => cluster.create('t', 1, 3), {
    code: 'INVALID_REPLICATION_FACTOR',
    message: /2 brokers must be up/,
  })
  cluster.create('t', 1, null)
  assert.deepEqual(cluster.brokerIdsOf('t'), [[1]])
  assert.deepEqual(obstacles(cluster), ['replicas: broker 2 is not up'])
  cluster.downIds.clear()
  cluster.converge()
  assert.deepEqual(cluster.brokerIdsOf('t'), [[1, 2, 3]])
})

test('a cluster that grows to three disks gets three controllers, and replicas unless their number was chosen', () => {
  const cluster = new DecisionCluster(['a'])
  cluster.create('default', 2, null)
  cluster.create('chosen', 1, 1)
  cluster.register(1001, { peerHost: 'a' })
  cluster.register(2)
  for (const id of [1, 1001]) cluster.configure(id, { disk: '/data' })
  cluster.configure(2)
  cluster.converge()
  assert.deepEqual([controllerIds(cluster), hostCounts(cluster, 'default')], [[1], [1, 1]])
  cluster.register(3)
  cluster.configure(3)
  cluster.run({ type: 'pause-balancing', paused: true })
  cluster.converge()
  assert.deepEqual([controllerIds(cluster), obstacles(cluster)], [[1, 2, 3], ['replicas: balancing is paused']])
  cluster.run({ type: 'pause-balancing', paused: false })
  cluster.converge()
  assert.deepEqual(
    [hostCounts(cluster, 'default'), hostCounts(cluster, 'chosen'), obstacles(cluster)],
    [[3, 3], [1], []],
  )
})

test('replicas that had to share a host are separated, but a manual placement stays until balancing is requested', () => {
  const cluster = new DecisionCluster(['a', 'a', 'b', 'c'])
  for (const id of [1, 2, 3, 4]) cluster.configure(id)
  cluster.createOn('manual', [[1, 2, 3]])
  cluster.create('t', 2, 1)
  cluster.downIds.add(4)
  cluster.run({ type: 'change-replication-factor', name: 't', replicationFactor: 3 })
  cluster.converge()
  assert.ok(obstacles(cluster).includes('spread: broker 4 is not up'))
  cluster.downIds.clear()
  cluster.register(5)
  cluster.converge()
  assert.deepEqual([hostCounts(cluster, 't'), cluster.brokerIdsOf('manual')], [[3, 3], [[1, 2, 3]]])
  cluster.run({ type: 'request-balancing' })
  cluster.converge()
  assert.deepEqual(hostCounts(cluster, 'manual'), [3])
})

test('raising the feature level moves nothing, however fragile the cluster is', () => {
  const cluster = new DecisionCluster(['a', 'a', 'b', 'c'])
  cluster.createOn('crowded', [[1, 2, 3]])
  cluster.createOn('two', [[1, 3]])
  cluster.rewindTo(3)
  cluster.run({ type: 'migrate-level' })
  cluster.run({ type: 'name-broker-host', brokerId: 4, hostName: 'node-c' })
  for (const id of [1, 2, 3, 4]) cluster.configure(id, { controllerIds: [1, 2, 3] })
  assert.deepEqual([cluster.reconcile(), obstacles(cluster)], [[], []])
})

test('the number of controllers follows controller.count, or else a changed list, as far as there are brokers', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd', 'e'])
  const countAfter = (change: () => unknown): number => {
    change()
    cluster.converge()
    return cluster.image.controllers.length
  }
  const setCount = (count: number): unknown =>
    cluster.run({
      type: 'change-broker-settings',
      broker: 'all',
      set: { 'controller.count': String(count) },
      unset: [],
    })
  assert.equal(
    countAfter(() => [1, 2, 3, 4, 5].map((id) => cluster.configure(id, { controllerIds: [1] }))),
    3,
  )
  assert.equal(
    countAfter(() => cluster.configure(5, { controllerIds: [1, 2, 3, 4, 5] })),
    5,
  )
  assert.equal(
    countAfter(() => cluster.run({ type: 'decommission-broker', brokerId: 5, decommissioning: true })),
    3,
  )
  cluster.downIds.add(1)
  assert.equal(
    countAfter(() => setCount(1)),
    1,
  )
  assert.notDeepEqual(controllerIds(cluster), [1], 'the remaining controller must be up')
  cluster.downIds.add(3).add(4)
  assert.equal(
    countAfter(() => setCount(3)),
    1,
    'two controllers tolerate no more than one',
  )
  assert.equal(
    countAfter(() => cluster.downIds.clear()),
    3,
  )
})

test('a leaving controller waits for a successor that is down', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd'])
  for (const id of [1, 2, 3, 4]) cluster.configure(id)
  cluster.converge()
  cluster.downIds.add(4)
  cluster.run({ type: 'decommission-broker', brokerId: 3, decommissioning: true })
  cluster.converge()
  assert.deepEqual([controllerIds(cluster), obstacles(cluster)], [[1, 2, 3], ['controllers: broker 4 is not up']])
  cluster.downIds.clear()
  cluster.converge()
  assert.deepEqual([controllerIds(cluster), cluster.image.brokers.has(3)], [[1, 2, 4], false])
})

test('a cancelled move does not start again', () => {
  const commands = [
    { type: 'change-replication-factor', name: 't', replicationFactor: 3 },
    { type: 'change-replication-factor', name: 't', replicationFactor: 1 },
    { type: 'move-partition', topic: 't', partition: 0, brokerIds: [3] },
  ] as const
  for (const command of commands) {
    const cluster = new DecisionCluster(['a', 'b', 'c'])
    cluster.create('t', 1, 2)
    cluster.run(command)
    cluster.run({ type: 'cancel-move', topic: 't', partition: 0 })
    assert.deepEqual([cluster.reconcile(), cluster.brokerIdsOf('t')], [[], [[1, 2]]])
  }
})

test('two brokers whose topics have one replica keep the offsets on one too, until a third joins', () => {
  const cluster = new DecisionCluster(['a', 'a'])
  for (const id of [1, 2]) cluster.configure(id, { settings: { 'topic.defaults.replication.factor': '1' } })
  cluster.run({ type: 'ensure-offsets-topic', partitionCount: 2 })
  cluster.converge()
  assert.deepEqual(cluster.brokerIdsOf(OFFSETS_TOPIC), [[1], [2]])
  cluster.register(3)
  cluster.converge()
  assert.deepEqual(
    cluster.brokerIdsOf(OFFSETS_TOPIC).map((ids) => ids.length),
    [3, 3],
  )
})

test('an initial controller that has never joined is a difference', () => {
  const cluster = new DecisionCluster(['a', 'b'])
  const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  cluster.image = replay(cluster.image, [{ type: 'controllers-changed', controllers }])
  assert.match(obstacles(cluster).join(), /^controllers: broker 3 has never joined/)
})

test('cancelling a move also cancels a change of the replication factor that was waiting for it', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd'])
  cluster.createOn('t', [[1, 2, 3]])
  cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds: [4, 2, 3] })
  cluster.run({ type: 'change-replication-factor', name: 't', replicationFactor: 2 })
  cluster.run({ type: 'cancel-move', topic: 't', partition: 0 })
  cluster.converge()
  assert.deepEqual(cluster.brokerIdsOf('t'), [[1, 2, 3]])
})

test('a manual placement ends when one of its brokers is abandoned, so that it is spread again', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'a'])
  for (const id of [1, 2, 3, 4]) cluster.configure(id)
  cluster.createOn('t', [[1, 2, 3]])
  cluster.converge()
  cluster.downIds.add(3)
  const statuses = { brokers: cluster.brokerStatuses(), partitions: cluster.partitionStatuses() }
  const activeSite = surveyOf({ image: cluster.image, ...statuses, abandonedBrokerId: 3 })
  cluster.reconcile({ abandonedId: 3, reports: { activeSite, hasCaughtUp: () => true } })
  cluster.completeMoves('t')
  assert.deepEqual(hostCounts(cluster, 't'), [2])
  cluster.downIds.clear()
  cluster.converge()
  assert.deepEqual(hostCounts(cluster, 't'), [3])
})

test('a broker that reports too little space for its own reserve receives no replicas', () => {
  const cluster = new DecisionCluster(['a', 'b'])
  cluster.createOn('t', [[1], [1], [1], [1]])
  cluster.run({ type: 'request-balancing' })
  const moveCountAt = (level: 'ample' | 'low'): number => {
    const room = { level, sinceMs: null, fullAtMs: null }
    const health = { lost: [], room, damaged: [], damagedCount: 0, rebuild: null, others: [], otherKinds: [] }
    const brokers = cluster.brokerStatuses(() => ({ disk: { totalBytes: 100, freeBytes: 50 }, health }))
    const input = { image: cluster.image, brokers, partitions: cluster.partitionStatuses(), abandonedBrokerId: null }
    return cluster.plan({ reports: { activeSite: surveyOf(input), hasCaughtUp: () => true } }).balanceSteps.length
  }
  assert.deepEqual([moveCountAt('ample'), moveCountAt('low')], [2, 0])
})

test('outdated reports do not show that a site is balanced', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.create('t', 3, 3)
  cluster.run({ type: 'request-balancing' })
  const statuses = { brokers: cluster.brokerStatuses(), partitions: cluster.partitionStatuses() }
  const survey = surveyOf({ image: cluster.image, ...statuses, abandonedBrokerId: null })
  for (const areOutdated of [false, true]) {
    const reports = { activeSite: survey, standbySite: survey, hasCaughtUp: () => true, areOutdated }
    const { records, isStandbySiteBalanced } = cluster.plan({ reports })
    const endsRound = records.some(({ type }) => type === 'balancing-completed')
    assert.deepEqual([endsRound, isStandbySiteBalanced], [!areOutdated, !areOutdated])
  }
})
