/**
 * Mutation testing of the group coordinator. This script runs in a child process in which a mutant (a deliberate bug)
 * is applied. `huntThrown` runs the simulation with one seed after another until a run throws, which detects the bug.
 */
import { huntThrown } from 'raft-ts/testing'
import { GroupSimulation } from '../group-simulation.ts'

await huntThrown((seed) => new GroupSimulation(seed).run())
