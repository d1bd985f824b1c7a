/** Runs in a child process with a mutant applied: simulates seeds until one violates an invariant. */
import { drawBrokerOptions, runSeedsUntilViolation } from '@stratalog/broker/simulation'
import {
  beforeLostLogs,
  convergenceOptions,
  keyOptions,
  schemaOptions,
  simulateAndCheck,
  siteLossOptions,
  siteOptions,
  tieredOptions,
} from '../simulator.ts'
import { simulateWriters } from '../writer-simulation.ts'
import type { MutantFocus } from './mutant.ts'

const { tiered, registry, keyed, standby, layout, isWriterOnly, ...focus } = JSON.parse(process.argv[2]!) as MutantFocus

await runSeedsUntilViolation(async (seed) => {
  if (isWriterOnly) return (await simulateWriters(seed)).violation
  if (layout !== undefined)
    return (await simulateAndCheck({ ...convergenceOptions(drawBrokerOptions(seed), layout), ...focus })).violation
  if (standby !== undefined) {
    const optionsOf = focus.hasRollback || tiered !== undefined ? siteLossOptions : siteOptions
    const options = optionsOf({ ...drawBrokerOptions(seed), ...focus }, standby)
    return (await simulateAndCheck({ ...options, ...focus })).violation
  }
  const base = keyed === undefined ? drawBrokerOptions(seed) : keyOptions(drawBrokerOptions(seed), keyed)
  const drawn = registry === undefined ? base : schemaOptions(base, registry)
  const options = tiered === undefined ? drawn : tieredOptions(drawn, tiered)
  const losesLogs = tiered !== undefined && (focus.hasDisaster || focus.hasRollback)
  return (
    await simulateAndCheck({ ...(losesLogs ? beforeLostLogs(options) : options), tracksMetadataAge: false, ...focus })
  ).violation
})
