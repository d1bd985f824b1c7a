/** The chosen fields of a record as a JSON object, for NDJSON. */
import type { TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { type Column, type ColumnType, type OutputSchema, REST_COLUMN } from './columns.ts'
import type { Cell } from './field-cell.ts'
import { type Instant, instantText } from './instant.ts'
import { RowShaper } from './row-shaper.ts'

export class NdjsonFields {
  readonly shaper: RowShaper
  /** `"name":` of each column. */
  readonly #prefixes: readonly string[]
  readonly #hasRest: boolean

  constructor(schema: OutputSchema, place: TopicPartition) {
    // `string` is the default type and holds any value, which in JSON needs no conversion to text.
    const fields = schema.fields.map(
      (column): Column => (column.type === 'string' ? { ...column, type: 'json' } : column),
    )
    this.shaper = new RowShaper({ ...schema, fields, place: false }, place)
    this.#prefixes = this.shaper.columns.map(({ name }) => `${JSON.stringify(name)}:`)
    this.#hasRest = this.shaper.columns[0] === REST_COLUMN
  }

  /** `rejectReason` describes the part of the record that the object lacks, or is null. `_rest` is omitted when it is null. */
  shape(record: LogRecord): { readonly text: string; readonly rejectReason: string | null } {
    const rejectReason = this.shaper.shape(record)
    const { row, columns } = this.shaper
    const members = row.map((cell, index) => this.#prefixes[index] + jsonOf(cell, columns[index]!.type))
    if (this.#hasRest && row[0] === null) members.shift()
    return { text: `{${members.join(',')}}`, rejectReason }
  }
}

function jsonOf(cell: Cell, type: ColumnType): string {
  if (cell === null) return 'null'
  const time = type === 'timestamp' ? instantText(cell as Instant) : null
  return time === null ? String(cell) : `"${time}"`
}
