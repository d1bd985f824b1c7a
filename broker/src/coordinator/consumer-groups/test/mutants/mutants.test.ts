/** Mutation tests of groups. `MUTANTS=all` runs every mutant. */
import { testPlantedBugs } from 'raft-ts/testing'
import { GROUP_MUTANTS, QUICK_GROUP_MUTANTS } from './catalogue.ts'

testPlantedBugs({
  bugs: GROUP_MUTANTS,
  sample: QUICK_GROUP_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./hunt.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 600_000,
})
