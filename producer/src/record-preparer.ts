/**
 * Serializes and measures records. One result object is reused for all records, so a caller that does not encode the
 * record immediately must copy the result.
 */
import {
  type AsyncSerializer,
  type ClientWarning,
  isPendingBytes,
  type PendingBytes,
  type SerdeContext,
  waitForSerde,
} from '@stratalog/client'
import { isStratalogError, messageOf, StratalogError, unitHint } from '@stratalog/proto'
import { estimateMeasuredBytes, fieldLength, HEADER_COUNT_MAX, type RecordBytes } from '@stratalog/proto/records'
import { type Partitioner, type ProducerConfig, type ProducerOptions, resolveSerializers } from './config.ts'
import { checkFields, headerList, missingFieldError, type ProducerRecord } from './record.ts'
import type { PreparedRecord } from './topic-buffer.ts'

const BATCH_HEADER_BYTES = 64
/** The memory that a record needs to wait for its serializer, in addition to its key and value. */
const PENDING_OVERHEAD_BYTES = 256

export class RecordPreparer<K, V> {
  readonly #keySerializer: AsyncSerializer<K>
  readonly #valueSerializer: AsyncSerializer<V>
  /** The fields whose serializer is asynchronous. */
  readonly #isAsync: Readonly<Partial<Record<RecordField, boolean>>>
  readonly #obsoleteHeaders: readonly string[]
  readonly #partitioner: Partitioner<K, V> | null
  readonly #config: ProducerConfig
  readonly #toWallClockMs: (nowMs: number) => number
  /** Null if timestamps in another unit are rejected. It is called only once. */
  #onWarning: ((warning: ClientWarning) => void) | null
  readonly #scratch: PreparedRecord = {
    key: null,
    value: null,
    keyLength: -1,
    valueLength: -1,
    headers: undefined,
    timestamp: 0,
    partition: null,
    partitioner: null,
    recordBytes: 0,
    acceptedMs: 0,
    pending: undefined,
  }

  /**
   * @param toWallClockMs converts a time of the producer's monotonic clock to ms since 1970.
   * @param context required for asynchronous serializers.
   */
  constructor(
    options: ProducerOptions<K, V>,
    config: ProducerConfig,
    toWallClockMs: (nowMs: number) => number = (nowMs) => nowMs,
    context?: Omit<SerdeContext, 'part'>,
  ) {
    const { key, value } = resolveSerializers(options)
    this.#keySerializer = (context && key.bindSerializer?.({ ...context, part: 'key' })) ?? key
    this.#valueSerializer = (context && value.bindSerializer?.({ ...context, part: 'value' })) ?? value
    this.#isAsync = { key: this.#keySerializer !== key, value: this.#valueSerializer !== value }
    this.#obsoleteHeaders = [this.#keySerializer, this.#valueSerializer].flatMap((each) => each.obsoleteHeader ?? [])
    this.#partitioner = options.partitioner ?? null
    this.#config = config
    this.#toWallClockMs = toWallClockMs
    this.#onWarning = options.onWarning ?? null
  }

  /** Whether the encoded records may refer to state in the cluster, such as schema ids. */
  get isBoundToCluster(): boolean {
    return this.#isAsync.key === true || this.#isAsync.value === true
  }

  /** The error that a serializer is currently retrying; null if there is none. */
  get outage(): StratalogError | null {
    return this.#keySerializer.outage ?? this.#valueSerializer.outage ?? null
  }

  /**
   * Serializes a record. The result is valid until the next call. If it has `pending` fields, a copy of it must be
   * passed to {@link complete}.
   * Errors: INVALID_RECORD, SERIALIZATION_FAILED, RECORD_TOO_LARGE, INVALID_TIMESTAMP.
   */
  prepare(record: ProducerRecord<K, V>, nowMs: number): PreparedRecord {
    checkFields(record)
    const scratch = this.#scratch
    const { topic, key, value, timestamp = this.#toWallClockMs(nowMs), partition = null } = record
    if (value === undefined || typeof topic !== 'string') throw missingFieldError(record)
    let field: RecordField = 'key'
    scratch.pending = undefined
    try {
      scratch.key =
        key === null || key === undefined ? null : this.#bytesOf('key', this.#keySerializer.serialize(key, topic))
      field = 'value'
      scratch.value = value === null ? null : this.#bytesOf('value', this.#valueSerializer.serialize(value, topic))
      field = 'headers'
      scratch.headers = headerList(record.headers)
      if (scratch.headers !== undefined && this.#obsoleteHeaders.length > 0) {
        scratch.headers = scratch.headers.filter((header) => !this.#obsoleteHeaders.includes(header.key))
      }
      scratch.keyLength = fieldLength(scratch.key)
      scratch.valueLength = fieldLength(scratch.value)
      scratch.recordBytes = estimateMeasuredBytes(scratch.keyLength, scratch.valueLength, scratch.headers)
    } catch (cause) {
      throw this.#serializationError(topic, field, cause)
    }
    if ((scratch.headers?.length ?? 0) > HEADER_COUNT_MAX)
      throw new StratalogError('INVALID_RECORD', `the record has more than ${HEADER_COUNT_MAX} headers`, { topic })
    const hint = unitHint(timestamp)
    if (!Number.isSafeInteger(timestamp) || timestamp < 0) {
      throw new StratalogError('INVALID_TIMESTAMP', `timestamp ${timestamp} is not a whole number of ms since 1970`, {
        topic,
        ...(hint === null ? {} : { hint }),
      })
    }
    if (hint !== null && record.timestamp !== undefined && !('offset' in record))
      this.#reportTimestampUnit(topic, timestamp, hint)
    scratch.timestamp = timestamp
    scratch.acceptedMs = nowMs
    scratch.partition = partition
    scratch.partitioner =
      partition === null && this.#partitioner !== null ? this.#bindPartitioner(this.#partitioner, record) : null
    this.#checkSize(topic, scratch.recordBytes)
    if (scratch.pending !== undefined) this.#estimateSize(scratch)
    return scratch
  }

  /**
   * Waits for the record's pending fields, and then updates the record, including its size.
   * Errors: SERIALIZATION_FAILED, RECORD_TOO_LARGE, DELIVERY_TIMED_OUT; permanent errors of the schema registry; the
   * signal's reason.
   */
  async complete(topic: string, record: PreparedRecord, signal: AbortSignal, timeoutMs: number): Promise<void> {
    for (const field of ['key', 'value'] as const) {
      const pending = record.pending?.[field]
      if (pending === undefined) continue
      try {
        const bytes = await waitForSerde(
          { topic, timeoutMs, timeoutCode: 'DELIVERY_TIMED_OUT', signal, outage: () => this.outage },
          (waitSignal) => pending.finish(waitSignal),
        )
        record[field] = checkedSerializerResult(bytes)
      } catch (cause) {
        throw isStratalogError(cause) ? cause : this.#serializationError(topic, field, cause)
      }
      record[`${field}Length`] = fieldLength(record[field])
    }
    record.pending = undefined
    record.recordBytes = estimateMeasuredBytes(record.keyLength, record.valueLength, record.headers)
    this.#checkSize(topic, record.recordBytes)
  }

  /** Returns null for a pending result, which it adds to the record. */
  #bytesOf(field: 'key' | 'value', result: RecordBytes | PendingBytes): RecordBytes {
    if (typeof result === 'string' || result instanceof Uint8Array) return result
    if (!isPendingBytes(result)) return checkedSerializerResult(result)
    this.#scratch.pending = { ...this.#scratch.pending, [field]: result }
    return null
  }

  /** The estimate is capped at the buffer's size, because only the actual size may reject a record. */
  #estimateSize(record: PreparedRecord): void {
    const pendingBytes = (record.pending?.key?.sizeBytes ?? 0) + (record.pending?.value?.sizeBytes ?? 0)
    const estimatedBytes = record.recordBytes + PENDING_OVERHEAD_BYTES + Math.max(0, Math.ceil(pendingBytes) || 0)
    record.recordBytes = Math.min(estimatedBytes, this.#config.bufferMemoryBytes)
  }

  #serializationError(topic: string, field: RecordField, cause: unknown): StratalogError {
    const hint = this.#isAsync[field] ? `Correct the ${field}, or change its schema.` : defaultHint(field)
    const text = `the ${field} of a record for topic ${topic}: ${messageOf(cause)}`
    return new StratalogError('SERIALIZATION_FAILED', text, { topic, hint, cause, metadata: { field } })
  }

  #reportTimestampUnit(topic: string, timestamp: number, hint: string): void {
    const message = `a record for topic ${topic} has the timestamp ${timestamp}, which is not in ms`
    const onWarning = this.#onWarning
    if (onWarning === null)
      throw new StratalogError('INVALID_TIMESTAMP', message, {
        topic,
        hint: `${hint} The option onWarning accepts it.`,
      })
    this.#onWarning = () => {}
    onWarning({ code: 'TIMESTAMP_UNIT', message, hint, topic })
  }

  #bindPartitioner(
    partitioner: Partitioner<K, V>,
    record: ProducerRecord<K, V>,
  ): (partitionCount: number) => number | null {
    return (partitionCount) => {
      try {
        return partitioner(record, partitionCount)
      } catch (cause) {
        const text = `the partitioner threw: ${messageOf(cause)}`
        throw new StratalogError('INVALID_CONFIG', text, { topic: record.topic, cause })
      }
    }
  }

  #checkSize(topic: string, recordBytes: number): void {
    const { recordBytesMax, bufferMemoryBytes } = this.#config
    const neededBytes = recordBytes + BATCH_HEADER_BYTES
    if (neededBytes <= recordBytesMax && neededBytes <= bufferMemoryBytes) return
    const [option, limit] =
      neededBytes > recordBytesMax ? ['recordBytesMax', recordBytesMax] : ['bufferMemoryBytes', bufferMemoryBytes]
    throw new StratalogError('RECORD_TOO_LARGE', `a record of ${recordBytes} bytes exceeds ${option} (${limit})`, {
      topic,
      hint: `Split the record, or raise ${option} of the producer and max.message.bytes of the topic.`,
      metadata: { field: option as string, limit: String(limit) },
    })
  }
}

