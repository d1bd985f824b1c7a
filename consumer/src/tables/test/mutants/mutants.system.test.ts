/** Mutation tests of the table writer. A `TEST_DEPTH` above 1 runs every mutant. */
import { testMutantCatalogue } from '@stratalog/broker/simulation'
import { TABLE_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: TABLE_MUTANTS,
  sample: ['ignores-a-changed-checkpoint', 'trusts-leader-epochs'],
  sources: new URL('../../writer/', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 60_000,
  budgetMs: 120_000,
})
