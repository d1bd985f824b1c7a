/**
 * Builds batches. Records are encoded in one pass into a growing buffer, the "slab", with room for the header in front.
 *
 * Invariant: the slab from byte 61 (the end of the header) up to `sizeBytes` holds the records appended so far.
 * A finished batch belongs to the caller: the builder never touches its bytes again. After `build`, `sizeBytes` and
 * `recordCount` still describe that batch, and `append` throws until `reset` is called.
 * Source: Kafka MemoryRecordsBuilder (baseTimestamp is the first record's, maxTimestamp the largest).
 */
import { invariant } from '../invariant.ts'
import { Compression, type CompressionName } from './codec.ts'
import { compress, compressSync } from './compression.ts'
import { writeInt64 } from './int64.ts'
import * as layout from './layout.ts'
import type { MeasuredRecord, RecordInput } from './record.ts'
import { fieldLength } from './record-size.ts'
import { recordBodyBytes, writeRecordBody } from './record-writer.ts'
import { type ProducerStamp, stampCrc, writeProducer } from './stamp.ts'
import { varintSizeBytes, writeVarint } from './varint.ts'

export interface BuilderOptions {
  /** Default `none`. */
  readonly codec?: CompressionName | undefined
  /** gzip 0..9, zstd up to 22; default the codec's own. */
  readonly compressionLevel?: number | undefined
  /** Initial size of the slab, which is doubled as needed. Default 16 KiB. */
  readonly initialBytes?: number | undefined
  /**
   * For callers that pool batch memory. Returns a slab that the builder then owns, or null to let the builder allocate
   * one.
   */
  readonly takeSlab?: ((bytesMin: number) => Buffer | null) | undefined
}

export interface BuildOptions extends Partial<ProducerStamp> {
  /** Default `create`. `append` makes maxTimestamp the timestamp of every record. */
  readonly timestampType?: 'create' | 'append'
  readonly control?: boolean
}

const INITIAL_BYTES = 16 * 1024
const EMPTY = Buffer.alloc(0)

/** Encodes one batch at a time. It is not safe for concurrent use. */
export class RecordBatchBuilder {
  readonly #codec: CompressionName
  readonly #level: number | undefined
  readonly #initialBytes: number
  readonly #takeSlab: (bytesMin: number) => Buffer | null
  #slab: Buffer = EMPTY
  #size = layout.RECORD_BATCH_OVERHEAD_BYTES
  #count = 0
  #baseTimestamp = layout.NO_TIMESTAMP
  #maxTimestamp = layout.NO_TIMESTAMP
  #built = false

  constructor(options: BuilderOptions = {}) {
    this.#codec = options.codec ?? 'none'
    this.#level = options.compressionLevel
    this.#initialBytes = Math.max(options.initialBytes ?? INITIAL_BYTES, layout.RECORD_BATCH_OVERHEAD_BYTES)
    this.#takeSlab = options.takeSlab ?? (() => null)
  }

  /** The uncompressed size, including the header. It is the exact batch size for codec `none`. */
  get sizeBytes(): number {
    return this.#size
  }

  get recordCount(): number {
    return this.#count
  }

  /**
   * Appends a record, copying its bytes.
   * @returns its offset delta: 0, 1, 2...
   */
  append(record: RecordInput): number {
    return this.#append(record, fieldLength(record.key ?? null), fieldLength(record.value))
  }

  /** Like {@link append}, for a record whose key and value lengths are already known. */
  appendMeasured(record: MeasuredRecord): number {
    return this.#append(record, record.keyLength, record.valueLength)
  }

