/** Chooses the type of each CSV column: from `--column-type`, else from the schema, else from a sample of its cells. */

import { nearestName } from '@stratalog/proto'
import { isMissingNumber } from '@stratalog/proto/json-text'
import { shellQuote } from '@stratalog/proto/terminal-text'
import type { DataType, PayloadCodec, RecordPart } from '@stratalog/registry'
import { usageError } from '../../../diagnostics/command-error.ts'
import type { Warning } from '../../../diagnostics/warning.ts'
import type { ReaderOptions } from '../input-reader.ts'
import { invalidLine, isJsonText, lineText } from '../input-record.ts'
import { type CellType, COMMA_DECIMAL, cellJson, looksNumeric, naturalTypeOf } from './cell-types.ts'
import { type CsvOptions, DECIMAL_SEPARATORS } from './csv-options.ts'
import { COLUMNS_HINT, type CsvHeader, quoted } from './find-header.ts'
import type { CsvRow } from './row-parser.ts'

export interface CsvReaderOptions extends CsvOptions, ReaderOptions {
  /** Null for a part without a schema. */
  readonly codecs: Readonly<Record<RecordPart, PayloadCodec | null>>
  readonly keyField: string | null
  /** By column name. All inputs of a command share it, so that a column has one type in all of them. */
  readonly inferredTypes: Map<string, CellType>
  /** Receives the columns whose types were inferred for the first time. */
  readonly onInferred: (columns: readonly Column[]) => void
}

export interface Column {
  readonly name: string
  /** The position of its cells; zero-based. */
  readonly index: number
  readonly type: CellType
  readonly isInferred: boolean
  /** Whether the sample has no value of it, or only integers without a sign. */
  readonly sampled: 'nothing' | 'unsigned' | 'other'
  /** Whether a cell is a number that neither the options nor the sample determine. */
  isAmbiguous(text: string): boolean
}

/** The rows below the header from which types are inferred. */
export interface Sample {
  readonly rows: readonly CsvRow[]
  readonly separator: string
}

interface SampleCell {
  readonly lineNumber: number
  readonly text: string
}

/** By the kind of a schema's type. The cells of any other kind are passed to the schema as strings. */
const TYPES_BY_KIND: Readonly<Record<string, CellType>> = {
  boolean: 'boolean',
  int32: 'number',
  int64: 'number',
  float: 'float',
  double: 'float',
  decimal: 'decimal',
  number: 'decimal',
  list: 'json',
  map: 'json',
  struct: 'json',
}
const NUMERIC_TYPES: readonly CellType[] = ['number', 'float', 'decimal']
/** With a decimal comma, this is an integer with a thousands separator. */
const AMBIGUOUS_POINT = /^-?[1-9]\d{0,2}\.\d{3}$/
const INTEGER = /^\s*-?\d+\s*$/
export const AMBIGUITY = 'whose value depends on the decimal separator'
export const DECIMAL_HINT = 'add --decimal-separator comma or --decimal-separator point'
const DECIMAL_WARNING: Warning = { code: 'CSV_DECIMAL_SEPARATOR', message: AMBIGUITY, hint: DECIMAL_HINT }

/** Returns the columns that become fields. Errors: `USAGE`, `INPUT_INVALID`. */
export function columnsOf(header: CsvHeader, sample: Sample, options: CsvReaderOptions): Column[] {
  const declared = new Map(options.columnType?.map(({ name, type }) => [name, type]))
  for (const name of [...declared.keys(), options.keyField?.includes('.') ? null : options.keyField]) {
    if (name === null || header.names.includes(name)) continue
    const nearest = nearestName(name, header.names)
    const hint = nearest === null ? 'check --column-type and --key-field' : `did you mean ${quoted(nearest)}?`
    throw usageError(`${options.source ?? 'the input'} has no column ${quoted(name)}`, hint)
  }
  const earlierNames = new Set(options.inferredTypes.keys())
  const columns = header.names.flatMap((name, index): Column[] => {
    const declaredType = declared.get(name) ?? declared.get(null)
    if (name === '' || declaredType === 'skip') return []
    const fieldType = fieldTypeOf(name, header, options)
    const cells = sample.rows.flatMap(({ lineNumber, cells }) =>
      cells[index] ? [{ lineNumber, text: cells[index] }] : [],
    )
    const known = declaredType ?? typeFromSchema(fieldType, cells, options)
    const type = known ?? options.inferredTypes.get(name)
    const mayBeNumeric = options.decimalSeparator === undefined && (type === undefined || NUMERIC_TYPES.includes(type))
    const isUnclear =
      mayBeNumeric && cells.every(({ text }) => INTEGER.test(text) || isAmbiguous(text, sample.separator))
    const ambiguous = isUnclear && type === undefined ? cells.find(({ text }) => !INTEGER.test(text)) : undefined
    if (ambiguous !== undefined) warnOfText(name, ambiguous, DECIMAL_WARNING, options)
    const chosen = type ?? (ambiguous === undefined ? inferType(name, cells, options) : 'string')
    if (known === undefined) options.inferredTypes.set(name, chosen)
    const rejects = (text: string): boolean => isUnclear && chosen !== 'string' && isAmbiguous(text, sample.separator)
    const areUnsigned = cells.every(({ text }) => /^\s*\d*\s*$/.test(text))
    const sampled = cells.length === 0 ? 'nothing' : areUnsigned ? 'unsigned' : 'other'
    return [{ name, index, type: chosen, sampled, isInferred: known === undefined, isAmbiguous: rejects }]
  })
  const inferred = columns.filter(({ name, isInferred }) => isInferred && !earlierNames.has(name))
  if (inferred.length > 0) options.onInferred(inferred)
  return columns
}

