/** Converts records to the rows of a table, and observes the values that its columns do not hold. */
import type { TopicPartition } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { schemaKeyOf } from '@stratalog/registry'
import type { TableField } from '../../replay/columnar/table-type.ts'
import { type DecodeResult, isDecoded, type PartDecoder } from '../../replay/schemas/decoded-part.ts'
import type { Column, OutputSchema } from '../../replay/sinks/columns.ts'
import { type Cell, fitsTextColumn } from '../../replay/sinks/field-cell.ts'
import { type Instant, toEpochUnits } from '../../replay/sinks/instant.ts'
import { materialize } from '../../replay/sinks/record-encoder.ts'
import { RowShaper } from '../../replay/sinks/row-shaper.ts'
import { tableFieldsOf } from './iceberg-types.ts'
import { BUILT_IN_FIELDS, isBuiltIn, type TableColumns } from './table-columns.ts'
import { ValueObserver } from './value-observer.ts'

const TIMESTAMP_INDEX = 2
const REST_INDEX = 5
const OPEN_BRACE = 0x7b
const SPACE = 0x20

export class TableRows {
  /** The columns of a row, in the order of its cells. */
  readonly fields: readonly TableField[]
  readonly observer: ValueObserver = new ValueObserver()
  /** See the fields of these names in `Checkpoint`. */
  readonly counts = { rejectedCount: 0, misfitCount: 0 }
  readonly #schema: OutputSchema
  readonly #decoder: PartDecoder
  /** The last column, if it holds the values that are not objects. */
  readonly #whole: TableField | undefined
  /** The indexes of the columns that the shaper fills with an `Instant`. */
  readonly #instantIndexes: readonly number[]
  #shaper: RowShaper | null = null
  /** The result of decoding the last record's value. */
  #decoded: DecodeResult = null

  constructor({ fields, notes }: TableColumns, decoder: PartDecoder) {
    const all = tableFieldsOf(
      fields.filter((field) => !isBuiltIn(field)),
      notes,
    )
    this.#whole = all.find(({ id }) => notes[id!]?.origin === 'whole')
    const valueFields = all.filter((field) => field !== this.#whole)
    this.fields = [...tableFieldsOf(BUILT_IN_FIELDS, {}), ...valueFields, ...(this.#whole ? [this.#whole] : [])]
    // A declared timestamp also accepts epoch milliseconds, as in a replay.
    const columns = valueFields.map(({ id, name, type, field }): Column => {
      const isInstant = type.kind === 'timestamp' && notes[id!]?.origin === 'declared'
      return isInstant
        ? { name, field, type: 'timestamp', precision: 6 }
        : { name, field, type: 'auto', dataType: type }
    })
    this.#instantIndexes = columns.flatMap(({ type }, index) => (type === 'auto' ? [] : BUILT_IN_FIELDS.length + index))
    this.#schema = { mode: 'json', fields: columns, place: true, rest: true, envelopes: true, omitsNulls: true }
    this.#decoder = {
      decode: (record, part, withEnvelope, bytes) => {
        const decoded = decoder.decode(record, part, withEnvelope, bytes)
        if (part === 'value') this.#decoded = decoded
        return decoded
      },
    }
  }

  beginPartition(topicPartition: TopicPartition): void {
    this.#shaper = new RowShaper(this.#schema, topicPartition, undefined, this.#decoder)
  }

  /** Returns the record's row, which is reused for the next record. It throws if the decoder does. */
  shape(view: LogRecord): readonly Cell[] {
    const record = materialize(view)
    const { value, timestamp } = record
    const shaper = this.#shaper!
    const { row } = shaper
    // An attempt to parse plain text would cost an exception.
    const isWhole = value !== null && this.#fitsWhole(value) && !mayHaveFields(record, value)
    shaper.shape(isWhole ? { ...record, value: null } : record)
    if (timestamp >= 0) row[TIMESTAMP_INDEX] = microsecondsOf(timestamp)
    for (const index of this.#instantIndexes)
      if (row[index] !== null) row[index] = toEpochUnits(row[index] as Instant, 6)
    if (this.#whole !== undefined) row[this.fields.length - 1] = null
    if (value === null) return row
    this.observer.countValue()
    if (isDecoded(this.#decoded)) this.observer.addSchema(this.#decoded)
    if (isWhole) this.#storeWhole(row, value)
    else if (row[REST_INDEX] !== null) this.#examineRest(row, value)
    return row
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

function mayHaveFields({ headers }: LogRecord, value: Buffer): boolean {
  return value[0] === OPEN_BRACE || value[0]! <= SPACE || schemaKeyOf(value, headers, 'value') !== null
}

/** A timestamp beyond 2^53 ms, which only a faulty producer writes, is capped so that it fits 64 bits. */
function microsecondsOf(ms: number): number | bigint {
  return Number.isSafeInteger(ms * 1000) ? ms * 1000 : BigInt(Math.min(ms, Number.MAX_SAFE_INTEGER)) * 1000n
}
