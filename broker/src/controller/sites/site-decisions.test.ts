/** The controller's decisions in a cluster with sites. Site A has the brokers 1 to 3, and site B those from 4. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { brokerIdsOf, EMPTY_IMAGE, type PartitionImage } from '../../metadata/metadata-image.ts'
import { imageOfRows, rowChanges } from '../../metadata/metadata-rows.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { possibleVoterSets } from '../../metadata/promotions.ts'
import { assignedReplicas, roleOf, standbySiteOf } from '../../metadata/sites.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'

const RESTART = { runs: ['first', 'second'] }

class TwoSites extends DecisionCluster {
  constructor(standbyBrokerCount = 3) {
    super([])
    for (let id = 1; id <= 3 + standbyBrokerCount; id++) this.register(id, { site: id <= 3 ? 'A' : 'B' })
  }

  /** Partition 0 of the topic `t`. */
  get first(): PartitionImage {
    return this.topic('t').partitions[0]!
  }

  standbyIdsOf(name: string): number[][] {
    return this.topic(name).partitions.map(({ standbys }) => brokerIdsOf(standbys))
  }

  step(quorum = this.image.controllers): boolean {
    return this.reconcile({ quorum }).length > 0
  }

  /** Takes all steps that need no move to complete. */
  advance(quorum?: typeof this.image.controllers): void {
    for (let count = 0; this.step(quorum); count++) assert.ok(count < 50, 'the steps must end')
  }

  settle(): void {
    do for (const name of this.image.topicsByName.keys()) this.completeMoves(name)
    while (this.step())
  }

  switchTo(site: string): string[] {
    return this.run({ type: 'switch-site', site })
  }

  approveFirst(): void {
    this.run({
      type: 'approve-promotion',
      topicId: this.topic('t').topicId,
      partition: 0,
      target: this.first.target ?? [],
    })
  }

  setStandbyCount(count: number, broker: number | 'all' = 'all'): void {
    this.run({ type: 'change-broker-settings', broker, set: { 'standby.replicas': String(count) }, unset: [] })
  }

  decommission(brokerId: number, decommissioning = true): void {
    this.run({ type: 'decommission-broker', brokerId, decommissioning })
  }
}

test('an existing cluster is labelled broker by broker, before a second site can join', () => {
  const cluster = new DecisionCluster(['a', 'b'])
  assert.throws(() => cluster.register(4, { site: 'B' }), /must first be restarted .*: 1, 2/)
  cluster.register(2, { site: 'A', ...RESTART })
  assert.throws(() => cluster.register(1, { site: 'B', ...RESTART }), /must be in the active site, A/)
  assert.throws(() => cluster.register(4, { site: 'B' }), /must first be restarted .*: 1$/)
  cluster.register(1, { site: 'A', ...RESTART })
  assert.throws(() => cluster.register(1, { site: 'B', ...RESTART }), /registered in site A: .* empty data directory/)
  cluster.register(4, { site: 'B' })
  assert.deepEqual([cluster.image.sites.active, standbySiteOf(cluster.image)], ['A', 'B'])
  assert.throws(() => cluster.register(5, { site: 'C' }), /two sites, A and B/)
  assert.throws(() => cluster.register(5), /has no broker.site/)
  assert.throws(() => cluster.register(4, RESTART), /registered in site B/)
  assert.throws(() => cluster.register(4, { site: 'A', directoryId: 'new' }), /registered in site B/)
})

test('voters stay in the active site, and standbys are spread even while their site is down', () => {
  const cluster = new TwoSites()
  for (const id of [4, 5, 6]) cluster.downIds.add(id)
  cluster.create('t', 2, 3)
  cluster.run({ type: 'add-partitions', name: 't', partitionCount: 3 })
  cluster.run({ type: 'ensure-offsets-topic', partitionCount: 3 })
  for (const name of ['t', OFFSETS_TOPIC]) assert.deepEqual(cluster.standbyIdsOf(name), [[4], [5], [6]])
  assert.equal(cluster.step(), false)
  cluster.downIds.clear()
  assert.throws(() => cluster.create('u', 1, 4), /1 to 3, the number of brokers in the active site A$/)
  assert.throws(() => cluster.run({ type: 'change-replication-factor', name: 't', replicationFactor: 4 }), /1 to 3/)
  assert.throws(() => cluster.createOn('u', [[4]]), /standby site B/)
  assert.throws(() => cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds: [4] }), /standby site/)
  assert.throws(() => cluster.decommission(3), { message: /not enough brokers/, hint: /site switch B/ })
})

