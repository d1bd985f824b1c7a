/** Writes a value as JSON. Where `JSON.stringify` would write `{}` or `null`, or omit a field, it rejects the value. */
import { types } from 'node:util'
import { rawNumberText } from '../exact-json.ts'
import { describeObject, fieldsOf, getterNames, hasToJson, isOpaque } from './object-fields.ts'
import { ValueError } from './value-error.ts'

/** Deeper than any format accepts. It stops at a circular value. */
const DEPTH_MAX = 1_000
/** Deeper values are rare, and take the slower path. */
const PLAIN_DEPTH_MAX = 32
/** What `JSON.stringify` makes of an opaque object, NaN, bytes and a number beyond 2^53. */
const MAY_BE_CHANGED = /\{(?:\}|"0":|"type":"Buffer")|null|\d{16}/

/** A value that has already been written as JSON. */
export class JsonText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/**
 * A field that is undefined is omitted. Errors: ValueError; any error of a getter or a `toJSON` method.
 * @param allowsBigints whether a bigint is written as a number. Its reader must use `parseWithBigints`.
 */
export function strictJsonText(root: unknown, allowsBigints: boolean): string {
  if (isPlainJson(root, PLAIN_DEPTH_MAX)) return JSON.stringify(root)
  const write = (original: unknown, depth: number): string => {
    const value = jsonFormOf(original)
    if (typeof value === 'bigint' && allowsBigints) return String(value)
    if (typeof value !== 'object' || value === null) return primitiveText(value)
    const text = value instanceof JsonText ? value.text : rawNumberText(value)
    if (text !== null) return text
    if (depth > DEPTH_MAX) throw new ValueError('the value is circular, or nested too deeply')
    if (Array.isArray(value)) {
      return `[${Array.from(value, (element, index) => writeMember(index, element ?? null, depth)).join(',')}]`
    }
    let members = ''
    for (const [name, member] of fieldsOf(value)) {
      if (member !== undefined) members += `,${JSON.stringify(name)}:${writeMember(name, member, depth)}`
    }
    return `{${members.slice(1)}}`
  }
  const writeMember = (step: string | number, value: unknown, depth: number): string => {
    try {
      return write(value, depth + 1)
    } catch (error) {
      throw ValueError.within(step, error)
    }
  }
  return write(root, 0)
}

/** Whether the value equals what `JSON.parse` makes of its `JSON.stringify`, and has at most `depthMax` levels. */
export function isPlainJson(value: unknown, depthMax: number): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0)
  if (typeof value !== 'object' || depthMax === 0 || (value as { toJSON?: unknown }).toJSON !== undefined) return false
  if (Array.isArray(value)) {
    for (const element of value) if (!isPlainJson(element, depthMax - 1)) return false
    return true
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false
  for (const name in value) if (!isPlainJson((value as Record<string, unknown>)[name], depthMax - 1)) return false
  return true
}

/** Writes a finite number. One beyond 2^53 gets an exponent, because plain digits denote an exact integer. */
export function jsonNumberText(value: number): string {
  if (Object.is(value, -0)) return '-0'
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value)
}

function jsonFormOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (ArrayBuffer.isView(value)) throw new ValueError('bytes have no JSON form; pass a base64 string or an array')
  if (types.isDate(value) && Number.isNaN(value.getTime())) throw new ValueError('an invalid Date has no JSON form')
  return hasToJson(value) ? value.toJSON() : value
}

function primitiveText(value: unknown): string {
  if (typeof value === 'number' && Number.isFinite(value)) return jsonNumberText(value)
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return JSON.stringify(value)
  const what = typeof value === 'number' || value === undefined ? String(value) : `a ${typeof value}`
  throw new ValueError(`${what} has no JSON form`)
}

/**
 * Like `JSON.stringify`, for a reader that uses `parseWithBigints`.
 * Errors: ValueError if a part of the value would be read back as something else.
 */
export function plainJsonText(value: unknown): string {
  let text: string | undefined
  try {
    text = JSON.stringify(value)
  } catch (error) {
    // The value is circular, or has a bigint.
    if (!(error instanceof TypeError)) throw error
    text = strictJsonText(value, true)
    assertNothingChanged(value)
    return text
  }
  if (text === undefined) return primitiveText(undefined)
  if (isPlainJson(value, PLAIN_DEPTH_MAX) || !MAY_BE_CHANGED.test(text)) return text
  return assertNothingChanged(value) ? strictJsonText(value, true) : text
}

/** Returns whether the value has a number beyond 2^53. It must not be circular. Errors: ValueError. */
function assertNothingChanged(original: unknown): boolean {
  const value = jsonFormOf(original)
  if (typeof value === 'number') return primitiveText(value) !== String(value) && value !== 0
  if (typeof value !== 'object' || value === null || types.isBoxedPrimitive(value)) return false
  const members = Object.entries(value)
  if (members.length === 0 && !Array.isArray(value) && (isOpaque(value) || getterNames(value).length > 0)) {
    throw new ValueError(`${describeObject(value)} would be written as {}; convert it to plain data`)
  }
  let hasLargeNumber = false
  for (const [name, member] of members) {
    try {
      if (assertNothingChanged(member)) hasLargeNumber = true
    } catch (error) {
      throw ValueError.within(Array.isArray(value) ? Number(name) : name, error)
    }
  }
  return hasLargeNumber
}
