/** Converts the rows of one CSV input to JSON objects. */

import { spreadsheetText } from '@stratalog/consumer/spreadsheet-text'
import { pluralize } from '@stratalog/proto'
import { isMissingNumber } from '@stratalog/proto/json-text'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { type PayloadCodec, ValueError } from '@stratalog/registry'
import { encodePayload } from '../../schema/record-encoder.ts'
import { invalidLine, lineText } from '../input-record.ts'
import { cellJson, looksNumeric, naturalTypeOf } from './cell-types.ts'
import { AMBIGUITY, type Column, type CsvReaderOptions, columnsOf, DECIMAL_HINT, type Sample } from './column-types.ts'
import { COLUMNS_HINT, type CsvHeader, quoted } from './find-header.ts'
import type { CsvRow } from './row-parser.ts'

interface Field extends Column {
  /** The name in JSON, and a colon. */
  readonly prefix: string
  /** The JSON texts for an empty cell that the schema has not rejected. The first is used; null omits the field. */
  readonly emptyForms: (string | null)[]
  /** Whether the schema has been tried with an empty cell of this column. */
  isEmptyTested: boolean
  /** Whether it is text only for lack of a sample, and has had no value yet. */
  awaitsValue: boolean
}

const LAYOUT_HINT = 'quote the cells that contain the separator, or check --separator and --header-line'

export class RowConverter {
  readonly #header: CsvHeader
  readonly #options: CsvReaderOptions
  readonly #fields: readonly Field[]
  readonly #cellCountMin: number

  /** Errors: `USAGE`, `INPUT_INVALID`. */
  constructor(header: CsvHeader, sample: Sample, options: CsvReaderOptions) {
    this.#header = header
    this.#options = options
    this.#cellCountMin = header.names.findLastIndex((name) => name !== '') + 1
    // A wrong separator or header causes errors about types too, which would be misleading.
    for (const row of sample.rows) if (row.lineNumber > options.skipLines) this.#checkLayout(row)
    this.#fields = columnsOf(header, sample, options).map((column) => ({
      ...column,
      prefix: `${JSON.stringify(column.name)}:`,
      emptyForms: column.type === 'string' ? ['null', null, '""'] : ['null', null],
      isEmptyTested: false,
      awaitsValue: column.isInferred && column.type === 'string' && column.sampled === 'nothing',
    }))
  }

  /** Errors: `INPUT_INVALID` naming the line. */
  convert(row: CsvRow): string {
    this.#checkLayout(row)
    const values = this.#fields.map((field) => this.#valueOf(field, row))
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

  /** Returns JSON text, or null for an empty cell. */
  #valueOf(field: Field, row: CsvRow): string | null {
    const { name, index, type, isInferred, isAmbiguous } = field
    const { decimalSeparator } = this.#options
    const text = row.cells[index] ?? null
    if (text === null || (type !== 'string' && text.trim() === '')) return null
    if (this.#options.spreadsheet === undefined && isProtected(text)) {
      const hint =
        'add --spreadsheet to remove such apostrophes, which exports add for spreadsheets, or --no-spreadsheet to keep them'
      throw this.#invalid(row, `has ${quoted(text)} in column ${quoted(name)}`, hint)
    }
    if (field.awaitsValue && text !== '') this.#checkFirstValue(field, text, row)
    const mayBePhoneNumber = field.sampled === 'unsigned' && /^\s*\+\d+\s*$/.test(text)
    const isChanged =
      isInferred && type !== 'string' && (mayBePhoneNumber || naturalTypeOf(text, decimalSeparator) !== type)
    const json = isChanged || isAmbiguous(text) ? null : cellJson(type, text, decimalSeparator)
    if (json !== null) return json
    if (type === 'number' && !isInferred && isMissingNumber(text)) return null
    const cell = `has ${quoted(text)} in column ${quoted(name)}`
    if (isAmbiguous(text)) throw this.#invalid(row, `${cell}, ${AMBIGUITY}`, DECIMAL_HINT)
    if (isInferred) {
      const hint =
        type === 'number' && isMissingNumber(text)
          ? `add --column-type ${shellQuote(`${name}=number`)} to make it null`
          : `declare the type, such as --column-type ${shellQuote(`${name}=string`)}`
      throw this.#invalid(row, `${cell}, which does not fit the type ${type} inferred from the first rows`, hint)
    }
    const expected = { json: 'JSON', boolean: 'true, false, 1 or 0' }[type as string] ?? 'a number'
    const mayHaveSeparators = expected === 'a number' && decimalSeparator === undefined && text.includes(',')
    throw this.#invalid(row, `${cell}, which is not ${expected}`, mayHaveSeparators ? DECIMAL_HINT : 'fix the cell')
  }

  #checkFirstValue(field: Field, text: string, { lineNumber }: CsvRow): void {
    field.awaitsValue = false
    if (!looksNumeric(text)) return
    const location = lineText({ source: this.#options.source, lineNumber })
    const message = `${location} has ${quoted(text)} in column ${quoted(field.name)}, which is kept as text because it was empty in the first rows`
    const hint = `add --column-type ${shellQuote(`${field.name}=number`)}`
    this.#options.onWarning({ code: 'CSV_MIXED_COLUMN', message, hint })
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
