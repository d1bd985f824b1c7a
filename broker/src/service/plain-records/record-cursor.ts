/** Iterates over the records of batches for the broker's own readers. It checks CRC and compression as a consumer would. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { StratalogError } from '@stratalog/proto'
import {
  type BatchHeader,
  CorruptMessageError,
  decodeBatch,
  HEADER_COUNT_MAX,
  type RecordReader,
  type RecordView,
  readBatchHeader,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import { withDecompressionLimit } from '../../runtime/decompression-limit.ts'

/** A visit yields to the event loop at this interval. */
const TURN_MS = 1
const RECORDS_PER_TIME_CHECK = 16

/** Returns false to stop before the record. @param records its reader, which is positioned at its end. */
export type RecordVisitor = (record: RecordView, records: RecordReader) => boolean

/** Returns the error for a record whose headers must not be read. Releases before 0.6.0 accepted any number. */
export function headerCountError({ offset, headerCount }: RecordView): StratalogError | null {
  if (headerCount <= HEADER_COUNT_MAX) return null
  return new StratalogError(
    'INVALID_RECORD',
    `the record at offset ${offset} has more than ${HEADER_COUNT_MAX} headers`,
    {
      metadata: { offset: String(offset), nextOffset: String(offset + 1) },
      hint: `Read it with a consumer, or continue at offset ${offset + 1}.`,
    },
  )
}

export class RecordCursor {
  /** The batch that is being read, or was read last. */
  header: BatchHeader | null = null
  /** The position after all batches. */
  readonly nextOffset: number
  readonly #batches: Buffer
  #nextBatchAt = 0
  #records: RecordReader | null = null
  /** The record before which the last visit stopped. */
  #unvisited: RecordView | null = null
  #turnStartMs = performance.now()

  constructor(batches: Buffer, nextOffset: number) {
    this.#batches = batches
    this.nextOffset = nextOffset
  }

  get isAtEnd(): boolean {
    return this.#records === null && this.#nextBatchAt >= this.#batches.length
  }

  /** The memory that the cursor retains. */
  get memoryBytes(): number {
    const section = this.#records?.section ?? this.#batches
    return this.#batches.buffer.byteLength + (section === this.#batches ? 0 : section.length)
  }

  /** The uncompressed size of the records of a batch that is partly read; 0 between batches. */
  get openBatchBytes(): number {
    if (this.#records === null) return 0
    return this.header!.codec === 'none' ? this.header!.sizeBytes : this.#records.section.length
  }

  /**
   * Visits the remaining records of one batch that have at least the offset `from`. Returns false if `visit` stopped.
   * Errors: CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE. The next call then continues after the batch.
   */
  async visitBatch(from: number, visit: RecordVisitor): Promise<boolean> {
    try {
      if (this.#records !== null) return await this.#visit(this.#records, from, visit)
      const position = this.#nextBatchAt
      this.#nextBatchAt = this.#batches.length
      const header = readBatchHeader(this.#batches, position)
      this.header = header
      this.#nextBatchAt = position + header.sizeBytes
      if (header.lastOffset < from) return true
      if (!verifyBatchCrc(this.#batches, position, header.sizeBytes))
        throw new CorruptMessageError('CRC-32C does not match', position)
      return await withDecompressionLimit(header, async () => {
        this.#records = await decodeBatch(this.#batches, position)
        return await this.#visit(this.#records, from, visit)
      })
    } catch (error) {
      this.#records = null
      throw error
    }
  }

  async #visit(records: RecordReader, from: number, visit: RecordVisitor): Promise<boolean> {
    let record = this.#unvisited ?? records.next()
    this.#unvisited = null
    for (let count = 0; record !== null; record = records.next()) {
      if (count++ % RECORDS_PER_TIME_CHECK === 0 && performance.now() - this.#turnStartMs > TURN_MS) {
        await nextTurn()
        this.#turnStartMs = performance.now()
      }
      if (record.offset < from) continue
      if (visit(record, records)) continue
      this.#unvisited = record
      return false
    }
    this.#records = null
    return true
  }
}
