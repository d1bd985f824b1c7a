/** Mutation tests for the journal. A deep run tries every mutant. */
import { testMutantCatalogue } from 'raft-ts/testing'
import { JOURNAL_MUTANTS, QUICK_JOURNAL_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: JOURNAL_MUTANTS,
  sample: QUICK_JOURNAL_MUTANTS,
  sources: new URL('../../../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 60_000,
  budgetMs: 60_000,
})
