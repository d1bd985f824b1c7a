/**
 * Converts records to rows. Every record becomes a row. Data that fits no column goes to the catch-all column `_rest`,
 * or is reported to the caller.
 */
import { isUtf8 } from 'node:buffer'
import { messageOf, type TopicPartition } from '@stratalog/proto'
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { JsonOutline } from '@stratalog/proto/json-outline'
import type { LogRecord } from '@stratalog/proto/records'
import type { DataObject, DataType, RecordPart, StructType } from '@stratalog/registry'
import type { FindingsCollector } from '../columnar/findings.ts'
import {
  branchOf,
  type DecodedPart,
  type DecodeResult,
  isDecoded,
  isNullEnvelope,
  NO_DECODER,
  type PartDecoder,
  partTextOf,
  rowJsonOf,
  rowTypeOf,
  rowValueOf,
} from '../schemas/decoded-part.ts'
import { type Column, columnsOf, type OutputSchema } from './columns.ts'
import { type Cell, fitsTextColumn, headersCell, textCell } from './field-cell.ts'
import { FieldShaper } from './field-shaper.ts'
import type { TimePrecision } from './instant.ts'
import { MisfitLog } from './misfits.ts'
import { materialize } from './record-encoder.ts'
import { addressesUnion } from './schema-mapping.ts'

/** The reason that is reported if a value overflows the stack. Parsing and writing JSON are recursive. */
const TOO_DEEP_REASON = 'the value is nested too deeply to be parsed'
const RAW_COLUMNS_REASON = 'raw columns were inferred, because too few sampled values have a usable schema or are text'
const OUTLINE = new JsonOutline()

export class RowShaper {
  readonly columns: readonly Column[]
  /** The cells of the last record; reused for the next one. */
  readonly row: Cell[]
  /** Records the values that did not fit their column, or had no column. */
  readonly misfits: MisfitLog
  readonly #schema: OutputSchema
  readonly #partition: number
  readonly #decoder: PartDecoder
  /** Index of the first column that is a field of the value. */
  readonly #firstFieldIndex: number
  readonly #fields: FieldShaper
  /** By union: whether it stays in the field `value`, rather than each branch being a row. */
  readonly #addressedUnions = new WeakMap<DataType, boolean>()

