/** Converts between Iceberg's types and the types that the Parquet writer and the value conversions use. */
import type { IcebergField, IcebergType } from '@stratalog/iceberg'
import { JSON_TYPE, type ScalarType, type TableField, type TableType } from '../../replay/columnar/table-type.ts'
import type { TableColumns } from './table-columns.ts'

const SCALARS: ReadonlyMap<string, ScalarType> = new Map<string, ScalarType>([
  ['boolean', { kind: 'boolean' }],
  ['int', { kind: 'int32' }],
  ['long', { kind: 'int64' }],
  ['float', { kind: 'float' }],
  ['double', { kind: 'double' }],
  ['string', { kind: 'string' }],
  ['binary', { kind: 'binary' }],
  ['date', { kind: 'date' }],
  ['timestamp', { kind: 'timestamp', digits: 6, isLocal: true }],
  ['timestamptz', { kind: 'timestamp', digits: 6, isLocal: false }],
])
const DECIMAL = /^decimal\(\s*(\d+)\s*,\s*(\d+)\s*\)$/

export function primitiveOf(type: ScalarType): string {
  switch (type.kind) {
    case 'int32':
      return 'int'
    case 'int64':
      return 'long'
    case 'decimal':
      return `decimal(${type.precision}, ${type.scale})`
    case 'timestamp':
      return type.isLocal ? 'timestamp' : 'timestamptz'
    // Spark cannot open a table that has a column of Iceberg's type `time`.
    case 'time':
    case 'json':
      return 'string'
    default:
      return type.kind
  }
}

/** Returns null for a type that only other engines create. */
export function scalarOf(primitive: string): ScalarType | null {
  const [, precision, scale] = DECIMAL.exec(primitive) ?? []
  if (precision === undefined) return SCALARS.get(primitive) ?? null
  return { kind: 'decimal', precision: Number(precision), scale: Number(scale) }
}

/** Omits the fields whose types cannot be written. Readers take them for null. */
export function tableFieldsOf(fields: readonly IcebergField[], notes: TableColumns['notes']): TableField[] {
  return fields.flatMap(({ id, name, type: icebergType }) => {
    const type = tableTypeAt(id, icebergType, notes)
    return type === null ? [] : { id, name, type, field: notes[id]?.field }
  })
}

/** @param id of the field, list element or map value that has the type. */
export function tableTypeAt(id: number, type: IcebergType, notes: TableColumns['notes']): TableType | null {
  if (typeof type === 'string') return notes[id]?.json === true && type === 'string' ? JSON_TYPE : scalarOf(type)
  if (type.type === 'struct') {
    const fields = tableFieldsOf(type.fields, notes)
    return fields.length === 0 ? null : { kind: 'struct', fields }
  }
  if (type.type === 'list') {
    const element = tableTypeAt(type['element-id'], type.element, notes)
    return element && { kind: 'list', element, elementId: type['element-id'] }
  }
  const value = type.key === 'string' ? tableTypeAt(type['value-id'], type.value, notes) : null
  return value && { kind: 'map', value, keyId: type['key-id'], valueId: type['value-id'] }
}
