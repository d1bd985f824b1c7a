/** `npm run mutants`: applies each mutant (a deliberate bug) in turn and prints which invariant catches it. */
import { runMutantCommand } from '../../testing/index.ts'
import { RAFT_MUTATION_TEST } from './mutation-setup.ts'

await runMutantCommand({ ...RAFT_MUTATION_TEST, minutes: 10 }, process.argv.slice(2))
