/** `npm run mutants -- --broker`: applies each mutant in turn and prints which invariant catches it. */
import { runHuntCommand } from '@stratalog/broker/simulation'
import { MUTANT_HUNT } from './mutant-hunt.ts'

await runHuntCommand({ ...MUTANT_HUNT, minutes: 5 }, process.argv.slice(2))
