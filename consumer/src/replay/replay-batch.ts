/**
 * A record batch that a replay has read from a split (an offset range of a partition). Its records are decompressed and
 * decoded during iteration, in the iterating thread.
 *
 * Invariant: iteration yields only records within the split, in offset order.
 * A record is a view of the batch's bytes, so retaining a record retains the whole batch in memory.
 */
import type { StratalogError } from '@stratalog/proto'
import {
  type BatchHeader,
  type CompressionName,
  CorruptMessageError,
  decodeBatchSync,
  type LogRecord,
  UnsupportedCompressionError,
} from '@stratalog/proto/records'
import type { ReplaySplit } from './manifest.ts'
import type { ReplayFilter } from './read-options.ts'

export interface ReplayBatchParts {
  readonly split: ReplaySplit
  readonly header: BatchHeader
  readonly bytes: Buffer
  /** Where the batch begins in `bytes`. */
  readonly position: number
  /** Records before this offset are omitted. */
  readonly fromOffset: number
  readonly filter: ReplayFilter | null
  /** Called once, when all records have been read for the first time. */
  readonly onCounted: (recordCount: number, filteredCount: number) => void
  /**
   * Called for corruption that the CRC does not detect. Returns the error to throw, or null to skip the rest of the
   * batch.
   * @param nextOffset the offset at which decoding failed.
   * @param readCount the number of records read before that.
   * @param isFirst whether this is the first pass over the batch.
   */
  readonly onDamage: (
    cause: StratalogError,
    nextOffset: number,
    readCount: number,
    isFirst: boolean,
  ) => StratalogError | null
}

export class ReplayBatch implements Iterable<LogRecord> {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  /** First offset of the batch that is within the split and the requested range. */
  readonly baseOffset: number
  /** Last offset of the batch that belongs to the split (inclusive). */
  readonly lastOffset: number
  /** Size of the whole batch as stored, compressed and with its header. */
  readonly sizeBytes: number
  readonly codec: CompressionName
  readonly #parts: ReplayBatchParts
  #hasReportedCounts = false

  constructor(parts: ReplayBatchParts) {
    const { split, header, fromOffset } = parts
    this.topic = split.topic
    this.partition = split.partition
    this.leaderEpoch = header.leaderEpoch
    this.baseOffset = Math.max(header.baseOffset, fromOffset)
    this.lastOffset = Math.min(header.lastOffset, split.endOffset - 1)
    this.sizeBytes = header.sizeBytes
    this.codec = header.codec
    this.#parts = parts
  }

  /** The whole batch as stored, including records outside of the split. */
  get bytes(): Buffer {
    const { bytes, position, header } = this.#parts
    return bytes.subarray(position, position + header.sizeBytes)
  }

  /** The fastest way to read the records. Errors: CORRUPT_MESSAGE, whose message names the offset and the file. */
  forEach(visit: (record: LogRecord) => void): void {
    const { header, filter } = this.#parts
    const { baseOffset, lastOffset } = this
    const needsAllRecords = filter === null && baseOffset === header.baseOffset && lastOffset === header.lastOffset
    let nextOffset = baseOffset
    let recordCount = 0
    let filteredCount = 0
    try {
      const reader = decodeBatchSync(this.#parts.bytes, this.#parts.position)
      for (let record = reader.next(); record !== null; record = reader.next()) {
        if (!needsAllRecords && (record.offset < baseOffset || record.offset > lastOffset)) continue
        nextOffset = record.offset
        if (filter === null || matchesFilter(record, filter)) {
          visit(record)
          recordCount++
        } else filteredCount++
        nextOffset++
      }
    } catch (error) {
      this.#onError(error, nextOffset, recordCount + filteredCount)
    }
    this.#reportCounts(recordCount, filteredCount)
  }

  *[Symbol.iterator](): Generator<LogRecord, void, undefined> {
    const { filter } = this.#parts
    const { baseOffset, lastOffset } = this
    let nextOffset = baseOffset
    let recordCount = 0
    let filteredCount = 0
    try {
      const reader = decodeBatchSync(this.#parts.bytes, this.#parts.position)
      for (let record = reader.next(); record !== null; record = reader.next()) {
        if (record.offset < baseOffset || record.offset > lastOffset) continue
        nextOffset = record.offset
        if (filter === null || matchesFilter(record, filter)) {
          yield record
          recordCount++
        } else filteredCount++
        nextOffset++
      }
    } catch (error) {
      this.#onError(error, nextOffset, recordCount + filteredCount)
    }
    this.#reportCounts(recordCount, filteredCount)
  }

  #reportCounts(recordCount: number, filteredCount: number): void {
    if (this.#hasReportedCounts) return
    this.#hasReportedCounts = true
    this.#parts.onCounted(recordCount, filteredCount)
  }

  /**
   * Handles an error during iteration. Returns normally if the rest of the batch is to be skipped; otherwise throws.
   */
  #onError(error: unknown, nextOffset: number, readCount: number): void {
    const isCorruption = error instanceof CorruptMessageError || error instanceof UnsupportedCompressionError
    const reported = isCorruption ? this.#parts.onDamage(error, nextOffset, readCount, !this.#hasReportedCounts) : error
    if (reported !== null) throw reported
  }
}

function matchesFilter(record: LogRecord, filter: ReplayFilter): boolean {
  const { fromTimestampMs, toTimestampMs, where } = filter
  if (fromTimestampMs !== undefined && record.timestamp < fromTimestampMs) return false
  if (toTimestampMs !== undefined && record.timestamp >= toTimestampMs) return false
  return where === undefined || where(record)
}
