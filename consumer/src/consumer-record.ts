/** A record as delivered to the application, decoded lazily. Retaining a record retains its whole batch in memory. */

import type { Deserialize } from '@stratalog/client'
import { InvariantError, isStratalogError, messageOf, StratalogError, type TopicPartition } from '@stratalog/proto'
import {
  CorruptMessageError,
  type LogRecord,
  type RecordHeader,
  UnsupportedCompressionError,
} from '@stratalog/proto/records'
import { cli } from '@stratalog/proto/terminal-text'
import type { BatchReadOptions } from './batch-section.ts'
import { inspectAsJson, valueOrElse } from './inspection.ts'

const NOT_DESERIALIZED = Symbol('unread')

/** Internal: returns the read options of the record's batch. */
export let readOptionsOf: <K, V>(record: ConsumerRecord<K, V>) => BatchReadOptions<K, V>

type RecordFields<K, V> = Pick<
  ConsumerRecord<K | Buffer, V | Buffer>,
  'topic' | 'partition' | 'offset' | 'timestamp' | 'leaderEpoch' | 'key' | 'value' | 'headers'
>

export class ConsumerRecord<K = Buffer, V = Buffer> {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /**
   * The timestamp in ms since 1970; -1 = none. It is set by the producer, or by the leader if the topic has
   * `message.timestamp.type=LogAppendTime`.
   */
  readonly timestamp: number
  readonly leaderEpoch: number
  readonly #view: LogRecord
  readonly #options: BatchReadOptions<K, V>
  #key: K | null | typeof NOT_DESERIALIZED = NOT_DESERIALIZED
  #value: V | null | typeof NOT_DESERIALIZED = NOT_DESERIALIZED
  #error: StratalogError | null = null

  static {
    inspectAsJson(ConsumerRecord.prototype, 'ConsumerRecord')
    readOptionsOf = (record) => record.#options
  }

  constructor(options: BatchReadOptions<K, V>, view: LogRecord) {
    this.topic = options.topic
    this.partition = options.partition
    this.offset = view.offset
    this.timestamp = view.timestamp
    this.leaderEpoch = options.leaderEpoch
    this.#view = view
    this.#options = options
  }

  /** Errors: SERIALIZATION_FAILED unless `onDeserializationError` is `raw`. */
  get key(): K | null {
    if (this.#key === NOT_DESERIALIZED)
      this.#key = this.#deserialize('key', this.#view.key, this.#options.decoding.keyDeserializer)
    return this.#key
  }

  /** null = a tombstone in a compacted topic. Errors: as for `key`. */
  get value(): V | null {
    if (this.#value === NOT_DESERIALIZED)
      this.#value = this.#deserialize('value', this.#view.value, this.#options.decoding.valueDeserializer)
    return this.#value
  }

  /** The headers in the producer's order; keys may repeat. Errors: CORRUPT_MESSAGE. */
  get headers(): readonly RecordHeader[] {
    try {
      return this.#view.headers
    } catch (error) {
      throw corruptRecord(this, this.offset, error)
    }
  }

  get rawKey(): Buffer | null {
    return this.#view.key
  }

  get rawValue(): Buffer | null {
    return this.#view.value
  }

  /**
   * The deserializer's error if `key` or `value` was returned as a raw Buffer under `onDeserializationError: 'raw'`;
   * otherwise null. It is set only after that field has been read.
   */
  get deserializationError(): StratalogError | null {
    return this.#error
  }

  /** Returns the record's fields, for `JSON.stringify` and test runners. A key or value that cannot be read is raw. */
  toJSON(): RecordFields<K, V> {
    const { topic, partition, offset, timestamp, leaderEpoch, headers } = this
    const key = valueOrElse(() => this.key, this.rawKey)
    const value = valueOrElse(() => this.value, this.rawValue)
    return { topic, partition, offset, timestamp, leaderEpoch, key, value, headers }
  }

  #deserialize<T>(field: 'key' | 'value', bytes: Buffer | null, deserializer: Deserialize<T> | null): T | null {
    if (bytes === null) return null
    // Without a deserializer, T is Buffer; see the types in options.ts.
    if (deserializer === null) return bytes as T
    const { topic, partition } = this
    try {
      const read = this.#options.loaded?.[field]?.get(this.offset)
      return read === undefined ? deserializer.deserialize(bytes, topic) : (read() as T)
    } catch (cause) {
      const error = new StratalogError(
        'SERIALIZATION_FAILED',
        `the ${field} of ${topic}-${partition} at offset ${this.offset} cannot be deserialized: ${messageOf(cause)}`,
        { cause, topic, partition, metadata: { offset: String(this.offset), field } },
      )
      if (this.#options.decoding.onDeserializationError !== 'raw') throw error
      this.#error = error
      return bytes as T
    }
  }
}

/**
 * Builds a CORRUPT_MESSAGE or UNSUPPORTED_COMPRESSION_TYPE error with the record's position.
 *
 * @param cause the codec's error. Other StratalogErrors are returned unchanged, and an InvariantError is rethrown.
 * @param nextOffset the offset after the corrupt data, if known.
 */
export function corruptRecord(
  { topic, partition }: TopicPartition,
  offset: number,
  cause: unknown,
  nextOffset?: number,
): StratalogError {
  const isCodecError = cause instanceof CorruptMessageError || cause instanceof UnsupportedCompressionError
  if (isStratalogError(cause) && !isCodecError) return cause
  if (cause instanceof InvariantError) throw cause
  const metadata: Record<string, string> = { offset: String(offset) }
  let hint =
    '`stratalog segment verify` on the broker that leads the partition shows whether its log is corrupt or a producer encodes records incorrectly.'
  if (nextOffset !== undefined) {
    metadata['nextOffset'] = String(nextOffset)
    const command = cli`group seek GROUP --topic ${topic}:${partition} --to ${nextOffset}`
    hint = `Seek to ${nextOffset} to continue after it, or stop the group's members and run \`${command}\`. ${hint}`
  }
  const text = `${topic}-${partition} cannot be read at offset ${offset}: ${messageOf(cause)}`
  const code = isCodecError ? cause.code : 'CORRUPT_MESSAGE'
  return new StratalogError(code, text, { cause, topic, partition, metadata, hint })
}
