/**
 * Finds offsets at which a range of the log can be split for parallel readers: pieces of similar size, on batch
 * boundaries.
 *
 * The offset indexes provide byte positions, and the batch header at each position provides its offset, so only a few
 * bytes are read per piece. No split is made where log and index contradict each other, so a piece may be larger than
 * requested; readers will report the corruption.
 * ```
 *  bytes   |<-- target -->|<-- target -->|<-- target -->|<- rest ->|
 *  range   start ........ cut .......... cut .......... cut ...... end      cut: base offset of the batch at an index entry
 * ```
 */
import type { Offset } from '@stratalog/proto'
import { baseOffsetOf, RECORD_BATCH_OVERHEAD_BYTES } from '@stratalog/proto/records'
import { nullIfMissing } from '../storage/file-system.ts'
import type { LogCore } from './log-core.ts'
import type { Segment } from './segment.ts'
import { lastOffsetOrNull } from './segment-read.ts'

export const SPLIT_COUNT_MAX = 10_000

export interface LogSplit {
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** Size in the segment files; at the ends of the range, accurate to one index entry. */
  readonly sizeBytes: number
  /** Leader epoch of the batch with the start offset. */
  readonly leaderEpoch: number
}

interface Cut {
  readonly offset: number
  /** Byte position relative to the start of the range's first segment. */
  readonly position: number
}

/**
 * Returns contiguous splits in offset order; none for an empty range. Throws file system errors.
 * @param targetBytes approximate size of a split; 0 = one split for the whole range. A larger size is used if there
 * would be more than {@link SPLIT_COUNT_MAX} splits.
 */
export async function splitPoints(core: LogCore, start: Offset, end: Offset, targetBytes: number): Promise<LogSplit[]> {
  if (start >= end) return []
  const segments = core.segments.slice(Math.max(0, core.segmentIndexAt(start)), core.segmentIndexAt(end - 1) + 1)
  const startPosition = await positionIn(segments[0]!, start)
  const stopPosition = await positionOfEnd(segments, end)
  const stepBytes = Math.max(
    1,
    targetBytes === 0 ? stopPosition : targetBytes,
    Math.ceil((stopPosition - startPosition) / SPLIT_COUNT_MAX),
  )
  const cuts: Cut[] = [{ offset: start, position: startPosition }]
  let segmentPosition = 0
  for (const segment of segments) {
    const { sizeBytes } = segment
    for (;;) {
      const last = cuts.at(-1)!
      const targetPosition = last.position + stepBytes
      // Stop if the remainder would be less than half a step, to avoid a much smaller last piece.
      if (targetPosition > segmentPosition + sizeBytes || targetPosition + stepBytes / 2 > stopPosition) break
      const cut = await cutAt(core, segment, targetPosition - segmentPosition)
      if (cut === null || cut.offset <= last.offset || cut.offset >= end) break
      cuts.push({ offset: cut.offset, position: segmentPosition + cut.position })
    }
    segmentPosition += sizeBytes
  }
  return cuts.map((cut, index) => {
    const next = cuts[index + 1] ?? { offset: end, position: stopPosition }
    return {
      startOffset: cut.offset,
      endOffset: next.offset,
      sizeBytes: Math.max(0, next.position - cut.position),
      leaderEpoch: core.epochs.epochAt(cut.offset),
    }
  })
}

async function positionIn(segment: Segment, offset: Offset): Promise<number> {
  return offset <= segment.baseOffset ? 0 : (await segment.locate(offset)).position
}

async function positionOfEnd(segments: readonly Segment[], end: Offset): Promise<number> {
  const last = segments.at(-1)!
  const precedingBytes = segments.slice(0, -1).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  if (end >= last.endOffset) return precedingBytes + last.sizeBytes
  // Round up to the next index entry. Rounding down could give 0, because a log of a few large batches has no entries.
  const next = await last.offsetIndex.firstAtOrAfter((await positionIn(last, end)) + 1)
  return precedingBytes + Math.min(last.sizeBytes, next?.position ?? last.sizeBytes)
}

/** The first indexed batch boundary at or after `position`; null if there is none or the log contradicts the index. */
async function cutAt(core: LogCore, segment: Segment, position: number): Promise<Cut | null> {
  if (position <= 0) return { offset: segment.baseOffset, position: 0 }
  const entry = await segment.offsetIndex.firstAtOrAfter(position)
  if (entry === null || entry.position >= segment.sizeBytes) return null
  try {
    const baseOffset = await core.openFiles.withFile(segment.logPath, async (file) => {
      const header = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD_BYTES)
      const readBytes = await file.read(header, entry.position)
      return readBytes === header.length && lastOffsetOrNull(header) === entry.lastOffset
        ? baseOffsetOf(header, 0)
        : null
    })
    return baseOffset === null ? null : { offset: baseOffset, position: entry.position }
  } catch (error) {
    // Retention has deleted the segment.
    return nullIfMissing(error)
  }
}