test('a site that joins later gets standbys on separate hosts, as many as standby.replicas', () => {
  const cluster = new TwoSites(0)
  cluster.create('t', 1, 3)
  assert.equal('standbys' in cluster.first, false)
  for (const id of [4, 5, 6]) cluster.register(id, { site: 'B', peerHost: id === 6 ? 'y' : 'x' })
  assert.equal(cluster.image.balance.isUnderWay, false)
  assert.throws(() => cluster.setStandbyCount(2, 1), /for all brokers/)
  for (const [count, ids] of [
    [2, [4, 6]],
    [1, [4]],
    [9, [4, 6, 5]],
  ] as const) {
    cluster.setStandbyCount(count)
    cluster.advance()
    assert.deepEqual(cluster.standbyIdsOf('t'), [ids])
  }
  assert.deepEqual(cluster.first.standbys![1], { brokerId: 6, generation: 1 })
})

test('a standby that is balanced or decommissioned stays until its successor has caught up', () => {
  const balance = (cluster: TwoSites): unknown => {
    const { topicId } = cluster.topic('t')
    const standbys = [5, 4].map((brokerId) => ({ brokerId, generation: 0 }))
    return cluster.run({
      type: 'reconcile',
      plan: () => [{ type: 'standbys-changed', topicId, partition: 0, standbys }],
    })
  }
  for (const start of [balance, (cluster: TwoSites) => cluster.decommission(4)]) {
    const cluster = new TwoSites()
    cluster.create('t', 1, 3)
    cluster.laggingIds.add(5)
    start(cluster)
    cluster.advance()
    assert.deepEqual(cluster.standbyIdsOf('t'), [[5, 4]])
    cluster.laggingIds.clear()
    cluster.advance()
    assert.deepEqual(cluster.standbyIdsOf('t'), [[5]])
  }
})

test('the standby site can be decommissioned, alive or lost, which ends the use of sites', () => {
  for (const downIds of [[], [4, 5, 6]]) {
    const cluster = new TwoSites()
    cluster.create('t', 3, 3)
    for (const id of downIds) cluster.downIds.add(id)
    for (const id of [4, 5, 6]) {
      cluster.decommission(id)
      cluster.advance()
      assert.ok(!cluster.image.brokers.has(id))
    }
    assert.deepEqual(cluster.standbyIdsOf('t'), [[], [], []])
    for (const id of [1, 2, 3]) cluster.register(id, RESTART)
    assert.deepEqual(cluster.image.sites, EMPTY_IMAGE.sites)
  }
})

test('a switch is refused until all initial controllers have joined, because they cannot join a standby site', () => {
  const cluster = new DecisionCluster([])
  const { featureLevel } = cluster.image
  const controllers = [1, 2, 3].map((brokerId) => ({ brokerId, generation: 0 }))
  cluster.image = EMPTY_IMAGE
  cluster.run({ type: 'found-cluster', clusterId: 'c', controllers, featureLevel })
  for (const id of [1, 3, 4, 5, 6]) cluster.register(id, { site: id <= 3 ? 'A' : 'B' })
  assert.throws(() => cluster.run({ type: 'switch-site', site: 'B' }), /controller 2 has not joined/)
  cluster.register(2, { site: 'A' })
  assert.deepEqual(cluster.run({ type: 'switch-site', site: 'B' }), ['sites-changed'])
})

test('a switch is refused if the site is unknown, down or too small', () => {
  assert.throws(() => new TwoSites(0).switchTo('B'), /no standby site/)
  const cluster = new TwoSites(2)
  cluster.create('t', 1, 2)
  assert.throws(() => cluster.switchTo('C'), /the sites are A and B/)
  cluster.downIds.add(4)
  assert.throws(
    () => cluster.switchTo('B'),
    /1 available broker, but topic t has replication factor 2: broker 4 is not up/,
  )
  cluster.downIds.add(5)
  assert.throws(() => cluster.switchTo('B'), /no broker of site B is up/)
  cluster.downIds.clear()
  cluster.switchTo('B')
  assert.throws(() => cluster.create('u', 1, 3), /during the switch to site B it must be 1 to 2/)
})

