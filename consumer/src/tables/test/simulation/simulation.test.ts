/** Table writers under faults: see {@link testSeeds} for longer runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testSeeds } from '@stratalog/broker/simulation'
import { TableSimulation } from './table-simulation.ts'

testSeeds({ run: (seed) => new TableSimulation(seed).run(), fixedCount: 4, newCount: 10 })

test('a seed reproduces its run, which has re-created versions and both kinds of gap', async () => {
  const focus = { writerCount: 3, faultRate: 0.005, hasDataLoss: true }
  const report = await new TableSimulation(1, focus).run()
  assert.deepEqual(await new TableSimulation(1, focus).run(), report)
  assert.ok(report.recreatedCount > 0)
  assert.deepEqual(new Set(report.gaps.map(({ cause }) => cause)), new Set(['deleted', 'truncated']))
})
