/**
 * Tools for testing code built on raft-ts: the storage conformance suite, an in-memory group, simulation and mutation
 * testing.
 */

export { runMutantCommand } from './harness/mutant-command.ts'
export { applyEdit, defineMutant, type MutantDefinition } from './harness/mutant-definition.ts'
export { testMutantCatalogue } from './harness/mutant-tests.ts'
export {
  checkMutant,
  type MutantCatalogue,
  runMutant,
  runSeedsUntilThrown,
  runSeedsUntilViolation,
} from './harness/run-mutant.ts'
export { explainViolation, parseSeedArguments, runSimCommand, type Simulator } from './harness/run-seeds.ts'
export { testSeeds } from './harness/seed-tests.ts'
export { type SeedReport, SimTotals } from './harness/sim-totals.ts'

export { logOf, MemoryGroup, type MemoryGroupOptions, type MemoryMember } from './memory-group.ts'
export {
  drawOptions,
  FAULT_KINDS,
  type FaultKind,
  type InvariantName,
  InvariantViolation,
  type LinkOptions,
  type SimOptions,
  type SimReport,
  type SimTrace,
  simulate,
  traceLines,
} from './sim/index.ts'
export { bridge, type Cut, halves, isolate, oneWay, ring } from './sim/partition-shapes.ts'
export { Random } from './sim/random.ts'
export { Timeline } from './sim/timeline.ts'
export { TraceHash } from './sim/trace-hash.ts'
export {
  type StorageCheck,
  type StorageDriver,
  type StorageHarness,
  storageConformance,
} from './storage-conformance.ts'
