/** Compares JSON number literals exactly, digit by digit, without converting them to floating point. Pure. */

/** A number as sign * 0.digits * 10^exponent. For example, -500 is { sign: -1, digits: '5', exponent: 3 }. */
interface Decimal {
  readonly sign: -1 | 0 | 1
  /** The significant digits, without leading or trailing zeros; empty for zero. */
  readonly digits: string
  readonly exponent: number
}

const DECIMAL = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/

/** Whether the text is a JSON number. */
export function isDecimal(text: string): boolean {
  return DECIMAL.test(text)
}

/**
 * Compares two JSON numbers.
 * @returns less than 0, 0, or more than 0, if `a` is below, equal to or above `b`.
 */
export function compareDecimals(a: string, b: string): number {
  const [first, second] = [decimalOf(a), decimalOf(b)]
  if (first.sign !== second.sign) return first.sign - second.sign
  if (first.exponent !== second.exponent) return first.sign * (first.exponent < second.exponent ? -1 : 1)
  // With equal exponents, the digit strings sort like the fractions that they represent.
  if (first.digits === second.digits) return 0
  return first.sign * (first.digits < second.digits ? -1 : 1)
}

function decimalOf(text: string): Decimal {
  const [, minus, whole = '', fraction = '', exponent = '0'] = DECIMAL.exec(text) ?? []
  const all = whole + fraction
  const digits = all.replace(/^0+/, '')
  const significant = digits.replace(/0+$/, '')
  if (significant === '') return { sign: 0, digits: '', exponent: 0 }
  const leadingZeros = all.length - digits.length
  return { sign: minus === '-' ? -1 : 1, digits: significant, exponent: Number(exponent) + whole.length - leadingZeros }
}
