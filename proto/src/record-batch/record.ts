/**
 * The types of records that are written to a batch or read from one, and the parsing of record headers.
 *
 * A decoded record is a view: key and value are slices of the batch's bytes, or of its records section after
 * decompression. Headers are parsed on demand.
 * A view keeps that whole buffer alive; `copyRecord` makes an independent copy.
 */
import { CorruptMessageError } from './corrupt-message-error.ts'
import { VarintReader } from './varint.ts'

export interface RecordHeader {
  readonly key: string
  readonly value: Buffer | null
}

export interface LogRecord {
  readonly offset: number
  /** Milliseconds since the epoch; -1 if the producer gave none. */
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  /** Keys may repeat. Reading headers may throw CORRUPT_MESSAGE. */
  readonly headers: readonly RecordHeader[]
}

/** A string is stored as UTF-8; a null value is a tombstone. */
export type RecordBytes = Uint8Array | string | null

export interface RecordHeaderInput {
  readonly key: string
  readonly value: RecordBytes
}

export interface RecordInput {
  /** Default null. */
  readonly key?: RecordBytes | undefined
  readonly value: RecordBytes
  /** Default none. */
  readonly headers?: readonly RecordHeaderInput[] | undefined
  /** Milliseconds since the epoch; default -1: none. */
  readonly timestamp?: number | undefined
}

/** A record with the precomputed byte lengths of its key and value, as returned by `fieldLength`. */
export interface MeasuredRecord extends RecordInput {
  readonly keyLength: number
  readonly valueLength: number
}

/** A header takes two bytes in a batch, but hundreds in memory. */
export const HEADER_COUNT_MAX = 10_000
const NO_HEADERS: readonly RecordHeader[] = []

/** A record that refers to its batch's bytes. Only RecordReader creates views, after it has checked their bounds. */
export class RecordView implements LogRecord {
  readonly offset: number
  readonly timestamp: number
  /** The uncompressed records section of the batch. */
  readonly #section: Buffer
  readonly #keyStart: number
  /** The key's length; -1 for a null key. */
  readonly #keyBytes: number
  readonly #valueStart: number
  /** The value's length; -1 for a null value. */
  readonly #valueBytes: number
  readonly #headersStart: number
  readonly #end: number

  constructor(
    section: Buffer,
    offset: number,
    timestamp: number,
    keyStart: number,
    keyBytes: number,
    valueStart: number,
    valueBytes: number,
    headersStart: number,
    end: number,
  ) {
    this.offset = offset
    this.timestamp = timestamp
    this.#section = section
    this.#keyStart = keyStart
    this.#keyBytes = keyBytes
    this.#valueStart = valueStart
    this.#valueBytes = valueBytes
    this.#headersStart = headersStart
    this.#end = end
  }

  /** Whether the key is not null. Cheaper than {@link key}, which allocates a slice. */
  get hasKey(): boolean {
    return this.#keyBytes >= 0
  }

  get key(): Buffer | null {
    return this.#keyBytes < 0 ? null : this.#section.subarray(this.#keyStart, this.#keyStart + this.#keyBytes)
  }

  get isTombstone(): boolean {
    return this.#valueBytes < 0
  }

  get value(): Buffer | null {
    return this.#valueBytes < 0 ? null : this.#section.subarray(this.#valueStart, this.#valueStart + this.#valueBytes)
  }

  get headers(): readonly RecordHeader[] {
    return this.#hasNoHeaders ? NO_HEADERS : readHeaders(this.#section, this.#headersStart, this.#end)
  }

  /** Errors: CORRUPT_MESSAGE. */
  get headerCount(): number {
    return this.#hasNoHeaders ? 0 : new VarintReader(this.#section, this.#headersStart, this.#end).readVarint()
  }

  /** Validates the headers without allocating them. Throws CORRUPT_MESSAGE if {@link headers} would. */
  verifyHeaders(): void {
    if (!this.#hasNoHeaders) walkHeaders(this.#section, this.#headersStart, this.#end, null)
  }

  get #hasNoHeaders(): boolean {
    return this.#headersStart === this.#end - 1 && this.#section[this.#headersStart] === 0
  }
}

/** Copies a record, so that it can outlive its batch. The copy avoids Node's pool, of which it would retain 64 KiB. */
export function copyRecord({ offset, timestamp, key, value, headers }: LogRecord): LogRecord {
  const headerBytes = headers.reduce((sum, header) => sum + (header.value?.length ?? 0), 0)
  const memory = Buffer.allocUnsafeSlow((key?.length ?? 0) + (value?.length ?? 0) + headerBytes)
  let end = 0
  const copy = (bytes: Buffer | null): Buffer | null => {
    if (bytes === null) return null
    memory.set(bytes, end)
    end += bytes.length
    return memory.subarray(end - bytes.length, end)
  }
  return {
    offset,
    timestamp,
    key: copy(key),
    value: copy(value),
    headers: headers.map((header) => ({ key: header.key, value: copy(header.value) })),
  }
}

/** Parses a record's headers, which must fill `section[start, end)` exactly. Errors: CORRUPT_MESSAGE. */
export function readHeaders(section: Buffer, start: number, end: number): RecordHeader[] {
  const headers: RecordHeader[] = []
  walkHeaders(section, start, end, headers)
  return headers
}

/** Validates a record's headers, and appends them to `headers` unless that is null. */
function walkHeaders(section: Buffer, start: number, end: number, headers: RecordHeader[] | null): void {
  const reader = new VarintReader(section, start, end)
  const count = reader.readVarint()
  // A header takes at least two bytes, so a larger count is rejected before anything is allocated for it.
  if (count < 0 || count > (end - reader.position) >>> 1) throw new CorruptMessageError(`${count} headers`, start)
  for (let index = 0; index < count; index++) {
    const keyBytes = skipField(reader)
    if (keyBytes === -1) throw new CorruptMessageError('header key is null', reader.position)
    const keyEnd = reader.position
    const valueBytes = skipField(reader)
    if (headers === null) continue
    const value = valueBytes === -1 ? null : section.subarray(reader.position - valueBytes, reader.position)
    headers.push({ key: section.toString('utf8', keyEnd - keyBytes, keyEnd), value })
  }
  if (reader.position !== end) throw new CorruptMessageError('bytes after the last header', reader.position)
}

/**
 * Skips a length-prefixed field.
 * @returns its length, -1 for null.
 */
function skipField(reader: VarintReader): number {
  const length = reader.readVarint()
  if (length === -1) return length
  if (length < 0 || length > reader.end - reader.position) {
    throw new CorruptMessageError(`length is ${length}`, reader.position)
  }
  reader.position += length
  return length
}
