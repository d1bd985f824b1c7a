/** Runs a sample of the broker's mutants in CI. `npm run mutants -- --broker` runs all of them. */
import { testPlantedBugs } from '@stratalog/broker/simulation'
import { QUICK_MUTANTS } from './catalogue.ts'
import { BROKER_MUTATION_TEST } from './mutant-hunt.ts'

testPlantedBugs({ ...BROKER_MUTATION_TEST, sample: QUICK_MUTANTS, budgetMs: 60_000 })
