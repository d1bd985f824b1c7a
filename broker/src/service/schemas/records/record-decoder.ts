/**
 * Decodes keys and values that have a schema id to JSON text, a chunk at a time, in a worker thread.
 *
 * Decoding never fails: a key or value that cannot be decoded gets the reason instead. A schema that cannot be parsed,
 * or that makes the thread exceed a limit, is suspended, so that later chunks do not pay for it again.
 */
import { isStratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { idHeaderOf, type RecordPart, type SchemaKey, schemaKeyOf } from '@stratalog/registry'
import type { Clock } from '../../../runtime/clock.ts'
import { SerialQueue } from '../../../runtime/semaphore.ts'
import type { KeyedSource } from '../worker/keyed-source.ts'
import { type DecodeDetails, type DecodeInput, type DecodeOutput, ITEM } from '../worker/record-tasks.ts'
import type { SchemaThread } from '../worker/schema-thread.ts'
import {
  DecodedBytes,
  type DecodedRecord,
  type DecodeFailure,
  type DecodingUse,
  type FailureCause,
  type PartDecoding,
  type TopicCaller,
} from './record-types.ts'
import { type SchemaLookup, unavailable } from './schema-lookup.ts'

/** A key or value that names a schema. */
interface Part {
  readonly recordIndex: number
  readonly name: RecordPart
  readonly schemaKey: SchemaKey
  /** Null until it is known. */
  result: PartDecoding | null
}

interface Payload {
  readonly part: Part
  readonly source: KeyedSource
  readonly header: Buffer
  readonly bytes: Buffer
}

interface Suspension {
  readonly cause: FailureCause
  readonly reason: string
  /** Smaller payloads are still decoded. */
  readonly payloadBytesMin: number
  readonly untilMs: number
}

const NO_DETAILS: DecodeDetails = { message: null }
const NO_HEADER = Buffer.alloc(0)
const PARTS = ['key', 'value'] as const
/** A chunk ends after the record with which it reaches one of these limits. */
const CHUNK_BYTES_MAX = 1024 * 1024
const CHUNK_SCHEMAS_MAX = 64
/** Limits the schemas that one task may have to parse. */
const TASK_SCHEMA_CHARS_MAX = 1024 * 1024
/** If a payload of this size exceeds a limit, only such payloads are suspended, and not the whole schema. */
const LARGE_PAYLOAD_BYTES = 64 * 1024
const SUSPENSION_MS = 300_000
const SUSPENSIONS_MAX = 1000

export class RecordDecoder {
  /** The number of keys and values that could not be decoded, by cause. */
  readonly failureCounts: Map<FailureCause, number> = new Map()
  readonly #lookup: Pick<SchemaLookup, 'find'>
  readonly #thread: Pick<SchemaThread, 'run'>
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** Tasks wait here and not in the thread, so that each sees the suspensions that earlier ones have caused. */
  readonly #queue = new SerialQueue()
  /** By the key of the source. */
  readonly #suspensions = new Map<string, Suspension>()

  constructor(
    lookup: Pick<SchemaLookup, 'find'>,
    thread: Pick<SchemaThread, 'run'>,
    clock: Pick<Clock, 'monotonicMs'>,
  ) {
    this.#lookup = lookup
    this.#thread = thread
    this.#clock = clock
  }

  countFailure({ cause }: DecodeFailure): void {
    this.failureCounts.set(cause, (this.failureCounts.get(cause) ?? 0) + 1)
  }

  hasSchemaId({ key, value, headers }: LogRecord): boolean {
    return schemaKeyOf(value, headers, 'value') !== null || schemaKeyOf(key, headers, 'key') !== null
  }

  /**
   * Decodes a prefix of `records`, with at least one record.
   * @param outputCharsMax the prefix ends with the record at which the decoded text reaches this length.
   */
  async decode(
    reader: TopicCaller,
    records: readonly LogRecord[],
    outputCharsMax: number,
    use: DecodingUse = 'compared',
  ): Promise<DecodedRecord[]> {
    const { parts, recordCount } = firstChunkOf(records)
    if (parts.length === 0) return records.slice(0, recordCount)
    const sources = await this.#lookup.find(reader, new Set(parts.map(({ schemaKey }) => schemaKey)))
    const payloads = parts.flatMap((part) => payloadOf(part, records[part.recordIndex]!, sources.get(part.schemaKey)!))
    const finishedCount = (): number => parts.find(({ result }) => result === null)?.recordIndex ?? recordCount
    if (payloads.length > 0) {
      do await this.#queue.run(() => this.#runTask(payloads, outputCharsMax, use, reader.caller.signal))
      while (finishedCount() === 0)
    }
    const decoded: DecodedRecord[] = records.slice(0, finishedCount())
    for (const { recordIndex, name, result } of parts) {
      if (recordIndex >= decoded.length || result === null) break
      if ('cause' in result) this.countFailure(result)
      const { offset, timestamp, key, value, headers, decodedKey } = decoded[recordIndex]!
      decoded[recordIndex] =
        name === 'key'
          ? { offset, timestamp, key, value, headers, decodedKey: result }
          : { offset, timestamp, key, value, headers, decodedKey, decodedValue: result }
    }
    return decoded
  }

  /** Gives at least one more payload its result. */
  async #runTask(
    all: readonly Payload[],
    outputCharsMax: number,
    use: DecodingUse,
    signal: AbortSignal,
  ): Promise<void> {
    for (const payload of all) payload.part.result ??= this.#suspensionOf(payload)
    const { payloads, sources } = firstTaskOf(all.filter(({ part }) => part.result === null))
    if (payloads.length === 0) return
    const progress = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
    try {
      signal.throwIfAborted()
      const input = { ...packed(payloads, sources), outputCharsMax, isCompared: use === 'compared', progress }
      this.#setResults(payloads, await this.#thread.run('decodePayloads', input, sources), use)
    } catch (error) {
      if (!isStratalogError(error, 'INVALID_SCHEMA')) {
        for (const { part } of payloads) part.result = unavailable(error)
        return
      }
      const culprit = payloads[Atomics.load(progress, 0)]!
      this.#suspend(
        culprit,
        'limit',
        error.message,
        culprit.bytes.length >= LARGE_PAYLOAD_BYTES ? LARGE_PAYLOAD_BYTES : 0,
      )
    }
  }

  #setResults(payloads: readonly Payload[], output: DecodeOutput, use: DecodingUse): void {
    const json = Buffer.from(output.json.buffer)
    for (let index = 0, start = 0; index < output.ends.length; index++) {
      const payload = payloads[index]!
      const { part } = payload
      const end = output.ends[index]!
      const details = output.details.get(index) ?? NO_DETAILS
      if (!('fault' in details)) {
        part.result =
          use === 'sent'
            ? new DecodedBytes(json.subarray(start, end), details.message, part.schemaKey)
            : { text: json.toString('utf8', start, end), schemaKey: part.schemaKey, ...details }
      } else if (details.fault === 'schema') this.#suspend(payload, 'invalid', details.reason, 0)
      else part.result = failureOf(part, details.fault === 'size' ? 'limit' : 'invalid', details.reason)
      start = end
    }
  }

  #suspend({ source: { key }, part }: Payload, cause: FailureCause, reason: string, payloadBytesMin: number): void {
    if (this.#suspensions.size >= SUSPENSIONS_MAX) this.#suspensions.delete(this.#suspensions.keys().next().value!)
    this.#suspensions.set(key, { cause, reason, payloadBytesMin, untilMs: this.#clock.monotonicMs() + SUSPENSION_MS })
    part.result = failureOf(part, cause, reason)
  }

  #suspensionOf({ source, bytes, part }: Payload): DecodeFailure | null {
    const suspension = this.#suspensions.get(source.key)
    if (suspension === undefined || bytes.length < suspension.payloadBytesMin) return null
    return suspension.untilMs > this.#clock.monotonicMs() ? failureOf(part, suspension.cause, suspension.reason) : null
  }
}

