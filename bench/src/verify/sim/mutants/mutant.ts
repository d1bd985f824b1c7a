/** A mutant: a deliberate bug in the broker, for mutation testing. Its file paths are relative to `broker/src`. */
import type {
  BrokerSimOptions,
  KeySimOptions,
  Layout,
  MutantDefinition,
  SchemaSimOptions,
  SiteSimOptions,
  TieringSimOptions,
} from '@stratalog/broker/simulation'

export { defineMutant } from '@stratalog/broker/simulation'

/** Simulation options that override the random ones, to make a mutant easier to detect. */
export interface MutantFocus
  extends Partial<Omit<BrokerSimOptions, 'seed' | 'tiering' | 'schemas' | 'keys' | 'sites' | 'intent'>> {
  /** If present, topics are tiered, and these override the random tiering options. */
  readonly tiered?: Partial<TieringSimOptions>
  /** If present, clients use the schema registry, and these override the random registry options. */
  readonly registry?: Partial<SchemaSimOptions>
  /** If present, clients use keys, and these override the random key options. */
  readonly keyed?: Partial<KeySimOptions>
  /** If present, the cluster has two sites, and these override the random site options. */
  readonly standby?: Partial<SiteSimOptions>
  /** If present, the run checks convergence on brokers in this layout. */
  readonly layout?: Layout
  /** Whether to simulate only the upload protocol, for which no other option applies. */
  readonly isWriterOnly?: boolean
}

export type Mutant = MutantDefinition<MutantFocus>
