/**
 * Reads the batches of a segment file in large chunks. Checks that offsets are contiguous, and verifies each batch's
 * leader epoch and CRC.
 *
 * The next chunk is read while the current one is processed. Memory: two chunks, or two batches if those are larger.
 */

import { type BatchView, RECORD_BATCH_OVERHEAD_BYTES, verifyBatchCrc } from '@stratalog/proto/records'
import { findHeaderFault, nextBatch } from '@stratalog/proto/segment-files'
import type { SegmentHandle } from './segment-handle.ts'

export type ScanStep =
  /** Valid, whole batches. */
  | {
      readonly kind: 'batches'
      readonly bytes: Buffer
      readonly batches: readonly BatchView[]
      readonly position: number
      readonly nextOffset: number
      /** Leader epoch of the last batch. */
      readonly leaderEpoch: number
    }
  /** The batch that should start at `offset`, at file position `position`, is corrupt or missing. The scan ends. */
  | { readonly kind: 'corruption'; readonly position: number; readonly offset: number; readonly reason: string }

export interface ScanOptions {
  /** The byte position in the file at which the scan starts. */
  readonly position: number
  /** Base offset that the batch at `position` must have; null = any. */
  readonly expectedOffset: number | null
  /** The scan ends before the first batch whose base offset is this or higher. */
  readonly endOffset: number
  readonly chunkBytes: number
  /** Minimum epoch of the first batch, because epochs never decrease; null = epochs are not checked. */
  readonly minEpoch: number | null
  /** Returns the leader epoch that the batch at an offset must have; null if it is unknown. */
  readonly epochAt: (offset: number) => number | null
}

interface ScanCursor {
  position: number
  expectedOffset: number | null
  minEpoch: number
}

/** Yields valid batches until `endOffset`, the end of the file, or corruption. Does not close the file. */
export async function* scanSegment(
  file: SegmentHandle,
  options: ScanOptions,
): AsyncGenerator<ScanStep, void, undefined> {
  const { endOffset, chunkBytes } = options
  const cursor: ScanCursor = {
    position: options.position,
    expectedOffset: options.expectedOffset,
    minEpoch: options.minEpoch ?? 0,
  }
  let pendingRead = readAt(file, cursor.position, chunkBytes)
  try {
    for (;;) {
      const { buffer, isFileEnd } = await pendingRead
      const start = cursor.position
      const { batches, validBytes, neededBytes, fault } = takeBatches(buffer, isFileEnd, cursor, options)
      const isDone = fault !== null || neededBytes === 0 || (cursor.expectedOffset ?? 0) >= endOffset
      if (!isDone) pendingRead = readAt(file, cursor.position, Math.max(chunkBytes, neededBytes))
      if (validBytes > 0) {
        const bytes = buffer.subarray(0, validBytes)
        const { minEpoch: leaderEpoch, expectedOffset } = cursor
        yield { kind: 'batches', bytes, batches, position: start, nextOffset: expectedOffset!, leaderEpoch }
      }
      if (fault !== null) {
        const offset = cursor.expectedOffset ?? 0
        yield { kind: 'corruption', position: cursor.position, offset, reason: fault }
      }
      if (isDone) return
    }
  } finally {
    await pendingRead.catch(() => {})
  }
}

/** The result of `takeBatches`. `neededBytes` is the size to read for the next batch; 0 = the scan is complete. */
interface TakeResult {
  readonly batches: readonly BatchView[]
  readonly validBytes: number
  readonly neededBytes: number
  readonly fault: string | null
}

/** Moves `cursor` to the end of the valid batches at the start of the buffer. */
function takeBatches(buffer: Buffer, isFileEnd: boolean, cursor: ScanCursor, options: ScanOptions): TakeResult {
  const batches: BatchView[] = []
  let at = 0
  const stop = (neededBytes: number, fault: string | null = null): TakeResult => ({
    batches,
    validBytes: at,
    neededBytes,
    fault,
  })
  while (cursor.expectedOffset === null || cursor.expectedOffset < options.endOffset) {
    const remainingBytes = buffer.length - at
    if (remainingBytes === 0 && isFileEnd) return stop(0)
    const header = nextBatch(buffer, at, isFileEnd ? remainingBytes : Number.POSITIVE_INFINITY)
    if (header === null) return stop(RECORD_BATCH_OVERHEAD_BYTES)
    if (typeof header === 'string') return stop(0, header)
    const { baseOffset, sizeBytes } = header
    // Validate the header first, because its size determines how much memory is allocated.
    const knownEpoch = options.minEpoch === null ? null : options.epochAt(baseOffset)
    const minEpoch = options.minEpoch === null ? Number.NEGATIVE_INFINITY : cursor.minEpoch
    const fault = findHeaderFault(buffer, at, cursor.expectedOffset ?? baseOffset, minEpoch)
    if (fault !== null) return stop(0, fault)
    if (knownEpoch !== null && header.leaderEpoch !== knownEpoch) {
      return stop(0, `leader epoch is ${header.leaderEpoch}, not ${knownEpoch}`)
    }
    if (sizeBytes > remainingBytes) return stop(sizeBytes)
    if (!verifyBatchCrc(buffer, at, sizeBytes)) return stop(0, 'CRC-32C does not match')
    batches.push({ position: at, header })
    at += sizeBytes
    cursor.position += sizeBytes
    cursor.expectedOffset = header.lastOffset + 1
    cursor.minEpoch = header.leaderEpoch
  }
  return stop(0)
}
/** Reads up to `bytes` bytes. Uses a new buffer each time, because the consumer of the scan may keep it. */
async function readAt(
  file: SegmentHandle,
  position: number,
  bytes: number,
): Promise<{ readonly buffer: Buffer; readonly isFileEnd: boolean }> {
  const buffer = Buffer.allocUnsafeSlow(bytes)
  let length = 0
  while (length < bytes) {
    const { bytesRead } = await file.read(buffer, length, bytes - length, position + length)
    if (bytesRead === 0) break
    length += bytesRead
  }
  return { buffer: buffer.subarray(0, length), isFileEnd: length < bytes }
}
