/**
 * Converts records to rows. Every record becomes a row. Data that fits no column goes to the catch-all column `_rest`,
 * or is reported to the caller.
 *
 * The JSON fields that become columns are either *chosen* by the user or *inferred* from a sample of the records.
 */
import { isUtf8 } from 'node:buffer'
import { type JsonMember, messageOf, type TopicPartition } from '@stratalog/proto'
import { isJsonObject, ownField, parseVerbatim } from '@stratalog/proto/exact-json'
import type { LogRecord } from '@stratalog/proto/records'
import { type Column, columnsOf, type OutputSchema } from './columns.ts'
import { duplicateMembers } from './duplicate-members.ts'
import { type Cell, describeMismatch, fieldCell, fitsTextColumn, headersCell, textCell } from './field-cell.ts'
import { fieldReader } from './field-path.ts'
import { fitsNanoseconds, fractionDigitCountOf, type Instant, type TimePrecision, truncateInstant } from './instant.ts'
import { MisfitLog } from './misfits.ts'

/** The JSON texts of the fields that did not fully fit a column, by name. A duplicated field has several texts. */
type OverflowFields = Map<string, readonly string[]>

type JsonObject = Readonly<Record<string, unknown>>

/** The reason that is reported if a value overflows the stack. Parsing and writing JSON are recursive. */
const TOO_DEEP_REASON = 'the value is nested too deeply to be parsed'

export class RowShaper {
  readonly columns: readonly Column[]
  /** The cells of the last record; reused for the next one. */
  readonly row: Cell[]
  /** Records the values that did not fit their column, or had no column. */
  readonly misfits: MisfitLog
  readonly #schema: OutputSchema
  readonly #partition: number
  /** Index of the first column that is a field of the JSON value. */
  readonly #firstFieldIndex: number
  readonly #fieldNames: ReadonlySet<string>
  /** One reader per field. Only chosen fields can be paths; inferred fields are always top-level keys. */
  readonly #readers: readonly ((object: JsonObject) => unknown)[]
  /** Chosen fields that no record has had so far. */
  readonly #absentFields: Set<string>
  /** Fields of the last record without a column; the map is reused for the next record. */
  readonly #overflow: OverflowFields = new Map()

