/** The mutation testing setup of raft-ts: the mutants (`bugs`), and the simulator script that must catch them. */
import type { MutantCatalogue } from '../../testing/index.ts'
import { MUTANTS } from './catalogue.ts'
import type { Focus } from './mutant.ts'

export const RAFT_MUTATION_TEST: MutantCatalogue<Focus> = {
  bugs: MUTANTS,
  sources: new URL('../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 60_000,
}
