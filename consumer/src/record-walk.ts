/**
 * Iterates over the records of a batch within the requested range, omitting those that `onDeserializationError: 'skip'`
 * drops.
 */
import type { StratalogError } from '@stratalog/proto'
import type { RecordReader } from '@stratalog/proto/records'
import type { BatchReadOptions } from './batch-section.ts'
import { ConsumerRecord, corruptRecord } from './consumer-record.ts'

export class RecordWalk<K, V> {
  readonly #options: BatchReadOptions<K, V>
  readonly #reader: RecordReader
  readonly #endOffset: number
  readonly #skipsUndeserializable: boolean
  #expectedOffset: number

  constructor(options: BatchReadOptions<K, V>) {
    this.#options = options
    this.#endOffset = options.endOffset ?? Number.POSITIVE_INFINITY
    this.#skipsUndeserializable = options.decoding.onDeserializationError === 'skip'
    this.#expectedOffset = options.fromOffset
    try {
      this.#reader = options.section.reader()
    } catch (error) {
      throw this.#corruptionError(error)
    }
  }

  /** Returns the next record; null if there are no more. Errors: CORRUPT_MESSAGE. */
  next(): ConsumerRecord<K, V> | null {
    for (;;) {
      const view = this.#nextView()
      if (view === null || view.offset >= this.#endOffset) return null
      if (view.offset < this.#expectedOffset) continue
      this.#expectedOffset = view.offset + 1
      const record = new ConsumerRecord(this.#options, view)
      if (!this.#skipsUndeserializable || this.#tryDeserialize(record)) return record
    }
  }

  #nextView(): ReturnType<RecordReader['next']> {
    try {
      return this.#reader.next()
    } catch (error) {
      throw this.#corruptionError(error)
    }
  }

  #tryDeserialize(record: ConsumerRecord<K, V>): boolean {
    try {
      void record.key
      void record.value
      return true
    } catch (error) {
      // Only SERIALIZATION_FAILED can come from these getters.
      this.#options.onSkipped(error as StratalogError)
      return false
    }
  }

  #corruptionError(error: unknown): StratalogError {
    return corruptRecord(this.#options, this.#expectedOffset, error, this.#options.nextOffset)
  }
}
