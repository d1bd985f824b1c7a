/** Mutation tests for delayed jobs. `MUTANTS=all` runs every mutant. */
import { testPlantedBugs } from 'raft-ts/testing'
import { DELAYED_MUTANTS, QUICK_DELAYED_MUTANTS } from './catalogue.ts'

testPlantedBugs({
  bugs: DELAYED_MUTANTS,
  sample: QUICK_DELAYED_MUTANTS,
  sources: new URL('../../../', import.meta.url),
  script: new URL('./hunt.ts', import.meta.url),
  stuckMs: 30_000,
  budgetMs: 60_000,
})
