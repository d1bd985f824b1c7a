/** Converts records to the rows of a table, and observes the values that its columns do not hold. */

import type { TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { schemaKeyOf } from '@stratalog/registry'
import type { TableField } from '../../replay/columnar/table-type.ts'
import { type DecodeResult, isDecoded, type PartDecoder } from '../../replay/schemas/decoded-part.ts'
import type { Column, OutputSchema } from '../../replay/sinks/columns.ts'
import { type Cell, fitsTextColumn } from '../../replay/sinks/field-cell.ts'
import { materialize } from '../../replay/sinks/record-encoder.ts'
import { RowShaper } from '../../replay/sinks/row-shaper.ts'
import { ChangeCollector, type Envelope } from './changes.ts'
import { type ChangeEvent, unwrapEvent } from './debezium.ts'
import { recordStructOf, rowFieldsOf } from './iceberg-types.ts'
import {
  KEY_INDEX,
  POSITION_FIELD,
  REST_INDEX,
  SOURCE_FIELD,
  TABLE_NOTE_ID,
  type TableColumns,
  UNAVAILABLE_FIELD,
} from './table-columns.ts'
import { ValueObserver } from './value-observer.ts'

export const TIMESTAMP_INDEX = 2
const OPEN_BRACE = 0x7b
const SPACE = 0x20
const NO_HEADERS: LogRecord['headers'] = []

export class TableRows {
  /** The columns of a row, in the order of its cells. */
  readonly fields: readonly TableField[]
  readonly observer: ValueObserver
  /** See the fields of these names in `Checkpoint`. */
  readonly counts = { rejectedCount: 0, misfitCount: 0 }
  readonly changes: ChangeCollector = new ChangeCollector()
  /** Those that the columns do not have yet. See the field of this name in `FieldNote`. */
  readonly unknownKeyIds: Set<number> = new Set()
  readonly #eventIndexes: Readonly<Record<'position' | 'unavailable' | 'source', number>>
  /** The change event that is being shaped. */
  #event: ChangeEvent | null = null
  readonly #schema: OutputSchema
  readonly #decoder: PartDecoder
  readonly #readsKeys: boolean
  readonly #readsValues: boolean
  /** The last column, if it holds the values that are not objects. */
  readonly #whole: TableField | undefined
  #shaper: RowShaper | null = null
  /** The result of decoding the last record's value. */
  #decoded: DecodeResult = null

  constructor(tableColumns: TableColumns, decoder: PartDecoder, usedColumns?: readonly string[]) {
    this.#readsKeys = usedColumns?.includes('_key') ?? true
    this.#readsValues = usedColumns?.length !== 0
    this.observer = new ValueObserver(tableColumns)
    this.fields = rowFieldsOf(tableColumns)
    this.#whole = this.fields.find(({ id }) => tableColumns.notes[id!]?.origin === 'whole')
    const columns = recordStructOf(tableColumns).fields.map(({ name, type, field, role, history }): Column => {
      return { name, field, role, history, type: 'auto', dataType: type }
    })
    this.#schema = {
      mode: 'json',
      fields: columns,
      place: true,
      rest: true,
      envelopes: true,
      omitsNulls: true,
      usedColumns,
    }
    const indexOf = (name: string): number => this.fields.findIndex((field) => field.name === name)
    this.#eventIndexes = {
      position: indexOf(POSITION_FIELD),
      unavailable: indexOf(UNAVAILABLE_FIELD),
      source: indexOf(SOURCE_FIELD),
    }
    const binaryIds = new Set<unknown>(tableColumns.notes[TABLE_NOTE_ID]?.unknownKeyIds)
    this.#decoder = {
      decode: (record, part, withEnvelope, bytes) => {
        if (part === 'value') {
          this.#decoded = this.#event !== null ? this.#event.decoded : decoder.decode(record, part, withEnvelope, bytes)
          return this.#decoded
        }
        const id = schemaKeyOf(record.key, NO_HEADERS, part)
        if (binaryIds.has(id)) return null
        const decoded = decoder.decode(record, part, withEnvelope, bytes)
        if (isDecoded(decoded)) this.changes.addKeyType(decoded)
        // Debezium has no binary keys, so their schema has yet to be imported.
        else if (decoded === null && typeof id === 'number' && this.#eventIndexes.position < 0)
          this.unknownKeyIds.add(id)
        return decoded
      },
    }
  }

  beginPartition(topicPartition: TopicPartition): void {
    this.#shaper = new RowShaper(this.#schema, topicPartition, undefined, this.#decoder, this.observer.findings)
  }

  /** Returns the record's row, which is reused for the next record. It throws if the decoder does. */
  shape(view: LogRecord): readonly Cell[] {
    const { offset, timestamp, headers } = view
    const value = this.#readsValues ? view.value : null
    const record = { offset, timestamp, key: this.#readsKeys ? view.key : null, value, headers }
    const shaper = this.#shaper!
    const { row } = shaper
    // An attempt to parse plain text would cost an exception.
    const isWhole = value !== null && this.#fitsWhole(value) && !mayHaveFields(record, value)
    shaper.shape(isWhole ? { ...record, value: null } : record)
    if (timestamp >= 0) row[TIMESTAMP_INDEX] = microsecondsOf(timestamp)
    if (this.#whole !== undefined) row[this.fields.length - 1] = null
    if (value === null) return row
    this.observer.countValue()
    if (isDecoded(this.#decoded)) this.observer.addSchema(this.#decoded)
    if (isWhole) this.#storeWhole(row, value)
    else if (row[REST_INDEX] !== null) this.#examineRest(row, value)
    return row
  }

  /** Like {@link shape}, for an upsert table. It adds to {@link changes}, and returns null if the record has no row. */
  shapeChange(view: LogRecord, envelope: Envelope): readonly Cell[] | null {
    const record = materialize(view)
    this.#event = null
    const event = envelope === 'debezium' ? unwrapEvent(record, this.#decoder) : null
    this.#event = event
    const { rejectedCount, misfitCount } = this.counts
    // A record without a key must not add columns.
    const row = this.shape(record.key === null ? { ...record, value: null } : (event?.record ?? record)) as Cell[]
    if (row[KEY_INDEX] === null && !event?.isTruncation)
      Object.assign(this.counts, { rejectedCount: rejectedCount + 1, misfitCount })
    if (event !== null) {
      row[this.#eventIndexes.source] = event.source?.table || null
      row[this.#eventIndexes.position] = event.position < 0 ? null : event.position
      row[this.#eventIndexes.unavailable] = event.unavailable?.length ? JSON.stringify(event.unavailable) : null
    }
    return this.changes.add(record, row, event) ? row : null
  }

  /** `_rest` is an object with fields, a string with the whole value, or `null` for a decoded tombstone. */
  #examineRest(row: Cell[], value: Buffer): void {
    const rest = row[REST_INDEX] as string
    const decoded = this.#decoded
    if (rest.startsWith('{')) {
      this.counts.misfitCount++
      if (!isDecoded(decoded) || decoded.type.kind === 'json') this.observer.addFields(rest)
    } else if (rest.startsWith('"')) {
      if (decoded === null) this.observer.addNonObject(value)
      if (decoded === null && this.#fitsWhole(value)) this.#storeWhole(row, value)
      else this.counts.rejectedCount++
    }
  }

  #fitsWhole(value: Buffer): boolean {
    return this.#whole !== undefined && (this.#whole.type.kind === 'binary' || fitsTextColumn(value))
  }

  #storeWhole(row: Cell[], value: Buffer): void {
    row[REST_INDEX] = null
    row[this.fields.length - 1] = value
  }
}

/** The cells of a record's row up to `_timestamp`, which need no decoding. */
export function leadingCells(partition: number, { offset, timestamp }: LogRecord): Cell[] {
  return [partition, offset, timestamp < 0 ? null : microsecondsOf(timestamp)]
}

function mayHaveFields({ headers }: LogRecord, value: Buffer): boolean {
  return value[0] === OPEN_BRACE || value[0]! <= SPACE || schemaKeyOf(value, headers, 'value') !== null
}

/** A timestamp beyond 2^53 ms, which only a faulty producer writes, is capped so that it fits 64 bits. */
function microsecondsOf(ms: number): number | bigint {
  return Number.isSafeInteger(ms * 1000) ? ms * 1000 : BigInt(Math.min(ms, Number.MAX_SAFE_INTEGER)) * 1000n
}