  /** Finishes the batch, compressing it in the thread pool. It must have at least one record. */
  async build(options: BuildOptions = {}): Promise<Buffer> {
    const slab = this.#seal()
    if (this.#codec === 'none') return this.#finishUncompressed(slab, options)
    const records = slab.subarray(layout.RECORD_BATCH_OVERHEAD_BYTES, this.#size)
    // The header is built before the await, because the builder may be reset while the compression runs.
    const header = this.#header(options)
    const batch = joinBatch(header, await compress(this.#codec, records, this.#level))
    if (this.#slab === EMPTY) this.#slab = slab
    return batch
  }

  buildSync(options: BuildOptions = {}): Buffer {
    const slab = this.#seal()
    if (this.#codec === 'none') return this.#finishUncompressed(slab, options)
    const records = slab.subarray(layout.RECORD_BATCH_OVERHEAD_BYTES, this.#size)
    this.#slab = slab
    return joinBatch(this.#header(options), compressSync(this.#codec, records, this.#level))
  }

  reset(): void {
    this.#size = layout.RECORD_BATCH_OVERHEAD_BYTES
    this.#count = 0
    this.#baseTimestamp = layout.NO_TIMESTAMP
    this.#maxTimestamp = layout.NO_TIMESTAMP
    this.#built = false
  }

  #append(record: RecordInput, keyLength: number, valueLength: number): number {
    invariant(!this.#built, 'append to a built batch: reset() the builder first')
    const timestamp = record.timestamp ?? layout.NO_TIMESTAMP
    if (this.#count === 0) {
      this.#baseTimestamp = timestamp
      this.#maxTimestamp = timestamp
    } else if (timestamp > this.#maxTimestamp) {
      this.#maxTimestamp = timestamp
    }
    const timestampDelta = timestamp - this.#baseTimestamp
    const bodyBytes = recordBodyBytes(record.headers, keyLength, valueLength, timestampDelta, this.#count)
    this.#reserve(varintSizeBytes(bodyBytes) + bodyBytes)
    const bodyStart = writeVarint(this.#slab, this.#size, bodyBytes)
    this.#size = writeRecordBody(this.#slab, bodyStart, record, keyLength, valueLength, timestampDelta, this.#count)
    invariant(this.#size === bodyStart + bodyBytes, 'record changed while it was encoded')
    return this.#count++
  }

  #seal(): Buffer {
    invariant(!this.#built, 'batch was built already: reset() the builder first')
    invariant(this.#count > 0, 'a batch needs a record')
    this.#built = true
    const slab = this.#slab
    this.#slab = EMPTY
    return slab
  }

  /** Returns a view of the slab. If the batch fills less than half of it, returns a copy and reuses the slab. */
  #finishUncompressed(slab: Buffer, options: BuildOptions): Buffer {
    const fillsHalfOfSlab = this.#size * 2 >= slab.length
    const batch = fillsHalfOfSlab ? slab.subarray(0, this.#size) : Buffer.allocUnsafeSlow(this.#size)
    if (!fillsHalfOfSlab) {
      slab.copy(batch, 0, 0, this.#size)
      this.#slab = slab
    }
    this.#writeHeader(batch, options)
    return stampLengthAndCrc(batch)
  }

  #header(options: BuildOptions): Buffer {
    const header = Buffer.allocUnsafe(layout.RECORD_BATCH_OVERHEAD_BYTES)
    this.#writeHeader(header, options)
    return header
  }

  #writeHeader(batch: Buffer, options: BuildOptions): void {
    const { producerId, producerEpoch, baseSequence, transactional = false } = options
    let attributes: number = Compression[this.#codec]
    if (options.timestampType === 'append') attributes |= layout.APPEND_TIME_BIT
    if (options.control) attributes |= layout.CONTROL_BIT
    writeInt64(batch, layout.BASE_OFFSET_POSITION, 0)
    batch.writeInt32BE(layout.NO_LEADER_EPOCH, layout.LEADER_EPOCH_POSITION)
    batch.writeInt8(layout.RECORD_BATCH_MAGIC, layout.MAGIC_POSITION)
    batch.writeInt16BE(attributes, layout.ATTRIBUTES_POSITION)
    batch.writeInt32BE(this.#count - 1, layout.LAST_OFFSET_DELTA_POSITION)
    writeInt64(batch, layout.BASE_TIMESTAMP_POSITION, this.#baseTimestamp)
    writeInt64(batch, layout.MAX_TIMESTAMP_POSITION, this.#maxTimestamp)
    if (producerId === undefined) {
      batch.fill(0xff, layout.PRODUCER_ID_POSITION, layout.RECORD_COUNT_POSITION)
    } else {
      invariant(producerEpoch !== undefined && baseSequence !== undefined, 'producer id without epoch and sequence')
      writeProducer(batch, 0, { producerId, producerEpoch, baseSequence, transactional })
    }
    batch.writeInt32BE(this.#count, layout.RECORD_COUNT_POSITION)
  }

  #reserve(bytes: number): void {
    const needed = this.#size + bytes
    if (needed <= this.#slab.length) return
    invariant(needed <= layout.BATCH_BYTES_MAX, () => `batch of ${needed} bytes is over ${layout.BATCH_BYTES_MAX}`)
    const slab =
      this.#takeSlab(needed) ?? Buffer.allocUnsafeSlow(Math.max(needed, this.#slab.length * 2, this.#initialBytes))
    invariant(slab.length >= needed, 'takeSlab returned a slab smaller than requested')
    if (this.#count > 0)
      this.#slab.copy(slab, layout.RECORD_BATCH_OVERHEAD_BYTES, layout.RECORD_BATCH_OVERHEAD_BYTES, this.#size)
    this.#slab = slab
  }
}

function joinBatch(header: Buffer, records: Buffer): Buffer {
  const batch = Buffer.allocUnsafeSlow(header.length + records.length)
  header.copy(batch)
  records.copy(batch, header.length)
  return stampLengthAndCrc(batch)
}

/** Writes size and CRC. */
function stampLengthAndCrc(batch: Buffer): Buffer {
  batch.writeInt32BE(batch.length - layout.LOG_OVERHEAD_BYTES, layout.BATCH_LENGTH_POSITION)
  stampCrc(batch, 0)
  return batch
}
