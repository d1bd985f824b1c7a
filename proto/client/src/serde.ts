/** Converts keys and values to bytes, for producers, and back, for consumers. Null is stored as null. */
import type { StratalogError } from '@stratalog/proto'
import { parseWithBigints } from '@stratalog/proto/exact-json'
import { plainJsonText } from '@stratalog/proto/input-values'
import type { RecordBytes, RecordHeader } from '@stratalog/proto/records'
import type { Client } from './client.ts'

/** A serializer. A returned string is stored as UTF-8. If it throws, the record fails with SERIALIZATION_FAILED. */
export interface Serialize<T> {
  readonly serialize: (value: T, topic: string) => RecordBytes
  /** If present, each producer and queue calls it once, and uses the result instead of `serialize`. */
  readonly bindSerializer?: ((context: SerdeContext) => AsyncSerializer<T>) | undefined
}

/** A deserializer. If it throws, the error is reported as SERIALIZATION_FAILED, with topic, partition and offset. */
export interface Deserialize<T> {
  /** @param bytes a view of the batch's memory. Copy it to keep it longer than the record. */
  readonly deserialize: (bytes: Buffer, topic: string) => T
  /** If present, each subscription and queue calls it once, and uses the result instead of `deserialize`. */
  readonly bindDeserializer?: ((context: SerdeContext) => AsyncDeserializer<T>) | undefined
}

export interface Serde<T> extends Serialize<T>, Deserialize<T> {}

/** Describes the producer, subscription or queue that uses an asynchronous serializer or deserializer. */
export interface SerdeContext {
  readonly client: Client
  readonly part: 'key' | 'value'
  /** Aborts when the producer, subscription or queue has closed. */
  readonly signal: AbortSignal
}

/** A serializer that may have to wait, for example for a schema. */
export interface AsyncSerializer<T> {
  /** It must not read `value` after it has returned. If it throws, the record fails with SERIALIZATION_FAILED. */
  readonly serialize: (value: T, topic: string) => RecordBytes | PendingBytes
  /** A header that describes another encoding of the key or value. It is removed from forwarded records. */
  readonly obsoleteHeader?: string
  /** The error that is currently being retried, if any. It becomes the cause of a timeout. */
  readonly outage?: StratalogError | null
}

/** A key or value that is not serialized yet. Later records of its topic wait for it. */
export interface PendingBytes {
  /** The estimated size, which counts against the producer's buffer memory. */
  readonly sizeBytes: number
  /** Called at most once. A StratalogError fails the record unchanged, and any other error as SERIALIZATION_FAILED. */
  readonly finish: (signal: AbortSignal) => Promise<RecordBytes>
}

/** A deserializer that may have to wait before records can be delivered. */
export interface AsyncDeserializer<T> {
  /**
   * Returns a function for each field, which returns its value or throws like `deserialize`. A rejection does not count
   * against the records: it ends the iteration or the worker, and they stay unprocessed.
   */
  readonly load: (
    fields: readonly StoredField[],
    topic: string,
    signal: AbortSignal,
  ) => (() => T)[] | Promise<(() => T)[]>
  /** The error that is currently being retried, if any. It becomes the cause of a timeout. */
  readonly outage?: StratalogError | null
}

/** A key or value that is not null, with the headers of its record. */
export interface StoredField {
  readonly bytes: Buffer
  readonly headers: readonly RecordHeader[]
}

export function isPendingBytes(result: RecordBytes | PendingBytes): result is PendingBytes {
  return typeof result === 'object' && typeof (result as PendingBytes | null)?.finish === 'function'
}

export type Bytes = Uint8Array | string

/** The default serde. It writes bytes and strings unchanged, and reads a Buffer without copying. */
export const BYTES_SERDE: Serialize<Bytes> & Deserialize<Buffer> = {
  serialize: (value) => {
    if (typeof value === 'string' || value instanceof Uint8Array) return value
    throw new TypeError(`a string or Uint8Array is needed, not ${typeof value}`)
  },
  deserialize: (bytes) => bytes,
}

/** UTF-8 text; bytes that are not UTF-8 are read as U+FFFD. */
export const STRING_SERDE: Serde<string> = {
  serialize: (value) => {
    if (typeof value === 'string') return value
    throw new TypeError(`a string is needed, not ${typeof value}`)
  },
  deserialize: (bytes) => bytes.toString('utf8'),
}

/** JSON in UTF-8. An integer beyond 2^53 is read as a bigint. `T` is not checked when reading. */
export function jsonSerde<T>(): Serde<T> {
  return {
    serialize: (value) => plainJsonText(value),
    deserialize: (bytes) => parseWithBigints(bytes.toString('utf8')) as T,
  }
}
