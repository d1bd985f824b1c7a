/**
 * `npm run mutants -- --broker`: mutation testing of the broker. Simulates each mutant (a deliberate bug), by default
 * for up to `minutes`, and prints which invariant catches it.
 */
import { runHuntCommand } from '@stratalog/broker/simulation'
import { BROKER_MUTATION_TEST } from './mutant-hunt.ts'

await runHuntCommand({ ...BROKER_MUTATION_TEST, minutes: 5 }, process.argv.slice(2))
