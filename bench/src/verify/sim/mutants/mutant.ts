/** A mutant: a deliberate bug in the broker, for mutation testing. Its file paths are relative to `broker/src`. */
import type { BrokerSimOptions, MutantDefinition } from '@stratalog/broker/simulation'

export { defineMutant } from '@stratalog/broker/simulation'

export type Mutant = MutantDefinition<Partial<Omit<BrokerSimOptions, 'seed'>>>
