/** Decodes a topic's records for one reader, in chunks that count against the fetch memory limit. */
import type { LogRecord } from '@stratalog/proto/records'
import type { FetchAccount, Reservation } from '../../runtime/fetch-memory.ts'
import { MEMORY_COPIES_PER_RECORD } from '../plain-records/response-memory.ts'
import type { LazySchemaServices } from '../schemas/lazy-schema-services.ts'
import type { RecordDecoder } from '../schemas/records/record-decoder.ts'
import {
  DecodedBytes,
  type DecodedRecord,
  type DecodeFailure,
  type DecodingUse,
  type PartDecoding,
  type TopicCaller,
} from '../schemas/records/record-types.ts'

export type DecodingSchemas = Pick<LazySchemaServices, 'recordRegistry' | 'load'>

/** The length of a chunk's decoded text: normally, and while fetch memory is scarce. */
const CHUNK_CHARS = 1024 * 1024
const SMALL_CHUNK_CHARS = 64 * 1024
const NO_MEMORY: DecodeFailure = {
  cause: 'unavailable',
  reason: 'no memory to decode it: unsent responses have exhausted limits.fetch.outstanding.bytes',
}

export class TopicDecoder {
  readonly #decoder: RecordDecoder
  readonly #reader: TopicCaller
  readonly #account: FetchAccount

  private constructor(decoder: RecordDecoder, reader: TopicCaller, account: FetchAccount) {
    this.#decoder = decoder
    this.#reader = reader
    this.#account = account
  }

  /** Returns null, and loads nothing, if the broker has no registry with schemas. Errors: SHUTTING_DOWN. */
  static async open(
    schemas: DecodingSchemas,
    reader: TopicCaller,
    account: FetchAccount,
  ): Promise<TopicDecoder | null> {
    if (schemas.recordRegistry === null) return null
    return new TopicDecoder((await schemas.load()).records.decoder, reader, account)
  }

  hasSchemaId(record: LogRecord): boolean {
    return this.#decoder.hasSchemaId(record)
  }

  /** Yields all records in order. A chunk is never empty, and its memory is reserved until the next one is requested. */
  async *chunks(
    records: readonly LogRecord[],
    use: DecodingUse = 'compared',
  ): AsyncGenerator<readonly DecodedRecord[], void, undefined> {
    for (let start = 0; start < records.length;) {
      const chars = this.#account.memory.isUnderPressure ? SMALL_CHUNK_CHARS : CHUNK_CHARS
      const decoded = await this.#decoder.decode(this.#reader, records.slice(start), chars, use)
      const reservation = this.#account.open()
      try {
        const chunk = this.#admit(decoded, reservation)
        start += chunk.length
        yield chunk
      } finally {
        reservation.release()
      }
    }
  }

  /**
   * Reserves memory for as much of a chunk as possible. The reader holds the memory of its records and therefore must
   * not wait, so a small chunk is admitted even above the limit.
   */
  #admit(chunk: readonly DecodedRecord[], reservation: Reservation): readonly DecodedRecord[] {
    const chars = chunk.reduce((sum, record) => sum + decodedSizeOf(record), 0)
    if (chars === 0 || reservation.tryAdd(MEMORY_COPIES_PER_RECORD * chars, true)) return chunk
    const [first] = chunk
    if (decodedSizeOf(first!) > CHUNK_CHARS) {
      this.#decoder.countFailure(NO_MEMORY)
      return [withFailure(first!, NO_MEMORY)]
    }
    let count = 0
    for (let admitted = 0; count < chunk.length && admitted < SMALL_CHUNK_CHARS; count++) {
      const size = decodedSizeOf(chunk[count]!)
      if (count > 0 && size > SMALL_CHUNK_CHARS) break
      reservation.add(MEMORY_COPIES_PER_RECORD * size)
      admitted += size
    }
    return chunk.slice(0, count)
  }
}

export function decodedSizeOf({ decodedKey, decodedValue }: DecodedRecord): number {
  return sizeOf(decodedKey) + sizeOf(decodedValue)
}

function sizeOf(decoding: PartDecoding | undefined): number {
  return decoding instanceof DecodedBytes ? decoding.bytes.length : (textOf(decoding)?.length ?? 0)
}

/** Returns null unless the key or value was decoded. */
export function textOf(decoding: PartDecoding | undefined): string | null {
  return decoding !== undefined && 'text' in decoding ? decoding.text : null
}

/** Returns the reason why a key or value with a known schema was not decoded; null if there is none. */
export function failureOf({ decodedKey, decodedValue }: DecodedRecord): DecodeFailure | null {
  for (const decoding of [decodedValue, decodedKey]) {
    if (decoding !== undefined && 'cause' in decoding && decoding.cause !== 'unknown_schema') return decoding
  }
  return null
}

function withFailure(record: DecodedRecord, failure: DecodeFailure): DecodedRecord {
  return { ...record, decodedKey: record.decodedKey && failure, decodedValue: record.decodedValue && failure }
}
