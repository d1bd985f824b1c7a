/** The mutation testing setup of the broker. */
import type { BugHunt } from '@stratalog/broker/simulation'
import { MUTANTS } from './catalogue.ts'
import type { Mutant } from './mutant.ts'

export const MUTANT_HUNT: BugHunt<NonNullable<Mutant['focus']>> = {
  bugs: MUTANTS,
  sources: new URL('../../../../../broker/src/', import.meta.url),
  script: new URL('./hunt.ts', import.meta.url),
  stuckMs: 120_000,
}
