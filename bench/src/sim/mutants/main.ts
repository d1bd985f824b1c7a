/** `npm run mutants -- --broker`: applies each mutant in turn and prints which invariant catches it. */
import { runHuntCommand } from '@stratalog/broker/simulation'
import { MUTANT_HUNT } from './mutant-hunt.ts'

const page = new URL('../../../../docs/testing.md', import.meta.url)
const command = { command: 'npm run mutants -- --broker', minutes: 5, page, catalogue: 'bench/src/sim/mutants' }
await runHuntCommand({ ...MUTANT_HUNT, ...command }, process.argv.slice(2))
