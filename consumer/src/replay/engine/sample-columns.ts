/** Determines the column mode, and the columns for fields, from a sample of the records and from their schemas. */
import { isUtf8 } from 'node:buffer'
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { JsonOutline } from '@stratalog/proto/json-outline'
import type { LogRecord } from '@stratalog/proto/records'
import { containsType, type DataType, type PayloadCodec, type SchemaKey, subjectOf } from '@stratalog/registry'
import { ConversionReport, type Convert } from '../columnar/conversion.ts'
import { valueConverter } from '../columnar/convert-value.ts'
import { tableTypeOf, withLimitedLeaves, withUniqueNames, withVersionOrder } from '../columnar/derive-type.ts'
import { withFindings } from '../columnar/findings.ts'
import { type ConflictPolicy, mergeTypes } from '../columnar/merge-types.ts'
import {
  DECIMAL_PRECISION_MAX,
  ROLE_FIELDS,
  type TableField,
  type TableStruct,
  type TableType,
  takesIntegers,
} from '../columnar/table-type.ts'
import { idsSpannedBy, inVersionOrder, type VersionOrders } from '../columnar/version-order.ts'
import { chosenPath } from '../schemas/data-path.ts'
import {
  addressesEnvelope,
  branchOf,
  type DecodedPart,
  isDecoded,
  rowJsonOf,
  rowTypeOf,
  rowValueOf,
} from '../schemas/decoded-part.ts'
import type { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { mergeRows, NO_COLUMNS, rowColumnsOf, rowTypesOf, schemaIdOf, turnsIntoText } from '../schemas/row-types.ts'
import type { SchemaLoader } from '../schemas/schema-loader.ts'
import { loadVersions } from '../schemas/version-types.ts'
import type { Column, ColumnsMode } from '../sinks/columns.ts'
import { fieldCell, fitsTextColumn, isPrintableText } from '../sinks/field-cell.ts'
import { fieldReader } from '../sinks/field-path.ts'
import { fitsNanoseconds, fractionDigitCountOf, type Instant } from '../sinks/instant.ts'
import { INFERRED_FIELDS_MAX, SchemaInference } from '../sinks/schema-inference.ts'
import { type SampleSource, type SampleVisitor, sampleEnds, sampleRecords } from './record-sample.ts'

/**
 * The kinds of sampled values:
 * - `typed` has a schema that determines its fields;
 * - `untyped` is JSON whose schema does not;
 * - `undecodable` does not match its schema;
 * - `plain` has no known schema.
 */
type SampledKind = 'typed' | 'untyped' | 'undecodable' | 'plain'

interface SampledSchema {
  readonly key: SchemaKey | undefined
  readonly policy: ConflictPolicy
  /** Whether it has decimals whose digits only the values show. */
  readonly hasOpenDecimals: boolean
}

/** Bounds the memory and time for a topic in which many records have a schema of their own. */
const TYPE_COUNT_MAX = 1000
const OUTLINE = new JsonOutline()

/**
 * Collects the schemas of sampled values, and derives column types from them. Because a sample can miss a rare version,
 * the other versions of the schemas' subjects are added. Those add fields and widen types, but never turn a column into
 * text, as no record may use them. Only those between two sampled versions rename a column.
 */
class SampledTypes {
  /** Whether a sampled value was a Kafka Connect envelope. */
  hasEnvelopes = false
  readonly #decoder: ReplayDecoder
  readonly #withEnvelopes: boolean
  readonly #schemas = new Map<DataType, SampledSchema>()
  readonly #codecs = new Set<PayloadCodec>()
  readonly #keysByTopic = new Map<string, Set<SchemaKey>>()
  readonly #report = new ConversionReport()
  readonly #converters = new WeakMap<DataType, Convert>()
  #orders: VersionOrders = []

  constructor(decoder: ReplayDecoder, withEnvelopes: boolean) {
    this.#decoder = decoder
    this.#withEnvelopes = withEnvelopes
  }

  get isEmpty(): boolean {
    return this.#codecs.size === 0 && !this.hasEnvelopes
  }

  add(record: LogRecord, topic: string): SampledKind {
    let registered = this.#decoder.valueTypeOf(record)
    const known = registered && this.#codecs.has(registered.codec) && this.#schemas.get(typeOf(registered.codec))
    // One value that decodes proves that the schema id is not a coincidence.
    if (!known || known.hasOpenDecimals) {
      const decoded = this.#decoder.decode(record, 'value', this.#withEnvelopes)
      if (!isDecoded(decoded)) return decoded ?? 'plain'
      registered = decoded.registered
      const type = registered === null ? decoded.type : typeOf(registered.codec)
      this.#addType(type, registered?.key, 'text')
      if (this.#schemas.get(type)?.hasOpenDecimals) this.#measureDecimals(decoded, type)
      this.hasEnvelopes ||= registered === null
      if (registered === null) return type.kind === 'json' ? 'untyped' : 'typed'
      this.#codecs.add(registered.codec)
    }
    const { key, codec } = registered!
    this.#keysByTopic.set(topic, (this.#keysByTopic.get(topic) ?? new Set()).add(key))
    return typeOf(codec).kind === 'json' ? 'untyped' : 'typed'
  }

  /** Adds the other versions of the sampled schemas. Errors: those of the registry. */
  async addVersions(loader: SchemaLoader): Promise<void> {
    const names = new Set(Array.from(this.#codecs, ({ name }) => name))
    for (const [topic, keys] of this.#keysByTopic) {
      const orders = await loader.versionOrders(subjectOf(topic, 'value'), keys)
      this.#orders = [...this.#orders, ...orders]
      const spanned = idsSpannedBy(
        [...keys].flatMap((key) => schemaIdOf(key) ?? []),
        orders,
      )
      const sampled = this.#merged()
      // Of two conflicting versions, the later one is more likely to be in use.
      for (const { id, codec } of (await loadVersions(loader, orders.flat(), names)).toReversed()) {
        const isBetween = spanned.includes(id) && !turnsIntoText(sampled, rowColumnsOf(typeOf(codec), id))
        this.#addType(typeOf(codec), id, isBetween ? 'text' : 'keep-first')
      }
    }
  }

  /** Adds the versions of the topics' value subjects, for topics without records. Errors: those of the registry. */
  async addRegistered(loader: SchemaLoader, topics: readonly { readonly topic: string }[]): Promise<void> {
    for (const { topic } of topics) this.#keysByTopic.set(topic, new Set())
    await this.addVersions(loader)
  }

  /** The fields of all schemas, and those that name a record's type and schema. */
  fields(): readonly TableField[] {
    return this.#merged().fields.map((field) => ({ ...field, type: this.#completed(field.type, field.name) }))
  }

  /** The type of a chosen field; null if no schema determines it. */
  typeOf(name: string): TableType | null {
    let merged: TableType | null = null
    for (const [type, { key, policy }] of this.#inOrder()) {
      for (const rowType of type.kind === 'json' ? [] : new Set([rowTypeOf(type), ...rowTypesOf(type)])) {
        const selected = chosenPath(rowType, name)
        if (selected === null) continue
        const derived = withVersionOrder(tableTypeOf(selected.type, schemaIdOf(key)), this.#orders)
        merged = merged === null ? derived : withLimitedLeaves(mergeTypes(merged, derived, policy, true))
      }
    }
    return merged === null ? null : this.#completed(merged, name)
  }

  #completed(type: TableType, path: string): TableType {
    return withUniqueNames(withFindings(type, `.${path}`, this.#report.findings.take(), false))
  }

  #merged(): TableStruct {
    return this.#inOrder().reduce((columns, [type, { key, policy }]) => {
      const rows = rowColumnsOf(type, key).map((row) => withVersionOrder(row, this.#orders))
      return withLimitedLeaves(mergeRows(columns, rows, policy)) as TableStruct
    }, NO_COLUMNS)
  }

  /** The sampled schemas and those between them come first, in the order of their versions. */
  #inOrder(): [DataType, SampledSchema][] {
    const rankOf = ({ key, policy }: SampledSchema): number =>
      policy === 'text' ? (schemaIdOf(key) ?? 0) : Number.MAX_SAFE_INTEGER
    const ranked = Array.from(this.#schemas, (entry) => ({ id: rankOf(entry[1]), entry }))
    return inVersionOrder(ranked, this.#orders).map(({ entry }) => entry)
  }

  #addType(type: DataType, key: SchemaKey | undefined, policy: ConflictPolicy): void {
    if (this.#schemas.size >= TYPE_COUNT_MAX || this.#schemas.has(type)) return
    const isOpen = (each: DataType): boolean =>
      each.kind === 'number' || (each.kind === 'decimal' && each.precision > DECIMAL_PRECISION_MAX)
    this.#schemas.set(type, { key, policy, hasOpenDecimals: containsType(type, isOpen) })
  }

  #measureDecimals(decoded: DecodedPart, declaredType: DataType): void {
    const row = branchOf(decoded)
    const isJson = row.type.kind === 'json'
    const rowType = rowTypeOf(isJson ? declaredType : row.type)
    if (!this.#converters.has(rowType)) {
      this.#converters.set(rowType, valueConverter(isJson ? row.type : rowType, tableTypeOf(rowType), ''))
    }
    const value = isJson ? rowJsonOf(row, 'plain') : rowValueOf(row)
    this.#report.beginRow(null)
    if (value !== null) this.#converters.get(rowType)!(value as never, this.#report)
  }
}

interface SampledTimes {
  readonly readField: ReturnType<typeof fieldReader>
  /** The largest number of fractional second digits in the sample; at least 3. */
  digitCount: number
  /** Whether all sampled times are within the range of a nanosecond column. */
  fitsNanoseconds: boolean
}

/** Infers the precision of Parquet and Arrow timestamp columns from sample records, so that no digits are lost. */
export class TimePrecisionInference {
  readonly #columns: readonly Column[]
  /** The sampled times of each timestamp column that has no explicit precision. */
  readonly #sampled = new Map<Column, SampledTimes>()

  constructor(columns: readonly Column[]) {
    this.#columns = columns
    for (const column of columns) {
      if (column.type !== 'timestamp' || column.precision !== undefined) continue
      this.#sampled.set(column, {
        readField: fieldReader(column.field ?? column.name),
        digitCount: 3,
        fitsNanoseconds: true,
      })
    }
  }

  get needsSample(): boolean {
    return this.#sampled.size > 0
  }

  /** @param value a sampled record value as parsed JSON, or undefined if the value is not JSON. */
  add(value: unknown): void {
    if (!isJsonObject(value)) return
    for (const [{ unit }, times] of this.#sampled) {
      const instant = fieldCell('timestamp', times.readField(value), unit) as Instant | null | undefined
      if (instant === null || instant === undefined) continue
      times.digitCount = Math.max(times.digitCount, fractionDigitCountOf(instant))
      times.fitsNanoseconds &&= fitsNanoseconds(instant)
    }
  }

  /** Returns the columns with the inferred precisions. Columns for which milliseconds suffice are unchanged. */
  columns(): Column[] {
    return this.#columns.map((column) => {
      const times = this.#sampled.get(column)
      if (times === undefined || times.digitCount === 3) return column
      return { ...column, precision: times.digitCount > 6 && times.fitsNanoseconds ? 9 : 6 }
    })
  }
}

/** At least this many of every ten sampled values must be of one kind, such as JSON, to choose the column mode. */
const MAJORITY_TENTHS = 9
/** The same for values with a schema, which the other modes would leave without columns. */
const SCHEMA_TENTHS = 1

export interface ColumnSampling extends SampleSource {
  readonly loader: SchemaLoader
  /** Whether the format has typed columns. In the others, a field with a schema is a `string` column. */
  readonly isColumnar: boolean
  /** Whether later runs will use the same columns. */
  readonly isAppend?: boolean | undefined
}

export interface SampledColumns {
  readonly mode: ColumnsMode
  readonly fields: readonly Column[]
  readonly envelopes: boolean
}

/**
 * Infers the columns. With the mode `json`, Kafka Connect envelopes are ordinary JSON objects.
 * @param declared columns that replace or follow the inferred ones.
 */
export async function inferColumns(
  sampling: ColumnSampling,
  mode: 'auto' | 'json',
  declared: readonly Column[] = [],
): Promise<SampledColumns> {
  const { decoder, isColumnar } = sampling
  const types = decoder === null ? null : new SampledTypes(decoder, mode === 'auto')
  const inference = new SchemaInference()
  const counts = { all: 0, schema: 0, typed: 0, text: 0, printable: 0 }
  const sampled = await sampleRecords(sampling, (record, value, topic) => {
    const kind = types?.add(record, topic) ?? 'plain'
    counts.all++
    if (kind === 'typed') counts.typed++
    const json = kind === 'plain' || kind === 'untyped' ? fieldsJsonOf(sampling, record, value, false, true) : undefined
    inference.add(json)
    const hasSchema = kind === 'typed' || kind === 'untyped'
    if (hasSchema) counts.schema++
    else if (!fitsTextColumn(value)) return
    counts.text++
    if (hasSchema || json !== undefined || isPrintableText(value)) counts.printable++
  })
  if (sampled === null) await types?.addRegistered(sampling.loader, sampling.manifest.topics)
  const hasShare = (count: number, tenths: number): boolean => count > 0 && count * 10 >= counts.all * tenths
  const hasFields =
    hasShare(inference.objectCount + counts.typed, MAJORITY_TENTHS) ||
    hasShare(counts.schema, SCHEMA_TENTHS) ||
    (sampled === null && types !== null && types.fields().some(({ role }) => role === undefined))
  if (mode === 'auto' && !hasFields && declared.length === 0) {
    // Short binary values are often valid UTF-8 by chance. Values with control characters therefore count as text only
    // if every value is text.
    const isText = counts.text === counts.all || hasShare(counts.printable, MAJORITY_TENTHS)
    return { mode: isText ? 'text' : 'raw', fields: [], envelopes: false }
  }
  if (types !== null && sampled !== null) await completeTypes(sampled, types)
  const all = (types?.fields() ?? []).map((field) => columnOf(field, isColumnar))
  const typed = all.filter(({ role }) => role === undefined)
  const declaredByName = new Map(declared.map((column) => [column.name, { ...column, isInferred: false }]))
  const typedNames = new Set(typed.map(({ name }) => name))
  const plain = inference.fields().filter(({ name }) => !typedNames.has(name))
  const inferred = [
    ...typed,
    ...plain.map((field) => declaredByName.get(field.name) ?? inference.columnOf(field, sampling)),
  ]
  const fields = [...new Map([...inferred.map((column) => [column.name, column] as const), ...declaredByName]).values()]
  const roles = all.filter(({ role }) => role !== undefined)
  return {
    mode: 'json',
    fields: [...fields.slice(0, INFERRED_FIELDS_MAX), ...roles],
    envelopes: types?.hasEnvelopes ?? false,
  }
}

/** In a text format, bytes are base64 unless other versions have a string in their place. */
function columnOf({ name, type, role, history }: TableField, isColumnar: boolean): Column {
  const isTyped = isColumnar || (type.kind === 'string' && (type.hasBytes ?? type.renamedSymbols) !== undefined)
  if (isTyped) return { name, role, history, type: 'auto', dataType: type }
  return { name, role, history, type: 'string', ...(takesIntegers(type) && { timeType: type }) }
}

/** Completes the chosen fields with the types of their schemas, and with the precision of their times. */
export async function completeColumns(sampling: ColumnSampling, chosen: readonly Column[]): Promise<SampledColumns> {
  const { decoder, isColumnar } = sampling
  const envelopes = decoder !== null && !chosen.some(({ name, field = name }) => addressesEnvelope(field.split('.')))
  const untyped = isColumnar ? chosen.filter(({ type }) => type === 'auto') : []
  const types = decoder !== null && untyped.length > 0 ? new SampledTypes(decoder, envelopes) : null
  const readers = untyped.map(({ name, field = name }) => [field, fieldReader(field)] as const)
  const inference = new SchemaInference()
  const times = new TimePrecisionInference(chosen)
  const visit: SampleVisitor = (record, value, topic) => {
    const isTyped = types?.add(record, topic) === 'typed'
    const json = isTyped && !times.needsSample ? undefined : fieldsJsonOf(sampling, record, value, envelopes)
    times.add(json)
    if (!isTyped && isJsonObject(json))
      inference.add(Object.fromEntries(readers.map(([name, read]) => [name, read(json) ?? null])))
  }
  const needsSample = untyped.length > 0 || (isColumnar && times.needsSample)
  const sampled = needsSample ? await sampleRecords(sampling, visit) : null
  if (sampled === null) await types?.addRegistered(sampling.loader, sampling.manifest.topics)
  else if (types !== null) await completeTypes(unfiltered(sampled), types)
  const fields = times.columns().map((column): Column => {
    if (column.type !== 'auto') return column
    const name = column.field ?? column.name
    const schemaId = ROLE_FIELDS['schema-id']
    const dataType = types?.typeOf(name) ?? (types !== null && name === schemaId.name ? schemaId.type : null)
    if (dataType !== null) return dataType.kind === 'json' ? { ...column, type: 'string' } : { ...column, dataType }
    const field = inference.fields().find((each) => each.name === name)
    if (field === undefined) return { ...column, type: 'string' }
    return { ...inference.columnOf(field, sampling), name: column.name, field: column.field, isInferred: true }
  })
  return { mode: 'json', fields, envelopes }
}

/** A filter that few records pass would make a sample read the whole range. */
function unfiltered(sampling: ColumnSampling): ColumnSampling {
  return { ...sampling, readOptions: { ...sampling.readOptions, filter: undefined } }
}

/** Adds the schemas that the start of the splits may lack. */
async function completeTypes(sampling: ColumnSampling, types: SampledTypes): Promise<void> {
  if (types.isEmpty) return
  await sampleEnds(sampling, (record, _, topic) => void types.add(record, topic))
  await types.addVersions(sampling.loader)
}

/**
 * Returns a value's fields as parsed JSON; undefined if it is neither decodable nor JSON.
 * @param isShallow whether an object may be returned as its outline, which is valid until the next call.
 */
function fieldsJsonOf(
  { decoder }: SampleSource,
  record: LogRecord,
  value: Buffer,
  withEnvelope: boolean,
  isShallow = false,
): unknown {
  const decoded = decoder?.decode(record, 'value', withEnvelope) ?? null
  if (isDecoded(decoded)) return parseVerbatim(rowJsonOf(branchOf(decoded), 'plain'))
  if (!isUtf8(value) || !OUTLINE.scan(value)) return undefined
  if (isShallow && OUTLINE.isPlainObject) return OUTLINE
  try {
    return parseVerbatim(value.toString('utf8'))
  } catch {
    return undefined
  }
}

function typeOf({ type, declaredType }: PayloadCodec): DataType {
  return declaredType ?? type
}
