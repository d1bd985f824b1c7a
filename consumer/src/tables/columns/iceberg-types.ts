/** Converts between Iceberg's types and the types that the Parquet writer and the value conversions use. */
import type { IcebergField, IcebergType } from '@stratalog/iceberg'
import {
  JSON_TYPE,
  type ScalarType,
  type TableField,
  type TableStruct,
  type TableType,
} from '../../replay/columnar/table-type.ts'
import { BUILT_IN_FIELDS, type FieldNote, isBuiltIn, TABLE_NOTE_ID, type TableColumns } from './table-columns.ts'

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
function scalarOf(primitive: string): ScalarType | null {
  const [, precision, scale] = DECIMAL.exec(primitive) ?? []
  if (precision === undefined) return SCALARS.get(primitive) ?? null
  return { kind: 'decimal', precision: Number(precision), scale: Number(scale) }
}

/** The columns that hold the fields of the records, and what names their types. */
export function recordStructOf({ fields, notes }: TableColumns): TableStruct {
  const isWritten = ({ id }: IcebergField): boolean =>
    notes[id]?.origin !== 'whole' && notes[id]?.replacedBy === undefined
  const written = fields.filter((field) => !isBuiltIn(field) && isWritten(field))
  return { kind: 'struct', fields: tableFieldsOf(written, notes), ...notes[TABLE_NOTE_ID]?.type }
}

/** The columns of a data file, in the order of a row's cells. One for values that are not objects comes last. */
export function rowFieldsOf(columns: TableColumns): TableField[] {
  const { fields, notes } = columns
  const whole = fields.filter(({ id }) => notes[id]?.origin === 'whole')
  return [...tableFieldsOf(BUILT_IN_FIELDS, {}), ...recordStructOf(columns).fields, ...tableFieldsOf(whole, notes)]
}

/** Returns what {@link tableTypeAt} needs, in addition to Iceberg's type; undefined if it needs nothing. */
export function typeNoteOf(type: TableType): FieldNote['type'] {
  let note = {}
  if (type.kind === 'struct') note = { name: type.name, matchNames: type.matchNames }
  else if (type.kind === 'date') note = { takesDays: type.takesDays }
  else if (type.kind === 'time') note = { timeDigits: type.digits }
  else if (type.kind === 'timestamp') {
    const digits = type.schemaDigits ?? type.digits
    note = { schemaDigits: digits === 6 ? undefined : digits, epochUnit: type.epochUnit, takesDays: type.takesDays }
  } else if (type.kind === 'string') {
    const { hasNumbers, hasBytes, timeDigits, symbols, schemaId, reversedIds, renamedSymbols } = type
    note = { hasNumbers, hasBytes, timeDigits, symbols, schemaId, reversedIds, renamedSymbols }
  }
  return Object.values(note).some((value) => value !== undefined) ? note : undefined
}

/** Omits the fields whose types cannot be written. Readers take them for null. */
export function tableFieldsOf(fields: readonly IcebergField[], notes: TableColumns['notes']): TableField[] {
  return fields.flatMap(({ id, name, type: icebergType }) => {
    const type = tableTypeAt(id, icebergType, notes)
    const { field, role, history } = notes[id] ?? {}
    return type === null ? [] : { id, name, type, field, role, history }
  })
}

/** @param id of the field, list element or map value that has the type. */
function tableTypeAt(id: number, type: IcebergType, notes: TableColumns['notes']): TableType | null {
  const { json, origin, type: attributes } = notes[id] ?? {}
  if (typeof type === 'string') {
    const scalar = json === true && type === 'string' ? JSON_TYPE : scalarOf(type)
    return scalar && { ...scalar, ...attributes, ...(origin === 'declared' && { isDeclared: true }) }
  }
  if (type.type === 'struct') {
    const fields = tableFieldsOf(type.fields, notes)
    return fields.length === 0 ? null : { kind: 'struct', fields, ...attributes }
  }
  if (type.type === 'list') {
    const element = tableTypeAt(type['element-id'], type.element, notes)
    return element && { kind: 'list', element, elementId: type['element-id'] }
  }
  const value = type.key === 'string' ? tableTypeAt(type['value-id'], type.value, notes) : null
  return value && { kind: 'map', value, keyId: type['key-id'], valueId: type['value-id'] }
}
