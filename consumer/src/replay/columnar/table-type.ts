/**
 * The column types of Parquet and Arrow tables. Unlike the data type of a schema, a table type is a finite tree without
 * unions, and plain JSON. It may hold the values of several versions of a schema, and records how they are resolved.
 */
import type { DataType, FractionDigits } from '@stratalog/registry'

/** The fractional digits of the unit in which a number counts the time since 1970. */
export type EpochUnit = 0 | FractionDigits

/** A schema's place among the versions of its subject. */
export interface SchemaPlace {
  readonly schemaId?: number | undefined
  /** Of the earlier versions that have a higher id, and the later ones that have a lower id. */
  readonly reversedIds?: readonly number[] | undefined
}

export interface TextType extends SchemaPlace {
  readonly kind: 'string'
  /** Set once it holds a number as text. */
  readonly hasNumbers?: true | undefined
  /** Set if the field is bytes in some versions. */
  readonly hasBytes?: true | undefined
  /** Set if it holds only times of day, which all have this many fractional digits. */
  readonly timeDigits?: FractionDigits | undefined
  /** Protobuf: the numbers of an enum's names, as of the schema with the id `schemaId`. */
  readonly symbols?: Readonly<Record<string, number>> | undefined
  /** The current name for each former one. */
  readonly renamedSymbols?: Readonly<Record<string, string>> | undefined
}

export interface TimestampType {
  readonly kind: 'timestamp'
  readonly digits: FractionDigits
  readonly isLocal: boolean
  /** The digits in the schema, if the column has others. */
  readonly schemaDigits?: FractionDigits | undefined
  /** Set if it also takes numbers. */
  readonly epochUnit?: EpochUnit | undefined
  /** Set if the field was an `int` and then a date. */
  readonly takesDays?: true | undefined
}

/** A declared type never changes, and takes every value that can be read as one of its own. */
export type ScalarType = { readonly isDeclared?: true | undefined } & (
  | { readonly kind: 'boolean' | 'int32' | 'int64' | 'float' | 'double' | 'binary' | 'json' }
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  | { readonly kind: 'date'; readonly takesDays?: true | undefined }
  | { readonly kind: 'time'; readonly digits: FractionDigits }
  | TextType
  | TimestampType
)

export interface TableStruct {
  readonly kind: 'struct'
  readonly fields: readonly TableField[]
  /** The full name of the first record type that it has held. */
  readonly name?: string | undefined
  /** The names that identify all its record types; see `StructType`. */
  readonly matchNames?: readonly string[] | undefined
}

/**
 * Every value may be null, except for the keys of a map, which are strings. A struct has at least one field. Only the
 * types of an Iceberg table have field ids.
 */
export type TableType =
  | ScalarType
  | { readonly kind: 'list'; readonly element: TableType; readonly elementId?: number }
  | { readonly kind: 'map'; readonly value: TableType; readonly keyId?: number; readonly valueId?: number }
  | TableStruct

/** What a field holds about its record, instead of a value of the record. */
export type FieldRole = 'type' | 'schema-id' | 'schema-guid'

export interface TableField {
  readonly name: string
  readonly type: TableType
  /** The field's name in the records, if it differs. */
  readonly field?: string | undefined
  readonly id?: number | undefined
  readonly role?: FieldRole | undefined
  readonly history?: FieldHistory | undefined
}

/** What is known about a field of Avro or Protobuf records. Its schema is the one that gave it its current name. */
export interface FieldHistory extends SchemaPlace {
  /** A name of each record type that has the field; for Protobuf followed by `#` and the field's tag. */
  readonly keys: readonly string[]
  /** Each is a key, a space, and a name that the field has in other versions of that record type. */
  readonly formerNames?: readonly string[] | undefined
  /** Set once a later version has lacked the field, after which its tag may be reused. */
  readonly isDropped?: true | undefined
  readonly defaults?: readonly FieldDefault[] | undefined
}

/**
 * The value of a field in the records that precede its introduction. Its schema is the first that has the field; if
 * that is unknown, all records without the field get the default.
 */
export interface FieldDefault extends SchemaPlace {
  readonly matchNames: readonly string[]
  readonly json: string
  /** Set if the JSON is base64. */
  readonly isBytes?: true | undefined
  /** Set if the JSON stands for the nearest float. */
  readonly isFloat?: true | undefined
}

/**
 * A value in the representation that `DataType` specifies. A struct has an own property for each of its fields. A string
 * may also be a Buffer of UTF-8, and an `int64` or a timestamp may also be a safe integer.
 */
export type TableValue = unknown

/** The greatest precision of a decimal in DuckDB, Spark and Iceberg. */
export const DECIMAL_PRECISION_MAX = 38
export const JSON_TYPE: ScalarType = { kind: 'json' }
export const STRING_TYPE: ScalarType = { kind: 'string' }

export const ROLE_FIELDS: Readonly<Record<FieldRole, TableField>> = {
  type: { name: '_type', type: STRING_TYPE, role: 'type' },
  'schema-id': { name: '_schema_id', type: { kind: 'int32' }, role: 'schema-id' },
  'schema-guid': { name: '_schema_guid', type: STRING_TYPE, role: 'schema-guid' },
}

export function isScalar<Type extends DataType>(
  type: Type,
): type is Exclude<Type, { readonly kind: 'list' | 'map' | 'struct' | 'union' }> {
  return type.kind !== 'list' && type.kind !== 'map' && type.kind !== 'struct' && type.kind !== 'union'
}

/** Whether it is a date or a timestamp that is an integer in some versions. */
export function takesIntegers(type: TableType): boolean {
  if (type.kind === 'date') return type.takesDays === true
  return type.kind === 'timestamp' && (type.takesDays ?? type.epochUnit) !== undefined
}

/** The field's name in the records. */
export function sourceOf({ name, field }: Pick<TableField, 'name' | 'field'>): string {
  return field ?? name
}

/** Whole digits that exceed the greatest precision are given up, because the values rarely have them. */
export function decimalType(wholeDigitCount: number, scale: number): ScalarType {
  return { kind: 'decimal', precision: Math.min(wholeDigitCount + scale, DECIMAL_PRECISION_MAX), scale }
}

/** The scalar types in a type. Parquet stores a column for each. */
export function leavesOf(type: TableType): ScalarType[] {
  if (isScalar(type)) return [type]
  if (type.kind === 'struct') return type.fields.flatMap((field) => leavesOf(field.type))
  return leavesOf(type.kind === 'list' ? type.element : type.value)
}

/** Describes a type for a report, such as `decimal(10,2)`, without the types that it contains. */
export function describeType(type: TableType): string {
  if (type.kind === 'decimal') return `decimal(${type.precision},${type.scale})`
  return 'digits' in type ? `${type.kind}(${type.digits})` : type.kind
}
