/** Chooses the type of each CSV column: from `--column-type`, else from the schema, else from a sample of its cells. */

import { nearestName } from '@stratalog/proto'
import { isMissingNumber, isMostlyNumeric } from '@stratalog/proto/json-text'
import { shellQuote } from '@stratalog/proto/terminal-text'
import type { DataType, PayloadCodec, RecordPart } from '@stratalog/registry'
import { usageError } from '../../../diagnostics/command-error.ts'
import type { ReaderOptions } from '../input-reader.ts'
import { invalidLine, isJsonText } from '../input-record.ts'
import { type CellType, cellJson, decimalSeparatorOf, looksNumeric, naturalTypeOf } from './cell-types.ts'
import type { CsvOptions, DecimalSeparator } from './csv-options.ts'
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
  /** Whether it is text only because it has had nothing but empty cells and placeholders. */
  readonly isUndecided: boolean
  /** Whether the sample has only integers without a sign. */
  readonly isUnsigned: boolean
  /** Undefined if neither the options nor the sample determine it. */
  readonly decimalSeparator: DecimalSeparator | undefined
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
/** A code with a leading zero, or a phone number. */
const CODE = /^(?:0\d+|\+\d{6,})$/
const UNSIGNED = /^\+?\d+$/
export const AMBIGUITY = 'whose value depends on the decimal separator'
export const DECIMAL_HINT = 'add --decimal-separator comma or --decimal-separator point'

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
    const cells = sample.rows.flatMap(({ lineNumber, cells }) =>
      cells[index]?.trim() ? [{ lineNumber, text: cells[index] }] : [],
    )
    const schemaType = typeFromSchema(fieldTypeOf(name, header, options), cells, options)
    return [typedColumn({ name, index }, declaredType ?? schemaType, cells, sample.separator, options)]
  })
  const inferred = columns.filter(({ name }) => options.inferredTypes.has(name) && !earlierNames.has(name))
  if (inferred.length > 0) options.onInferred(inferred)
  return columns
}

/**
 * Infers the type from the cells, unless it is known. Errors: `INPUT_INVALID` if they may be numbers or text.
 * @param separator that of the cells.
 */
export function typedColumn(
  { name, index }: Pick<Column, 'name' | 'index'>,
  known: CellType | undefined,
  cells: readonly SampleCell[],
  separator: string,
  options: CsvReaderOptions,
): Column {
  const values = cells.filter(({ text }) => !isMissingNumber(text))
  const texts = values.map(({ text }) => text)
  const decimalSeparator = options.decimalSeparator ?? decimalSeparatorOf(texts, separator)
  let type = known ?? options.inferredTypes.get(name)
  if (type === undefined && values.length > 0) {
    const isBoolean = cells.every(({ text }) => naturalTypeOf(text, undefined) === 'boolean')
    type = isBoolean ? 'boolean' : numberOrText(name, values, decimalSeparator, options.source)
    options.inferredTypes.set(name, type)
  }
  const isUnsigned = texts.length > 0 && texts.every((text) => /^\s*\d+\s*$/.test(text))
  const [isInferred, isUndecided] = [known === undefined, type === undefined]
  return { name, index, type: type ?? 'string', isInferred, isUndecided, isUnsigned, decimalSeparator }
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

function numberOrText(
  name: string,
  cells: readonly SampleCell[],
  decimalSeparator: DecimalSeparator | undefined,
  source: string | null,
): CellType {
  const texts = cells.map(({ text }) => text.trim())
  if (areIdentifiers(name, texts)) return 'string'
  const areUnsigned = texts.every((text) => UNSIGNED.test(text))
  const odd = cells.find(
    ({ text }) => naturalTypeOf(text, decimalSeparator) !== 'number' || (areUnsigned && text.includes('+')),
  )
  if (odd === undefined) return 'number'
  const numbers = texts.filter((text) => looksNumeric(text) && !CODE.test(text))
  if (!isMostlyNumeric(numbers.length, texts.length)) return 'string'
  const declare = (type: string): string => `add --column-type ${shellQuote(`${name}=${type}`)}`
  const fits = (each: DecimalSeparator | undefined): boolean => cellJson('number', odd.text, each) !== null
  const hasSeparators = decimalSeparator === undefined && (fits('comma') || fits('point'))
  const [reason, hint] = fits(decimalSeparator)
    ? ['which may be a number or an id', declare('number')]
    : hasSeparators
      ? [AMBIGUITY, DECIMAL_HINT]
      : ['which is not a plain number', 'remove its unit or words']
  const problem = `has ${quoted(odd.text)} in column ${quoted(name)}, ${reason}`
  throw invalidLine({ source, lineNumber: odd.lineNumber }, problem, `${hint}, or ${declare('string')} if it is text`)
}

/**
 * Recognizes versions such as 1.10, and digits that a number would change, such as postal codes and long ids. Digits
 * of one length compare as text just as they do as numbers.
 */
function areIdentifiers(name: string, texts: readonly string[]): boolean {
  if (/\b(?:version|release)\b/i.test(name.replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ')))
    return texts.some((text) => /\.\d+0$/.test(text))
  const haveOneLength = texts.every((text) => /^\d+$/.test(text) && text.length === texts[0]!.length)
  return haveOneLength && texts.some((text) => naturalTypeOf(text, undefined) === 'string')
}
