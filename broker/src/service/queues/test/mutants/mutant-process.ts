/** Runs in a child process with one mutant applied, and simulates seeds until the simulation throws. */
import { runSeedsUntilThrown } from 'raft-ts/testing'
import { simulateDelayed } from '../delayed-simulation.ts'

await runSeedsUntilThrown(simulateDelayed)
