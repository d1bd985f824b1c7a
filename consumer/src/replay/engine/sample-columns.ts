/** Determines the column mode, and the columns for fields, from a sample of the records and from their schemas. */
import { isUtf8 } from 'node:buffer'
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import type { LogRecord } from '@stratalog/proto/records'
import { ROLE_FIELDS, type TableField, takesIntegers } from '../columnar/table-type.ts'
import { addressesEnvelope, branchOf, isDecoded, rowJsonOf } from '../schemas/decoded-part.ts'
import type { SchemaLoader } from '../schemas/schema-loader.ts'
import type { Column, ColumnsMode } from '../sinks/columns.ts'
import { fieldCell, fitsTextColumn, isPrintableText } from '../sinks/field-cell.ts'
import { fieldReader } from '../sinks/field-path.ts'
import { fitsNanoseconds, fractionDigitCountOf, type Instant } from '../sinks/instant.ts'
import { INFERRED_FIELDS_MAX, SchemaInference } from '../sinks/schema-inference.ts'
import { type SampleSource, type SampleVisitor, sampleEnds, sampleRecords } from './record-sample.ts'
import { SampledTypes } from './sampled-types.ts'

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
/** The size of a sample that only has to find schemas. */
const SCHEMA_SAMPLE_RECORD_COUNT = 4096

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

/** Infers the columns. With the mode `json`, Kafka Connect envelopes are ordinary JSON objects. */
export async function inferColumns(sampling: ColumnSampling, mode: 'auto' | 'json'): Promise<SampledColumns> {
  const { decoder, isColumnar } = sampling
  const types = decoder === null ? null : new SampledTypes(decoder, mode === 'auto')
  const inference = new SchemaInference()
  const counts = { all: 0, schema: 0, typed: 0, text: 0, printable: 0 }
  const sampled = await sampleRecords(sampling, (record, value, topic) => {
    const kind = types?.add(record, topic) ?? 'plain'
    counts.all++
    if (kind === 'typed') counts.typed++
    const json = kind === 'plain' || kind === 'untyped' ? fieldsJsonOf(sampling, record, value, false) : undefined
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
  if (mode === 'auto' && !hasFields) {
    // Short binary values are often valid UTF-8 by chance. Values with control characters therefore count as text only
    // if every value is text.
    const isText = counts.text === counts.all || hasShare(counts.printable, MAJORITY_TENTHS)
    return { mode: isText ? 'text' : 'raw', fields: [], envelopes: false }
  }
  if (types !== null && sampled !== null) await completeTypes(sampled, types)
  const all = (types?.fields() ?? []).map((field) => columnOf(field, isColumnar))
  const typed = all.filter(({ role }) => role === undefined)
  const typedNames = new Set(typed.map(({ name }) => name))
  const fields = [
    ...typed,
    ...inference
      .fields({ expectsMore: sampling.isAppend, isTyped: isColumnar })
      .filter(({ name }) => !typedNames.has(name)),
  ]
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
  const needsTypes = isColumnar && decoder !== null && chosen.some(({ type }) => type === 'auto')
  const types = needsTypes ? new SampledTypes(decoder, envelopes) : null
  const addType: SampleVisitor = (record, _, topic) => void types?.add(record, topic)
  const times = new TimePrecisionInference(chosen)
  let sampled: ColumnSampling | null = null
  if (isColumnar && times.needsSample) {
    sampled = await sampleRecords(sampling, (record, value, topic) => {
      addType(record, value, topic)
      times.add(fieldsJsonOf(sampling, record, value, envelopes))
    })
  } else if (types !== null) sampled = await sampleRecords(unfiltered(sampling), addType, SCHEMA_SAMPLE_RECORD_COUNT)
  if (sampled === null) await types?.addRegistered(sampling.loader, sampling.manifest.topics)
  else if (types !== null) await completeTypes(unfiltered(sampled), types)
  const fields = times.columns().map((column): Column => {
    if (column.type !== 'auto') return column
    const name = column.field ?? column.name
    const schemaId = ROLE_FIELDS['schema-id']
    const dataType = types?.typeOf(name) ?? (types !== null && name === schemaId.name ? schemaId.type : null)
    return dataType === null || dataType.kind === 'json' ? { ...column, type: 'string' } : { ...column, dataType }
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

/** Returns a value's fields as parsed JSON; undefined if it is neither decodable nor JSON. */
function fieldsJsonOf({ decoder }: SampleSource, record: LogRecord, value: Buffer, withEnvelope: boolean): unknown {
  const decoded = decoder?.decode(record, 'value', withEnvelope) ?? null
  if (isDecoded(decoded)) return parseVerbatim(rowJsonOf(branchOf(decoded), 'plain'))
  if (!isUtf8(value)) return undefined
  try {
    return parseVerbatim(value.toString('utf8'))
  } catch {
    return undefined
  }
}
