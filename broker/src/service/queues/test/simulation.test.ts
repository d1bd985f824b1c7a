/** Simulates delayed jobs under faults. See {@link testSeeds} for longer runs. */
import { testSeeds } from 'raft-ts/testing'
import { simulateDelayed } from './delayed-simulation.ts'

testSeeds({ run: simulateDelayed, fixedCount: 6, newCount: 6 })
