/**
 * The columns of CSV and columnar files: names, types, and which fields of a record they hold.
 *
 * A schema is plain JSON, because it is stored in the checkpoint and sent to worker threads. It is fixed before a
 * replay writes its first file, so that all files have the same columns.
 */
import { StratalogError, splitFieldList } from '@stratalog/proto'
import { TIME_UNITS, type TimeUnit } from '@stratalog/proto/field-types'
import { claimName } from '../columnar/derive-type.ts'
import type { FieldHistory, FieldRole, TableType } from '../columnar/table-type.ts'
import type { COLUMNS_MODES } from '../option-values.ts'
import type { TimePrecision } from './instant.ts'

/**
 * The type of a column.
 * `string` holds any value: text unchanged, anything else as JSON text. `json` holds the JSON text of any value.
 * `timestamp` holds RFC 3339 times, and numbers since 1970 in its `unit`. `int64` is exact.
 * `auto` is the type that the records' schemas give the field, or else the one inferred from its values.
 */
export type ColumnType = 'auto' | 'boolean' | 'int32' | 'int64' | 'double' | 'string' | 'json' | 'binary' | 'timestamp'

/** A column of the output. Every column is nullable. */
export interface Column {
  readonly name: string
  readonly type: ColumnType
  /** The field of the JSON value that it holds, or a path such as `user.city`; default: the name of the column. */
  readonly field?: string | undefined
  /**
   * The fractional digits of a `timestamp` column. By default, CSV and NDJSON keep all digits, and Parquet and Arrow
   * keep as many as the sampled records need. Times with more digits are truncated and reported.
   */
  readonly precision?: TimePrecision | undefined
  /**
   * The unit of the numbers in a `timestamp` column. Without it, they are milliseconds, and one that would be a time
   * close to 1970 or beyond the year 9999 does not fit.
   */
  readonly unit?: TimeUnit | undefined
  /** Set by the replay for a chosen field whose type it has inferred, and to false for one that is declared beside `*`. */
  readonly isInferred?: boolean | undefined
  /** Set by the replay for a `string` column whose sampled values would also fit another type. */
  readonly isUndecided?: true | undefined
  /** Set by the replay for a column that describes the record's schema. */
  readonly role?: FieldRole | undefined
  /** Set by the replay: how the field is found in other versions of its schema. */
  readonly history?: FieldHistory | undefined
  /** Set by the replay for a `string` column: the date or timestamp that the integers of earlier versions stand for. */
  readonly timeType?: TableType | undefined
  /** The type of an `auto` column, which the replay derives from the records' schemas. It cannot be specified. */
  readonly dataType?: TableType | undefined
}

/**
 * The set of columns that a record is written to. The position columns hold its metadata, such as partition and offset.
 * - `raw`: position, timestamp, and key and value as bytes. Every record fits.
 * - `text`: the same, with key and value as UTF-8 text.
 * - `json`: the position columns, then one column per field of values that are JSON objects or have a schema.
 */
export type ColumnsMode = (typeof COLUMNS_MODES)[number]

export interface OutputSchema {
  readonly mode: ColumnsMode
  /** Columns for the fields of JSON values, in order; empty unless `mode` is `json`. */
  readonly fields: readonly Column[]
  /** Whether rows begin with position columns, such as partition and offset (always true for `raw` and `text`). */
  readonly place: boolean
  /**
   * Whether the position columns are followed by `_rest`, which holds what fits no other column. Absent in checkpoints
   * of the first release.
   */
  readonly rest?: boolean | undefined
  /** Whether the user chose the fields. If so, JSON fields without a column are not reported as lost data. */
  readonly chosen?: boolean | undefined
  /** Whether cells are written as text, so that a column of an inferred type takes any value. */
  readonly isText?: boolean | undefined
  /** Whether a null field without a column is left out of `_rest`. */
  readonly omitsNulls?: boolean | undefined
  /** If set, the lower-case names of the columns that are read. The cells of other fields may be left null. */
  readonly usedColumns?: readonly string[] | undefined
  /** Whether Kafka Connect envelopes are decoded, so that the fields are those of their payloads. */
  readonly envelopes?: boolean | undefined
  /** Whether keys and values with a schema id are reported. Set for `raw` columns that the user did not ask for. */
  readonly reportsSchemaIds?: boolean | undefined
}

const PRECISIONS: readonly TimePrecision[] = [3, 6, 9]
const TYPES: readonly ColumnType[] = [
  'boolean',
  'int32',
  'int64',
  'double',
  'string',
  'json',
  'binary',
  'timestamp',
  'auto',
]

