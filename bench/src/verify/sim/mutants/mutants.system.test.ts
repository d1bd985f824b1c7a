/** Runs a sample of the broker's mutants in CI. `npm run mutants -- --broker` runs all of them. */
import { testMutantCatalogue } from '@stratalog/broker/simulation'
import { QUICK_MUTANTS } from './catalogue.ts'
import { BROKER_MUTATION_TEST } from './mutation-setup.ts'

testMutantCatalogue({ ...BROKER_MUTATION_TEST, sample: QUICK_MUTANTS, budgetMs: 60_000 })