test('each phase of a switch waits for its evidence, and former voters keep their logs', () => {
  const cluster = new TwoSites()
  cluster.create('t', 1, 3)
  const formerQuorum = cluster.image.controllers
  const phaseAfterSteps = (): string | undefined => {
    cluster.advance(formerQuorum)
    const rows = rowChanges(EMPTY_IMAGE, cluster.image).flatMap((row) =>
      row.kind === 'put' ? [[row.key, row.value] as const] : [],
    )
    assert.deepEqual(imageOfRows(rows), cluster.image)
    assert.deepEqual(cluster.switchTo('B'), [])
    return cluster.image.sites.switch?.phase
  }
  cluster.laggingIds.add(6)
  cluster.switchTo('B')
  assert.equal(phaseAfterSteps(), 'copying')
  cluster.laggingIds.clear()
  assert.equal(phaseAfterSteps(), 'moving')
  assert.throws(() => cluster.run({ type: 'cancel-move', topic: 't', partition: 0 }), /cannot be cancelled/)
  cluster.completeMoves('t')
  assert.equal(phaseAfterSteps(), 'controllers')
  cluster.advance()
  assert.deepEqual(cluster.image.sites, { active: 'B', switch: null })
  assert.deepEqual([brokerIdsOf(cluster.image.controllers), cluster.brokerIdsOf('t')], [[4], [[4, 5, 6]]])
  assert.deepEqual(cluster.first.standbys, [{ brokerId: 1, generation: 0 }])
})

test('a switch can be reversed after any step without a new copy, also if the new site has failed', () => {
  for (let stepCount = 0; stepCount <= 3; stepCount++) {
    for (const isApproved of [false, true]) {
      const cluster = new TwoSites()
      cluster.create('t', 1, 3)
      const { replicas } = cluster.first
      cluster.switchTo('B')
      for (let count = 0; count < stepCount; count++) cluster.step()
      if (isApproved) cluster.approveFirst()
      for (const id of [4, 5, 6]) cluster.downIds.add(id)
      cluster.switchTo('A')
      cluster.advance()
      cluster.settle()
      assert.deepEqual([cluster.image.sites, cluster.first.replicas], [{ active: 'A', switch: null }, replicas])
    }
  }
})

test('a topic that was deleted before a switch moves to the active site when it is undeleted', () => {
  const cluster = new TwoSites()
  const topicId = cluster.create('t', 1, 2)
  cluster.run({ type: 'retain-topic', name: 't', deletedAtMs: 0, expiresAtMs: 1 })
  cluster.run({ type: 'reclaim-retained-replicas', topicId, brokerId: 4 })
  cluster.switchTo('B')
  cluster.settle()
  cluster.decommission(3)
  assert.throws(() => cluster.decommission(1), /topic t .* cannot be undeleted without broker 1/)
  cluster.run({ type: 'undelete-topic', topicId, name: 't' })
  cluster.settle()
  assert.deepEqual([cluster.brokerIdsOf('t'), cluster.standbyIdsOf('t')], [[[4, 5]], [[1]]])
  assert.equal(cluster.first.replicas[0]!.generation, 1)
})

test('a switch of more partitions than fit in a batch spreads their leaders evenly', () => {
  const cluster = new TwoSites()
  cluster.create('t', 1200, 3)
  cluster.switchTo('B')
  cluster.advance()
  const leaderCounts = [4, 5, 6].map((id) => cluster.brokerIdsOf('t').filter(([leaderId]) => leaderId === id).length)
  assert.deepEqual(leaderCounts, [400, 400, 400])
})

test('a broker that a switch needs is not removed, so the switch ends if its decommission is cancelled', () => {
  const cluster = new TwoSites(2)
  cluster.create('t', 1, 2)
  cluster.switchTo('B')
  cluster.decommission(5)
  cluster.advance()
  cluster.decommission(5, false)
  cluster.settle()
  assert.deepEqual(cluster.image.sites, { active: 'B', switch: null })
})

const OPERATIONS: Readonly<Record<string, (cluster: TwoSites, brokerId: number) => unknown>> = {
  step: (cluster) => cluster.step(),
  advance: (cluster) => cluster.advance(),
  switch: (cluster, id) => cluster.switchTo(id <= 3 ? 'A' : 'B'),
  approve: (cluster) => cluster.approveFirst(),
  complete: (cluster) => cluster.completeMoves('t'),
  cancel: (cluster) => cluster.run({ type: 'cancel-move', topic: 't', partition: 0 }),
  move: (cluster, id) => cluster.run({ type: 'move-partition', topic: 't', partition: 0, brokerIds: [id, id + 1] }),
  count: (cluster, id) => cluster.setStandbyCount(id),
  toggle: ({ downIds }, id) => downIds.delete(id) || downIds.add(id),
  wipe: (cluster, id) => {
    const name = `new-${cluster.image.metadataOffset}`
    cluster.register(id, { site: id <= 3 ? 'A' : 'B', directoryId: name, runs: [name] })
  },
  decommission: (cluster, id) => cluster.decommission(id, !cluster.image.brokers.get(id)?.isDecommissioning),
}

