/** Prepares batches for asynchronous deserializers, so that the application can read their records synchronously. */
import type { AsyncDeserializer, SerdeContext, StoredField } from '@stratalog/client'
import type { LogRecord } from '@stratalog/proto/records'
import type { BatchReadOptions, BatchSection, FieldReaders, LoadedFields } from './batch-section.ts'
import type { TakenBatch } from './partition-state.ts'

export class BatchLoader<K, V> {
  readonly #key: AsyncDeserializer<K> | null
  readonly #value: AsyncDeserializer<V> | null

  /** Returns null if no deserializer is asynchronous. */
  static of<K, V>(
    { keyDeserializer, valueDeserializer }: BatchReadOptions<K, V>['decoding'],
    context: Omit<SerdeContext, 'part'>,
  ): BatchLoader<K, V> | null {
    const key = keyDeserializer?.bindDeserializer?.({ ...context, part: 'key' }) ?? null
    const value = valueDeserializer?.bindDeserializer?.({ ...context, part: 'value' }) ?? null
    return key === null && value === null ? null : new BatchLoader(key, value)
  }

  private constructor(key: AsyncDeserializer<K> | null, value: AsyncDeserializer<V> | null) {
    this.#key = key
    this.#value = value
  }

  /** Returns a promise only if it must wait. Errors, as a rejection: those of `AsyncDeserializer.load`. */
  load(
    topic: string,
    taken: TakenBatch,
    section: BatchSection,
    signal: AbortSignal,
  ): LoadedFields<K, V> | Promise<LoadedFields<K, V>> {
    const records = wantedRecords(taken, section)
    const key = this.#key && loadPart(this.#key, records, 'key', topic, signal)
    const value = this.#value && loadPart(this.#value, records, 'value', topic, signal)
    if (!(key instanceof Promise || value instanceof Promise)) return { key, value }
    return Promise.all([key, value]).then(([key, value]) => ({ key, value }))
  }
}

function wantedRecords({ fromOffset, endOffset }: TakenBatch, section: BatchSection): LogRecord[] {
  const records: LogRecord[] = []
  try {
    for (const record of section.reader()) {
      if (record.offset >= (endOffset ?? Infinity)) break
      if (record.offset >= fromOffset) records.push(record)
    }
  } catch {
    // The corruption is reported when the application reaches it.
  }
  return records
}

function loadPart<T>(
  deserializer: AsyncDeserializer<T>,
  records: readonly LogRecord[],
  part: SerdeContext['part'],
  topic: string,
  signal: AbortSignal,
): FieldReaders<T> | Promise<FieldReaders<T>> {
  const offsets: number[] = []
  const fields: StoredField[] = []
  for (const record of records) {
    const bytes = record[part]
    if (bytes === null) continue
    offsets.push(record.offset)
    fields.push({ bytes, headers: readableHeaders(record) })
  }
  const byOffset = (readers: readonly (() => T)[]): FieldReaders<T> => {
    const map = new Map<number, () => T>()
    for (let index = 0; index < offsets.length; index++) map.set(offsets[index]!, readers[index]!)
    return map
  }
  try {
    const readers = deserializer.load(fields, topic, signal)
    return readers instanceof Promise ? readers.then(byOffset) : byOffset(readers)
  } catch (error) {
    return Promise.reject(error)
  }
}

function readableHeaders(record: LogRecord): StoredField['headers'] {
  try {
    return record.headers
  } catch {
    // The corruption is reported when the application reads the headers.
    return []
  }
}
