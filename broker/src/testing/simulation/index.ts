/**
 * The deterministic simulation of whole brokers. A given seed always produces the same run.
 *
 * The exports of `raft-ts/testing` include mutation testing. A "planted bug" is a mutant, and a "hunt" is the search
 * for a seed that detects it.
 */

export {
  checkMutant,
  defineMutant,
  explainViolation,
  type MutantCatalogue,
  type MutantDefinition,
  Random,
  runMutantCommand,
  runSeedsUntilThrown,
  runSeedsUntilViolation,
  runSimCommand,
  type Simulator,
  Timeline,
  testMutantCatalogue,
  testSeeds,
} from 'raft-ts/testing'
export { FEATURE_LEVEL_MIN } from '../../config/feature-levels.ts'
export { DISK_OUTAGE_KINDS, type DiskOutageKind } from './disk-outage-options.ts'
export { drawIntentOptions, type Layout } from './intent/intent-options.ts'
export { drawJournalOptions } from './journal/journal-options.ts'
export { drawKeyOptions, type KeySimOptions } from './keys/key-options.ts'
export {
  BROKER_FAULT_KINDS,
  type BrokerFaultKind,
  type BrokerSimOptions,
  drawBrokerOptions,
  removesRecords,
} from './options.ts'
export { drawSchemaOptions, type SchemaSimOptions } from './schemas/schema-options.ts'
export { type BrokerSimReport, simulateBroker } from './simulation.ts'
export { drawSiteFaults, drawSiteOptions, type SiteSimOptions } from './sites/site-options.ts'
export type { TieringCoverage } from './tiering/tiering-observer.ts'
export {
  BUCKET_FAULT_KINDS,
  drawTieringFaults,
  drawTieringOptions,
  type TieringSimOptions,
} from './tiering/tiering-options.ts'
export { InvariantViolation } from './violation.ts'
export type { SimTrace } from './world.ts'
