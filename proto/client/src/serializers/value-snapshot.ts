/** Copies a value that waits for its schema, so that the application may change the original after `send` returns. */
import { rawNumberText } from '@stratalog/proto/exact-json'
import { jsonText } from '../serde.ts'

export interface ValueSnapshot {
  readonly value: unknown
  /** An estimate of the copy's memory. */
  readonly sizeBytes: number
}

/** Deeper than any format accepts. It stops the copy of a circular value. */
const DEPTH_MAX = 1_000
const MEMBER_BYTES = 16

/** Unlike `structuredClone`, it accepts whatever the encoders do. Errors: RangeError for a circular value. */
export function snapshotOf(original: unknown): ValueSnapshot {
  let sizeBytes = 0
  const copy = (value: unknown, depth: number): unknown => {
    sizeBytes += MEMBER_BYTES
    if (typeof value === 'string') sizeBytes += Buffer.byteLength(value)
    if (typeof value !== 'object' || value === null || rawNumberText(value) !== null) return value
    if (depth > DEPTH_MAX) throw new RangeError('the value is circular, or nested too deeply')
    if (value instanceof Date) return new Date(value)
    if (value instanceof Uint8Array) {
      sizeBytes += value.length
      return Buffer.from(value)
    }
    if (Array.isArray(value)) return value.map((element) => copy(element, depth + 1))
    if (value instanceof Map) {
      return new Map(Array.from(value, ([key, member]) => [copy(key, depth + 1), copy(member, depth + 1)]))
    }
    // The JSON form of such an object may depend on private state, which a copy would lack.
    if (value instanceof Set || typeof (value as { toJSON?: unknown }).toJSON === 'function') return value
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, copy(member, depth + 1)]))
  }
  const value = copy(original, 0)
  return { value, sizeBytes }
}

/** Copies the JSON form of a value. Errors: TypeError if it has none. */
export function jsonSnapshotOf(original: unknown): ValueSnapshot {
  const text = jsonText(original)
  return { value: JSON.parse(text), sizeBytes: Buffer.byteLength(text) }
}
