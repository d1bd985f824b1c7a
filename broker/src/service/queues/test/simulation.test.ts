/** Jobs that are put later, under faults: see {@link testSeeds} for longer runs. */
import { testSeeds } from 'raft-ts/testing'
import { simulateDelayed } from './delayed-simulation.ts'

testSeeds({ run: simulateDelayed, fixedCount: 6, newCount: 6 })
