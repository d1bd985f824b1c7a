/** Converts keys and values to bytes, for producers, and back, for consumers. Null is stored as null. */
import type { RecordBytes } from '@stratalog/proto/records'

/** A serializer. A returned string is stored as UTF-8. If it throws, the record fails with SERIALIZATION_FAILED. */
export interface Serialize<T> {
  readonly serialize: (value: T, topic: string) => RecordBytes
}

/** A deserializer. If it throws, the error is reported as SERIALIZATION_FAILED, with topic, partition and offset. */
export interface Deserialize<T> {
  /** @param bytes a view of the batch's memory. Copy it to keep it longer than the record. */
  readonly deserialize: (bytes: Buffer, topic: string) => T
}

export interface Serde<T> extends Serialize<T>, Deserialize<T> {}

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

/** JSON in UTF-8. `T` is not checked when reading. */
export function jsonSerde<T>(): Serde<T> {
  return {
    serialize: (value) => {
      const text = JSON.stringify(value)
      if (text === undefined) throw new TypeError(`${typeof value} has no JSON form`)
      return text
    },
    deserialize: (bytes) => JSON.parse(bytes.toString('utf8')) as T,
  }
}
