/** Runs in a child process with a mutant applied: simulates seeds until one violates an invariant. */
import { drawBrokerOptions, runSeedsUntilViolation } from '@stratalog/broker/simulation'
import { simulateAndCheck, tieredOptions } from '../simulator.ts'
import { simulateWriters } from '../writer-simulation.ts'
import type { MutantFocus } from './mutant.ts'

const { tiered, isWriterOnly, ...focus } = JSON.parse(process.argv[2]!) as MutantFocus

await runSeedsUntilViolation(async (seed) => {
  if (isWriterOnly) return (await simulateWriters(seed)).violation
  const options = tiered === undefined ? drawBrokerOptions(seed) : tieredOptions(drawBrokerOptions(seed), tiered)
  return (await simulateAndCheck({ ...options, tracksMetadataAge: false, ...focus })).violation
})
