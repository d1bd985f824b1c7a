/** Runs in a child process with a mutant applied, and simulates seeds until one of them detects it. */
import { huntThrown } from 'raft-ts/testing'
import { QueueSimulation } from '../queue-simulation.ts'

await huntThrown((seed) => new QueueSimulation(seed).run())
