/** Adapts a table's columns to newly observed values, and to `table.fields`. The common types are those of a replay. */
import { StratalogError, splitFieldList } from '@stratalog/proto'
import { parseDeclaredType, TIME_UNITS } from '@stratalog/proto/field-types'
import { withRolesLast, withVersionOrder } from '../../replay/columnar/derive-type.ts'
import { type Findings, withFindings } from '../../replay/columnar/findings.ts'
import { hasFormerName } from '../../replay/columnar/match-fields.ts'
import { mergeTypes } from '../../replay/columnar/merge-types.ts'
import {
  type ScalarType,
  STRING_TYPE,
  sourceOf,
  type TableField,
  type TableStruct,
  type TableType,
} from '../../replay/columnar/table-type.ts'
import type { VersionOrders } from '../../replay/columnar/version-order.ts'
import { mergeRows, NO_COLUMNS } from '../../replay/schemas/row-types.ts'
import { type InferredField, isNumeric } from '../../replay/sinks/schema-inference.ts'
import { ColumnEditor, type Evolution } from './column-editor.ts'
import { recordStructOf } from './iceberg-types.ts'
import { isBuiltIn, type TableColumns } from './table-columns.ts'

/** What a reader has seen of the values that the columns do not hold. Plain JSON. */
export interface Observation {
  /** The rows of each schema, in the order of their versions. */
  readonly schemas: readonly TableStruct[]
  /** Of the schemas that are new to the table, and of all versions of their subjects. */
  readonly schemaIds?: readonly number[]
  readonly orders?: VersionOrders
  /** The fields of plain JSON objects. */
  readonly inferred: readonly InferredField[]
  readonly findings: Findings
  /** The type for values that are not objects; null if there are too few of them. */
  readonly wholeValue: 'string' | 'binary' | null
}

/** @param committedId the greatest field id that is committed. */
export function evolveColumns(before: TableColumns, committedId: number, observation: Observation): Evolution {
  const { schemas, schemaIds = [], orders = [], inferred, findings, wholeValue } = observation
  const { columns, struct } = withGuessesReplaced(before, schemas)
  const typed = mergeRows(withVersionOrder(struct, orders), schemas, 'text')
  const fields = [...typed.fields]
  const isInferred = ({ id }: TableField): boolean => id !== undefined && columns.notes[id]?.origin === 'inferred'
  const indexes = new Map(
    fields.flatMap((field, index) => (field.role === undefined ? [[sourceOf(field), index]] : [])),
  )
  const added = new Set<string>()
  for (const { name, type: kind, numericType, exceedsDouble } of inferred) {
    const index = indexes.get(name)
    const field = fields[index ?? -1]
    if (field === undefined) {
      added.add(name)
      fields.push({ name, type: { kind } as TableType })
    } else if (isInferred(field)) {
      // A guess from plain JSON never overrides a schema or a declaration.
      const observed = isNumeric(field.type.kind) ? (numericType ?? field.type.kind) : kind
      const type = mergeTypes(field.type, { kind: observed } as TableType, 'text')
      fields[index!] = { ...field, type: type.kind === 'double' && exceedsDouble ? STRING_TYPE : type }
    }
  }
  const adapted = withRolesLast(fields).map((field) => {
    const isNewGuess = added.has(sourceOf(field)) && field.id === undefined
    return { ...field, type: withFindings(field.type, sourceOf(field), findings, isNewGuess || isInferred(field)) }
  })
  const editor = new ColumnEditor(columns, committedId)
  editor.apply({ ...typed, fields: adapted }, added)
  if (schemaIds.length > 0) editor.addSchemaIds(schemaIds)
  // Only a table that begins with values that are not objects gets a column for them. In others they are faults.
  if (wholeValue !== null && columns.fields.every(isBuiltIn)) editor.addWholeValue({ kind: wholeValue })
  return editor.evolution
}

