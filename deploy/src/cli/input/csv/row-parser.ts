/** Parses CSV text into rows of cells, with a known separator. */
import { CsvError, type Options, Parser } from 'csv-parse'
import type { ReaderOptions } from '../input-reader.ts'
import { invalidLine } from '../input-record.ts'
import { countLineBreaks } from '../text-chunks.ts'

export interface CsvRow {
  /** The first line of the row; one-based. */
  readonly lineNumber: number
  /** Null for an empty cell without quotes. */
  readonly cells: readonly (string | null)[]
}

export type RowParserOptions = Pick<ReaderOptions, 'source' | 'itemBytesMax'>

const QUOTE_HINT = 'enclose the whole cell in quotes and double the quotes in it, or check --separator'

/** The number of cells that have more than white space. */
export function filledCount({ cells }: CsvRow): number {
  return cells.reduce((count, cell) => (cell?.trim() ? count + 1 : count), 0)
}

/** A cell with `""` is an empty string, so its row is not blank. */
export function isBlank({ cells }: CsvRow): boolean {
  return cells.every((cell) => cell === null || (cell !== '' && cell.trim() === ''))
}

export class RowParser {
  readonly separator: string
  /** The first line of the next row. */
  lineNumber: number
  readonly #options: RowParserOptions
  readonly #parser: Parser
  #rows: CsvRow[] = []
  /** The size of the text that has been written since a write last completed a row. */
  #pendingBytes = 0

  constructor(separator: string, lineNumber: number, options: RowParserOptions) {
    this.separator = separator
    this.lineNumber = lineNumber
    this.#options = options
    const onRecord = ({ record, raw }: { record: string[]; raw: string }): void => this.#addRow(record, raw)
    this.#parser = new Parser({
      delimiter: [...new Set([separator, separator[0]!])],
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      // Allows a quote within an unquoted cell, as in `5" disk`.
      relax_quotes: true,
      raw: true,
      on_record: onRecord as unknown as NonNullable<Options['on_record']>,
    })
    // The callbacks of `write` and `end` receive the errors.
    this.#parser.on('error', () => undefined)
  }

  /** Errors: `INPUT_INVALID` naming the line. */
  async write(text: string): Promise<void> {
    const { lineNumber } = this
    const bytes = Buffer.from(text)
    await this.#completion((callback) => this.#parser.write(bytes, callback))
    this.#pendingBytes = this.lineNumber === lineNumber ? this.#pendingBytes + bytes.length : 0
    const { itemBytesMax } = this.#options
    if (this.#pendingBytes > itemBytesMax) throw this.#invalidRow(`begins a row of more than ${itemBytesMax} bytes`)
  }

  /** Errors: `INPUT_INVALID` naming the line. */
  async end(): Promise<void> {
    await this.#completion((callback) => this.#parser.end(callback))
  }

  /** Returns the rows that have been completed since the last call. */
  takeRows(): CsvRow[] {
    const rows = this.#rows
    this.#rows = []
    return rows
  }

  async #completion(start: (callback: (error?: Error | null) => void) => void): Promise<void> {
    const error = await new Promise<Error | null | undefined>(start)
    if (error instanceof CsvError && error.code === 'CSV_QUOTE_NOT_CLOSED') {
      throw this.#invalidRow('has a quote that is never closed')
    }
    if (error) throw error
  }

  /** Compares the cells with their source text, because the library does not report which ones were quoted. */
  #addRow(record: readonly string[], raw: string): void {
    // The library would create a costly error for each row whose length differs from the first, such as a title's.
    Object.assign(this.#parser.info, { records: 0 })
    let at = 0
    let lineCount = 1
    const cells = record.map((cell, index) => {
      const isQuoted = raw[at] === '"'
      const text = isQuoted ? `"${cell.replaceAll('"', '""')}"` : cell
      if (!raw.startsWith(text, at)) throw this.#invalidRow(`has text after the closing quote in column ${index + 1}`)
      if (isQuoted) lineCount += countLineBreaks(cell)
      // `raw` has only the first character of a separator.
      at += text.length + 1
      return text === '' ? null : cell
    })
    this.#rows.push({ lineNumber: this.lineNumber, cells })
    this.lineNumber += lineCount
  }

  #invalidRow(problem: string): Error {
    return invalidLine({ source: this.#options.source, lineNumber: this.lineNumber }, problem, QUOTE_HINT)
  }
}
