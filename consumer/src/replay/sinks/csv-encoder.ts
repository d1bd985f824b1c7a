/**
 * Writes CSV (RFC 4180) with a header line. Fields are quoted if they contain a comma, a quote or a line break.
 *
 * Null is written as an empty field, and an empty string as `""`. Times are ISO 8601 in UTC. In `raw` mode, keys and
 * values are base64. Lines end with a line feed. For spreadsheets, see spreadsheet-text.ts.
 */
import type { TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { PartDecoder } from '../schemas/decoded-part.ts'
import type { ColumnType, OutputSchema } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { type Instant, instantText } from './instant.ts'
import type { Misfit } from './misfits.ts'
import { type ByteTarget, ChunkBuffer, type RecordEncoder } from './record-encoder.ts'
import { RowShaper } from './row-shaper.ts'
import { BYTE_ORDER_MARK, cellProtection, spreadsheetNumber } from './spreadsheet-text.ts'

const NEEDS_QUOTES = /[",\r\n]/

export interface CsvOptions {
  readonly withHeader: boolean
  /** See `FormOptions.spreadsheet`. */
  readonly spreadsheet: boolean | undefined
  readonly decoder?: PartDecoder
}

export class CsvEncoder implements RecordEncoder {
  readonly #out: ChunkBuffer
  readonly #shaper: RowShaper
  readonly #forSpreadsheet: boolean
  readonly #protect: (text: string) => string

  constructor(
    target: ByteTarget,
    schema: OutputSchema,
    topicPartition: TopicPartition,
    { withHeader, spreadsheet, decoder }: CsvOptions,
  ) {
    this.#out = new ChunkBuffer(target)
    this.#shaper = new RowShaper({ ...schema, isText: true }, topicPartition, undefined, decoder)
    this.#forSpreadsheet = spreadsheet === true
    this.#protect = cellProtection(spreadsheet)
    if (!withHeader) return
    const names = this.#shaper.columns.map(({ name }) => quoteIfNeeded(this.#protect(name)))
    this.#out.appendText(`${spreadsheet ? BYTE_ORDER_MARK : ''}${names.join(',')}\n`)
  }

  get misfits(): readonly Misfit[] {
    return this.#shaper.misfits.all
  }

  get absentFields(): readonly string[] {
    return this.#shaper.absentFields
  }

  append(record: LogRecord): string | null {
    const rejectReason = this.#shaper.shape(record)
    const { row, columns } = this.#shaper
    let line = ''
    for (let index = 0; index < row.length; index++) {
      if (index > 0) line += ','
      line += this.#formatCell(row[index] ?? null, columns[index]!.type)
    }
    // Write an empty row as `""`, because most readers skip empty lines.
    this.#out.appendText(line === '' ? '""\n' : `${line}\n`)
    return rejectReason
  }

  finish(): void {
    this.#out.flush()
  }

  #formatCell(cell: Cell, type: ColumnType): string {
    if (cell === null) return ''
    if (typeof cell === 'string' || Buffer.isBuffer(cell)) {
      const text = typeof cell === 'string' ? cell : cell.toString(type === 'binary' ? 'base64' : 'utf8')
      return quoteIfNeeded(type === 'binary' && !this.#forSpreadsheet ? text : this.#protect(text))
    }
    const time = type === 'timestamp' ? instantText(cell as Instant) : null
    if (time !== null) return time
    return this.#forSpreadsheet ? spreadsheetNumber(cell as number | bigint | boolean) : String(cell)
  }
}

/** Quotes a CSV field. An empty string is quoted, which distinguishes it from null. */
export function quoteIfNeeded(text: string): string {
  return text === '' || NEEDS_QUOTES.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}
