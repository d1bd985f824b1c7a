/** Passes the records of a scan to its matches in order, after decoding those that have a schema id in chunks. */
import { StratalogError } from '@stratalog/proto'
import { copyRecord, type LogRecord } from '@stratalog/proto/records'
import type { DecodedRecord } from '../schemas/records/record-types.ts'
import type { TargetPartition } from './leader-queries.ts'
import { sizeOf } from './search-progress.ts'
import { failureOf, type TopicDecoder } from './topic-decoder.ts'

/** Approximates the memory of a record in addition to its bytes. */
const RECORD_OVERHEAD_BYTES = 128

export class DecodingScan {
  readonly #decoder: TopicDecoder | null
  readonly #examine: (record: DecodedRecord, mayMatch: boolean) => void
  #pending: LogRecord[] = []
  #pendingBytes = 0

  /** @param decoder null passes on every record immediately. */
  constructor(decoder: TopicDecoder | null, examine: (record: DecodedRecord, mayMatch: boolean) => void) {
    this.#decoder = decoder
    this.#examine = examine
  }

  /** The memory of the records that wait for {@link flush}. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  /** @param mayMatch false if the record's stored bytes cannot match. */
  add(record: LogRecord, mayMatch: boolean): void {
    if (this.#pending.length === 0 && this.#decoder?.hasSchemaId(record) !== true) {
      this.#examine(record, mayMatch)
      return
    }
    const copy = copyRecord(record)
    this.#pending.push(copy)
    this.#pendingBytes += sizeOf(copy) + RECORD_OVERHEAD_BYTES
  }

  async flush(): Promise<void> {
    const records = this.#pending
    this.#pending = []
    this.#pendingBytes = 0
    for await (const chunk of this.#decoder?.chunks(records) ?? [])
      for (const record of chunk) this.#examine(record, true)
  }
}

/** Returns the problem to report if a record was searched as bytes although it has a schema; otherwise null. */
export function undecodedProblem({ topic, partition }: TargetPartition, record: DecodedRecord): StratalogError | null {
  if (record.decodedKey === undefined && record.decodedValue === undefined) return null
  const failure = failureOf(record)
  if (failure === null) return null
  const text = `records of ${topic}-${partition} were searched as bytes, such as offset ${record.offset}: ${failure.reason}`
  const code = failure.cause === 'unavailable' ? 'SCHEMA_REGISTRY_UNAVAILABLE' : 'INVALID_RECORD'
  return new StratalogError(code, text, { topic, partition })
}
