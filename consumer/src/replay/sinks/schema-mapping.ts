/** Maps the fields of one schema to the columns of an output. */
import { type DataField, type DataType, membersOf, type StructType, toJsonText } from '@stratalog/registry'
import type { Convert } from '../columnar/conversion.ts'
import { absentValue, toPlainText, valueConverter } from '../columnar/convert-value.ts'
import { holdsBranches, matchRecord } from '../columnar/match-fields.ts'
import { JSON_TYPE, sourceOf } from '../columnar/table-type.ts'
import { chosenPath, type DataPath, dataPath, resolvedPath, type SchemaVersions } from '../schemas/data-path.ts'
import { VALUE_FIELD } from '../schemas/decoded-part.ts'
import type { Column } from './columns.ts'

export interface ColumnSource extends DataPath {
  /** Null if the value is converted as JSON. */
  readonly convert: Convert | null
}

export interface SchemaMapping {
  /** One for each column; null if the schema lacks the field. */
  readonly sources: readonly (ColumnSource | null)[]
  readonly fieldsWithoutColumn: readonly DataField[]
}

/** Only chosen and declared fields can be paths. Inferred ones are always top-level keys. */
export function isPath({ dataType, isInferred }: Column, isChosen: boolean): boolean {
  return isChosen || isInferred === false || (dataType !== undefined && 'isDeclared' in dataType)
}

export function mapSchema(
  type: StructType,
  columns: readonly Column[],
  isChosen: boolean,
  versions: SchemaVersions,
): SchemaMapping {
  const matches = isChosen ? [] : matchRecord(type, columns)
  const positions = new Map(matches.map((index, position) => [index, position]))
  const sources = columns.map((column, index): ColumnSource | null => {
    if (column.role !== undefined) return null
    const name = sourceOf(column)
    const matched = type.fields[positions.get(index) ?? -1]
    const path = matched ? dataPath(type, [matched.name]) : isPath(column, isChosen) && chosenPath(type, name, versions)
    if (path) {
      const source =
        (column.type === 'string' && resolvedPath({ ...path, merged: column.timeType ?? path.merged })) || path
      return { ...source, convert: converterOf(source.type, column, name) }
    }
    const { dataType = JSON_TYPE } = column
    const fallback = absentValue({ ...column, type: dataType })(type.matchNames ?? [], versions.schemaId)
    if (fallback === null) return null
    return { type: dataType, read: () => fallback, convert: column.dataType === undefined ? null : (cell) => cell }
  })
  const fieldsWithoutColumn = isChosen ? [] : membersOf(type).filter((_, position) => (matches[position] ?? -1) === -1)
  return { sources, fieldsWithoutColumn }
}

/** Whether the columns address a value that is a union as the field `value`, as those of release 0.3.0 do. */
export function addressesUnion(columns: readonly Column[], union: DataType & { readonly kind: 'union' }): boolean {
  const mayBeOwnField = columns.some(({ role }) => role !== undefined) || dataPath(union, [VALUE_FIELD]) !== null
  return columns.some((column) => {
    const name = sourceOf(column)
    if (name !== VALUE_FIELD) return union.fields.some((branch) => name.startsWith(`${VALUE_FIELD}.${branch.name}`))
    return holdsBranches(column.dataType, union) || !mayBeOwnField
  })
}

/** Returns null if the values must be converted by way of their JSON form. */
function converterOf(from: DataType, { type, dataType }: Column, path: string): Convert | null {
  if (dataType !== undefined) return valueConverter(from, dataType, path)
  if (type === 'json') return (value) => toJsonText(from, value, 'plain')
  return type === 'string' && from.kind !== 'json' ? (value) => toPlainText(from, value) : null
}
