/** Mutation tests of queues. The long part `queue-mutants` runs every mutant. */
import { testMutantCatalogue } from 'raft-ts/testing'
import { QUEUE_MUTANTS, QUICK_QUEUE_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: QUEUE_MUTANTS,
  sample: QUICK_QUEUE_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 180_000,
})
