/** Reads and compares the JSON numbers that a double would round. It needs no `JSON.rawJSON`, which Node 20 lacks. */

/** Matches every number that a double may round. It can also match inside a string. */
const LONG_NUMBER = /\d[\d.]{15}|\d[eE][+-]?\d{3,}(?![^\s,\]}])/
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
const NUMBER_PARTS = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/

/** A number in normal form: two instances have equal fields if and only if they are the same number. */
export class Decimal {
  /** -1, 0 or 1. It is a bigint so that no JSON object is deeply equal to an instance. */
  readonly sign: bigint
  /** Without zeros at either end. */
  readonly digits: string
  /** The power of ten that multiplies the digits. */
  readonly exponent: number
  readonly #text: string

  constructor(text: string) {
    const [, minus, whole = '', fraction = '', power = '0'] = NUMBER_PARTS.exec(text) ?? []
    const all = (whole + fraction).replace(/^0+/, '')
    this.digits = all.replace(/(?<!0)0+$/, '')
    this.sign = all === '' ? 0n : BigInt(`${minus}1`)
    this.exponent = all === '' ? 0 : Number(power) - fraction.length + all.length - this.digits.length
    this.#text = text
  }

  /** Returns a negative number, zero or a positive number if this is less than, equal to or greater than `other`. */
  compare(other: Decimal): number {
    if (this.sign !== other.sign) return Number(this.sign - other.sign)
    const magnitude = this.digits.length + this.exponent - (other.digits.length + other.exponent)
    const order = magnitude || Number(this.digits > other.digits) - Number(this.digits < other.digits)
    return order * Number(this.sign)
  }

  /** @param factor must be positive. */
  isMultipleOf(factor: Decimal): boolean {
    if (this.sign === 0n) return true
    if (this.exponent < factor.exponent) return false
    // A number of n digits has fewer than 4n factors of 2 or 5, so a higher power of ten changes nothing.
    const shift = Math.min(this.exponent - factor.exponent || 0, 4 * factor.digits.length)
    return (BigInt(this.digits) * 10n ** BigInt(shift)) % BigInt(factor.digits) === 0n
  }

  /** Returns the number as it was written. */
  toString(): string {
    return this.#text
  }
}

/** Maps the objects and arrays of a parsed document to their copies with exact numbers. */
export type ExactCopies = Map<unknown, unknown>

/**
 * Returns a copy of `value` with a Decimal for each number that was rounded; `value` itself if there is none.
 * @param value the result of `JSON.parse(text)`.
 * @param copies receives every object and array that is copied.
 */
export function withExactNumbers(value: unknown, text: string, copies?: ExactCopies): unknown {
  if (!LONG_NUMBER.test(text)) return value
  const quoted = text.replace(STRING_OR_NUMBER, (token) => (isRounded(token) ? `"${token}"` : token))
  return quoted.length === text.length ? value : merge(value, JSON.parse(quoted), copies)
}

function isRounded(token: string): boolean {
  if (token.startsWith('"') || !LONG_NUMBER.test(token)) return false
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
