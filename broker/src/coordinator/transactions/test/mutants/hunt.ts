/**
 * The child process of a mutation test, which runs with one mutant (a deliberate bug) applied. `huntThrown` runs the
 * simulation with one seed after another until a run throws, which means that the mutant was detected.
 */
import { huntThrown } from 'raft-ts/testing'
import { TransactionSimulation } from '../transaction-simulation.ts'

await huntThrown((seed) => new TransactionSimulation(seed).run())
