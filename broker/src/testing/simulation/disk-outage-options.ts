/** The kinds of outage that disk-outage.ts causes, and the choice of one for a seed. */
import { Random } from 'raft-ts/testing'

export const DISK_OUTAGE_KINDS = [
  'hangs',
  'crawls',
  'refuses-writes',
  'fails-reads',
  'all-crawl',
  'hangs-and-loses-power',
] as const

export type DiskOutageKind = (typeof DISK_OUTAGE_KINDS)[number]

export interface DiskOutageCoverage {
  readonly kind: DiskOutageKind
  /** The partitions whose leader lost power with less on its disk than it had acknowledged. */
  shortLeaderCount: number
}

/** Half of the seeds have an outage. */
export function drawDiskOutage(seed: number): DiskOutageKind | undefined {
  const random = new Random(seed, 106)
  return random.chance(0.5) ? random.pick(DISK_OUTAGE_KINDS) : undefined
}