/** Returns undefined if no schema has a type for the column. Errors: `INPUT_INVALID` if it cannot be encoded. */
function fieldTypeOf(name: string, header: CsvHeader, options: CsvReaderOptions): DataType | undefined {
  const { key, value } = options.codecs
  const type = value?.declaredType ?? value?.type
  if (type?.kind === 'map') return type.value
  const fields = type?.kind === 'struct' ? type.fields : []
  const field = fields.find((each) => each.name === name)
  if (field !== undefined) return field.type
  // A JSON Schema, whose `type` is `json`, may allow further fields.
  if (value?.type.kind !== 'struct') return name === options.keyField ? (key?.declaredType ?? key?.type) : undefined
  const nearest = nearestName(
    name,
    fields.map((each) => each.name),
  )
  const problem = `has the column ${quoted(name)}, which the schema lacks${nearest ? `; did you mean ${quoted(nearest)}?` : ''}`
  const lineNumber = Math.max(1, header.lineNumber)
  const hint = `omit it with --column-type ${shellQuote(`${name}=skip`)}, or ${COLUMNS_HINT} ${lineNumber}`
  throw invalidLine({ source: options.source, lineNumber }, problem, hint)
}

/** Returns undefined if the type must be inferred. */
function typeFromSchema(
  type: DataType | undefined,
  cells: readonly SampleCell[],
  { codecs }: CsvReaderOptions,
): CellType | undefined {
  if (type === undefined) return undefined
  if (type.kind === 'json' || type.kind === 'union') {
    const isJson = cells.some(({ text }) => /^["[{]/.test(text)) && cells.every(({ text }) => isJsonText(text))
    return isJson ? 'json' : undefined
  }
  const cellType = TYPES_BY_KIND[type.kind] ?? 'string'
  // The payload of a JSON Schema is stored as it is written, so a number must not become a string.
  return cellType === 'decimal' && codecs.value?.type.kind === 'json' ? 'number' : cellType
}

function inferType(name: string, sample: readonly SampleCell[], options: CsvReaderOptions): CellType {
  const cells = sample.filter(({ text }) => text.trim() !== '')
  const types = cells.map(({ text }) => naturalTypeOf(text, options.decimalSeparator))
  if (types.length === 0) return 'string'
  if (types.every((type) => type === 'boolean')) return 'boolean'
  const odd = cells.find((_, index) => types[index] !== 'number') ?? identifierIn(name, cells)
  if (odd === undefined) return 'number'
  const present = cells.filter(({ text }) => !isMissingNumber(text))
  if (present.filter(({ text }) => looksNumeric(text)).length * 2 > present.length)
    warnOfText(name, odd, whyNotNumber(name, odd.text, options), options)
  return 'string'
}

/** Finds a phone number among integers that are not negative, or a version such as 1.10. */
function identifierIn(name: string, cells: readonly SampleCell[]): SampleCell | undefined {
  if (/\b(?:version|release)\b/i.test(name.replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ')))
    return cells.find(({ text }) => /\.\d+0$/.test(text))
  const areUnsigned = cells.every(({ text }) => /^\s*\+?\d+\s*$/.test(text))
  return areUnsigned ? cells.find(({ text }) => text.includes('+')) : undefined
}

function whyNotNumber(name: string, text: string, { decimalSeparator }: CsvOptions): Warning {
  const code = 'CSV_MIXED_COLUMN'
  const declare = `add --column-type ${shellQuote(`${name}=number`)}`
  if (cellJson('number', text, decimalSeparator) !== null)
    return { code, message: 'which may be an id or a version, whose text a number would change', hint: declare }
  if (isMissingNumber(text))
    return { code, message: 'which may be a missing number', hint: `${declare} to make it null` }
  const hasSeparators =
    decimalSeparator === undefined && DECIMAL_SEPARATORS.some((each) => cellJson('number', text, each))
  return hasSeparators ? DECIMAL_WARNING : { code, message: 'which is not a plain number', hint: 'fix the line' }
}

/** Spreadsheets with a decimal comma do not separate cells with commas. */
function isAmbiguous(text: string, separator: string): boolean {
  return COMMA_DECIMAL.test(text.trim()) || (separator !== ',' && AMBIGUOUS_POINT.test(text.trim()))
}

/** Warns that a column is inferred as text because of this cell, and completes the message and the hint. */
function warnOfText(
  name: string,
  { lineNumber, text }: SampleCell,
  { code, message, hint }: Warning,
  { source, onWarning }: ReaderOptions,
): void {
  const cell = `${lineText({ source, lineNumber })} has ${quoted(text)} in column ${quoted(name)}`
  onWarning({
    code,
    message: `${cell}, ${message}; the column is kept as text`,
    hint: `${hint}, or add --column-type ${shellQuote(`${name}=string`)} if it is text`,
  })
}
