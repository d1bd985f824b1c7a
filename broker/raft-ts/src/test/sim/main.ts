/** `npm run sim`: runs seeds of the simulator, prints their statistics, and exits with 1 if an invariant was violated. */
import { runSimCommand } from '../../testing/index.ts'
import { raftSimulator } from './simulator.ts'

await runSimCommand(raftSimulator, process.argv.slice(2))
