/** Runs in a child process with one mutant applied, and simulates seeds until the simulation throws. */
import { runSeedsUntilThrown } from 'raft-ts/testing'
import { GroupSimulation } from '../group-simulation.ts'

await runSeedsUntilThrown((seed) => new GroupSimulation(seed).run())
