/** The scenario `recovery`: disasters on real processes, each resolved with the commands of the runbook. */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { BenchCluster } from '../broker/bench-cluster.ts'
import { createTopic } from './cluster-state.ts'
import { allReplicasCorrupt, hostLostAndBitFlipped } from './corruption-scenarios.ts'
import type { Host } from './host.ts'
import { lostHostsReturn, partitionMajorityLost, survivorCorrupt, twoHostsLost } from './lost-majority-scenarios.ts'
import { RecordLedger } from './record-ledger.ts'
import {
  type RecoveryCluster,
  type RecoveryClusterOptions,
  type SiteOptions,
  startHosts,
  startSites,
} from './recovery-cluster.ts'
import { CUT_OFF_SITES, KILLED_SITES, siteCutOff, siteKilled } from './site-scenarios.ts'

type Disaster = ({ readonly brokerCount: number } | { readonly sites: SiteOptions }) & {
  /** Starts with records on all replicas. Throws if a promise is broken. */
  readonly run: (cluster: RecoveryCluster, ledger: RecordLedger) => Promise<void>
}

export const DISASTERS: Readonly<Record<string, Disaster>> = {
  'two-hosts-lost': { brokerCount: 3, run: twoHostsLost },
  'host-lost-and-bit-flipped': { brokerCount: 3, run: hostLostAndBitFlipped },
  'all-replicas-corrupt': { brokerCount: 3, run: allReplicasCorrupt },
  'lost-hosts-return': { brokerCount: 3, run: lostHostsReturn },
  'partition-majority-lost': { brokerCount: 5, run: partitionMajorityLost },
  'survivor-corrupt': { brokerCount: 3, run: survivorCorrupt },
  'site-killed': { sites: KILLED_SITES, run: siteKilled },
  'site-cut-off': { sites: CUT_OFF_SITES, run: siteCutOff },
}

const INITIAL_BATCH_COUNT = 40

/** Runs one disaster in a new directory, which is kept if it throws. */
export async function runDisaster(name: string, options: RecoveryClusterOptions): Promise<void> {
  const disaster = DISASTERS[name]
  if (disaster === undefined) throw new Error(`unknown disaster ${name}; use ${Object.keys(DISASTERS).join(', ')}`)
  await rm(options.directory, { recursive: true, force: true })
  {
    await using cluster = new BenchCluster<Host>(options)
    await ('sites' in disaster ? startSites(cluster, disaster.sites) : startHosts(cluster, disaster.brokerCount))
    await createTopic(cluster)
    const ledger = new RecordLedger(cluster)
    await ledger.writeBatches(INITIAL_BATCH_COUNT)
    await cluster.run(['cluster', 'ready', '--wait', '3m'])
    await disaster.run(cluster, ledger)
  }
  await rm(options.directory, { recursive: true })
}

/** Runs each disaster `rounds` times, and returns the exit status. */
export async function runRecovery(
  names: readonly string[],
  rounds: number,
  { directory, log }: RecoveryClusterOptions,
): Promise<number> {
  let failedCount = 0
  for (let round = 1; round <= rounds; round++) {
    for (const name of names) {
      const runDirectory = join(directory, `${name}-${round}`)
      const startedMs = performance.now()
      log(`\n== ${name}`)
      try {
        await runDisaster(name, { directory: runDirectory, log })
        log(`== ${name} passed in ${Math.round((performance.now() - startedMs) / 1000)} s`)
      } catch (error) {
        failedCount++
        log(`== ${name} FAILED; data and logs are in ${runDirectory}\n${inspect(error)}`)
      }
    }
  }
  log(`\n${rounds * names.length - failedCount} passed, ${failedCount} failed`)
  return failedCount === 0 ? 0 : 1
}
