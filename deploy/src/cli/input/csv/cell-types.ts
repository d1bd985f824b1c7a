/** Converts the text of a CSV cell to JSON. Numbers stay text throughout, so that no digit is lost. */
import { compactJson } from '@stratalog/proto/json-text'
import { isJsonText } from '../input-record.ts'
import type { ColumnType, DecimalSeparator } from './csv-options.ts'

/** Only schemas have `float`, a number that may be infinite or NaN, and `decimal`, a number in a JSON string. */
export type CellType = Exclude<ColumnType, 'skip'> | 'float' | 'decimal'

const BOOLEANS = new Map([
  ['true', 'true'],
  ['false', 'false'],
  ['1', 'true'],
  ['0', 'false'],
])
const NON_FINITE_NAMES = ['NaN', 'Infinity', '-Infinity']
const NUMBER = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?([eE][+-]?\d+)?$/
/** Numbers that may have thousands separators. */
const GROUPED_NUMBERS: Readonly<Record<DecimalSeparator, RegExp>> = {
  point: /^[+-]?(?:[1-9]\d{0,2}(?:,\d{3})+|\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?$/,
  comma: /^[+-]?(?:[1-9]\d{0,2}(?:\.\d{3})+|\d*)(?:,\d*)?(?:[eE][+-]?\d+)?$/,
}
/** Infinities, hexadecimal numbers, and the errors of spreadsheet formulas. */
const OTHER_NUMBER = /^(?:[-+]?inf(?:inity)?|0x[\da-f]+|#(?:div\/0|num|value|ref)!)$/i

/** Returns the type that keeps a cell's value, even for a reader whose numbers are doubles. */
export function naturalTypeOf(text: string, decimalSeparator: DecimalSeparator | undefined): CellType {
  const trimmed = text.trim()
  if (/^(?:true|false)$/i.test(trimmed)) return 'boolean'
  const json = numberJson(trimmed, decimalSeparator)
  if (json === null || /^[+-]?0\d/.test(trimmed)) return 'string'
  const isPreserved = /^-?\d+$/.test(json) ? Number.isSafeInteger(Number(json)) : Number.isFinite(Number(json))
  return isPreserved ? 'number' : 'string'
}

/** Whether a person would read the text as a number, with any separators, a currency or percent sign, or parentheses. */
export function looksNumeric(text: string): boolean {
  if (OTHER_NUMBER.test(text.trim())) return true
  const bare = text
    .normalize('NFKC')
    .replace(/^\s*\((.*)\)\s*$/, '$1')
    .replace(/^\s*[-+\u2212]?\p{Sc}?\s*|\s*[-%\p{Sc}]?\s*$|(?<=\d)[\s'](?=\d{3}\b)/gu, '')
  return numberJson(bare, 'point') !== null || numberJson(bare, 'comma') !== null
}

/**
 * Returns the decimal separator that a cell proves, such as `1,234.5` or `9,5`. Where commas separate the cells, `9,5` may
 * also be a list.
 */
export function decimalSeparatorOf(texts: readonly string[], cellSeparator: string): DecimalSeparator | undefined {
  const fitsOnly = (text: string, one: DecimalSeparator, other: DecimalSeparator): boolean =>
    numberJson(text.trim(), one) !== null && numberJson(text.trim(), other) === null
  if (texts.some((text) => fitsOnly(text, 'point', 'comma'))) return 'point'
  const hasComma = cellSeparator !== ',' && texts.some((text) => text.includes(',') && fitsOnly(text, 'comma', 'point'))
  return hasComma ? 'comma' : undefined
}

/** Whether a number depends on the decimal separator. Spreadsheets with a decimal comma do not separate cells with commas. */
export function isAmbiguous(text: string, cellSeparator: string): boolean {
  if (text.includes(',')) return numberJson(text.trim(), 'comma') !== null || numberJson(text.trim(), 'point') !== null
  return cellSeparator !== ',' && /^\s*[+-]?[1-9]\d{0,2}\.\d{3}\s*$/.test(text)
}

/** Returns null if the text is not of the type. */
export function cellJson(type: CellType, text: string, decimalSeparator: DecimalSeparator | undefined): string | null {
  if (type === 'string') return JSON.stringify(text)
  if (type === 'json') return isJsonText(text) ? compactJson(text) : null
  const trimmed = text.trim()
  if (type === 'boolean') return BOOLEANS.get(trimmed.toLowerCase()) ?? null
  if (type === 'float' && NON_FINITE_NAMES.includes(trimmed)) return `"${trimmed}"`
  const number = numberJson(trimmed, decimalSeparator)
  return number !== null && type === 'decimal' ? `"${number}"` : number
}

function numberJson(text: string, decimalSeparator: DecimalSeparator | undefined): string | null {
  let plain = text
  if (decimalSeparator === 'comma' || (decimalSeparator === 'point' && text.includes(','))) {
    if (!GROUPED_NUMBERS[decimalSeparator].test(text)) return null
    plain = decimalSeparator === 'comma' ? text.replaceAll('.', '').replace(',', '.') : text.replaceAll(',', '')
  }
  const [, sign, integer, fraction, exponent = ''] = NUMBER.exec(plain) ?? []
  if (integer === undefined) return null
  return `${sign === '-' ? '-' : ''}${integer.replace(/^0+/, '') || '0'}${fraction ? `.${fraction}` : ''}${exponent}`
}
