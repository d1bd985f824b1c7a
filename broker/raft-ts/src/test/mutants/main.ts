/** `pnpm mutants`: applies each mutant in turn and prints which invariant catches it. */
import { runHuntCommand } from '../../testing/index.ts'
import { MUTANT_HUNT } from './mutant-hunt.ts'

const page = new URL('../../../README.md', import.meta.url)
const command = { command: 'pnpm mutants', minutes: 10, page, catalogue: 'src/test/mutants' }
await runHuntCommand({ ...MUTANT_HUNT, ...command }, process.argv.slice(2))
