/** The simulator of Raft groups, for its command and its tests. */
import type { SeedReport, Simulator } from '../../testing/index.ts'
import { drawOptions, simulate, traceLines } from '../../testing/sim/index.ts'
import { REGRESSION_SEEDS } from './regression-seeds.ts'

export const raftSimulator: Simulator<SeedReport> = {
  command: 'npm run sim --',
  run: (seed, log) => {
    const report = simulate(seed, log === null ? null : traceLines(log))
    return { ...report, read: report.reads }
  },
  optionsOf: drawOptions,
  regressionSeeds: REGRESSION_SEEDS.map(({ seed }) => seed),
}