  /** @param precision the precision of timestamp columns that specify none; undefined = keep all digits. */
  constructor(schema: OutputSchema, topicPartition: TopicPartition, precision?: TimePrecision) {
    this.#schema = schema
    this.#partition = topicPartition.partition
    this.misfits = new MisfitLog(topicPartition)
    this.columns = columnsOf(schema).map((column) =>
      column.type === 'timestamp' && precision !== undefined
        ? { ...column, precision: column.precision ?? precision }
        : column,
    )
    this.row = new Array<Cell>(this.columns.length).fill(null)
    this.#firstFieldIndex = this.columns.length - schema.fields.length
    const names = schema.fields.map(({ name, field = name }) => field)
    this.#fieldNames = new Set(names)
    this.#readers = names.map((name) =>
      schema.chosen === true ? fieldReader(name) : (object) => ownField(object, name),
    )
    this.#absentFields = new Set(schema.chosen === true ? names : [])
  }

  /** Chosen fields that none of the records so far has; a field that is null counts as present. */
  get absentFields(): readonly string[] {
    return [...this.#absentFields]
  }

  /**
   * Fills `row` with the record's cells.
   * @returns null, or a description of the part of the record that fits no column.
   */
  shape(record: LogRecord): string | null {
    return this.#schema.mode === 'json' ? this.#shapeJson(record) : this.#shapeBytes(record)
  }

  #shapeBytes(record: LogRecord): null {
    const { row } = this
    const { key, value, offset } = record
    const isText = this.#schema.mode === 'text'
    row[0] = this.#partition
    row[1] = offset
    row[2] = record.timestamp < 0 ? null : record.timestamp
    row[3] = isText ? this.#textOf('key', key, offset) : key
    row[4] = isText ? this.#textOf('value', value, offset) : value
    row[5] = headersCell(record.headers)
    return null
  }

  #shapeJson(record: LogRecord): string | null {
    const { row } = this
    const { offset } = record
    const hasRestColumn = this.#schema.rest === true
    // With `place`, rows begin with the partition, offset, timestamp, key and headers.
    if (this.#schema.place) {
      row[0] = this.#partition
      row[1] = offset
      row[2] = record.timestamp < 0 ? null : record.timestamp
      row[3] = this.#textOf('key', record.key, offset)
      row[4] = headersCell(record.headers)
    }
    const object = parseObject(record.value)
    if (typeof object === 'string') return this.#shapeNonObject(record, object)
    let overflow: OverflowFields
    try {
      overflow = this.#shapeFields(object, record)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      return this.#shapeNonObject(record, TOO_DEEP_REASON)
    }
    if (hasRestColumn) row[this.#firstFieldIndex - 1] = overflow.size === 0 ? null : restColumnText(overflow)
    return hasRestColumn || overflow.size === 0 ? null : this.#rejectReasonOf(overflow, object)
  }

  /**
   * Fills the row for a record whose value is not a JSON object.
   * @param reason why the value could not be used as an object.
   */
  #shapeNonObject({ value, offset }: LogRecord, reason: string): string | null {
    const { row } = this
    const hasRestColumn = this.#schema.rest === true
    row.fill(null, this.#firstFieldIndex)
    // A tombstone is not reported, because it has no fields. The text `null` distinguishes it from an empty object.
    if (value === null) {
      if (hasRestColumn) row[this.#firstFieldIndex - 1] = 'null'
      return null
    }
    this.misfits.add('no-object', null, offset, () => reason)
    if (hasRestColumn) row[this.#firstFieldIndex - 1] = JSON.stringify(textCell(value).toString())
    return hasRestColumn ? null : reason
  }

  #shapeFields(object: JsonObject, { value: bytes, offset }: LogRecord): OverflowFields {
    const { columns, row } = this
    const overflow = this.#overflow
    overflow.clear()
    let presentCount = 0
    for (let index = this.#firstFieldIndex; index < columns.length; index++) {
      const column = columns[index]!
      const name = column.field ?? column.name
      const value = this.#readers[index - this.#firstFieldIndex]!(object)
      if (value !== undefined) {
        presentCount++
        if (this.#absentFields.size > 0) this.#absentFields.delete(name)
      }
      const fullPrecisionCell = fieldCell(column.type, value)
      const cell = withPrecision(column, fullPrecisionCell)
      row[index] = cell ?? null
      if (cell !== undefined && cell === fullPrecisionCell) continue
      this.misfits.add(cell === undefined ? 'type' : 'precision', name, offset, () => describeMismatch(column, value))
      overflow.set(name, [JSON.stringify(value)])
    }
    const names = this.#schema.chosen === true ? [] : Object.keys(object)
    if (names.length !== presentCount) {
      for (const name of names) {
        if (this.#fieldNames.has(name)) continue
        this.misfits.add(
          'no-column',
          name,
          offset,
          () => 'it was not in the sample from which the columns were inferred',
        )
        overflow.set(name, [JSON.stringify(object[name])])
      }
    }
    this.#addRepeated(overflow, duplicateMembers(bytes!, object) ?? [], offset)
    return overflow
  }

  #addRepeated(overflow: OverflowFields, members: readonly JsonMember[], offset: number): void {
    const wanted = this.#schema.chosen === true ? members.filter(({ name }) => this.#isChosen(name)) : members
    for (const name of new Set(wanted.map((member) => member.name))) {
      this.misfits.add('repeated', name, offset, () => 'the column holds the last value')
      const texts = wanted.filter((member) => member.name === name).map(({ text }) => text)
      overflow.set(name, texts)
    }
  }

  /** Whether a top-level key is a chosen field, or begins the path of one. */
  #isChosen(name: string): boolean {
    return this.#fieldNames.has(name) || [...this.#fieldNames].some((field) => field.startsWith(`${name}.`))
  }

  /** Describes the first field that no column holds in full. */
  #rejectReasonOf(overflow: OverflowFields, object: JsonObject): string {
    const [name = ''] = overflow.keys()
    const repeatedReason = `field ${name}, or a name inside it, occurs more than once`
    const index = this.#schema.fields.findIndex((each) => (each.field ?? each.name) === name)
    if (index < 0) return this.#schema.chosen === true ? repeatedReason : `field ${name} is not in the schema`
    const column = this.columns[this.#firstFieldIndex + index]!
    const value = this.#readers[index]!(object)
    const fullPrecisionCell = fieldCell(column.type, value)
    return fullPrecisionCell !== undefined && withPrecision(column, fullPrecisionCell) === fullPrecisionCell
      ? repeatedReason
      : `field ${name} is ${describeMismatch(column, value)}`
  }

  #textOf(field: 'key' | 'value', bytes: Buffer | null, offset: number): Buffer | string | null {
    if (bytes === null) return null
    const cell = textCell(bytes)
    if (cell !== bytes && !fitsTextColumn(bytes))
      this.misfits.add('not-utf8', field, offset, () => 'it is written in base64')
    return cell
  }
}

/**
 * Applies a timestamp column's precision. Returns the cell unchanged if it fits, a truncated time if it has too many
 * digits, or undefined if it is outside the column's range.
 */
function withPrecision({ precision }: Column, cell: Cell | undefined): Cell | undefined {
  if (precision === undefined || cell === null || cell === undefined) return cell
  const instant = cell as Instant
  if (precision === 9 && !fitsNanoseconds(instant)) return undefined
  return fractionDigitCountOf(instant) <= precision ? instant : truncateInstant(instant, precision)
}

function restColumnText(rest: OverflowFields): string {
  const members = [...rest].flatMap(([name, texts]) => texts.map((text) => `${JSON.stringify(name)}:${text}`))
  return `{${members.join(',')}}`
}

/** Parses a value as a JSON object. If that fails, returns the reason as a string. */
function parseObject(value: Buffer | null): JsonObject | string {
  if (value === null) return 'the value is null (a tombstone)'
  if (!isUtf8(value)) return 'the value is not UTF-8'
  try {
    const parsed = parseVerbatim(value.toString('utf8'))
    return isJsonObject(parsed) ? parsed : 'the value is JSON, but not an object'
  } catch (error) {
    if (error instanceof RangeError) return TOO_DEEP_REASON
    return `the value is not JSON: ${messageOf(error)}`
  }
}
