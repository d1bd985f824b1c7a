/** Converts the rows of one CSV input to JSON objects. */

import { spreadsheetText } from '@stratalog/consumer/spreadsheet-text'
import { isDecimal, pluralize } from '@stratalog/proto'
import { isMissingNumber } from '@stratalog/proto/json-text'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { type PayloadCodec, ValueError } from '@stratalog/registry'
import { encodePayload } from '../../schema/record-encoder.ts'
import { invalidLine } from '../input-record.ts'
import { type CellType, cellJson, isAmbiguous, naturalTypeOf } from './cell-types.ts'
import {
  AMBIGUITY,
  type Column,
  type CsvReaderOptions,
  columnsOf,
  DECIMAL_HINT,
  type Sample,
  typedColumn,
} from './column-types.ts'
import { COLUMNS_HINT, type CsvHeader, quoted } from './find-header.ts'
import type { CsvRow } from './row-parser.ts'

interface Field extends Column {
  /** The name in JSON, and a colon. */
  readonly prefix: string
  /** The JSON texts for an empty cell that the schema has not rejected. The first is used; null omits the field. */
  readonly emptyForms: (string | null)[]
  /** Whether the schema has been tried with an empty cell of this column. */
  isEmptyTested: boolean
}

const NUMERIC_TYPES: readonly CellType[] = ['number', 'float', 'decimal']
/** The JSON text of a cell that labels a row of totals. */
const TOTAL_LABEL = /^"\s*(?:(?:grand |sub-?)?totals?|sum):?\s*"$/i
const LAYOUT_HINT = 'quote the cells that contain the separator, or check --separator and --header-line'

export class RowConverter {
  readonly #header: CsvHeader
  readonly #options: CsvReaderOptions
  readonly #fields: readonly Field[]
  readonly #cellCountMin: number
  readonly #separator: string

