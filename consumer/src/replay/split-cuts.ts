/** Divides the range of a partition into splits of about equal size, at points that the source offers. */
import { invariant } from '@stratalog/proto'
import type { ReplaySplit } from './manifest.ts'
import type { SplitPoint } from './source.ts'

/** The offsets `[startOffset, endOffset)` of one split, with their size and the leader epoch at the start. */
export interface CutRange {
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
export function cutRange(
  startOffset: number,
  endOffset: number,
  points: readonly SplitPoint[],
  targetBytes: number,
): CutRange[] {
  if (startOffset >= endOffset) return []
  const totalBytes = points.reduce((sum, { bytes }) => sum + bytes, 0)
  const pieceCount = Math.max(1, Math.round(totalBytes / targetBytes))
  const pieceBytes = totalBytes / pieceCount
  const cuts: { startOffset: number; bytes: number; leaderEpoch: number | null }[] = [
    { startOffset, bytes: 0, leaderEpoch: null },
  ]
  let bytesBefore = 0
  for (const [index, point] of points.entries()) {
    invariant(point.offset >= startOffset && point.offset < endOffset, () => `a split point at ${point.offset}`)
    const last = cuts.at(-1)!
    // A split begins at the point nearest to its ideal start.
    const isDue = cuts.length < pieceCount && bytesBefore + point.bytes / 2 >= cuts.length * pieceBytes
    if (index > 0 && isDue && point.offset > last.startOffset) {
      cuts.push({ startOffset: point.offset, bytes: point.bytes, leaderEpoch: point.leaderEpoch })
    } else {
      if (index === 0) last.leaderEpoch = point.leaderEpoch
      last.bytes += point.bytes
    }
    bytesBefore += point.bytes
  }
  return cuts.map((cut, index) => ({ ...cut, endOffset: cuts[index + 1]?.startOffset ?? endOffset }))
}

/**
 * Sorts splits into reading order: round-robin over partitions, to keep several leaders and disks busy, and by offset
 * within a partition.
 */
export function orderSplits(splits: readonly ReplaySplit[]): ReplaySplit[] {
  const byPartition = new Map<string, ReplaySplit[]>()
  for (const split of splits) {
    const key = `${split.topic}/${split.partition}`
    const partitionSplits = byPartition.get(key)
    if (partitionSplits === undefined) byPartition.set(key, [split])
    else partitionSplits.push(split)
  }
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
