/** Mutation tests for delayed jobs. The long part `queue-mutants` runs every mutant. */
import { testMutantCatalogue } from 'raft-ts/testing'
import { DELAYED_MUTANTS, QUICK_DELAYED_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: DELAYED_MUTANTS,
  sample: QUICK_DELAYED_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 60_000,
})
