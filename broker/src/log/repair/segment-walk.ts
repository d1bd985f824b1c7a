/** Walks the intact batches of a segment file that may be corrupt, and finds where they resume after corruption. */
import {
  baseOffsetOf,
  decodeBatchSync,
  decodeControlRecord,
  isControl,
  isTransactional,
  lastOffsetOf,
  leaderEpochOf,
  RECORD_BATCH_OVERHEAD_BYTES,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import { findBatchFault, findCorruption, headerOrNull } from '@stratalog/proto/segment-files'
import type { FileHandle } from '../../storage/file-system.ts'
import { scanBatches, segmentBytes } from '../batch-scan.ts'

/** The start of a batch: its byte position in the segment file, and its base offset. */
export interface BatchBoundary {
  readonly position: number
  readonly offset: number
}

export interface WalkEnd extends BatchBoundary {
  /** Whether the walk stopped at bytes that are not the expected batch. */
  readonly isCorrupt: boolean
  /** The leader epoch of the last visited batch; null if there was none. */
  readonly lastEpoch: number | null
}

/** Receives an intact batch, whose bytes are valid only during the call. `stop` ends the walk before that batch. */
export type BatchVisitor = (batch: Buffer, start: BatchBoundary) => 'continue' | 'stop'

const STOPPED = 'stopped by the visitor'

/**
 * Visits the batches from `start` to byte `end` while their offsets are contiguous and their CRCs match. Leader epochs
 * are not checked.
 */
export async function walkSegment(
  file: FileHandle,
  start: BatchBoundary,
  end: number,
  visit: BatchVisitor,
): Promise<WalkEnd> {
  let { offset } = start
  let lastEpoch: number | null = null
  const { position, reason } = await scanBatches(file, start.position, end, (buffer, at, sizeBytes, batchPosition) => {
    const fault = findBatchFault(buffer, at, sizeBytes, offset, Number.NEGATIVE_INFINITY)
    if (fault !== null) return fault
    if (visit(buffer.subarray(at, at + sizeBytes), { position: batchPosition, offset }) === 'stop') return STOPPED
    offset = lastOffsetOf(buffer, at) + 1
    lastEpoch = leaderEpochOf(buffer, at)
    return null
  })
  return { position, offset, isCorrupt: reason !== null && reason !== STOPPED, lastEpoch }
}

/** Reads the batch at a position; null unless it ends by byte `end` and matches its CRC. */
export async function readBatchAt(file: FileHandle, position: number, end: number): Promise<Buffer | null> {
  const header = headerOrNull(await readHeaderAt(file, position), 0)
  if (header === null || position + header.sizeBytes > end) return null
  const batch = Buffer.allocUnsafe(header.sizeBytes)
  const isComplete = (await file.read(batch, position)) === batch.length
  return isComplete && verifyBatchCrc(batch, 0, batch.length) ? batch : null
}

/** Reads the bytes at which a batch header should be. Bytes beyond the end of the file are zero. */
export async function readHeaderAt(file: FileHandle, position: number): Promise<Buffer> {
  const header = Buffer.alloc(RECORD_BATCH_OVERHEAD_BYTES)
  await file.read(header, position)
  return header
}

/** Finds the first intact batch after the corrupt one at `corrupt`; null if there is none before byte `end`. */
export async function findNextIntact(
  file: FileHandle,
  corrupt: BatchBoundary,
  end: number,
): Promise<BatchBoundary | null> {
  // Try the header's own claim first. A search could mistake a record value that contains a batch for the next batch.
  const claimed = headerOrNull(await readHeaderAt(file, corrupt.position), 0)
  if (claimed !== null) {
    const position = corrupt.position + claimed.sizeBytes
    const offset = corrupt.offset + claimed.lastOffset - claimed.baseOffset + 1
    const batch = await readBatchAt(file, position, end)
    if (batch !== null && headerOrNull(batch, 0)?.baseOffset === offset) return { position, offset }
  }
  const next = (await findCorruption(segmentBytes(file, end), corrupt.position, corrupt.offset))?.next ?? null
  return next === null ? null : { position: next.position, offset: next.header.baseOffset }
}

/** Whether an intact batch is the first of its leader epoch: a leader change, or the first batch of the partition. */
export function startsEpoch(batch: Buffer): boolean {
  if (baseOffsetOf(batch, 0) === 0) return true
  if (!isControl(batch, 0) || isTransactional(batch, 0)) return false
  for (const record of decodeBatchSync(batch, 0)) return decodeControlRecord(record).kind === 'leader-change'
  return false
}
