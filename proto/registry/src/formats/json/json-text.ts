/** Operations on JSON text. They use no library, so that any reader can load them. */
import { isJsonObject } from '@stratalog/proto/exact-json'
import { containerEnd } from '@stratalog/proto/json-text'
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import { ValueError } from '../../values/value-error.ts'

/** Serializes a value with the keys of every object sorted. Arrays keep their order. */
export function sortedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedText).join(',')}]`
  if (!isJsonObject(value)) return JSON.stringify(value)
  const names = Object.keys(value).sort()
  return `{${names.map((name) => `${JSON.stringify(name)}:${sortedText(value[name])}`).join(',')}}`
}

/** Errors: ValueError if the JSON value at `start` is nested too deeply. */
export function checkValueDepth(bytes: Buffer, start = 0): void {
  if (bytes.length - start > VALUE_DEPTH_MAX && containerEnd(bytes, start, VALUE_DEPTH_MAX) === null) {
    throw new ValueError(`the value is nested more than ${VALUE_DEPTH_MAX} levels deep`)
  }
}
