/** Pure functions that compute a histogram of a topic's record counts over time. */
import type { PartitionActivity } from './activity.ts'

export interface TopicActivity {
  /** Time of the oldest record; null without records. */
  readonly startAtMs: number | null
  readonly endAtMs: number
  /** Record counts in intervals of equal length. */
  readonly counts: readonly number[]
}

/** The boundaries between the histogram's buckets. */
export function bucketBoundaries(startAtMs: number, endAtMs: number, bucketCount: number): number[] {
  const bucketMs = (endAtMs - startAtMs) / bucketCount
  return Array.from({ length: bucketCount - 1 }, (_, i) => Math.round(startAtMs + (i + 1) * bucketMs))
}

/** Counts the offsets in each bucket. The counts include control entries and records that compaction has removed. */
export function bucketCounts(activities: readonly PartitionActivity[], bucketCount: number): number[] {
  const counts = new Array<number>(bucketCount).fill(0)
  for (const { logStartOffset, visibleEnd, offsets } of activities) {
    const ends = [...offsets, visibleEnd]
    let start = logStartOffset
    for (const [bucket, end] of ends.entries()) {
      const next = Math.max(start, Math.min(end, visibleEnd))
      counts[bucket] = counts[bucket]! + next - start
      start = next
    }
  }
  return counts
}
