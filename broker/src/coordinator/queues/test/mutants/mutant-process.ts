/** Child process for mutation testing. Runs the queue simulation with one seed after another until the mutant fails. */
import { runSeedsUntilThrown } from 'raft-ts/testing'
import { QueueSimulation } from '../queue-simulation.ts'

await runSeedsUntilThrown((seed) => new QueueSimulation(seed).run())
