/** Reads a segment file in chunks of whole batches, for recovery, compaction, index repair and the segment tools. */
import { RECORD_BATCH_OVERHEAD_BYTES } from '@stratalog/proto/records'
import { nextBatch, type SegmentBytes } from '@stratalog/proto/segment-files'
import type { FileHandle } from '../storage/file-system.ts'

const CHUNK_BYTES = 1024 * 1024

export interface BatchChunk {
  readonly buffer: Buffer
  /** Position of `buffer[0]` in the file. */
  readonly position: number
  /** The positions in `buffer` at which batches start, ascending. */
  readonly starts: readonly number[]
  /** End of the last whole batch in `buffer`. */
  readonly completeBatchBytes: number
}

export interface ScanEnd {
  readonly position: number
  /** Why the scan stopped early; null if it reached the end. */
  readonly reason: string | null
}

/**
 * Yields the batches in bytes [start, end) of the file, validating only their sizes.
 * @returns the position at which the scan stopped: `end`, or the first batch that has an invalid size or extends beyond
 * `end`, together with the reason.
 */
export async function* scanChunks(
  file: Pick<FileHandle, 'read'>,
  start: number,
  end: number,
  chunkBytes: number = CHUNK_BYTES,
): AsyncGenerator<BatchChunk, ScanEnd> {
  let position = start
  let nextReadBytes = chunkBytes
  while (position < end) {
    const buffer = Buffer.allocUnsafe(Math.min(nextReadBytes, end - position))
    const readBytes = await file.read(buffer, position)
    if (readBytes < buffer.length) return { position, reason: `the file ends at byte ${position + readBytes}` }
    const split = splitBatches(buffer, end - position)
    if (split.starts.length > 0)
      yield { buffer, position, starts: split.starts, completeBatchBytes: split.completeBatchBytes }
    position += split.completeBatchBytes
    if (split.reason !== null) return { position, reason: split.reason }
    // If the first batch was larger than the chunk, read again with exactly the size of that batch.
    nextReadBytes = split.completeBatchBytes === 0 ? split.nextBytes : Math.max(chunkBytes, split.nextBytes)
  }
  return { position, reason: null }
}

/**
 * Visits the batches in bytes [start, end) of the file, until `visit` returns the reason why a batch is invalid.
 * @returns the position and reason, as {@link scanChunks} does, and the size of the whole batches that were read.
 */
export async function scanBatches(
  file: Pick<FileHandle, 'read'>,
  start: number,
  end: number,
  visit: (buffer: Buffer, at: number, sizeBytes: number, position: number) => string | null,
): Promise<ScanEnd & { readonly scannedBytes: number }> {
  const chunks = scanChunks(file, start, end)
  let scannedBytes = 0
  for (;;) {
    const { done, value } = await chunks.next()
    if (done) return { ...value, scannedBytes }
    const { buffer, starts, completeBatchBytes } = value
    scannedBytes += completeBatchBytes
    for (const [index, at] of starts.entries()) {
      const position = value.position + at
      const reason = visit(buffer, at, (starts[index + 1] ?? completeBatchBytes) - at, position)
      if (reason !== null) return { position, reason, scannedBytes }
    }
  }
}

/** Exposes the first `sizeBytes` of a file to the functions that search for the next valid batch after corruption. */
export function segmentBytes(file: Pick<FileHandle, 'read'>, sizeBytes: number): SegmentBytes {
  return { sizeBytes, read: (buffer, position) => file.read(buffer, position) }
}

interface Split {
  readonly starts: number[]
  readonly completeBatchBytes: number
  /** Minimum size of the next read that yields a whole batch. */
  readonly nextBytes: number
  readonly reason: string | null
}

/** @param remainingBytes bytes from the start of `buffer` to the end of the scan. */
function splitBatches(buffer: Buffer, remainingBytes: number): Split {
  const starts: number[] = []
  let at = 0
  while (at < buffer.length) {
    const batch = nextBatch(buffer, at, remainingBytes - at)
    if (batch === null) break
    if (typeof batch === 'string') return { starts, completeBatchBytes: at, nextBytes: 0, reason: batch }
    const { sizeBytes } = batch
    if (sizeBytes > buffer.length - at) return { starts, completeBatchBytes: at, nextBytes: sizeBytes, reason: null }
    starts.push(at)
    at += sizeBytes
  }
  return { starts, completeBatchBytes: at, nextBytes: RECORD_BATCH_OVERHEAD_BYTES, reason: null }
}
