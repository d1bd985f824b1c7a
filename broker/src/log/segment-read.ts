/**
 * Performs one read of a segment file, starting at a position from its index.
 *
 * Bytes are verified before use. The first batch must match its index entry (the anchor). Batches must then be
 * contiguous, have the epoch that the epoch cache expects, and match their CRC.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import {
  baseOffsetOf,
  CorruptMessageError,
  lastOffsetOf,
  leaderEpochOf,
  RECORD_BATCH_OVERHEAD_BYTES,
  sizeOf,
} from '@stratalog/proto/records'
import { findBatchFault, findHeaderFault } from '@stratalog/proto/segment-files'
import type { ReadAdmission } from '../runtime/read-charge.ts'
import type { FileHandle } from '../storage/file-system.ts'
import type { LogCore } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import type { ReadStart, Segment } from './segment.ts'

/** Reading this many bytes in vain costs more than another read. */
const SKIPPED_BYTES_MIN = 64 * 1024
const LOOKUP_BYTES_MAX = 64 * 1024

/** Supplies reusable read buffers, so that reads need not allocate. Each call invalidates the previous buffer. */
export interface ReadMemory {
  /** @returns a buffer of exactly `bytes`, with any content. */
  take(bytes: number): Buffer
  /** The memory that a buffer of `bytes` occupies. */
  capacityFor(bytes: number): number
}

export interface ReadOptions {
  /** Supplies the buffers for file reads. The returned data is valid only until the buffer is reused. */
  readonly memory?: ReadMemory | null
  /** Consulted before memory is allocated for batches. If it denies the allocation, the read returns no batches. */
  readonly admission?: ReadAdmission | null
  /** Lets a small read run on this thread while such reads are fast, which saves most of its cost. */
  readonly isLookup?: boolean
  /** Skips the CRC check, because the recipient of the batches verifies it. */
  readonly skipsCrc?: boolean
  /** Fails at corruption, without reporting it to the log's listener for repair. */
  readonly skipsRepair?: boolean
  /** The read stops after the batch that reaches this size, unless `maxBytes` stops it earlier. At least 1. */
  readonly enoughBytes?: number
}

/** The offset range and size limits of a read. */
export interface Query extends ReadOptions {
  readonly from: Offset
  readonly endOffset: Offset
  readonly maxBytes: number
  /** See {@link ReadOptions.enoughBytes}. At most `maxBytes`. */
  readonly enoughBytes: number
}

export class SegmentRead {
  readonly #core: LogCore
  readonly #file: FileHandle
  readonly #segment: Segment
  readonly #query: Query
  /** File position after the last whole batch. A write may be in progress beyond it. */
  readonly #segmentSizeBytes: number
  #expectedBaseOffset: number | null = null
  /** The file position after the last batch that was read. */
  endPosition = 0

  constructor(core: LogCore, file: FileHandle, segment: Segment, query: Query) {
    this.#core = core
    this.#file = file
    this.#segment = segment
    this.#query = query
    this.#segmentSizeBytes = segment.sizeBytes
  }

