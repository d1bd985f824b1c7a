/** A mutant: a deliberate bug in the broker, for mutation testing. Its file paths are relative to `broker/src`. */
import type { BrokerSimOptions, MutantDefinition, TieringSimOptions } from '@stratalog/broker/simulation'

export { defineMutant } from '@stratalog/broker/simulation'

/** Simulation options that override the random ones, to make a mutant easier to detect. */
export interface MutantFocus extends Partial<Omit<BrokerSimOptions, 'seed' | 'tiering'>> {
  /** If present, topics are tiered, and these override the random tiering options. */
  readonly tiered?: Partial<TieringSimOptions>
}

export type Mutant = MutantDefinition<MutantFocus>
