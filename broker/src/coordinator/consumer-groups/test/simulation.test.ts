/** Groups under faults: see {@link testSeeds} for longer runs. */
import { testSeeds } from 'raft-ts/testing'
import { GroupSimulation } from './group-simulation.ts'

testSeeds({
  run: (seed) => new GroupSimulation(seed).run(),
  fixedCount: 1,
  newCount: 1,
  found: [[1044295241, 'a partition that was added while the static leader restarted had no owner']],
})
