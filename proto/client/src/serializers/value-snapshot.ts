/** Copies a value that waits for its schema, so that the application may change the original after `send` returns. */
import { types } from 'node:util'
import { rawNumberText } from '@stratalog/proto/exact-json'
import {
  getterNames,
  hasToJson,
  isOpaque,
  isPlainObject,
  JsonText,
  strictJsonText,
} from '@stratalog/proto/input-values'

export interface ValueSnapshot {
  readonly value: unknown
  /** An estimate of the copy's memory. */
  readonly sizeBytes: number
}

/** Deeper than any format accepts. It stops the copy of a circular value. */
const DEPTH_MAX = 500
const MEMBER_BYTES = 16

class DepthError extends RangeError {}

/** The encoders treat the copy as they would treat the original. Errors: RangeError for a circular value. */
export function snapshotOf(original: unknown): ValueSnapshot {
  const copier = new Copier()
  return { value: copier.copy(original, 0), sizeBytes: copier.sizeBytes }
}

/** Copies the JSON form of a value. Errors: ValueError if it has none. */
export function jsonSnapshotOf(original: unknown): ValueSnapshot {
  const text = strictJsonText(original, true)
  return { value: new JsonText(text), sizeBytes: Buffer.byteLength(text) }
}

class Copier {
  sizeBytes = 0
  #openCaptureCount = 0

  copy(value: unknown, depth: number): unknown {
    this.sizeBytes += MEMBER_BYTES
    if (typeof value === 'string') this.sizeBytes += Buffer.byteLength(value)
    if (typeof value !== 'object' || value === null || rawNumberText(value) !== null) return value
    if (depth > DEPTH_MAX) throw new DepthError('the value is circular, or nested too deeply')
    if (types.isDate(value)) return new Date(value)
    if (types.isUint8Array(value)) {
      this.sizeBytes += value.length
      return Buffer.from(value)
    }
    if (Array.isArray(value)) return value.map((element) => this.copy(element, depth + 1))
    if (types.isMap(value)) {
      return new Map(Array.from(value, ([key, member]) => [this.copy(key, depth + 1), this.copy(member, depth + 1)]))
    }
    // The encoder rejects such an object, and names its field.
    if (isOpaque(value) && !hasToJson(value)) return value
    return this.#copyObject(value, depth + 1)
  }

  /** The schema decides whether getters and `toJSON` are used. They may read private fields, so they are called now. */
  #copyObject(object: object, depth: number): object {
    const copy = Object.fromEntries(Object.entries(object).map(([name, member]) => [name, this.copy(member, depth)]))
    const toJson = hasToJson(object) ? this.#capture(() => object.toJSON(), depth) : null
    if (toJson !== null && Object.hasOwn(copy, 'toJSON')) copy['toJSON'] = toJson
    if (isPlainObject(object)) return copy
    const prototype = Object.create(Object.getPrototypeOf(object))
    for (const name of getterNames(object)) {
      const get = this.#capture(() => Reflect.get(object, name), depth)
      Object.defineProperty(prototype, name, { get, configurable: true })
    }
    if (toJson !== null) Object.defineProperty(prototype, 'toJSON', { value: toJson })
    return Object.setPrototypeOf(copy, prototype)
  }

  /** Returns a function that repeats the outcome of `read`, so that a failure matters only if the result is needed. */
  #capture(read: () => unknown, depth: number): () => unknown {
    const { sizeBytes } = this
    this.#openCaptureCount++
    try {
      const value = this.copy(read(), depth)
      return () => value
    } catch (error) {
      // Continuing inside an endless chain of getters would take exponential time.
      if (error instanceof DepthError && this.#openCaptureCount > 1) throw error
      this.sizeBytes = sizeBytes
      return () => {
        throw error
      }
    } finally {
      this.#openCaptureCount--
    }
  }
}
