/**
 * Protects CSV cells from being changed by a spreadsheet, which evaluates formulas and rounds or drops digits. A
 * leading apostrophe makes the spreadsheet treat a cell as text.
 */

/** Without a byte order mark, Excel decodes the file with the local code page instead of UTF-8. */
export const BYTE_ORDER_MARK = '\ufeff'

/** Matches text that starts a formula, including the full-width characters of East Asian keyboards. */
const FORMULA = /^[\s\ufeff]*[=+\-@\uff1d\uff0b\uff0d\uff20]|^[\t\r]/
/** Matches a decimal number without a plus sign, leading zeros or an exponent. */
const PLAIN_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/
/** Matches text that a spreadsheet would parse as a number and show without its zeros, sign or exponent. */
const REFORMATTED_NUMBER = /^[+-]?(?:0\d+|\d+(?:\.\d*)?[eE][+-]?\d+|\d*\.\d*0|\.\d+)$/
/** The number of significant digits that a spreadsheet keeps. */
const DIGITS_MAX = 15

export function spreadsheetText(text: string): string {
  // Text that looks like a protected cell is protected too, so that it can be read back.
  const bare = text.replace(/^'+/, '')
  if (bare !== text) return spreadsheetText(bare) === bare ? text : `'${text}`
  if (PLAIN_NUMBER.test(text)) return hasTooManyDigits(text) || REFORMATTED_NUMBER.test(text) ? `'${text}` : text
  return FORMULA.test(text) || REFORMATTED_NUMBER.test(text) ? `'${text}` : text
}

/** Whether UTF-8 text begins with a byte, such as a letter or a bracket, that begins no formula or protected cell. */
export function cannotBeFormula(text: Buffer): boolean {
  const first = text[0] ?? 0
  return (first > 0x40 && first < 0x80) || (first > 0xc2 && first < 0xe1) || (first > 0xe3 && first < 0xef)
}

/** Protects only formulas, and text that looks like a protected cell. */
function withoutFormula(text: string): string {
  return text.startsWith("'") || (FORMULA.test(text) && !PLAIN_NUMBER.test(text)) ? spreadsheetText(text) : text
}

/** Returns the function for text cells that the option `spreadsheet` selects. */
export function cellProtection(spreadsheet: boolean | undefined): (text: string) => string {
  if (spreadsheet === undefined) return withoutFormula
  return spreadsheet ? spreadsheetText : (text) => text
}

/** Formats a number, with an apostrophe only if it has more digits than a spreadsheet keeps. */
export function spreadsheetNumber(value: number | bigint | boolean): string {
  const text = String(value)
  return typeof value !== 'boolean' && Number.isInteger(Number(value)) && hasTooManyDigits(text) ? `'${text}` : text
}

function hasTooManyDigits(text: string): boolean {
  return text.replace(/\D/g, '').replace(/^0+/, '').length > DIGITS_MAX
}