  /** The offset after the last batch that was read. */
  get end(): Offset {
    return toOffset(this.#expectedBaseOffset!)
  }

  /**
   * Reads the batches. Returns null if the query's limits leave no batch or `admission` denies the memory, and
   * `anchor-mismatch` if the first batch contradicts its index entry.
   */
  async run(start: ReadStart): Promise<Buffer | null | 'anchor-mismatch'> {
    const { baseOffset = this.#segment.baseOffset } = start
    this.#expectedBaseOffset = start.anchorLastOffset === null ? baseOffset : null
    const chunkBytes = this.#withIndexInterval(this.#query.enoughBytes)
    let { position } = start
    // The batch of an index entry may precede the requested ones. Of a large one, only the header is needed.
    const skipsAnchor =
      (start.anchorLastOffset ?? this.#query.from) < this.#query.from &&
      (await this.#segment.findReadEnd(position, 1)) - position > SKIPPED_BYTES_MIN
    let nextReadBytes = skipsAnchor
      ? RECORD_BATCH_OVERHEAD_BYTES
      : (await this.#firstReadEndPosition(position)) - position
    while (position < this.#segmentSizeBytes) {
      const bytes = Math.min(nextReadBytes, this.#segmentSizeBytes - position)
      const { memory, admission } = this.#query
      if (admission?.admit(memory?.capacityFor(bytes) ?? bytes) === false) return null
      const buffer = memory?.take(bytes) ?? Buffer.allocUnsafe(bytes)
      const isSmall = this.#query.isLookup === true && bytes <= LOOKUP_BYTES_MAX
      const readBytes = await ((isSmall && this.#file.readSmall?.(buffer, position)) ||
        this.#file.read(buffer, position))
      if (readBytes < buffer.length) throw this.#corruptionError(position + readBytes, 'the file ends early')
      if (this.#expectedBaseOffset === null) {
        const matchesAnchor =
          buffer.length >= RECORD_BATCH_OVERHEAD_BYTES && lastOffsetOrNull(buffer) === start.anchorLastOffset
        if (!matchesAnchor) return 'anchor-mismatch'
        this.#expectedBaseOffset = baseOffsetOf(buffer, 0)
      }
      const walked = this.#collectBatches(buffer, position)
      this.endPosition = position + walked.walkedBytes
      if (walked.bytes !== null || walked.done) return walked.bytes
      position += walked.walkedBytes
      const isAfterAnchor = skipsAnchor && bytes === RECORD_BATCH_OVERHEAD_BYTES && position < this.#segmentSizeBytes
      nextReadBytes = isAfterAnchor
        ? (await this.#firstReadEndPosition(position)) - position
        : Math.max(chunkBytes, walked.nextBytes)
    }
    return null
  }

  /** The file position at which the first read ends. */
  async #firstReadEndPosition(position: number): Promise<number> {
    const { maxBytes, enoughBytes } = this.#query
    const bytesMax = this.#withIndexInterval(maxBytes)
    if (enoughBytes < maxBytes) {
      const next = await this.#segment.offsetIndex.firstAtOrAfter(position + enoughBytes)
      if (next !== null && next.position - position <= bytesMax) return next.position
    }
    return this.#segment.findReadEnd(position, bytesMax)
  }

  /** Adds the bytes that may lie between an index entry and the first requested batch. */
  #withIndexInterval(bytes: number): number {
    return Math.max(bytes, RECORD_BATCH_OVERHEAD_BYTES) + this.#core.config.indexIntervalBytes
  }

  /**
   * Verifies the batches in `buffer`, which was read at file `position`, and returns the requested ones in `bytes`.
   * If there are none and the result is not `done`, the caller must skip `walkedBytes` and read at least `nextBytes`.
   */
  #collectBatches(
    buffer: Buffer,
    position: number,
  ): { bytes: Buffer | null; done: boolean; walkedBytes: number; nextBytes: number } {
    const { from, endOffset, maxBytes, enoughBytes } = this.#query
    let at = 0
    let firstBatchAt = -1
    let nextBytes = RECORD_BATCH_OVERHEAD_BYTES
    let done = false
    while (buffer.length - at >= RECORD_BATCH_OVERHEAD_BYTES) {
      const sizeBytes = sizeOf(buffer, at)
      const lastOffset = this.#checkSizeAndOffsets(buffer, at, position, sizeBytes)
      if (lastOffset >= from) {
        const takenBytes = firstBatchAt === -1 ? 0 : at - firstBatchAt
        const exceedsLimit = (takenBytes >= enoughBytes || takenBytes + sizeBytes > maxBytes) && firstBatchAt !== -1
        done = this.#expectedBaseOffset! >= endOffset || exceedsLimit
        nextBytes = sizeBytes
        if (done || at + sizeBytes > buffer.length) break
        this.#checkContent(buffer, at, position, sizeBytes)
        // Checked after the content, so that a corrupt last offset is not mistaken for the end of the requested range.
        done = lastOffset >= endOffset
        if (done) break
        if (firstBatchAt === -1) firstBatchAt = at
      }
      this.#expectedBaseOffset = lastOffset + 1
      at += sizeBytes
    }
    return { bytes: firstBatchAt === -1 ? null : buffer.subarray(firstBatchAt, at), done, walkedBytes: at, nextBytes }
  }

  /**
   * Checks that the batch's size fits the segment, and that its offsets continue from the previous batch.
   * @returns the batch's last offset.
   */
  #checkSizeAndOffsets(buffer: Buffer, at: number, position: number, sizeBytes: number): number {
    const filePosition = position + at
    if (sizeBytes < RECORD_BATCH_OVERHEAD_BYTES || filePosition + sizeBytes > this.#segmentSizeBytes) {
      throw this.#corruptionError(filePosition, `batch size is ${sizeBytes}`)
    }
    const { baseOffset, lastOffset } = this.#offsetsAt(buffer, at, filePosition)
    if (baseOffset !== this.#expectedBaseOffset || lastOffset < baseOffset) {
      throw this.#corruptionError(filePosition, `offsets are ${baseOffset}..${lastOffset}`)
    }
    return lastOffset
  }

  #offsetsAt(buffer: Buffer, at: number, position: number): { baseOffset: number; lastOffset: number } {
    try {
      return { baseOffset: baseOffsetOf(buffer, at), lastOffset: lastOffsetOf(buffer, at) }
    } catch (error) {
      if (error instanceof CorruptMessageError) throw this.#corruptionError(position, error.reason)
      throw error
    }
  }

  #checkContent(buffer: Buffer, at: number, position: number, sizeBytes: number): void {
    const baseOffset = this.#expectedBaseOffset!
    const epoch = this.#core.epochs.epochAt(baseOffset)
    const fault = this.#query.skipsCrc
      ? findHeaderFault(buffer, at, baseOffset, epoch)
      : findBatchFault(buffer, at, sizeBytes, baseOffset, epoch)
    if (fault !== null) throw this.#corruptionError(position + at, fault)
    const stampedEpoch = leaderEpochOf(buffer, at)
    if (stampedEpoch !== epoch)
      throw this.#corruptionError(position + at, `leader epoch is ${stampedEpoch}, not ${epoch}`)
  }

  #corruptionError(position: number, reason: string): LogSegmentCorruptError {
    const offset = this.#expectedBaseOffset ?? this.#query.from
    return new LogSegmentCorruptError(this.#segment.logPath, offset, position, reason)
  }
}

/** Last offset of the batch at the start of `buffer`; null if it is corrupt. */
export function lastOffsetOrNull(buffer: Buffer): number | null {
  try {
    return lastOffsetOf(buffer, 0)
  } catch (error) {
    if (error instanceof CorruptMessageError) return null
    throw error
  }
}
