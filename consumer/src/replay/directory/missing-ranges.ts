/** Computes the offset ranges of a partition whose segment files are missing. */
import type { OffsetRange } from '../gap.ts'

/**
 * Returns the missing ranges in ascending order, with adjacent ranges merged. This detects only a missing first file
 * and missing files that the checkpoint lists. If any other file is missing, the previous file appears to cover its
 * range, and only reading reveals the gap.
 *
 * @param baseOffsets base offsets of the files, ascending.
 * @param expectedBaseOffsets base offsets of the files that the checkpoint lists.
 */
export function missingRanges(
  logStartOffset: number,
  committedEnd: number,
  baseOffsets: readonly number[],
  expectedBaseOffsets: readonly number[],
): OffsetRange[] {
  const present = new Set(baseOffsets)
  const starts = [...new Set([...expectedBaseOffsets, ...baseOffsets])].sort((a, b) => a - b)
  if (starts[0] === undefined || starts[0] > logStartOffset) starts.unshift(logStartOffset)
  const ranges: OffsetRange[] = []
  for (const [index, start] of starts.entries()) {
    const startOffset = Math.max(start, logStartOffset)
    const endOffset = Math.min(starts[index + 1] ?? committedEnd, committedEnd)
    if (present.has(start) || startOffset >= endOffset) continue
    const last = ranges.at(-1)
    if (last?.endOffset === startOffset) ranges[ranges.length - 1] = { ...last, endOffset }
    else ranges.push({ startOffset, endOffset })
  }
  return ranges
}

/** The parts of `ranges` in `[startOffset, endOffset)`. */
export function clipRanges(ranges: readonly OffsetRange[], startOffset: number, endOffset: number): OffsetRange[] {
  return ranges
    .map((range) => ({
      startOffset: Math.max(range.startOffset, startOffset),
      endOffset: Math.min(range.endOffset, endOffset),
    }))
    .filter((range) => range.startOffset < range.endOffset)
}
