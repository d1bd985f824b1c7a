/** Runs in a child process with one mutant applied: first the scenarios, and then seeds until the simulation throws. */
import { runSeedsUntilThrown } from 'raft-ts/testing'
import { JOURNAL_SCENARIOS } from '../journal-scenarios.ts'
import { simulateJournal } from '../journal-simulation.ts'
import { LOSS_SCENARIOS } from '../loss-scenarios.ts'
import { ROLL_SCENARIOS } from '../roll-scenarios.ts'

const scenarios = [ROLL_SCENARIOS, LOSS_SCENARIOS, JOURNAL_SCENARIOS].flatMap(Object.values)
await runSeedsUntilThrown(async (seed) => {
  for (const scenario of scenarios.splice(0)) await scenario()
  await simulateJournal(seed)
})
