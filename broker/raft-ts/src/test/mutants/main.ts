/** `npm run mutants`: applies each mutant in turn and prints which invariant catches it. */
import { runHuntCommand } from '../../testing/index.ts'
import { MUTANT_HUNT } from './mutant-hunt.ts'

await runHuntCommand({ ...MUTANT_HUNT, minutes: 10 }, process.argv.slice(2))
