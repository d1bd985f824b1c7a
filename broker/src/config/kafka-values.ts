/**
 * Parses the text of a setting as Kafka does, and formats it as Kafka reports it.
 *
 * Each parser ignores surrounding whitespace and returns null for invalid text. Ranges are the caller's concern.
 */

export const INT32_MAX: bigint = 2n ** 31n - 1n
export const INT32_MIN: bigint = -(2n ** 31n)
export const INT64_MAX: bigint = 2n ** 63n - 1n
export const INT64_MIN: bigint = -(2n ** 63n)

const INTEGER = /^([+-]?)0*(\d{1,19})$/
const DECIMAL = /^([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)[fd]?$/i
const HEXADECIMAL = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?p([+-]?\d+)[fd]?$/i
const NOT_FINITE = /^[+-]?(?:NaN|Infinity)$/
const SPACE = 0x20

/** Removes spaces and control characters from both ends, as Java does. */
export function trimValue(text: string): string {
  let start = 0
  let end = text.length
  while (start < end && text.charCodeAt(start) <= SPACE) start++
  while (end > start && text.charCodeAt(end - 1) <= SPACE) end--
  return text.slice(start, end)
}

/** A signed 64-bit integer; `+1` and `007` are valid. */
export function parseLong(text: string): bigint | null {
  const match = INTEGER.exec(trimValue(text))
  if (match === null) return null
  const value = BigInt(`${match[1]}${match[2]}`)
  return value >= INT64_MIN && value <= INT64_MAX ? value : null
}

/** A signed 32-bit integer. */
export function parseInt32(text: string): number | null {
  const value = parseLong(text)
  return value !== null && value >= INT32_MIN && value <= INT32_MAX ? Number(value) : null
}

/** Java's syntax: `.5`, `1e-2`, `0.5d`, `0x1p-1`, and also `NaN` and `Infinity`. */
export function parseDouble(text: string): number | null {
  const trimmed = trimValue(text)
  if (NOT_FINITE.test(trimmed)) return Number(trimmed)
  const decimal = DECIMAL.exec(trimmed)
  if (decimal !== null) return Number(decimal[1])
  const hexadecimal = HEXADECIMAL.exec(trimmed)
  if (hexadecimal === null) return null
  const [, sign, whole, fraction = '', exponent] = hexadecimal
  const magnitude = Number.parseInt(whole + fraction, 16) * 2 ** (Number(exponent) - 4 * fraction.length)
  return sign === '-' ? -magnitude : magnitude
}

/** `true` or `false` in any case. */
export function parseBoolean(text: string): boolean | null {
  const word = trimValue(text).toLowerCase()
  return word === 'true' || word === 'false' ? word === 'true' : null
}

/** Comma-separated items. Blank text is the empty list; `a,` has an empty second item. */
export function parseList(text: string): string[] {
  const trimmed = trimValue(text)
  return trimmed === '' ? [] : trimmed.split(',').map(trimValue)
}

/** Formats a double as Java does: `1.0`, `0.01`, `1.0E-4`. */
export function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return String(value)
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0'
  const withFraction = (digits: string): string => (digits.includes('.') ? digits : `${digits}.0`)
  const magnitude = Math.abs(value)
  if (magnitude >= 1e-3 && magnitude < 1e7) return withFraction(String(value))
  const [mantissa = '', exponent] = value.toExponential().split('e')
  return `${withFraction(mantissa)}E${Number(exponent)}`
}