/** A schema takes over the columns that were inferred from plain JSON, as if its records had come first. */
function withGuessesReplaced(
  columns: TableColumns,
  schemas: readonly TableStruct[],
): { readonly columns: TableColumns; readonly struct: TableStruct } {
  const struct = recordStructOf(columns)
  const described = mergeRows(NO_COLUMNS, schemas, 'text').fields.filter(({ role }) => role === undefined)
  const types = new Map(described.map((field) => [sourceOf(field), field.type]))
  const notes = { ...columns.notes }
  const fields = struct.fields.map((field) => {
    const type = types.get(sourceOf(field))
    if (type === undefined || notes[field.id!]?.origin !== 'inferred') return field
    notes[field.id!] = { ...notes[field.id!], origin: undefined }
    const { kind } = mergeTypes(field.type, type, 'text')
    const isConflict = kind !== type.kind && (kind === 'string' || kind === 'json')
    // Stored text does not show which of its values were numbers, or bytes.
    const staysText = field.type.kind === 'string' && (field.type.hasNumbers || type.kind === 'binary')
    return isConflict && !staysText ? { ...field, type } : field
  })
  return { columns: { ...columns, notes }, struct: { ...struct, fields } }
}

/** Adds the columns that `table.fields` declares, and gives existing ones their declared types. */
export function withDeclaredFields(columns: TableColumns, text: string): TableColumns {
  const declared = parseDeclaredFields(text)
  if (declared.length === 0) return columns
  const struct = recordStructOf(columns)
  const fields = [...struct.fields]
  for (const { name, type } of declared) {
    const index = indexOfDeclared(fields, name)
    if (index === -1) fields.push({ name, type })
    else fields[index] = { ...fields[index]!, type }
  }
  const editor = new ColumnEditor(columns, columns.lastColumnId)
  editor.apply({ ...struct, fields }, new Set())
  return editor.evolution.columns
}

/** Returns INVALID_CONFIG for the first field of `table.fields` that cannot get a column; null if there is none. */
export function declarationConflict(columns: TableColumns, text: string): StratalogError | null {
  const { fields } = recordStructOf(withDeclaredFields(columns, text))
  const missing = parseDeclaredFields(text).find(({ name }) => indexOfDeclared(fields, name) === -1)
  if (missing === undefined) return null
  const reason = 'the table has too many columns, or one of that name with a type that cannot be written'
  return new StratalogError('INVALID_CONFIG', `table.fields declares ${missing.name}, but ${reason}`, {
    hint: 'Records are still written. Remove the field from table.fields, or set table.location to an empty location; the new table gets only the records that the log still has.',
    metadata: { key: 'table.fields', field: missing.name },
  })
}

/** Errors: INVALID_CONFIG, if a later release has accepted the text. */
export function parseDeclaredFields(text: string): { readonly name: string; readonly type: ScalarType }[] {
  const fail = (reason: string): never => {
    throw new StratalogError('INVALID_CONFIG', `table.fields is invalid: ${reason}`, {
      metadata: { key: 'table.fields' },
    })
  }
  const fields = text.trim() === '' ? [] : splitFieldList(text)
  if (typeof fields === 'string') return fail(fields)
  return fields.map(({ name, type: typeText }) => {
    const type = parseDeclaredType(typeText ?? '')
    if (typeof type === 'string') return fail(type)
    if (type.kind !== 'timestamp') return { name, type: { ...type, isDeclared: true } }
    const { isLocal, unit } = type
    return {
      name,
      type: { kind: 'timestamp', digits: 6, isLocal, epochUnit: unit && TIME_UNITS[unit], isDeclared: true },
    }
  })
}

/** A declaration stays with a field that was renamed. */
function indexOfDeclared(fields: readonly TableField[], name: string): number {
  const index = fields.findIndex((field) => field.role === undefined && sourceOf(field) === name)
  return index === -1 ? fields.findIndex((field) => hasFormerName(field, name)) : index
}