  /** @param precision the precision of timestamp columns that specify none; undefined = keep all digits. */
  constructor(
    schema: OutputSchema,
    topicPartition: TopicPartition,
    precision?: TimePrecision,
    decoder: PartDecoder = NO_DECODER,
    findings?: FindingsCollector,
  ) {
    this.#schema = schema
    this.#partition = topicPartition.partition
    this.#decoder = decoder
    this.misfits = new MisfitLog(topicPartition)
    this.columns = columnsOf(schema).map((column) =>
      column.type === 'timestamp' && precision !== undefined
        ? { ...column, precision: column.precision ?? precision }
        : column,
    )
    this.row = new Array<Cell>(this.columns.length).fill(null)
    this.#firstFieldIndex = this.columns.length - schema.fields.length
    const fieldColumns = this.columns.slice(this.#firstFieldIndex)
    this.#fields = new FieldShaper(fieldColumns, schema, this.row, this.misfits, findings)
  }

  /** Chosen fields that none of the records so far has; a field that is null counts as present. */
  get absentFields(): readonly string[] {
    return [...this.#fields.absentFields]
  }

  /**
   * Fills `row` with the record's cells.
   * @returns null, or a description of the part of the record that fits no column.
   */
  shape(view: LogRecord): string | null {
    const { row } = this
    const { mode, place, envelopes = false, reportsSchemaIds = false } = this.#schema
    const record = materialize(view)
    const decodes = mode !== 'raw' || reportsSchemaIds
    const key = !decodes || !place ? null : this.#decoder.decode(record, 'key', envelopes, record.key)
    const value = !decodes ? null : this.#decoder.decode(record, 'value', envelopes, record.value)
    if (mode === 'json' && !place) return this.#shapeFields(record, value)
    row[0] = this.#partition
    row[1] = record.offset
    row[2] = record.timestamp < 0 ? null : record.timestamp
    row[3] = mode === 'raw' ? this.#bytesOf(record, 'key', key) : this.#textOf(record, 'key', key)
    if (mode === 'json') {
      row[4] = headersCell(record.headers)
      return this.#shapeFields(record, value)
    }
    row[4] = mode === 'raw' ? this.#bytesOf(record, 'value', value) : this.#textOf(record, 'value', value)
    row[5] = headersCell(record.headers)
    return null
  }

  #shapeFields({ value: bytes, offset }: LogRecord, decoded: DecodeResult): string | null {
    if (bytes === null || isNullEnvelope(decoded)) return this.#shapeTombstone()
    if (decoded === 'undecodable') return this.#shapeWithoutFields(bytes, 'the value cannot be decoded')
    if (decoded === null) return this.#shapeJson(bytes, offset)
    const row = this.#isAddressedUnion(decoded.type) ? decoded : branchOf(decoded)
    const struct = rowValueOf(row)
    if (struct === null) return this.#shapeTombstone()
    const reason =
      row.type.kind === 'json'
        ? this.#shapeJson(Buffer.from(rowJsonOf(row, 'plain')), offset)
        : this.#shapeStruct(row, struct, offset)
    this.#fields.shapeRoles(decoded)
    return reason
  }

  #isAddressedUnion(type: DataType): boolean {
    if (type.kind !== 'union') return false
    if (!this.#addressedUnions.has(type)) this.#addressedUnions.set(type, addressesUnion(this.#schema.fields, type))
    return this.#addressedUnions.get(type)!
  }

  #shapeStruct(row: DecodedPart, struct: DataObject, offset: number): string | null {
    const key = row.registered?.key
    const versions = { merged: this.#decoder.versionsOf?.(row), schemaId: typeof key === 'number' ? key : null }
    this.#fields.shapeDecoded(rowTypeOf(row.type) as StructType, struct, offset, versions)
    return this.#storeOverflow()
  }

  #shapeJson(bytes: Buffer, offset: number): string | null {
    if (isUtf8(bytes) && OUTLINE.scan(bytes) && this.#fields.shapeOutline(OUTLINE, offset)) return this.#storeOverflow()
    const object = parseObject(bytes)
    if (typeof object === 'string') return this.#shapeNonObject(bytes, offset, object)
    try {
      this.#fields.shapeJson(object, bytes, offset)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      return this.#shapeNonObject(bytes, offset, TOO_DEEP_REASON)
    }
    return this.#storeOverflow()
  }

  #storeOverflow(): string | null {
    if (this.#schema.rest !== true) return this.#fields.overflowReason
    const { overflow } = this.#fields
    this.row[this.#firstFieldIndex - 1] = overflow.size === 0 ? null : restColumnText(overflow)
    return this.#fields.loss?.() ?? null
  }

  /** A tombstone is not reported, because it has no fields. The text `null` distinguishes it from an empty object. */
  #shapeTombstone(): null {
    this.#clearFields('null')
    return null
  }

  /** @param reason why the value could not be used as an object. */
  #shapeNonObject(bytes: Buffer, offset: number, reason: string): string | null {
    this.misfits.add('no-object', null, offset, () => reason)
    return this.#shapeWithoutFields(bytes, reason)
  }

  #shapeWithoutFields(bytes: Buffer, reason: string): string | null {
    this.#clearFields(JSON.stringify(textCell(bytes).toString()))
    return this.#schema.rest === true ? null : reason
  }

  #clearFields(rest: string): void {
    this.row.fill(null, this.#firstFieldIndex)
    if (this.#schema.rest === true) this.row[this.#firstFieldIndex - 1] = rest
  }

  /** Counts data that could be decoded. The decoder counts the data that could not. */
  #bytesOf(record: LogRecord, part: RecordPart, decoded: DecodeResult): Buffer | null {
    if (isDecoded(decoded)) this.misfits.add('raw-column', part, record.offset, () => RAW_COLUMNS_REASON)
    return record[part]
  }

  #textOf(record: LogRecord, part: RecordPart, decoded: DecodeResult): Buffer | string | null {
    let bytes = part === 'key' ? record.key : record.value
    if (isDecoded(decoded)) {
      const text = partTextOf(decoded, part === 'key' ? 'plain' : 'exact')
      bytes = text === null ? null : Buffer.from(text)
    }
    if (bytes === null) return null
    const cell = textCell(bytes)
    if (cell !== bytes && !fitsTextColumn(bytes))
      this.misfits.add('not-utf8', part, record.offset, () => 'it is written in base64')
    return cell
  }
}

export function restColumnText(rest: ReadonlyMap<string, readonly string[]>): string {
  const members = [...rest].flatMap(([name, texts]) => texts.map((text) => `${JSON.stringify(name)}:${text}`))
  return `{${members.join(',')}}`
}

/** Parses a value as a JSON object. If that fails, returns the reason as a string. */
function parseObject(value: Buffer): Readonly<Record<string, unknown>> | string {
  if (!isUtf8(value)) return 'the value is not UTF-8'
  try {
    const parsed = parseVerbatim(value.toString('utf8'))
    return isJsonObject(parsed) ? parsed : 'the value is JSON, but not an object'
  } catch (error) {
    if (error instanceof RangeError) return TOO_DEEP_REASON
    return `the value is not JSON: ${messageOf(error)}`
  }
}
