/**
 * Finds the first record at or after a timestamp in a data directory. The checkpoint rules out segments that are too
 * old, and the time index gives a starting point in the other segments. The result always comes from reading the
 * batches themselves.
 */

import { lstat } from 'node:fs/promises'
import { isStratalogError } from '@stratalog/proto'
import { type BatchView, decodeBatchSync } from '@stratalog/proto/records'
import { findBatch, readTimeIndex } from './header-walk.ts'
import type { PartitionState } from './partition-bounds.ts'
import { type SegmentFile, segmentBaseOffsets, withFallbackIfMissing } from './partition-files.ts'
import { findNextValidBatch } from './resync.ts'
import { type SegmentHandle, withFile } from './segment-handle.ts'
import { scanSegment } from './segment-scan.ts'

const SCAN_BYTES = 256 * 1024

/** The start of a batch. */
interface BatchStart {
  readonly position: number
  readonly offset: number
}

/**
 * Returns the offset of the first committed record at or after the timestamp; null if there is none. If a missing file
 * could have contained an earlier match, returns the start of the missing range instead. A missing file is ruled out
 * only if the checkpoint shows that its largest timestamp is too early.
 * @param readState called again if a file disappears meanwhile, because compaction may have merged it into an earlier one.
 */
export async function offsetForTime(
  readState: () => Promise<PartitionState>,
  timestampMs: number,
): Promise<number | null> {
  const state = await readState()
  const maxTimestamps = new Map(
    state.checkpoint?.sealed.map(({ baseOffset, maxTimestamp }) => [baseOffset, maxTimestamp]),
  )
  const missing = state.missing.find(({ startOffset, endOffset }) => {
    const bases = segmentBaseOffsets(state.checkpoint).filter((base) => base < endOffset && base >= startOffset)
    return (
      bases.length === 0 || bases.some((base) => (maxTimestamps.get(base) ?? Number.POSITIVE_INFINITY) >= timestampMs)
    )
  })
  const found = await searchExistingSegments(state, maxTimestamps, timestampMs)
  if (found === 'deleted') return await offsetForTime(readState, timestampMs)
  if (missing === undefined) return found
  return found === null ? missing.startOffset : Math.min(found, missing.startOffset)
}

async function searchExistingSegments(
  state: PartitionState,
  maxTimestamps: ReadonlyMap<number, number>,
  timestampMs: number,
): Promise<number | 'deleted' | null> {
  const { segments, logStartOffset, committedEnd } = state
  for (const [index, segment] of segments.entries()) {
    const endOffset = segments[index + 1]?.baseOffset ?? Number.MAX_SAFE_INTEGER
    if (endOffset <= logStartOffset || segment.baseOffset >= committedEnd) continue
    const maxTimestamp = maxTimestamps.get(segment.baseOffset)
    if (maxTimestamp !== undefined && maxTimestamp < timestampMs) continue
    const range = { logStartOffset, endOffset: Math.min(endOffset, committedEnd) }
    const found = await withFile(segment, (file) => searchSegment(file, segment, range, timestampMs))
    if (found !== null) return found
    if ((await withFallbackIfMissing(lstat(segment.path), null)) === null) return 'deleted'
  }
  return null
}

/**
 * Searches one segment. The timestamps in a corrupt batch are unknown. If the first valid record after it matches, the
 * corrupt batch may contain an earlier match, so an offset inside that batch is returned. Reading then reports the
 * corruption, whether the offset is used as the start or the end of a range.
 *
 * @param endOffset the end of the segment's committed part (exclusive).
 */
async function searchSegment(
  file: SegmentHandle,
  segment: SegmentFile,
  { logStartOffset, endOffset }: { readonly logStartOffset: number; readonly endOffset: number },
  timestampMs: number,
): Promise<number | null> {
  let batchStart: BatchStart | null = await findSearchStart(file, segment, timestampMs)
  /** An offset inside the last corrupt range; null if there is none, or if a valid batch has followed it. */
  let offsetInCorruption: number | null = null
  while (batchStart !== null) {
    const scan = scanSegment(file, {
      position: batchStart.position,
      expectedOffset: batchStart.offset,
      endOffset,
      chunkBytes: SCAN_BYTES,
      minEpoch: null,
      epochAt: () => null,
    })
    batchStart = null
    for await (const step of scan) {
      if (step.kind === 'corruption') {
        batchStart = await findNextValidBatch(file, step.position, step.offset, endOffset)
        const corruptEnd = batchStart?.offset ?? endOffset
        if (corruptEnd <= logStartOffset) continue
        offsetInCorruption ??= Math.min(Math.max(step.offset, logStartOffset) + 1, corruptEnd - 1)
        continue
      }
      for (const batch of step.batches) {
        const { header } = batch
        if (header.control || header.lastOffset < logStartOffset) continue
        const offset =
          header.maxTimestamp < timestampMs ? null : firstRecordAt(step.bytes, batch, timestampMs, logStartOffset)
        if (offset !== null) return offset === header.baseOffset ? (offsetInCorruption ?? offset) : offset
        offsetInCorruption = null
      }
    }
  }
  return offsetInCorruption
}

/** Returns the batch at which to start the search: the last batch in the time index at or before the timestamp. */
async function findSearchStart(file: SegmentHandle, segment: SegmentFile, timestampMs: number): Promise<BatchStart> {
  const start = { position: 0, offset: segment.baseOffset }
  const entry = (await readTimeIndex(segment)).findLast(({ timestamp }) => timestamp <= timestampMs)
  if (entry === undefined) return start
  const located = await findBatch(file, segment, entry.lastOffset)
  const matchesIndex =
    located?.header.lastOffset === entry.lastOffset && located.header.maxTimestamp === entry.timestamp
  return matchesIndex ? { position: located.position, offset: located.header.baseOffset } : start
}

function firstRecordAt(
  bytes: Buffer,
  { position, header }: BatchView,
  timestampMs: number,
  logStartOffset: number,
): number | null {
  try {
    for (const { offset, timestamp } of decodeBatchSync(bytes, position)) {
      if (timestamp >= timestampMs && offset >= logStartOffset) return offset
    }
    return null
  } catch (error) {
    if (!isStratalogError(error)) throw error
    // The records cannot be decoded, but the batch header shows a match. Return the batch's start, so that the error is
    // reported when the batch is read.
    return Math.max(header.baseOffset, logStartOffset)
  }
}