/** The position columns, which hold a record's metadata and precede its JSON fields. The `_` avoids name clashes. */
export const POSITION_COLUMNS: readonly Column[] = [
  { name: '_partition', type: 'int32' },
  { name: '_offset', type: 'int64' },
  { name: '_timestamp', type: 'timestamp' },
  { name: '_key', type: 'string' },
  { name: '_headers', type: 'json' },
]

/** Holds the parts of a value that fit no other column. */
export const REST_COLUMN: Column = { name: '_rest', type: 'json' }

export function columnsOf(schema: OutputSchema): readonly Column[] {
  if (schema.mode === 'json') {
    const positionColumns = schema.place ? POSITION_COLUMNS : []
    return [...positionColumns, ...(schema.rest === true ? [REST_COLUMN] : []), ...schema.fields]
  }
  const keyValueType: ColumnType = schema.mode === 'raw' ? 'binary' : 'string'
  return [
    { name: 'partition', type: 'int32' },
    { name: 'offset', type: 'int64' },
    { name: 'timestamp', type: 'timestamp' },
    { name: 'key', type: keyValueType },
    { name: 'value', type: keyValueType },
    { name: 'headers', type: 'json' },
  ]
}

/**
 * Gives each field a column name that is unique, ignoring case, by adding `_` as often as needed.
 *
 * @param reservedNames names that are taken, by other columns or by `name=value` directories that query tools expose as
 * columns.
 */
export function nameColumns(fields: readonly Column[], reservedNames: readonly string[]): Column[] {
  const used = new Set(reservedNames.map((name) => name.toLowerCase()))
  return fields.map(({ name: given, field = given, ...attributes }) => {
    const name = claimName(used, given)
    const column = {
      name,
      ...Object.fromEntries(Object.entries(attributes).filter(([, value]) => value !== undefined)),
    }
    return (name === field ? column : { ...column, field }) as Column
  })
}

/** Errors: INVALID_CONFIG naming the column. */
export function checkSchema(schema: OutputSchema): OutputSchema {
  const columns = columnsOf(schema)
  if (columns.length === 0) throw invalidSchema('the schema has no columns: no JSON object was found in the sample')
  const seen = new Set<string>()
  for (const { name, type, precision, unit } of columns) {
    if (typeof name !== 'string' || name === '') throw invalidSchema('a column of the schema has no name')
    if (!TYPES.includes(type))
      throw invalidSchema(`column ${name} has the type ${String(type)}; use one of ${TYPES.join(', ')}`)
    if (precision !== undefined && (type !== 'timestamp' || !PRECISIONS.includes(precision))) {
      throw invalidSchema(`column ${name} has the precision ${precision}; only a timestamp has one, which is 3, 6 or 9`)
    }
    if (unit !== undefined && (type !== 'timestamp' || !Object.hasOwn(TIME_UNITS, unit))) {
      throw invalidSchema(`column ${name} has the unit ${unit}; only a timestamp has one, which is s, ms, us or ns`)
    }
    if (seen.has(name)) {
      throw invalidSchema(`the schema has two columns ${name}; omit the position columns, or name the fields yourself`)
    }
    if (type === 'binary' && schema.mode === 'json')
      throw invalidSchema(`column ${name} is binary, which no JSON value fits`)
    seen.add(name)
  }
  return schema
}

/** Checks the fields that the user chose. Errors: INVALID_CONFIG naming the column. */
export function checkChosenFields(fields: readonly Column[], place: boolean): void {
  checkSchema({ mode: 'json', fields, place, rest: place })
  const typed = fields.find(({ dataType }) => dataType !== undefined)
  if (typed !== undefined) throw invalidSchema(`column ${typed.name} has a dataType, which only a schema can provide`)
}

/**
 * Parses a schema given as `name:type,name:type`, such as `id:int64,user.name,at:timestamp(6)`. A name with a comma, a
 * colon or outer spaces must be in double quotes, as in JSON. Errors: INVALID_CONFIG.
 * @param defaultType the type of a field that names none.
 */
export function parseFields(text: string, defaultType: ColumnType = 'auto'): Column[] {
  const fields = splitFieldList(text)
  if (typeof fields === 'string') throw invalidSchema(fields)
  return fields.map(({ name, type }) => ({ name, ...parseType(type ?? defaultType) }))
}

function parseType(text: string): Pick<Column, 'type' | 'precision' | 'unit'> {
  const [, digits, unit] = /^timestamp\((?:(\d+)|([a-z]+))\)$/.exec(text) ?? []
  if (unit !== undefined) return { type: 'timestamp', unit: unit as TimeUnit }
  return digits === undefined
    ? { type: text as ColumnType }
    : { type: 'timestamp', precision: Number(digits) as TimePrecision }
}

function invalidSchema(message: string): StratalogError {
  return new StratalogError('INVALID_CONFIG', message, { metadata: { field: 'schema' } })
}
