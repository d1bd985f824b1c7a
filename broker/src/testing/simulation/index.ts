/**
 * The deterministic simulation of whole brokers. A given seed always produces the same run.
 *
 * The exports of `raft-ts/testing` include mutation testing. A "planted bug" is a mutant, and a "hunt" is the search
 * for a seed that detects it.
 */

export {
  type BugHunt,
  checkBug,
  explainViolation,
  huntBug,
  huntSeeds,
  type PlantedBug,
  plant,
  runHuntCommand,
  runSimCommand,
  type Simulator,
  testPlantedBugs,
} from 'raft-ts/testing'
export type { ClientEvent, ClientHistory } from './history.ts'
export { BROKER_FAULT_KINDS, type BrokerFaultKind, type BrokerSimOptions, drawBrokerOptions } from './options.ts'
export { type BrokerSimReport, type BrokerSimRun, simulateBroker } from './simulation.ts'
export { type InvariantName, InvariantViolation } from './violation.ts'
export type { SimTrace } from './world.ts'
