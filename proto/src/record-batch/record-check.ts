/** Validates the records of a batch, in steps, so as not to block the event loop. */
import { CorruptMessageError } from './corrupt-message-error.ts'
import { NO_TIMESTAMP } from './layout.ts'
import { HEADER_COUNT_MAX, type RecordView } from './record.ts'
import type { RecordReader } from './record-reader.ts'
import { varintSizeBytes } from './varint.ts'

/** Why a record is invalid. The check ends at an `unreadable` record, because the start of the next one is unknown. */
export interface RecordFault {
  readonly kind: 'unreadable' | 'keyless' | 'misplaced' | 'timestamp' | 'oversized' | 'headers'
  /** Index of the record; the number of records when the fault is after the last one. */
  readonly recordIndex: number
  readonly reason: string
}

export interface RecordCheckOptions {
  /** Require a key in every record, as compacted topics do. Default false. */
  readonly needsKeys?: boolean
  /** Receives each record, and returns whether its key belongs in the partition. Default: none. */
  readonly keys?: { add(record: RecordView, index: number): boolean } | null
  /** Earliest valid timestamp, ms (inclusive). Records without a timestamp are valid. Default: no limit. */
  readonly earliestMs?: number
  /** Latest valid timestamp, ms (inclusive). Default: no limit. */
  readonly latestMs?: number
  /** Largest uncompressed record, without its length prefix (inclusive). Default: no limit. */
  readonly recordBytesMax?: number
  /** The check ends after this many invalid records. Default 1. */
  readonly faultCountMax?: number
}

export class RecordCheck {
  readonly #records: RecordReader
  readonly #needsKeys: boolean
  readonly #keys: RecordCheckOptions['keys']
  readonly #earliestMs: number
  readonly #latestMs: number
  /** The largest valid record, including its length prefix. */
  readonly #encodedBytesMax: number
  readonly #faultCountMax: number
  readonly #faults: RecordFault[] = []
  #recordIndex = 0
  #maxTimestamp = NO_TIMESTAMP
  #isFinished = false

  /** @param records a fresh reader, which the check consumes. */
  constructor(records: RecordReader, options: RecordCheckOptions = {}) {
    const { recordBytesMax = Number.POSITIVE_INFINITY } = options
    this.#records = records
    this.#needsKeys = options.needsKeys ?? false
    this.#keys = options.keys
    this.#earliestMs = options.earliestMs ?? Number.NEGATIVE_INFINITY
    this.#latestMs = options.latestMs ?? Number.POSITIVE_INFINITY
    this.#encodedBytesMax = recordBytesMax + varintSizeBytes(Math.min(recordBytesMax, 2 ** 31 - 1))
    this.#faultCountMax = options.faultCountMax ?? 1
  }

  /** The first of {@link faults}, or null. */
  get fault(): RecordFault | null {
    return this.#faults[0] ?? null
  }

  /** The faults in record order, at most one per record. The list is final once {@link run} has returned true. */
  get faults(): readonly RecordFault[] {
    return this.#faults
  }

  /** The largest timestamp in ms, or -1. Final once {@link run} has returned true. */
  get maxTimestamp(): number {
    return this.#maxTimestamp
  }

  /**
   * Checks at most `recordCountMax` further records.
   * @returns whether the check is finished.
   */
  run(recordCountMax: number = Number.POSITIVE_INFINITY): boolean {
    const records = this.#records
    try {
      for (let count = 0; count < recordCountMax && !this.#isFinished; count++) {
        const start = records.position
        const record = records.next()
        if (record === null) this.#isFinished = true
        else this.#check(record, records.position - start)
      }
    } catch (error) {
      if (!(error instanceof CorruptMessageError)) throw error
      this.#fail('unreadable', error.reason)
    }
    return this.#isFinished
  }

  #check(record: RecordView, encodedBytes: number): void {
    const { timestamp } = record
    record.verifyHeaders()
    if (this.#needsKeys && !record.hasKey) this.#fail('keyless', 'it has no key')
    else if (this.#keys?.add(record, this.#recordIndex) === false) this.#fail('misplaced', 'its key is misplaced')
    else if (timestamp > this.#latestMs) this.#fail('timestamp', 'its timestamp is too late')
    else if (timestamp < this.#earliestMs && timestamp !== NO_TIMESTAMP) {
      this.#fail('timestamp', 'its timestamp is too early')
    } else if (encodedBytes > this.#encodedBytesMax) this.#fail('oversized', 'it is too large when decompressed')
    else if (record.headerCount > HEADER_COUNT_MAX) this.#fail('headers', `more than ${HEADER_COUNT_MAX} headers`)
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#recordIndex++
  }

  #fail(kind: RecordFault['kind'], reason: string): void {
    this.#faults.push({ kind, recordIndex: this.#recordIndex, reason })
    this.#isFinished = kind === 'unreadable' || this.#faults.length >= this.#faultCountMax
  }
}
