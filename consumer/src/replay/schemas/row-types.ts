/** Derives the columns of the rows that one schema yields, and merges those of several. */
import type { DataType, SchemaKey } from '@stratalog/registry'
import { tableTypeOf } from '../columnar/derive-type.ts'
import { holdsBranches } from '../columnar/match-fields.ts'
import { type ConflictPolicy, mergeStructs } from '../columnar/merge-types.ts'
import { leavesOf, ROLE_FIELDS, sourceOf, type TableField, type TableStruct } from '../columnar/table-type.ts'
import { rowTypeOf, VALUE_FIELD } from './decoded-part.ts'

export const NO_COLUMNS: TableStruct = { kind: 'struct', fields: [] }

export function schemaIdOf(key: SchemaKey | undefined): number | undefined {
  return typeof key === 'number' ? key : undefined
}

/** Each branch of a union is a row of its own. */
export function rowTypesOf(type: DataType): DataType[] {
  return (type.kind === 'union' ? type.fields.map((branch) => branch.type) : [type]).map(rowTypeOf)
}

/**
 * Returns the columns of each kind of row, including those that name its type and its schema.
 * @param key undefined for a Kafka Connect envelope.
 * @param existing the columns with which the result will be merged.
 */
export function rowColumnsOf(type: DataType, key: SchemaKey | undefined, existing?: TableStruct): TableStruct[] {
  const keyField = key === undefined ? [] : [ROLE_FIELDS[typeof key === 'number' ? 'schema-id' : 'schema-guid']]
  const roles: TableField[] = [ROLE_FIELDS.type, ...keyField]
  if (type.kind === 'json') return [{ kind: 'struct', fields: roles }]
  const valueColumn = existing?.fields.find((field) => sourceOf(field) === VALUE_FIELD)
  return (holdsBranches(valueColumn?.type, type) ? [rowTypeOf(type)] : rowTypesOf(type)).map((rowType) => {
    const derived = tableTypeOf(rowType, schemaIdOf(key), existing)
    const struct = derived.kind === 'struct' ? derived : NO_COLUMNS
    return { ...struct, fields: [...struct.fields, ...roles] }
  })
}

export function mergeRows(columns: TableStruct, rows: readonly TableStruct[], policy: ConflictPolicy): TableStruct {
  return rows.reduce((merged, row) => mergeStructs(merged, row, policy), columns)
}

/** Whether a column would have to become text to hold the rows. */
export function turnsIntoText(columns: TableStruct, rows: readonly TableStruct[]): boolean {
  const kindsWith = (policy: ConflictPolicy): string =>
    String(leavesOf(mergeRows(columns, rows, policy)).map(({ kind }) => kind))
  return kindsWith('text') !== kindsWith('keep-first')
}
