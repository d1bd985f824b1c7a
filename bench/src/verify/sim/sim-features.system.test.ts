/** The simulation of whole brokers in CI, with tiered storage, the schema registry, keys and disasters. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TieringCoverage } from '@stratalog/broker/simulation'
import { fixedSeeds } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import {
  CONVERGENCE_SEEDS,
  KEY_SEEDS,
  ROLLBACK_SEEDS,
  SCHEMA_DISASTER_SEEDS,
  SCHEMA_SEEDS,
  SITE_LOSS_SEEDS,
  SITE_SEEDS,
  TIERING_DISASTER_SEEDS,
} from './regression-seeds.ts'

test('tiered topics keep exactly their committed records under faults of brokers and bucket', async () => {
  const seeds = fixedSeeds(5)
  const reports = await assertSeeds({ seeds: [...seeds, seeds[0]!], faults: 'everyBucketFault' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const coverages = reports.flatMap(({ tiering }) => tiering ?? [])
  const kinds = Object.keys(coverages[0]!) as (keyof TieringCoverage)[]
  const missing = kinds.filter((kind) => coverages.every((coverage) => coverage[kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('a cluster that has lost a majority is recovered, and keeps what the plan promised', async () => {
  const seeds = fixedSeeds(3)
  const reports = await assertSeeds({ seeds, faults: 'disasters' })
  assert.equal(reports.length, seeds.length)
})

test('tiered topics continue from the bucket after a disaster, and keep their records after a restore', async () => {
  await assertSeeds({ seeds: [...fixedSeeds(1), ...TIERING_DISASTER_SEEDS.keys()], faults: 'tieringDisasters' })
  await assertSeeds({ seeds: [...fixedSeeds(1), ...ROLLBACK_SEEDS.keys()], faults: 'rollbacks' })
})

test('the schema registry keeps every id and version under faults, compaction and a recovery', async () => {
  const seeds = fixedSeeds(2)
  const reports = await assertSeeds({ seeds: [...seeds, ...SCHEMA_SEEDS.keys(), seeds[0]!], faults: 'schemas' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const counts = reports.flatMap(({ schemas }) => Object.entries(schemas!))
  const missing = counts.filter(([kind]) => !counts.some(([other, count]) => other === kind && count > 0))
  assert.deepEqual(missing, [], 'states that never occur')
  await assertSeeds({ seeds: [...fixedSeeds(1), ...SCHEMA_DISASTER_SEEDS.keys()], faults: 'schemaDisasters' })
})

test('reads and conditional appends by key are linearizable under faults', async () => {
  const seeds = fixedSeeds(3)
  const reports = await assertSeeds({ seeds: [...seeds, ...KEY_SEEDS.keys(), seeds[0]!], faults: 'keys' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const counts = reports.flatMap(({ keys }) => Object.entries(keys!))
  const missing = counts.filter(([kind]) => !counts.some(([other, count]) => other === kind && count > 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('a standby site keeps up through its faults, is switched to, and is promoted', async () => {
  const seeds = fixedSeeds(5)
  const reports = await assertSeeds({ seeds: [...seeds, ...SITE_SEEDS.keys(), seeds[0]!], faults: 'sites' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const kinds = [
    'absentStandbys',
    'standbysBehindLogStart',
    'rebuiltStandbys',
    'standbyCountChanges',
    'standbyOutages',
    'groupCommits',
    'completedSwitches',
    'promotions',
    'truncatedLogs',
    'fencedRunningBrokers',
  ] as const
  const missing = kinds.filter((kind) => reports.every(({ sites }) => sites![kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('no standby or client continues a history that a rollback or promotion has ended', async () => {
  const reports = await assertSeeds({ seeds: [...fixedSeeds(8), ...SITE_LOSS_SEEDS.keys()], faults: 'siteLosses' })
  const kinds = ['fencedStandbys', 'keptStandbys', 'brokersFencedByBucket', 'logsFromBucket', 'emptyRestarts'] as const
  const missing = kinds.filter((kind) => reports.every(({ sites }) => sites![kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('a cluster converges to its desired state, and tolerates the failures that it claims to', async () => {
  const seeds = fixedSeeds(8)
  const reports = await assertSeeds({
    seeds: [...seeds, ...CONVERGENCE_SEEDS.keys(), seeds[0]!],
    faults: 'convergence',
  })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const counts = reports.flatMap(({ intent }) => Object.entries(intent!))
  const missing = counts.filter(([kind]) => !counts.some(([other, count]) => other === kind && count > 0))
  assert.deepEqual(missing, [], 'states that never occur')
})
