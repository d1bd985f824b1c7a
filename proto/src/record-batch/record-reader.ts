/**
 * Reads the records of one batch, in order, without copying them. A reader supports one pass by one caller.
 *
 * The "section" is the uncompressed records part of the batch.
 * Invariant: the records fill the section exactly, and their number matches the header. Their offsets increase strictly
 * within the batch's range. Anything else throws CORRUPT_MESSAGE.
 */
import { CorruptMessageError } from './corrupt-message-error.ts'
import type { BatchHeader } from './header.ts'
import { RecordView } from './record.ts'
import { VarintReader } from './varint.ts'

/** Created by `decodeBatch` and `decodeBatchSync`. */
export class RecordReader implements Iterable<RecordView> {
  readonly header: BatchHeader
  readonly #section: Buffer
  readonly #varints: VarintReader
  /** The LogAppendTime that applies to all records; -1 if the batch uses CreateTime. */
  readonly #appendTimestamp: number
  #remainingCount: number
  #previousOffsetDelta = -1

  /** @param section holds the uncompressed records in `[start, end)`. */
  constructor(header: BatchHeader, section: Buffer, start: number, end: number) {
    this.header = header
    this.#section = section
    this.#varints = new VarintReader(section, start, end)
    this.#appendTimestamp = header.timestampType === 'append' ? header.maxTimestamp : -1
    this.#remainingCount = header.recordCount
    // A record takes at least seven bytes, so a larger count is rejected before any work is done for it.
    if (header.recordCount > (end - start) / 7) {
      throw new CorruptMessageError(`${header.recordCount} records in ${end - start} bytes`, start)
    }
  }

  /** The buffer of uncompressed records, which {@link position} indexes. Must not be modified. */
  get section(): Buffer {
    return this.#section
  }

  /** The byte position of the next record's length prefix, which is also the end of the previous record. */
  get position(): number {
    return this.#varints.position
  }

  /** The byte position after the last record. */
  get end(): number {
    return this.#varints.end
  }

  /** Returns a reader that continues independently from this position. */
  copy(): RecordReader {
    const header = { ...this.header, recordCount: this.#remainingCount }
    const copy = new RecordReader(header, this.#section, this.position, this.#varints.end)
    copy.#previousOffsetDelta = this.#previousOffsetDelta
    return copy
  }

  /** Returns the next record, or null after the last one. Errors: CORRUPT_MESSAGE. */
  next(): RecordView | null {
    const varints = this.#varints
    if (this.#remainingCount === 0) {
      if (varints.position !== varints.end) this.#fail('bytes after the last record')
      return null
    }
    const length = varints.readVarint()
    const end = varints.position + length
    if (length < 6 || end > varints.end) this.#fail(`record length is ${length}`)
    // The attributes byte is unused. As in Kafka, it is written as 0 and ignored.
    varints.position++
    const timestampDelta = varints.readVarlong()
    const offsetDelta = varints.readVarint()
    const keyBytes = varints.readVarint()
    const keyStart = varints.position
    if (keyBytes > 0) varints.position = keyStart + keyBytes
    if (keyBytes < -1 || varints.position > end) this.#fail(`key length is ${keyBytes}`)
    const valueBytes = varints.readVarint()
    const valueStart = varints.position
    const headersStart = valueBytes > 0 ? valueStart + valueBytes : valueStart
    if (valueBytes < -1 || headersStart >= end) this.#fail(`value length is ${valueBytes}`)
    varints.position = end
    this.#remainingCount--
    return new RecordView(
      this.#section,
      this.#checkedOffset(offsetDelta),
      this.#checkedTimestamp(timestampDelta),
      keyStart,
      keyBytes,
      valueStart,
      valueBytes,
      headersStart,
      end,
    )
  }

  *[Symbol.iterator](): Generator<RecordView, void, undefined> {
    for (let record = this.next(); record !== null; record = this.next()) yield record
  }

  /** Calls `visit` for each remaining record. This is faster than the iterator. */
  forEach(visit: (record: RecordView) => void): void {
    for (let record = this.next(); record !== null; record = this.next()) visit(record)
  }

  /** Checks the remaining records, headers included. Errors: CORRUPT_MESSAGE. */
  verify(): void {
    for (let record = this.next(); record !== null; record = this.next()) record.verifyHeaders()
  }

  #checkedOffset(delta: number): number {
    if (delta <= this.#previousOffsetDelta || delta > this.header.lastOffsetDelta)
      this.#fail(`offset delta is ${delta}`)
    this.#previousOffsetDelta = delta
    return this.header.baseOffset + delta
  }

  #checkedTimestamp(delta: number): number {
    if (this.#appendTimestamp >= 0) return this.#appendTimestamp
    const timestamp = this.header.baseTimestamp + delta
    if (timestamp < -1 || timestamp > Number.MAX_SAFE_INTEGER) this.#fail(`timestamp is ${timestamp}`)
    return timestamp
  }

  #fail(reason: string): never {
    throw new CorruptMessageError(reason, this.#varints.position)
  }
}
