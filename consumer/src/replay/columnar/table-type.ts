/**
 * The column types of Parquet and Arrow tables. Unlike the data type of a schema, a table type is a finite tree without
 * unions, and plain JSON.
 */
import type { DataType } from '@stratalog/registry'

export type ScalarType = Exclude<DataType, { readonly kind: 'list' | 'map' | 'struct' | 'union' }>

/**
 * Every value may be null, except for the keys of a map, which are strings. A struct has at least one field. Only the
 * types of an Iceberg table have field ids.
 */
export type TableType =
  | ScalarType
  | { readonly kind: 'list'; readonly element: TableType; readonly elementId?: number }
  | { readonly kind: 'map'; readonly value: TableType; readonly keyId?: number; readonly valueId?: number }
  | { readonly kind: 'struct'; readonly fields: readonly TableField[] }

export interface TableField {
  readonly name: string
  readonly type: TableType
  /** The field's name in the records, if it differs. */
  readonly field?: string | undefined
  readonly id?: number | undefined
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

export function isScalar(type: DataType): type is ScalarType {
  return type.kind !== 'list' && type.kind !== 'map' && type.kind !== 'struct' && type.kind !== 'union'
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
