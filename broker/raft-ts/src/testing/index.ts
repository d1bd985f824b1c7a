/**
 * Tools for testing code built on raft-ts: the storage conformance suite, an in-memory group, simulation and mutation
 * testing.
 */

export { type MutantCommandOptions, runMutantCommand } from './harness/mutant-command.ts'
export { applyEdit, defineMutant, type Edit, type MutantDefinition } from './harness/mutant-definition.ts'
export { type MutantTestOptions, testMutantCatalogue } from './harness/mutant-tests.ts'
export {
  checkMutant,
  type MutantCatalogue,
  type MutantResult,
  runMutant,
  runSeedsUntilThrown,
  runSeedsUntilViolation,
} from './harness/run-mutant.ts'
export {
  explainViolation,
  parseSeedArguments,
  runSimCommand,
  type SeedArguments,
  type SimLog,
  type Simulator,
} from './harness/run-seeds.ts'
export { type SeedTests, testSeeds } from './harness/seed-tests.ts'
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

// Names from earlier releases, kept for compatibility.

export {
  /** @deprecated Use MutantCommandOptions. */
  type MutantCommandOptions as HuntCommand,
  /** @deprecated Use runMutantCommand. */
  runMutantCommand as runHuntCommand,
} from './harness/mutant-command.ts'
export {
  /** @deprecated Use defineMutant. */
  defineMutant as plant,
  /** @deprecated Use MutantDefinition. */
  type MutantDefinition as PlantedBug,
} from './harness/mutant-definition.ts'
export {
  /** @deprecated Use MutantTestOptions. */
  type MutantTestOptions as BugTests,
  /** @deprecated Use testMutantCatalogue. */
  testMutantCatalogue as testPlantedBugs,
} from './harness/mutant-tests.ts'
export {
  /** @deprecated Use checkMutant. */
  checkMutant as checkBug,
  /** @deprecated Use MutantCatalogue. */
  type MutantCatalogue as BugHunt,
  /** @deprecated Use MutantResult. */
  type MutantResult as HuntResult,
  /** @deprecated Use runMutant. */
  runMutant as huntBug,
  /** @deprecated Use runSeedsUntilThrown. */
  runSeedsUntilThrown as huntThrown,
  /** @deprecated Use runSeedsUntilViolation. */
  runSeedsUntilViolation as huntSeeds,
} from './harness/run-mutant.ts'
