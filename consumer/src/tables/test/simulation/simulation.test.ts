/** Table writers under faults: see {@link testSeeds} for longer runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testSeeds } from '@stratalog/broker/simulation'
import { TableSimulation } from './table-simulation.ts'

testSeeds({ run: (seed) => new TableSimulation(seed).run(), fixedCount: 4, newCount: 10 })

test('runs have re-created versions and both kinds of gap, and a seed reproduces its run', async () => {
  const focus = { writerCount: 3, faultRate: 0.005, hasDataLoss: true }
  for (let seed = 1; seed <= 30; seed++) {
    const report = await new TableSimulation(seed, focus).run()
    if (report.recreatedCount === 0 || new Set(report.gaps.map(({ cause }) => cause)).size < 2) continue
    assert.deepEqual(await new TableSimulation(seed, focus).run(), report)
    return
  }
  assert.fail('no run has covered them')
})
