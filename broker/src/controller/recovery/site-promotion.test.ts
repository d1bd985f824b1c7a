import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replay } from '../../metadata/apply-records.ts'
import type { Sites } from '../../metadata/metadata-records.ts'
import { nodeOfReplica } from '../../replication/raft-ids.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { planPartitions, type Survivor } from './recovery-planner.ts'
import { planPromotion } from './site-promotion.ts'

const BROKER_IDS = [1, 2, 3, 4]
const MOVING: Sites = { active: 'B', switch: { to: 'B', phase: 'moving' } }

/** Brokers 1 and 2 are in site A. Broker 1 is the controller, and broker 3 the standby of `orders`. */
function twoSites(sites?: Sites): DecisionCluster {
  const cluster = new DecisionCluster([])
  for (const id of BROKER_IDS) cluster.register(id, { site: id <= 2 ? 'A' : 'B' })
  cluster.createOn('orders', [[1, 2]])
  if (sites !== undefined) cluster.image = replay(cluster.image, [{ type: 'sites-changed', sites }])
  return cluster
}

function replicaOn(brokerId: number, changes: Partial<Survivor> = {}): Survivor {
  const log = {
    endOffset: 100,
    lastEpoch: 1,
    term: 1,
    knownCommit: 100,
    highWatermark: 100,
    startOffset: 0,
    hasHistory: false,
    lastTimestampMs: 1,
    mayLackRecords: false,
  }
  const members = { voters: [nodeOfReplica({ brokerId: 1, generation: 0 })], votersOutgoing: [] }
  return { brokerId, topicId: '', partition: 0, generation: 0, condition: 'intact', ...log, ...members, ...changes }
}

function outcome(site: string | undefined, survivorIds: number[], sites?: Sites): string {
  const lostBrokerIds = BROKER_IDS.filter((id) => !survivorIds.includes(id))
  const quorum = survivorIds.includes(1) ? survivorIds.map((id) => replicaOn(id)) : null
  const result = planPromotion(twoSites(sites).image, site, { survivorIds, lostBrokerIds, quorum })
  return result instanceof Error ? `${result.message} ${result.hint}` : (result?.site ?? 'unchanged')
}

test('a site is promoted only if it survives and the other has lost the controllers', () => {
  assert.equal(outcome('B', [3]), 'B')
  assert.equal(outcome('B', [2, 3, 4]), 'B')
  assert.equal(outcome('A', [1, 2]), 'unchanged')
  assert.match(outcome('B', [1, 3, 4]), /site switch B/)
  assert.match(outcome('B', [2]), /no broker of site B responds/)
  assert.match(outcome('C', [3]), /no broker is in site C/)
})

test('an ordinary recovery needs a survivor in the active site', () => {
  assert.equal(outcome(undefined, [2]), 'unchanged')
  assert.equal(outcome(undefined, [2, 3]), 'unchanged')
  assert.match(outcome(undefined, [3, 4]), /site promote B/)
  assert.match(outcome(undefined, [3, 4], MOVING), /site promote B/)
})

test('either site can be promoted if the other is lost during a switch', () => {
  for (const phase of ['copying', 'moving', 'controllers'] as const) {
    const sites = { active: phase === 'copying' ? 'A' : 'B', switch: { to: 'B', phase } }
    assert.equal(outcome('A', [1, 2], sites), 'A')
    assert.equal(outcome('B', [3, 4], sites), 'B')
    assert.match(outcome('A', BROKER_IDS, sites), /site switch A/)
  }
})

test('a promotion fences the lost brokers although the switch has ended since it was planned', () => {
  const cluster = twoSites()
  const command = { type: 'promote-site', site: 'A', lostBrokerIds: [3, 4] } as const
  assert.deepEqual(cluster.run(command), ['sites-changed', 'broker-fenced', 'broker-fenced', 'standbys-changed'])
  assert.deepEqual(cluster.run(command), [])
})

test('a promotion takes back the controllers that a switch has assigned to the lost site', () => {
  const cluster = twoSites(MOVING)
  cluster.image = replay(cluster.image, [
    { type: 'controllers-changed', controllers: [{ brokerId: 3, generation: 0 }] },
  ])
  const command = { type: 'promote-site', site: 'A', lostBrokerIds: [3, 4] } as const
  cluster.run(command)
  assert.deepEqual(cluster.run(command), [])
  assert.deepEqual(cluster.image.sites, { active: 'A', switch: null })
  assert.deepEqual(cluster.image.controllers, [{ brokerId: 1, generation: 0 }])
  assert.equal(cluster.topic('orders').partitions[0]!.wantedReplicaCount, undefined, 'only a standby was lost')
})

test('an empty standby is no source, even if it has heard from a leader', () => {
  const cluster = twoSites()
  const { topicId } = cluster.topic('orders')
  const plan = (changes: Partial<Survivor>) =>
    planPartitions(cluster.image, new Map([[3, [replicaOn(3, { topicId, ...changes })]]]), () => true)[0]!
  assert.equal(plan({ endOffset: 0, knownCommit: 0 }).source, 'none')
  assert.equal(plan({ endOffset: 0, knownCommit: 0, term: 0 }).source, 'none')
  assert.equal(plan({ endOffset: 0 }).source, 'none')
  assert.equal(plan({ highWatermark: 90 }).unconfirmedOffset, 90)
  assert.equal(plan({ highWatermark: 100 }).unconfirmedOffset, undefined)
})

test('a standby that is being rebuilt contributes its longer previous copy', () => {
  const cluster = twoSites()
  const { topicId } = cluster.topic('orders')
  const longerCopy = { generation: 0, endOffset: 300, lastEpoch: 2, lastTimestampMs: 5 }
  const rebuilt = replicaOn(3, { topicId, generation: 1, endOffset: 60, lastEpoch: 1, staleGeneration: 0, longerCopy })
  const { endOffset, sourceGeneration } = planPartitions(cluster.image, new Map([[3, [rebuilt]]]), () => true)[0]!
  assert.deepEqual([endOffset, sourceGeneration], [300, 0])
})
