/**
 * Unpacks record batches into the individual ("plain") records of a response, within limits on records and bytes.
 *
 * A broker otherwise never decodes the batches that it serves.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import {
  CorruptMessageError,
  type LogRecord,
  type RecordView,
  UnsupportedCompressionError,
} from '@stratalog/proto/records'
import { headerCountError, type RecordCursor } from './record-cursor.ts'
import { encodeRecords, type PlainRecord, toLogRecord, toPlainRecord } from './record-messages.ts'
import type { RecordLimits } from './record-types.ts'

/** The bytes that are encoded at a time, in about half a millisecond. */
const STEP_BYTES = 64 * 1024
/** A batch of this uncompressed size is too expensive to read twice. */
const LARGE_BATCH_BYTES = 64 * 1024
/** Upper bounds for the encoding overhead of a record and of a header. */
const RECORD_OVERHEAD_BYTES = 40
const HEADER_OVERHEAD_BYTES = 12

export interface PackerOptions {
  /** The partition's share of the response. */
  readonly limits: RecordLimits
  /** The rest of the response. A large batch may fill it, and then ends the partition's part. */
  readonly responseLimits: RecordLimits
  /** Whether the first record is packed however large it is. */
  readonly isOversizeAllowed: boolean
  /** Whether the records are collected in `decoded` instead of being encoded. */
  readonly isDecoded: boolean
  /** Reserves the memory for a record before it is packed. If it returns false, the packer counts as full. */
  readonly admit: (bytes: number) => boolean
}

/** Collects the records of one partition for one response. */
export class RecordPacker {
  /** The next offset to read: after the packed records, or at the record that did not fit. */
  position: number
  recordCount = 0
  /** An upper bound for the size of the records in the response. */
  bytes = 0
  isFull = false
  /** Encoded records, see `encodeRecords`. */
  readonly pieces: Uint8Array[] = []
  /** The records, when they are not to be encoded. */
  readonly decoded: LogRecord[] | null
  readonly #topicPartition: { readonly topic: string; readonly partition: number }
  #limits: RecordLimits
  readonly #responseLimits: RecordLimits
  readonly #isOversizeAllowed: boolean
  readonly #admit: (bytes: number) => boolean
  #stepRecords: PlainRecord[] = []
  #stepBytes = 0

  constructor(
    topicPartition: { readonly topic: string; readonly partition: number },
    position: number,
    { limits, responseLimits, isOversizeAllowed, isDecoded, admit }: PackerOptions,
  ) {
    this.#admit = admit
    this.decoded = isDecoded ? [] : null
    this.#topicPartition = topicPartition
    this.position = position
    this.#limits = limits
    this.#responseLimits = responseLimits
    this.#isOversizeAllowed = isOversizeAllowed
  }

  /** Bytes that may still be added. */
  get bytesLeft(): number {
    return Math.max(0, this.#limits.bytes - this.bytes)
  }

  /**
   * Adds the cursor's records, from the position until the packer is full. Returns whether it stopped within a large
   * batch.
   *
   * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE, with the offset after the bad batch. Records before that
   * batch are returned first, and the next response gets the error.
   */
  async add(cursor: RecordCursor): Promise<boolean> {
    const share = this.#limits
    const visit = (record: RecordView): boolean => {
      if (cursor.openBatchBytes >= LARGE_BATCH_BYTES) this.#limits = this.#responseLimits
      return !this.isFull && this.#addRecord(record)
    }
    try {
      while (!cursor.isAtEnd && !this.isFull) {
        if (!(await cursor.visitBatch(this.position, visit))) break
        this.position = Math.max(this.position, cursor.header!.lastOffset + 1)
        this.isFull ||= this.#limits !== share
      }
      if (cursor.isAtEnd) this.position = cursor.nextOffset
    } catch (error) {
      const batchEnd = cursor.header === null ? cursor.nextOffset : cursor.header.lastOffset + 1
      if (this.recordCount === 0) throw unreadableBatchError(this.#topicPartition, this.position, batchEnd, error)
      this.isFull = true
    } finally {
      this.#endStep()
    }
    return cursor.openBatchBytes >= LARGE_BATCH_BYTES
  }

  /** @returns whether the record fits. */
  #addRecord(record: RecordView): boolean {
    const error = headerCountError(record)
    if (error !== null) throw error
    const plain = toPlainRecord(record)
    const bytes = bytesOf(plain)
    const mayExceedLimit = this.recordCount === 0 && this.#isOversizeAllowed
    if (
      this.recordCount >= this.#limits.records ||
      (bytes > this.bytesLeft && !mayExceedLimit) ||
      !this.#admit(bytes)
    ) {
      this.isFull = true
      return false
    }
    this.#stepRecords.push(plain)
    this.#stepBytes += bytes
    this.bytes += bytes
    this.recordCount++
    this.position = record.offset + 1
    this.isFull = this.recordCount >= this.#limits.records || this.bytesLeft === 0
    if (this.#stepBytes >= STEP_BYTES) this.#endStep()
    return true
  }

  #endStep(): void {
    if (this.#stepRecords.length === 0) return
    if (this.decoded === null) this.pieces.push(encodeRecords(this.#stepRecords))
    else for (const record of this.#stepRecords) this.decoded.push(toLogRecord(record))
    this.#stepRecords = []
    this.#stepBytes = 0
  }
}

function bytesOf({ key, value, headers }: PlainRecord): number {
  let bytes = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) {
    bytes += HEADER_OVERHEAD_BYTES + Buffer.byteLength(header.key ?? '') + (header.value?.length ?? 0)
  }
  return bytes
}

/** The error for a batch that cannot be decoded, in the same form as consumers report it. */
function unreadableBatchError(
  { topic, partition }: { readonly topic: string; readonly partition: number },
  offset: number,
  nextOffset: number,
  cause: unknown,
): unknown {
  if (!(cause instanceof CorruptMessageError || cause instanceof UnsupportedCompressionError)) return cause
  if (!isStratalogError(cause)) return cause
  return new StratalogError(
    cause.code,
    `${topic}-${partition} cannot be read at offset ${offset}: ${cause.message}; the records after it begin at ${nextOffset}`,
    {
      cause,
      topic,
      partition,
      metadata: { offset: String(offset), nextOffset: String(nextOffset) },
      hint: `Read from offset ${nextOffset} to skip these records. \`stratalog segment verify\` on the partition's leader shows whether the data on disk is corrupt or a producer encoded the records incorrectly.`,
    },
  )
}
