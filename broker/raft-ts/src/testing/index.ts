/**
 * Tools for testing code built on raft-ts: the storage conformance suite, an in-memory group, simulation and mutation
 * testing.
 */
export { type BugHunt, checkBug, type HuntResult, huntBug, huntSeeds, huntThrown } from './harness/bug-hunt.ts'
export { type BugTests, testPlantedBugs } from './harness/bug-tests.ts'
export { type HuntCommand, runHuntCommand } from './harness/hunt-command.ts'
export { applyEdit, type Edit, type PlantedBug, plant } from './harness/planted-bug.ts'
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
