/** Mutation tests of transactions. The long part `transaction-mutants` runs every mutant. */
import { testMutantCatalogue } from 'raft-ts/testing'
import { QUICK_TRANSACTION_MUTANTS, TRANSACTION_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: TRANSACTION_MUTANTS,
  sample: QUICK_TRANSACTION_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 180_000,
})
