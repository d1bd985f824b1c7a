/** Runs the journal's scenarios and its crash simulation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { JOURNAL_SCENARIOS } from './journal-scenarios.ts'
import { simulateJournal } from './journal-simulation.ts'

for (const [name, scenario] of Object.entries(JOURNAL_SCENARIOS)) test(name, scenario)

test('no power loss loses a durable record or revives a removed one', async (context) => {
  const totals = { cutCount: 0, replayCount: 0, cutReplayCount: 0, corruptionCount: 0 }
  for (const seed of fixedSeeds(2)) {
    const coverage = await simulateJournal(seed)
    for (const key of Object.keys(totals) as (keyof typeof totals)[]) totals[key] += coverage[key]
  }
  context.diagnostic(JSON.stringify(totals))
  assert.ok(totals.replayCount > 0 && totals.corruptionCount > 0)
})
