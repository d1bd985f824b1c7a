/**
 * Lossless JSON numbers. If parsing and serializing a number would change its text, the number is kept as its source
 * text (`JSON.rawJSON`), which `JSON.stringify` reproduces. Also decides which numbers fit an integer or double column.
 */
import { Decimal } from './json-text/decimal.ts'

interface RawNumber {
  readonly rawJSON: string
}

/** The JSON source text access API, which is newer than the type definitions that we compile with. */
interface ExactJson {
  rawJSON(text: string): RawNumber
  isRawJSON(value: unknown): boolean
  parse(text: string, reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown): unknown
}

const EXACT_JSON = JSON as unknown as ExactJson
/**
 * A quick test for numbers whose text might change when parsed and serialized, apart from long ones: a
 * fraction that ends in 0, an exponent, a negative zero, or a very small fraction.
 */
const MAY_CHANGE_PATTERN = /0\.0{6}|(?:-0|\.\d*0|\d[eE][+-]?\d+)[,\]}\s]/
/** Matches text that looks like a JSON number. It may also match inside a string. */
const NUMBER_CANDIDATES = /(?<![^:,[\s])-?\d[\d.eE+-]*(?=[,\]}\s]|$)/g
const INTEGER = /^-?\d+$/
const LONG_INTEGER = /(?<![\d.])\d{16,}(?![\d.eE])/
const LONG_NUMBER_CHARS = 16
/** The most digits that `toPrecision` accepts. */
const DIGITS_MAX = 100
const INT64_MAX = 2n ** 63n - 1n
const INT64_MIN = -(2n ** 63n)

/** Whether the text has 16 digits or points in a row. It reads few of the characters, unlike a regular expression. */
export function hasLongNumber(text: string): boolean {
  for (let start = 0, at = LONG_NUMBER_CHARS - 1; at < text.length;) {
    const code = text.charCodeAt(at)
    if (code > 0x39 || (code < 0x30 && code !== 0x2e)) {
      start = at + 1
      at += LONG_NUMBER_CHARS
    } else if (at-- === start) return true
  }
  return false
}

/** Like `JSON.parse`, but keeps the source text of numbers that would otherwise change. Errors: SyntaxError. */
export function parseVerbatim(text: string): unknown {
  const mayChange = /^\s*[-\d]/.test(text) || hasLongNumber(text) || MAY_CHANGE_PATTERN.test(text)
  return mayChange && hasChangingNumber(text) ? EXACT_JSON.parse(text, keepSourceText) : JSON.parse(text)
}

/**
 * Whether any number in the text would change. Most long numbers are doubles that JavaScript serializes identically,
 * so they do not need the slower parse with a reviver.
 */
function hasChangingNumber(text: string): boolean {
  for (const [number] of text.matchAll(NUMBER_CANDIDATES)) if (!roundTrips(Number(number), number)) return true
  return false
}

function roundTrips(value: number, source: string): boolean {
  return String(value) === source && (Number.isSafeInteger(value) || !INTEGER.test(source))
}

function keepSourceText(_key: string, value: unknown, { source }: { readonly source?: string }): unknown {
  if (typeof value !== 'number' || source === undefined || roundTrips(value, source)) return value
  return EXACT_JSON.rawJSON(source)
}

/** Like `JSON.parse`, but an integer beyond 2^53 becomes a bigint. Errors: SyntaxError. */
export function parseWithBigints(text: string): unknown {
  if (!hasLongNumber(text) || !LONG_INTEGER.test(text)) return JSON.parse(text)
  return EXACT_JSON.parse(text, (_key, value, context) => {
    if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value
    return INTEGER.test(context.source!) ? BigInt(context.source!) : value
  })
}

/** Returns a number of the JSON text `before` that `after` has only in the form of the nearest double; or null. */
export function roundedNumber(before: string, after: string): string | null {
  const numbersOf = (text: string): string[] => Array.from(text.matchAll(NUMBER_CANDIDATES), ([number]) => number)
  const written = new Set(numbersOf(after))
  const doubles = new Set([...written].map(Number))
  const isRounded = (number: string): boolean =>
    !written.has(number) && !INTEGER.test(number) && doubles.has(Number(number)) && doubleOf(number) === null
  return numbersOf(before).find(isRounded) ?? null
}

/** Returns the source text of a number that `parseVerbatim` kept as text; null for any other value. */
export function rawNumberText(value: unknown): string | null {
  return EXACT_JSON.isRawJSON(value) ? (value as RawNumber).rawJSON : null
}

/** Returns the number as a 64-bit integer, or null if it is not one; `5.0` and `5e3` are integers. */
export function int64Of(value: number | string): number | bigint | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? value : null
  if (!INTEGER.test(value)) {
    const double = doubleOf(value)
    return double !== null && Number.isSafeInteger(double) ? double : null
  }
  const integer = BigInt(value)
  return integer >= INT64_MIN && integer <= INT64_MAX ? integer : null
}

/** Returns the number as a double; null if that would lose any of its digits. */
export function doubleOf(value: number | string): number | null {
  if (typeof value === 'number') return value
  const double = Number(value)
  const { digits, exponent } = new Decimal(value)
  if (digits === '') return double
  if (!Number.isFinite(double) || digits.length > DIGITS_MAX) return null
  const roundTripped = new Decimal(double.toPrecision(digits.length))
  return roundTripped.digits === digits && roundTripped.exponent === exponent ? double : null
}

/** Whether a value is an object with fields: not null, a list, or a number whose text was kept. */
export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && rawNumberText(value) === null
}

/** Returns the value of a field; undefined for inherited properties such as `toString`. */
export function ownField(object: Readonly<Record<string, unknown>>, name: string): unknown {
  const value = object[name]
  if (value === undefined || (name in Object.prototype && !Object.hasOwn(object, name))) return undefined
  return value
}
