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
import { BYTE_ORDER_MARK, cannotBeFormula, cellProtection, spreadsheetNumber } from './spreadsheet-text.ts'

const NEEDS_QUOTES = /[",\r\n]/
const QUOTED_BYTES = Uint8Array.from({ length: 256 }, (_, code) => Number(NEEDS_QUOTES.test(String.fromCharCode(code))))
const QUOTE = 0x22
const COMMA = 0x2c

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
    let text = ''
    for (let index = 0; index < row.length; index++) {
      const cell = row[index] ?? null
      const { type } = columns[index]!
      if (index > 0) text += ','
      if (cell instanceof Buffer && type !== 'binary' && !this.#forSpreadsheet && cannotBeFormula(cell)) {
        this.#appendBytes(text, cell)
        text = ''
      } else text += this.#formatCell(cell, type)
    }
    // Write an empty row as `""`, because most readers skip empty lines.
    this.#out.appendText(row.length === 1 && row[0] === null ? '""\n' : `${text}\n`)
    return rejectReason
  }

  finish(): void {
    this.#out.flush()
  }

  /** Appends text, and then a cell as {@link quoteIfNeeded} would write it. */
  #appendBytes(before: string, cell: Buffer): void {
    const out = this.#out
    const chunk = out.ensureCapacity(3 * before.length + 2 * cell.length + 2)
    let at = out.position
    if (before === ',') chunk[at++] = COMMA
    else at += chunk.write(before, at)
    let needsQuotes = false
    for (let index = 0; index < cell.length && !needsQuotes; index++) needsQuotes = QUOTED_BYTES[cell[index]!] === 1
    if (needsQuotes) chunk[at++] = QUOTE
    for (let index = 0; index < cell.length; index++) {
      const byte = cell[index]!
      chunk[at++] = byte
      if (byte === QUOTE) chunk[at++] = QUOTE
    }
    if (needsQuotes) chunk[at++] = QUOTE
    out.position = at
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