type RecordField = 'key' | 'value' | 'headers'

function defaultHint(field: RecordField): string {
  return field === 'headers'
    ? 'Pass headers as an object of strings, or as a list of {key, value}.'
    : `Pass a string or bytes, or set a serializer: createProducer(client, { ${field}Serde: jsonSerde() }).`
}

/** Validates a serializer's result, because JavaScript callers have no compile-time type check. */
function checkedSerializerResult(bytes: RecordBytes): RecordBytes {
  if (bytes === null || typeof bytes === 'string' || bytes instanceof Uint8Array) return bytes
  throw new TypeError(`the serializer returned ${typeof bytes}; a string, a Uint8Array or null is needed`)
}

/**
 * Detects a key or value whose memory was transferred to another thread while the record waited. Errors:
 * SERIALIZATION_FAILED.
 */
export function checkUnchanged({ key, keyLength, value, valueLength }: PreparedRecord, topic: string): void {
  if (hasLength(key, keyLength) && hasLength(value, valueLength)) return
  throw new StratalogError('SERIALIZATION_FAILED', `a record for topic ${topic} changed while it waited to be sent`, {
    topic,
    hint: 'Do not modify or transfer the memory of the key or value until the record is acknowledged or has failed.',
  })
}

function hasLength(bytes: RecordBytes, length: number): boolean {
  return bytes === null || typeof bytes === 'string' || bytes.length === length
}