  /** Errors: `USAGE`, `INPUT_INVALID`. */
  constructor(header: CsvHeader, sample: Sample, options: CsvReaderOptions) {
    this.#header = header
    this.#options = options
    this.#separator = sample.separator
    this.#cellCountMin = header.names.findLastIndex((name) => name !== '') + 1
    // A wrong separator or header causes errors about types too, which would be misleading.
    for (const row of sample.rows) if (row.lineNumber > options.skipLines) this.#checkLayout(row)
    this.#fields = columnsOf(header, sample, options).map((column) => ({
      ...column,
      prefix: `${JSON.stringify(column.name)}:`,
      emptyForms: column.type === 'string' ? ['null', null, '""'] : ['null', null],
      isEmptyTested: false,
    }))
  }

  /** Errors: `INPUT_INVALID` naming the line. */
  convert(row: CsvRow): string {
    this.#checkLayout(row)
    const values = this.#fields.map((field) => this.#valueOf(field, row))
    this.#checkNotTotal(row, values)
    const { value: codec } = this.#options.codecs
    if (codec !== null && this.#fields.some((field, index) => values[index] === null && !field.isEmptyTested)) {
      this.#chooseEmptyForms(codec, values)
    }
    return this.#objectText(values)
  }

  #checkLayout(row: CsvRow): void {
    const { names, lineNumber, cellCountMax } = this.#header
    const { cells } = row
    const unnamedIndex = cells.findIndex((cell, index) => !names[index] && cell?.trim())
    const isRagged = cells.length < this.#cellCountMin || cells.length > cellCountMax
    if (unnamedIndex >= names.length || (isRagged && this.#options.allowRaggedRows !== true)) {
      const origin = lineNumber === 0 || this.#options.columns ? '--columns' : `the header in line ${lineNumber}`
      const hint =
        unnamedIndex === -1
          ? `${LAYOUT_HINT}; --allow-ragged-rows accepts missing and extra empty cells`
          : `${LAYOUT_HINT}; --columns with --header-line replaces a header that lacks names`
      throw this.#invalid(row, `has ${pluralize(cells.length, 'cell')}, but ${origin} has ${names.length}`, hint)
    }
    if (unnamedIndex !== -1) {
      const problem = `has a value in column ${unnamedIndex + 1}, which has no name in line ${lineNumber}`
      throw this.#invalid(row, problem, `${COLUMNS_HINT} ${lineNumber}, or give another line if that is a title`)
    }
    if (this.#cellCountMin > 1 && names.every((name, index) => name === (cells[index]?.trim() ?? ''))) {
      throw this.#invalid(row, 'repeats the header', 'remove the line, or pass each file with its own --file')
    }
  }

  /** Rejects a row of only a label such as `Total` and numbers, unless the type of the label's column is declared. */
  #checkNotTotal(row: CsvRow, values: readonly (string | null)[]): void {
    const index = values.findIndex((value) => value !== null)
    if (!TOTAL_LABEL.test(values[index] ?? '')) return
    const { name } = this.#fields[index]!
    const others = values.slice(index + 1).filter((value) => value !== null)
    if (others.length === 0 || !others.every(isDecimal)) return
    if (this.#options.columnType?.some((each) => (each.name ?? name) === name)) return
    const hint = `remove the line, or add --column-type ${shellQuote(`${name}=string`)} if it is a record`
    throw this.#invalid(row, 'looks like a row of totals', hint)
  }

  /** Returns JSON text, or null for an empty cell. */
  #valueOf(field: Field, row: CsvRow): string | null {
    const text = row.cells[field.index] ?? null
    if (field.isUndecided && text !== null && !isMissingNumber(text)) {
      const cells = [{ lineNumber: row.lineNumber, text }]
      Object.assign(field, typedColumn(field, undefined, cells, this.#separator, this.#options))
    }
    const { name, type, isInferred, decimalSeparator } = field
    if (text === null || (type !== 'string' && text.trim() === '')) return null
    if (this.#options.spreadsheet === undefined && isProtected(text)) {
      const hint =
        'add --spreadsheet to remove such apostrophes, which exports add for spreadsheets, or --no-spreadsheet to keep them'
      throw this.#invalid(row, `has ${quoted(text)} in column ${quoted(name)}`, hint)
    }
    const mayBePhoneNumber = field.isUnsigned && /^\s*\+\d+\s*$/.test(text)
    const isChanged =
      isInferred && type !== 'string' && (mayBePhoneNumber || naturalTypeOf(text, decimalSeparator) !== type)
    const isUnclear =
      decimalSeparator === undefined && NUMERIC_TYPES.includes(type) && isAmbiguous(text, this.#separator)
    const json = isChanged || isUnclear ? null : cellJson(type, text, decimalSeparator)
    if (json !== null) return json
    if (NUMERIC_TYPES.includes(type) && isMissingNumber(text)) return null
    const cell = `has ${quoted(text)} in column ${quoted(name)}`
    if (isUnclear) throw this.#invalid(row, `${cell}, ${AMBIGUITY}`, DECIMAL_HINT)
    if (isInferred) {
      const hint = `declare the type, such as --column-type ${shellQuote(`${name}=string`)}`
      throw this.#invalid(row, `${cell}, which does not fit the type ${type} inferred from the first rows`, hint)
    }
    const expected = { json: 'JSON', boolean: 'true, false, 1 or 0' }[type as string] ?? 'a number'
    throw this.#invalid(row, `${cell}, which is not ${expected}`, 'fix the cell')
  }

  /** Finds out by trial what the schema accepts for empty cells, because its types do not show what is optional. */
  #chooseEmptyForms(codec: PayloadCodec, values: readonly (string | null)[]): void {
    const empty = this.#fields.filter((_, index) => values[index] === null)
    for (;;) {
      try {
        encodePayload(codec, this.#objectText(values))
        break
      } catch (error) {
        if (!(error instanceof ValueError)) throw error
        const rejected = empty.find(({ name, emptyForms }) => name === error.path[0] && emptyForms.length > 1)
        // The record's encoder reports the error.
        if (rejected === undefined) return
        rejected.emptyForms.shift()
      }
    }
    for (const field of empty) field.isEmptyTested = true
  }

  #objectText(values: readonly (string | null)[]): string {
    let members = ''
    for (const [index, { prefix, emptyForms }] of this.#fields.entries()) {
      const value = values[index] ?? emptyForms[0]
      if (value !== null) members += `${members === '' ? '' : ','}${prefix}${value}`
    }
    return `{${members}}`
  }

  #invalid({ lineNumber }: CsvRow, problem: string, hint: string): Error {
    return invalidLine({ source: this.#options.source, lineNumber }, problem, hint)
  }
}

/** Whether a cell begins with an apostrophe that `replay --spreadsheet` would add to the rest of it. */
export function isProtected(text: string): boolean {
  return text.startsWith("'") && spreadsheetText(text.slice(1)) === text
}