function firstChunkOf(records: readonly LogRecord[]): { readonly parts: Part[]; readonly recordCount: number } {
  const parts: Part[] = []
  const schemaKeys = new Set<SchemaKey>()
  let bytes = 0
  let recordIndex = 0
  for (
    ;
    recordIndex < records.length && bytes < CHUNK_BYTES_MAX && schemaKeys.size < CHUNK_SCHEMAS_MAX;
    recordIndex++
  ) {
    const record = records[recordIndex]!
    for (const name of PARTS) {
      const schemaKey = schemaKeyOf(record[name], record.headers, name)
      if (schemaKey === null) continue
      parts.push({ recordIndex, name, schemaKey, result: null })
      schemaKeys.add(schemaKey)
      bytes += record[name]!.length + (idHeaderOf(record.headers, name)?.length ?? 0)
    }
  }
  return { parts, recordCount: recordIndex }
}

/** Returns the part's payload, or sets its result if there is nothing to decode. */
function payloadOf(part: Part, record: LogRecord, source: KeyedSource | DecodeFailure): Payload[] {
  if ('cause' in source) {
    part.result = source
    return []
  }
  const header = idHeaderOf(record.headers, part.name) ?? NO_HEADER
  return [{ part, source, header, bytes: record[part.name]! }]
}

function packed(
  all: readonly Payload[],
  sources: readonly KeyedSource[],
): Pick<DecodeInput, 'keys' | 'items' | 'payloads'> {
  const keys = sources.map(({ key }) => key)
  const items = new Uint32Array(ITEM.fieldCount * all.length)
  const payloads = new Uint8Array(all.reduce((sum, { header, bytes }) => sum + header.length + bytes.length, 0))
  for (let index = 0, position = 0; index < all.length; index++) {
    const { source, header, bytes } = all[index]!
    const at = ITEM.fieldCount * index
    items[at + ITEM.keyIndex] = keys.indexOf(source.key)
    items[at + ITEM.headerLength] = header.length
    items[at + ITEM.length] = bytes.length
    if (header.length > 0) payloads.set(header, position)
    payloads.set(bytes, position + header.length)
    position += header.length + bytes.length
  }
  return { keys, items, payloads }
}

function firstTaskOf(all: readonly Payload[]): { readonly payloads: Payload[]; readonly sources: KeyedSource[] } {
  const sources = new Map<string, KeyedSource>()
  let chars = 0
  let count = 0
  for (const { source } of all) {
    const { key } = source
    if (!sources.has(key)) {
      if (chars >= TASK_SCHEMA_CHARS_MAX) break
      sources.set(key, source)
      chars += source.charCount
    }
    count++
  }
  return { payloads: all.slice(0, count), sources: [...sources.values()] }
}

function failureOf({ schemaKey }: Part, cause: FailureCause, reason: string): DecodeFailure {
  return { cause, reason: `cannot be decoded with schema ${schemaKey}: ${reason}` }
}
