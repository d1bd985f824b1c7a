/** Runs in a child process with one mutant applied, and simulates seeds until the simulation throws. */
import { runSeedsUntilThrown } from 'raft-ts/testing'
import { TransactionSimulation } from '../transaction-simulation.ts'

await runSeedsUntilThrown((seed) => new TransactionSimulation(seed).run())
