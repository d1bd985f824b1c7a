/** Child process for mutation testing. Runs the queue simulation with one seed after another until the mutant fails. */
import { huntThrown } from 'raft-ts/testing'
import { QueueSimulation } from '../queue-simulation.ts'

await huntThrown((seed) => new QueueSimulation(seed).run())
