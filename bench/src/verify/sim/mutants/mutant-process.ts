/** Runs in a child process with a mutant applied: simulates seeds until one violates an invariant. */
import { drawBrokerOptions, runSeedsUntilViolation } from '@stratalog/broker/simulation'
import { simulateAndCheck } from '../simulator.ts'

/** Simulation options that override the random ones, to make this mutant easier to detect. */
const focus = JSON.parse(process.argv[2]!) as object

await runSeedsUntilViolation(
  async (seed) =>
    (await simulateAndCheck({ ...drawBrokerOptions(seed), tracksMetadataAge: false, ...focus })).violation,
)
