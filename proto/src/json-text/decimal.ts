/** Compares JSON number literals exactly, digit by digit, without converting them to floating point. Pure. */

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/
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
    // Without the lookbehind, a long run of inner zeros would take quadratic time.
    this.digits = all.replace(/(?<!0)0+$/, '')
    this.sign = all === '' ? 0n : minus === '-' ? -1n : 1n
    this.exponent = all === '' ? 0 : Number(power) - fraction.length + all.length - this.digits.length
    this.#text = text
  }

  /** Returns -1, 0 or 1 if this is less than, equal to or greater than `other`. */
  compare(other: Decimal): number {
    if (this.sign !== other.sign) return this.sign < other.sign ? -1 : 1
    const magnitude = this.digits.length + this.exponent - (other.digits.length + other.exponent)
    const order = magnitude || Number(this.digits > other.digits) - Number(this.digits < other.digits)
    return order === 0 ? 0 : Math.sign(this.sign > 0n ? order : -order)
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

/** Whether the text is a JSON number. */
export function isDecimal(text: string): boolean {
  return JSON_NUMBER.test(text)
}

/**
 * Compares two JSON numbers.
 * @returns less than 0, 0, or more than 0, if `a` is below, equal to or above `b`.
 */
export function compareDecimals(a: string, b: string): number {
  return new Decimal(a).compare(new Decimal(b))
}
