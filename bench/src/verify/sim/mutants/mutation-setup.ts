/** Configures mutation testing of the broker, in which the simulation must detect each deliberate bug (mutant). */
import type { MutantCatalogue } from '@stratalog/broker/simulation'
import { MUTANTS } from './catalogue.ts'
import type { Mutant } from './mutant.ts'

export const BROKER_MUTATION_TEST: MutantCatalogue<NonNullable<Mutant['focus']>> = {
  bugs: MUTANTS,
  sources: new URL('../../../../../broker/src/', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  // A seed that runs longer than this is considered stuck, and the mutant counts as detected.
  stuckMs: 120_000,
}
