/** Reads and writes the JSON numbers that a double would round. */
import { hasLongNumber } from '@stratalog/proto/exact-json'
import { Decimal, nextNumber, scalarEnd } from '@stratalog/proto/json-text'

/** It can also match inside a string. */
const LONG_EXPONENT = /\d[eE][+-]?\d{3,}(?![^\s,\]}])/

/** Maps the objects and arrays of a parsed document to their copies with exact numbers. */
export type ExactCopies = Map<unknown, unknown>

/**
 * Returns a copy of `value` with a Decimal for each number that was rounded; `value` itself if there is none.
 * @param value the result of `JSON.parse(text)`.
 * @param copies receives every object and array that is copied.
 */
export function withExactNumbers(value: unknown, text: string, copies?: ExactCopies): unknown {
  if (!mayBeRounded(text)) return value
  let quoted = ''
  let copiedEnd = 0
  for (let start = nextNumber(text, 0); start >= 0;) {
    const end = scalarEnd(text, start)
    const number = text.slice(start, end)
    if (isRounded(number)) {
      quoted += `${text.slice(copiedEnd, start)}"${number}"`
      copiedEnd = end
    }
    start = nextNumber(text, end)
  }
  return copiedEnd === 0 ? value : merge(value, JSON.parse(quoted + text.slice(copiedEnd)), copies)
}

function mayBeRounded(text: string): boolean {
  return hasLongNumber(text) || LONG_EXPONENT.test(text)
}

function isRounded(token: string): boolean {
  if (!mayBeRounded(token)) return false
  const shortest = String(Number(token))
  return shortest !== token && new Decimal(token).compare(new Decimal(shortest)) !== 0
}

/** @param quoted the same document with its rounded numbers as strings. It is modified. */
function merge(value: unknown, quoted: unknown, copies: ExactCopies | undefined): unknown {
  if (typeof value === 'number' && typeof quoted === 'string') return new Decimal(quoted)
  if (typeof value !== 'object' || value === null) return value
  const copy = quoted as Record<string, unknown>
  for (const [key, member] of Object.entries(value)) copy[key] = merge(member, copy[key], copies)
  copies?.set(value, copy)
  return copy
}

/** Serializes a value that may contain Decimals. In canonical form, equal values have the same text. */
export function exactText(value: unknown, isCanonical = false): string {
  if (value instanceof Decimal) return isCanonical ? `${value.sign}*${value.digits}e${value.exponent}` : String(value)
  if (typeof value !== 'object' || value === null) return String(JSON.stringify(value))
  if (Array.isArray(value)) return `[${value.map((item) => exactText(item, isCanonical)).join(',')}]`
  const members = Object.entries(value).map(([key, each]) => `${JSON.stringify(key)}:${exactText(each, isCanonical)}`)
  return `{${(isCanonical ? members.sort() : members).join(',')}}`
}
