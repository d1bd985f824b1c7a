/** Formats the selected fields of a record as a JSON object, for NDJSON output. */
import type { TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { PartDecoder } from '../schemas/decoded-part.ts'
import { type Column, type ColumnType, type OutputSchema, REST_COLUMN } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { type Instant, instantText } from './instant.ts'
import { RowShaper } from './row-shaper.ts'

export class NdjsonFields {
  readonly shaper: RowShaper
  /** The `"name":` prefix of each column. */
  readonly #prefixes: readonly string[]
  readonly #hasRestColumn: boolean

  constructor(schema: OutputSchema, topicPartition: TopicPartition, decoder: PartDecoder) {
    // Treat `string` columns as `json`. `string` is the default type and accepts any value, and JSON output need not
    // convert values to text.
    const fields = schema.fields.map(
      (column): Column => (column.type === 'string' ? { ...column, type: 'json' } : column),
    )
    // `place: false` omits the position columns, such as partition and offset.
    this.shaper = new RowShaper({ ...schema, fields, place: false }, topicPartition, undefined, decoder)
    this.#prefixes = this.shaper.columns.map(({ name }) => `${JSON.stringify(name)}:`)
    this.#hasRestColumn = this.shaper.columns[0] === REST_COLUMN
  }

  /**
   * Formats a record as a JSON object. The `_rest` column, which holds the data that fits no other column, is omitted
   * if it is null. `rejectReason` describes data that the object could not hold; null if there is none.
   */
  shape(record: LogRecord): { readonly text: string; readonly rejectReason: string | null } {
    const rejectReason = this.shaper.shape(record)
    const { row, columns } = this.shaper
    const members = row.map((cell, index) => this.#prefixes[index] + jsonOf(cell, columns[index]!.type))
    if (this.#hasRestColumn && row[0] === null) members.shift()
    return { text: `{${members.join(',')}}`, rejectReason }
  }
}

function jsonOf(cell: Cell, type: ColumnType): string {
  if (cell === null) return 'null'
  const time = type === 'timestamp' ? instantText(cell as Instant) : null
  return time === null ? String(cell) : `"${time}"`
}
