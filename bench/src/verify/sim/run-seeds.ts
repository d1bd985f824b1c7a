/** Runs seeds of the broker simulation sequentially, up to the first violation. */
import { type BrokerSimReport, explainViolation } from '@stratalog/broker/simulation'
import {
  brokerSimulator,
  everyBucketFaultSimulator,
  everyFaultSimulator,
  powerLossSimulator,
  withConvergence,
  withDisasters,
  withDiskOutages,
  withHangingDisks,
  withInterruptedMoves,
  withKeys,
  withLostJournals,
  withRepairs,
  withRollbacks,
  withSchemas,
  withSiteLosses,
  withSites,
  withTiering,
  withTransactions,
} from './simulator.ts'

/** The simulators, by the faults that they inject. With `drawn`, the seed selects the faults at random. */
const SIMULATORS = {
  drawn: brokerSimulator,
  everyFault: everyFaultSimulator,
  diskOutages: withDiskOutages(brokerSimulator),
  hangingDisks: withHangingDisks(brokerSimulator),
  lostJournals: withLostJournals(brokerSimulator),
  powerLosses: powerLossSimulator,
  moves: withInterruptedMoves(brokerSimulator),
  repairs: withRepairs(brokerSimulator),
  disasters: withDisasters(brokerSimulator),
  everyBucketFault: everyBucketFaultSimulator,
  tiering: withTiering(brokerSimulator),
  tieringDisasters: withDisasters(withTiering(brokerSimulator)),
  rollbacks: withRollbacks(withTiering(brokerSimulator)),
  keys: withKeys(brokerSimulator),
  sites: withSites(brokerSimulator),
  siteLosses: withSiteLosses(brokerSimulator),
  convergence: withConvergence(brokerSimulator),
  schemas: withSchemas(brokerSimulator),
  schemaDisasters: withDisasters(withSchemas(brokerSimulator)),
  transactions: withTransactions(everyFaultSimulator),
}

export interface SimTask {
  readonly seeds: readonly number[]
  readonly faults: keyof typeof SIMULATORS
}

export interface SimOutcome {
  /** One report for each seed that ran, including the seed with the violation. */
  readonly reports: readonly Omit<BrokerSimReport, 'violation'>[]
  readonly violation: string | null
}

export async function runSeeds({ seeds, faults }: SimTask): Promise<SimOutcome> {
  const simulator = SIMULATORS[faults]
  const reports: Omit<BrokerSimReport, 'violation'>[] = []
  for (const seed of seeds) {
    const report = await simulator.run(seed, null)
    const { violation, ...statistics } = report
    reports.push(statistics)
    if (violation !== null) return { reports, violation: await explainViolation(simulator, report) }
  }
  return { reports, violation: null }
}
