/**
 * Divides a partition's offset range into splits of about equal size, which a replay reads independently. A split can
 * start only at one of the split points that the data source provides.
 */
import { invariant } from '@stratalog/proto'
import type { ReplaySplit } from './manifest.ts'
import type { SplitPoint } from './source.ts'

/** The offsets `[startOffset, endOffset)` of one split, with their size and the leader epoch at the start. */
export interface SplitRange {
  readonly startOffset: number
  readonly endOffset: number
  readonly bytes: number
  readonly leaderEpoch: number | null
}

/**
 * Divides `[startOffset, endOffset)` into splits of about `targetBytes`, as equal in size as the points allow. The
 * splits cover the range exactly. A non-empty range has at least one split, and an empty range has none.
 *
 * @param points ascending, each at or after `startOffset` and before `endOffset`.
 */
export function divideIntoSplits(
  startOffset: number,
  endOffset: number,
  points: readonly SplitPoint[],
  targetBytes: number,
): SplitRange[] {
  if (startOffset >= endOffset) return []
  const totalBytes = points.reduce((sum, { bytes }) => sum + bytes, 0)
  const splitCount = Math.max(1, Math.round(totalBytes / targetBytes))
  const idealSplitBytes = totalBytes / splitCount
  const splits: { startOffset: number; bytes: number; leaderEpoch: number | null }[] = [
    { startOffset, bytes: 0, leaderEpoch: null },
  ]
  let bytesBefore = 0
  for (const [index, point] of points.entries()) {
    invariant(point.offset >= startOffset && point.offset < endOffset, () => `invalid split point ${point.offset}`)
    const last = splits.at(-1)!
    // A split begins at the point nearest to its ideal start.
    const reachesNextSplit =
      splits.length < splitCount && bytesBefore + point.bytes / 2 >= splits.length * idealSplitBytes
    if (index > 0 && reachesNextSplit && point.offset > last.startOffset) {
      splits.push({ startOffset: point.offset, bytes: point.bytes, leaderEpoch: point.leaderEpoch })
    } else {
      if (index === 0) last.leaderEpoch = point.leaderEpoch
      last.bytes += point.bytes
    }
    bytesBefore += point.bytes
  }
  return splits.map((split, index) => ({ ...split, endOffset: splits[index + 1]?.startOffset ?? endOffset }))
}

/**
 * Sorts splits into reading order: round-robin over partitions, to keep several leaders and disks busy, and by offset
 * within a partition.
 */
export function orderSplits(splits: readonly ReplaySplit[]): ReplaySplit[] {
  const byPartition = Map.groupBy(splits, ({ topic, partition }) => `${topic}/${partition}`)
  for (const partitionSplits of byPartition.values()) partitionSplits.sort((a, b) => a.startOffset - b.startOffset)
  const order: ReplaySplit[] = []
  for (let round = 0; order.length < splits.length; round++) {
    for (const partitionSplits of byPartition.values()) {
      const split = partitionSplits[round]
      if (split !== undefined) order.push(split)
    }
  }
  return order
}
