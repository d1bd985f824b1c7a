/** Collects the newest matching records of a partition range while it is read forward. */
import type { LogRecord } from '@stratalog/proto/records'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import { copyTruncated } from './found-record.ts'
import { type FoundRecord, type SearchLimits, sizeOf } from './search-progress.ts'

interface KeptMatch extends FoundRecord {
  readonly bytes: number
  /** The number of records examined before this one. */
  readonly countBefore: number
}

/** Maximum bytes of a value in a response; enough for a preview. */
export const PREVIEW_BYTES_MAX: number = 16 * 1024

export class NewestMatches {
  readonly #limits: SearchLimits
  readonly #isMatch: (record: DecodedRecord) => boolean
  #kept: KeptMatch[] = []
  #keptBytes = 0
  #hasDropped = false
  #examinedCount = 0
  /** The timestamp of the first examined record. */
  #firstMs: number | null = null

  constructor(isMatch: (record: DecodedRecord) => boolean, limits: SearchLimits) {
    this.#isMatch = isMatch
    this.#limits = limits
  }

  /** Examines the next record. Records must arrive in offset order. */
  examine(record: DecodedRecord, mayMatch: boolean): void {
    this.#firstMs ??= record.timestamp
    if (mayMatch && this.#isMatch(record)) this.#keep(record)
    this.#examinedCount++
  }

  get newestFirst(): FoundRecord[] {
    return this.#kept
      .map(({ record, valueBytes, countBefore }) => ({
        record,
        valueBytes,
        newerCount: this.#examinedCount - countBefore - 1,
      }))
      .reverse()
  }

  /** The offset of the oldest kept match, if older ones were dropped. Records before it count as not examined. */
  get cutoffOffset(): number | null {
    return this.#hasDropped ? this.#kept[0]!.record.offset : null
  }

  /** The number of examined records, excluding those before {@link cutoffOffset}. */
  get recordCount(): number {
    return this.#examinedCount - (this.#hasDropped ? this.#kept[0]!.countBefore : 0)
  }

  /** The timestamp of the first record that counts as examined; null if there is none. */
  get oldestMs(): number | null {
    return this.#hasDropped ? this.#kept[0]!.record.timestamp : this.#firstMs
  }

  #keep(record: LogRecord): void {
    const { record: copy, valueBytes } = copyTruncated(record, PREVIEW_BYTES_MAX)
    const bytes = sizeOf(copy)
    this.#kept.push({ record: copy, valueBytes, bytes, countBefore: this.#examinedCount })
    this.#keptBytes += bytes
    const { records: recordsMax, bytes: bytesMax } = this.#limits
    while (this.#kept.length > recordsMax || (this.#keptBytes > bytesMax && this.#kept.length > 1)) {
      this.#keptBytes -= this.#kept.shift()!.bytes
      this.#hasDropped = true
    }
  }
}
