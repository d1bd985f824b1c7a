/** The lag of a group, summed over partitions. */

import type { GroupPartitionDescription } from '@stratalog/client'
import { formatCount, pluralize } from '@stratalog/proto'
import type { ClusterOptions } from '../cluster/connect.ts'
import { formatDuration } from '../output/quantity.ts'

export interface LagTotal {
  /** Sum over the partitions whose lag is known. */
  readonly lagRecords: number
  /** Lag of the partition that is furthest behind, in ms; `null` if no partition's time lag is known. */
  readonly lagMs: number | null
  /** Number of partitions without a committed offset. */
  readonly uncommittedCount: number
  /** Number of partitions whose lag is unknown, because their leader did not respond. */
  readonly unknownCount: number
}

export function totalLag(partitions: readonly GroupPartitionDescription[]): LagTotal {
  const lagsMs = partitions.flatMap(({ lagMs }) => lagMs ?? [])
  return {
    lagRecords: partitions.reduce((sum, { lagRecords }) => sum + (lagRecords ?? 0), 0),
    lagMs: lagsMs.length === 0 ? null : lagsMs.reduce((max, lagMs) => Math.max(max, lagMs), 0),
    uncommittedCount: partitions.filter(({ committedOffset }) => committedOffset === null).length,
    unknownCount: partitions.filter(({ visibleEnd }) => visibleEnd === null).length,
  }
}

export interface GroupLagOptions extends ClusterOptions {
  readonly topic?: readonly string[]
  /** Maximum total lag in records; `undefined` = no limit. */
  readonly maxRecords?: number
  /** Maximum lag of any partition in ms; `undefined` = no limit. */
  readonly maxTime?: number
}

/** A limit that a group's lag exceeds, formatted for a message. */
export interface ExceededLimit {
  /** The formatted lag, such as `1,234 records`. */
  readonly lag: string
  readonly limit: string
}

export function exceededLimits(
  { lagRecords, lagMs }: LagTotal,
  { maxRecords, maxTime }: GroupLagOptions,
): ExceededLimit[] {
  const exceeded: ExceededLimit[] = []
  if (maxRecords !== undefined && lagRecords > maxRecords) {
    exceeded.push({ lag: pluralize(lagRecords, 'record'), limit: formatCount(maxRecords) })
  }
  if (maxTime !== undefined && (lagMs ?? 0) > maxTime) {
    exceeded.push({ lag: formatDuration(lagMs ?? 0), limit: formatDuration(maxTime) })
  }
  return exceeded
}
