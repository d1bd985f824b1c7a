/** The simulation of whole brokers in CI, with the schema registry, keys and changes of the desired state. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import { CONVERGENCE_SEEDS, KEY_SEEDS, SCHEMA_DISASTER_SEEDS, SCHEMA_SEEDS } from './regression-seeds.ts'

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
