/** Converts keys, values and JSON fields to the cells of an output row, if the column type holds them without loss. */
import { bytesAsJson, isText } from '@stratalog/proto'
import { doubleOf, int64Of, rawNumberText } from '@stratalog/proto/exact-json'
import { TIME_UNITS, type TimeUnit } from '@stratalog/proto/field-types'
import { isQuotedNumber } from '@stratalog/proto/json-text'
import type { RecordHeader } from '@stratalog/proto/records'
import type { Column, ColumnType } from './columns.ts'
import { epochInstant, type FineInstant, parseInstant } from './instant.ts'

/**
 * A value in a row. Any cell may be null. Its type depends on the column type:
 * - `int64`: number or bigint;
 * - `int32`, `double`: number;
 * - `timestamp`: Instant;
 * - `binary`: Buffer;
 * - `string`, `json`: string or Buffer;
 * - `auto`: a TableValue of the column's `dataType`.
 */
export type Cell = number | bigint | boolean | string | Buffer | FineInstant | object | null

/** The prefix of a cell that holds binary data in base64. Such a cell is a `data:` URL (RFC 2397). */
const BASE64_PREFIX = 'data:application/octet-stream;base64,'
const BASE64_PREFIX_BUFFER = Buffer.from(BASE64_PREFIX)
/** Control characters that are normal in text: tab, line feed, form feed, carriage return, escape. */
const TEXT_CONTROLS = [0x09, 0x0a, 0x0c, 0x0d, 0x1b]

/** Converts a JSON field to a cell: null for a missing or null field, undefined if the column type cannot hold it. */
export function fieldCell(type: ColumnType, value: unknown, unit?: TimeUnit): Cell | undefined {
  if (value === undefined || value === null) return null
  switch (type) {
    case 'string':
      return stringCell(value)
    case 'boolean':
      return typeof value === 'boolean' ? value : undefined
    case 'double':
      return numberCell(value, doubleOf)
    case 'int64':
      return numberCell(value, int64Of)
    case 'int32':
      return numberCell(value, int32Of)
    case 'timestamp':
      return typeof value === 'string'
        ? parseInstant(value)
        : numberCell(value, (number) => epochInstant(number, unit && TIME_UNITS[unit]) ?? null)
    case 'json':
      return JSON.stringify(value)
    case 'binary':
    case 'auto':
      return undefined
  }
}

/** Describes, for an error or report, why a value does not fit its column. */
export function describeMismatch({ type, precision, unit }: Column, value: unknown): string {
  const text = JSON.stringify(value) ?? 'undefined'
  const lacksUnit = type === 'timestamp' && unit === undefined && /^-?\d/.test(text)
  const advice = lacksUnit ? '; state the unit of such numbers, as in timestamp(s)' : ''
  return `${text.length > 60 ? `${text.slice(0, 57)}...` : text}, the column is ${type}${precision === undefined ? '' : `(${precision})`}${advice}`
}

/** Returns undefined for a string with a lone surrogate, which JSON can escape but UTF-8 cannot encode. */
function stringCell(value: unknown): string | undefined {
  if (typeof value !== 'string') return JSON.stringify(value)
  return value.isWellFormed() ? value : undefined
}

function numberCell<T extends Cell>(value: unknown, convert: (value: number | string) => T | null): T | undefined {
  const isNumber = typeof value === 'number' || (typeof value === 'string' && isQuotedNumber(value))
  const number = isNumber ? value : rawNumberText(value)
  return number === null ? undefined : (convert(number) ?? undefined)
}

export function int32Of(value: number | string): number | null {
  const integer = Number(int64Of(value) ?? Number.NaN)
  return (integer | 0) === integer ? integer : null
}

/** Whether the bytes are text without NUL. CSV cannot escape NUL, and many readers of text columns reject it. */
export function fitsTextColumn(bytes: Buffer): boolean {
  return isText(bytes) && !bytes.includes(0)
}

/** Whether the bytes are text without unusual control characters. Short binary values are often valid UTF-8 by chance. */
export function isPrintableText(bytes: Buffer): boolean {
  return isText(bytes) && !bytes.some((byte) => byte < 0x20 && !TEXT_CONTROLS.includes(byte))
}

/**
 * Returns the cell for a key or value in a text column: the bytes themselves if they are text, otherwise a base64
 * `data:` URL. Text that starts like such a URL is encoded too, so that the prefix always means base64.
 */
export function textCell(bytes: Buffer): Buffer | string {
  const { length } = BASE64_PREFIX_BUFFER
  const hasPrefix = bytes.length >= length && BASE64_PREFIX_BUFFER.compare(bytes, 0, length) === 0
  if (!hasPrefix && fitsTextColumn(bytes)) return bytes
  return BASE64_PREFIX + bytes.toString('base64')
}

/** Headers as JSON text; null without any. */
export function headersCell(headers: readonly RecordHeader[]): string | null {
  if (headers.length === 0) return null
  return JSON.stringify(headers.map(({ key, value }) => ({ key, ...bytesAsJson('value', value) })))
}
