/** Mutation tests of groups. The long part `group-mutants` runs every mutant. */
import { testMutantCatalogue } from 'raft-ts/testing'
import { GROUP_MUTANTS, QUICK_GROUP_MUTANTS } from './catalogue.ts'

testMutantCatalogue({
  bugs: GROUP_MUTANTS,
  sample: QUICK_GROUP_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 600_000,
})
