/**
 * `npm run mutants -- --broker`: mutation testing of the broker. Simulates each mutant (a deliberate bug), by default
 * for up to `minutes`, and prints which invariant catches it.
 */
import { runMutantCommand } from '@stratalog/broker/simulation'
import { BROKER_MUTATION_TEST } from './mutation-setup.ts'

await runMutantCommand({ ...BROKER_MUTATION_TEST, minutes: 5 }, process.argv.slice(2))