function tryOperation(cluster: TwoSites, name: string, brokerId: number): void {
  try {
    OPERATIONS[name]!(cluster, brokerId)
  } catch (error) {
    if (!(error instanceof StratalogError)) throw error
  }
}

test('any order of changes keeps possible voters assigned, reuses no generation, and ends in place', async () => {
  const operation = fc.tuple(fc.constantFrom(...Object.keys(OPERATIONS)), fc.integer({ min: 1, max: 6 }))
  await fc.assert(
    fc.property(fc.array(operation, { minLength: 30, maxLength: 60 }), (operations) => {
      const cluster = new TwoSites()
      cluster.create('t', 1, 2)
      const retired = new Set<number>()
      for (const [name, brokerId] of operations) {
        const before = assignedReplicas(cluster.first).map(nodeOfReplica)
        const voterIds = brokerIdsOf(possibleVoterSets(cluster.first).flat())
        tryOperation(cluster, name, brokerId)
        const { replicas, target, standbys = [] } = cluster.first
        const members = [...replicas, ...(target ?? [])]
        const after = new Set([...members, ...standbys].map(nodeOfReplica))
        assert.equal(after.size, assignedReplicas(cluster.first).length, 'a broker has one generation')
        for (const node of before) if (!after.has(node)) retired.add(node)
        assert.ok([...after].every((node) => !retired.has(node)))
        if (name !== 'complete') assert.ok(voterIds.every((id) => brokerIdsOf(members).includes(id)))
      }
      cluster.downIds.clear()
      for (const id of cluster.image.brokers.keys()) cluster.decommission(id, false)
      cluster.setStandbyCount(1)
      cluster.settle()
      const { image, first } = cluster
      const isStandby = (id: number): boolean => roleOf(image, id) !== 'active'
      assert.deepEqual(brokerIdsOf([...image.controllers, ...first.replicas]).filter(isStandby), [])
      assert.deepEqual(brokerIdsOf(first.standbys).map(isStandby), standbySiteOf(image) === null ? [] : [true])
      // Cancelling a move whose target was replaced keeps the replicas of both earlier voter sets.
      assert.ok(first.replicas.length >= 2)
      assert.equal(image.sites.switch, null)
    }),
  )
})

test('a move that was retargeted twice ends after a promotion, although most of its replicas are lost', () => {
  const cluster = new TwoSites()
  cluster.createOn('t', [[1, 2, 3]])
  cluster.switchTo('B')
  cluster.advance()
  cluster.approveFirst()
  cluster.register(7, { site: 'A' })
  cluster.switchTo('A')
  cluster.advance()
  cluster.downIds.add(3)
  cluster.decommission(3)
  cluster.advance()
  assert.deepEqual(brokerIdsOf(cluster.first.replicas), [1, 2, 3, 4, 5, 6])
  assert.deepEqual(cluster.brokerIdsOf('t'), [[1, 2, 7]])
  // If the voters are still 4, 5 and 6, the group keeps its majority, and no recovery applies to it.
  const lostBrokerIds = [1, 2, 3, 4]
  for (const id of lostBrokerIds) cluster.downIds.add(id)
  cluster.run({ type: 'promote-site', site: 'B', lostBrokerIds })
  cluster.advance()
  assert.deepEqual(cluster.brokerIdsOf('t'), [[7, 5, 6]])
  cluster.settle()
  assert.deepEqual([cluster.brokerIdsOf('t'), cluster.standbyIdsOf('t')], [[[5, 6]], [[7]]])
})

test('after any changes and a promotion, no move waits for a lost broker', async () => {
  const operation = fc.tuple(fc.constantFrom('advance', 'switch', 'approve', 'move'), fc.integer({ min: 1, max: 6 }))
  const lostBrokers = fc.subarray([1, 2, 3, 4, 5, 6], { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(fc.array(operation, { minLength: 20, maxLength: 40 }), lostBrokers, (operations, lostBrokerIds) => {
      const cluster = new TwoSites()
      const isLost = (id: number): boolean => lostBrokerIds.includes(id)
      cluster.create('t', 1, 3)
      for (const [name, brokerId] of operations) tryOperation(cluster, name, brokerId)
      for (const id of lostBrokerIds) cluster.downIds.add(id)
      cluster.run({ type: 'promote-site', site: [4, 5, 6].every(isLost) ? 'A' : 'B', lostBrokerIds })
      cluster.advance()
      const targetIds = brokerIdsOf(cluster.first.target ?? [])
      const hasSurvivor = ![...brokerIdsOf(cluster.first.replicas), ...targetIds].every(isLost)
      if (hasSurvivor) assert.deepEqual(targetIds.filter(isLost), [])
    }),
  )
})
