/** The options of a simulation with two sites, and the counts that show which states a run has reached. */
import { Random } from 'raft-ts/testing'

export type Site = 'A' | 'B'

export const SITE_FAULT_KINDS = [
  'site-link-cut',
  'site-link-slow',
  'standby-loss',
  'standby-count',
  'site-switch',
] as const

export type SiteFaultKind = (typeof SITE_FAULT_KINDS)[number]

export function isSiteFault(kind: string): kind is SiteFaultKind {
  return SITE_FAULT_KINDS.some((each) => each === kind)
}

export interface SiteSimOptions {
  /** Site A has the lowest broker ids, and is active at first. */
  readonly brokerCounts: Readonly<Record<Site, number>>
  /** The one-way delay that the link between the sites adds. */
  readonly linkDelayMs: number
  /** Of topics that are neither compacted nor tiered; -1 for no limit. */
  readonly retentionBytes: number
  /** Whether a consumer group commits offsets. */
  readonly hasGroup: boolean
  /** Whether the healed cluster must work at full speed without its standby site. */
  readonly hasStandbyOutage: boolean
  /** Whether a site that is killed first returns with empty disks, before the other is promoted. Default false. */
  readonly hasEmptyRestart?: boolean
}

export function drawSiteOptions(seed: number): SiteSimOptions {
  const random = new Random(seed, 170)
  return {
    brokerCounts: { A: random.pick([3, 3, 4]), B: random.pick([3, 3, 3, 3, 1, 2]) },
    linkDelayMs: random.pick([5, 40, 40, 100]),
    retentionBytes: random.pick([-1, -1, 2000]),
    hasGroup: random.chance(0.25),
    hasStandbyOutage: random.chance(0.3),
  }
}

/** Draws the faults of sites. A kind that is listed several times is proportionally more likely. */
export function drawSiteFaults(seed: number): SiteFaultKind[] {
  const random = new Random(seed, 171)
  const kinds = SITE_FAULT_KINDS.flatMap((kind) => Array.from({ length: random.pick([0, 2, 4]) }, () => kind))
  return ['site-link-cut', ...kinds]
}

export function siteOf({ brokerCounts }: SiteSimOptions, brokerId: number): Site {
  return brokerId <= brokerCounts.A ? 'A' : 'B'
}

export function otherSite(site: string | null): Site {
  return site === 'B' ? 'A' : 'B'
}

/** Effects that were observed in the metadata or in the replicas. */
export class SiteCoverage {
  completedSwitches = 0
  /** Switches that ended before any voter moved. */
  cancelledSwitches = 0
  reversedSwitches = 0
  /** Changes of the active controller before the last phase of a switch. */
  resumedSwitches = 0
  standbyCountChanges = 0
  /** Samples in which a standby was unreachable and lacked committed records. */
  absentStandbys = 0
  /** Samples in which a standby's log ended before the start of the leader's. */
  standbysBehindLogStart = 0
  rebuiltStandbys = 0
  standbyOutages = 0
  groupCommits = 0
  promotions = 0
  /** Logs that lost committed batches in a promotion. */
  truncatedLogs = 0
  /** Brokers that kept running through a promotion, and stopped when the link returned. */
  fencedRunningBrokers = 0
  /** Those that stopped earlier, because they read the fence in the bucket. */
  brokersFencedByBucket = 0
  /** Logs that a promotion continued from the bucket. */
  logsFromBucket = 0
  emptyRestarts = 0
  rollbacks = 0
  /** Standby brokers that had metadata which a rollback undid, and those that had none. */
  fencedStandbys = 0
  keptStandbys = 0
}
