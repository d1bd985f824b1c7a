/**
 * `npm run mutants`: applies each mutant (a deliberate bug) in turn and prints which invariant catches it. A "hunt" is
 * the search for a simulation seed that detects a mutant.
 */
import { runHuntCommand } from '../../testing/index.ts'
import { RAFT_MUTATION_TEST } from './mutant-hunt.ts'

await runHuntCommand({ ...RAFT_MUTATION_TEST, minutes: 10 }, process.argv.slice(2))
