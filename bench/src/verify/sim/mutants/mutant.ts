/** A mutant: a deliberate bug in the broker, for mutation testing. Its file paths are relative to `broker/src`. */
import type { BrokerSimOptions, PlantedBug } from '@stratalog/broker/simulation'

export { plant } from '@stratalog/broker/simulation'

export type Mutant = PlantedBug<Partial<Omit<BrokerSimOptions, 'seed'>>>
