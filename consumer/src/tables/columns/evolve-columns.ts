/**
 * Extends a table's columns to hold newly observed values.
 *
 * A committed column changes only as Iceberg allows: it gains fields, `int` becomes `long`, `float` becomes `double`, and
 * a decimal gains whole digits. A column that is not committed yet may take any type, as in a replay.
 */
import { type IcebergField, type IcebergType, typeText } from '@stratalog/iceberg'
import { StratalogError } from '@stratalog/proto'
import { claimName, decimalType } from '../../replay/columnar/derive-type.ts'
import { mergeTypes } from '../../replay/columnar/merge-types.ts'
import { isScalar, type ScalarType, type TableField, type TableType } from '../../replay/columnar/table-type.ts'
import { parseFields } from '../../replay/sinks/columns.ts'
import { INFERRED_FIELDS_MAX } from '../../replay/sinks/schema-inference.ts'
import { primitiveOf, scalarOf, tableTypeAt } from './iceberg-types.ts'
import { BUILT_IN_FIELDS, type FieldNote, isBuiltIn, type TableColumns } from './table-columns.ts'

/** What a reader has seen of the values that the columns do not hold. Plain JSON. */
export interface Observation {
  /** The fields of each schema. */
  readonly schemas: readonly (readonly TableField[])[]
  /** The fields of plain JSON objects. */
  readonly inferred: readonly TableField[]
  /** The type for values that are not objects; null if there are too few of them. */
  readonly wholeValue: 'string' | 'binary' | null
}

export interface Evolution {
  readonly columns: TableColumns
  /** Whether files with the earlier columns are invalid, because an uncommitted column has changed its type. */
  readonly isBreaking: boolean
}

/** These bound the size of a schema. Fields beyond them go to `_rest`. */
const FIELD_ID_MAX = 10_000
const NAME_CHARS_MAX = 1024
/**
 * Readers confuse a name that has a dot with a nested field, cannot quote a control character, and drop a byte order
 * mark. Such characters become underscores.
 */
const UNSAFE_CHARACTERS = /[.\p{Cc}\ufeff]/gu
/** The name of the partition field, and the names that Iceberg reserves for metadata columns. */
const RESERVED_NAMES = [
  '_timestamp_day',
  '_partition',
  '_file',
  '_pos',
  '_deleted',
  '_spec_id',
  '_row_id',
  '_last_updated_sequence_number',
]

/** @param committedId the greatest field id that is committed. */
export function evolveColumns(columns: TableColumns, committedId: number, observation: Observation): Evolution {
  const editor = new ColumnEditor(columns, committedId)
  for (const fields of observation.schemas) editor.addFields(fields, undefined)
  editor.addFields(observation.inferred, 'inferred')
  // Only a table that begins with values that are not objects gets a column for them. In others they are faults.
  const { wholeValue } = observation
  if (wholeValue !== null && columns.fields.every(isBuiltIn)) editor.addWholeValue({ kind: wholeValue })
  return { columns: editor.columns, isBreaking: editor.isBreaking }
}

/** Adds the columns that `table.fields` declares. An existing column changes only as Iceberg allows. */
export function withDeclaredFields(columns: TableColumns, text: string): TableColumns {
  const editor = new ColumnEditor(columns, columns.lastColumnId)
  editor.addFields(parseDeclaredFields(text), 'declared')
  return editor.columns
}

/** Returns INVALID_CONFIG for the first field of `table.fields` that cannot get its type; null if there is none. */
export function declarationConflict(columns: TableColumns, text: string): StratalogError | null {
  const editor = new ColumnEditor(withDeclaredFields(columns, text), columns.lastColumnId)
  for (const { name, type } of parseDeclaredFields(text)) {
    const found = editor.find(name)?.type
    if (found === primitiveOf(type)) continue
    const existing = found === undefined ? 'has too many columns' : `keeps it as ${typeText(found)}`
    return new StratalogError(
      'INVALID_CONFIG',
      `table.fields declares ${name} as ${type.kind}, but the table ${existing}`,
      {
        hint: 'Records are still written. Remove the field from table.fields, or set table.location to an empty location; the new table gets only the records that the log still has.',
        metadata: { key: 'table.fields', field: name },
      },
    )
  }
  return null
}

/** Iceberg's names of the types are accepted too, because a table's columns are listed with those. */
export function parseDeclaredFields(text: string): { readonly name: string; readonly type: ScalarType }[] {
  if (text.trim() === '') return []
  return parseFields(text).map(({ name, type }) => {
    const scalar = scalarOf(type === 'timestamp' ? 'timestamptz' : type)
    return { name, type: scalar ?? ({ kind: type } as ScalarType) }
  })
}

class ColumnEditor {
  isBreaking = false
  readonly #committedId: number
  readonly #notes: Record<number, FieldNote>
  #fields: readonly IcebergField[]
  #lastColumnId: number

  constructor({ fields, lastColumnId, notes }: TableColumns, committedId: number) {
    this.#fields = fields
    this.#lastColumnId = lastColumnId
    this.#notes = { ...notes }
    this.#committedId = committedId
  }

  get columns(): TableColumns {
    return { fields: this.#fields, lastColumnId: this.#lastColumnId, notes: this.#notes }
  }

  addFields(observed: readonly TableField[], origin: FieldNote['origin']): void {
    this.#fields = this.#evolveStruct(this.#fields, observed, origin, this.#usedTopLevelNames())
  }

  addWholeValue(type: ScalarType): void {
    const field = this.#createField(this.#usedTopLevelNames(), { name: 'value', type }, 'whole')
    this.#fields = [...this.#fields, field]
  }

  /** Finds the column that holds a field of the records. */
  find(name: string): IcebergField | undefined {
    return this.#fields.find((field) => this.#sourceOf(field) === name)
  }

  #sourceOf(field: IcebergField): string | null {
    const note = this.#notes[field.id]
    return isBuiltIn(field) || note?.origin === 'whole' ? null : (note?.field ?? field.name)
  }

  #usedTopLevelNames(): Set<string> {
    return new Set([...RESERVED_NAMES, ...lowercaseNames([...BUILT_IN_FIELDS, ...this.#fields])])
  }

  #evolveStruct(
    fields: readonly IcebergField[],
    observed: readonly TableField[],
    origin: FieldNote['origin'],
    usedNames: Set<string>,
  ): IcebergField[] {
    const result = [...fields]
    const indexes = new Map(fields.map((field, index) => [this.#sourceOf(field), index]))
    for (const each of observed) {
      const index = indexes.get(each.name)
      if (index !== undefined) result[index] = this.#evolveField(result[index]!, each.type, origin)
      else if (this.#mayAdd(each, result.length)) result.push(this.#createField(usedNames, each, origin))
    }
    return result
  }

  #mayAdd({ name }: TableField, siblingCount: number): boolean {
    const hasCapacity = siblingCount < INFERRED_FIELDS_MAX + BUILT_IN_FIELDS.length && this.#lastColumnId < FIELD_ID_MAX
    return hasCapacity && name.length <= NAME_CHARS_MAX
  }

  #evolveField(field: IcebergField, observed: TableType, origin: FieldNote['origin']): IcebergField {
    const existingOrigin = this.#notes[field.id]?.origin
    // A guess from plain JSON never overrides a schema, and nothing overrides a declaration.
    if (origin === 'inferred' && existingOrigin !== 'inferred') return field
    if (existingOrigin === 'declared' && origin !== 'declared') return field
    return { ...field, type: this.#evolveType(field.id, field.type, observed) }
  }

  #evolveType(id: number, type: IcebergType, observed: TableType): IcebergType {
    if (typeof type !== 'string') {
      if (type.type === 'struct' && observed.kind === 'struct') {
        const usedNames = new Set(lowercaseNames(type.fields))
        return { ...type, fields: this.#evolveStruct(type.fields, observed.fields, undefined, usedNames) }
      }
      if (type.type === 'list' && observed.kind === 'list') {
        return { ...type, element: this.#evolveType(type['element-id'], type.element, observed.element) }
      }
      if (type.type === 'map' && observed.kind === 'map') {
        return { ...type, value: this.#evolveType(type['value-id'], type.value, observed.value) }
      }
    }
    if (id > this.#committedId) return this.#replaceType(id, type, observed)
    return typeof type === 'string' && isScalar(observed) ? promote(type, observed) : type
  }

  #replaceType(id: number, type: IcebergType, observed: TableType): IcebergType {
    const existing = tableTypeAt(id, type, this.#notes)!
    // The types are scalars or of different kinds, so their common type is a scalar.
    const common = mergeTypes(existing, observed, 'text') as ScalarType
    if (primitiveOf(common) === type && (common.kind === 'json') === (existing.kind === 'json')) return type
    this.isBreaking = true
    return this.#createType(id, common)
  }

  #createField(usedNames: Set<string>, { name: field, type }: TableField, origin: FieldNote['origin']): IcebergField {
    const id = ++this.#lastColumnId
    const name = claimName(usedNames, field.replace(UNSAFE_CHARACTERS, '_'))
    if (name !== field && origin !== 'whole') this.#addNote(id, { field })
    if (origin !== undefined) this.#addNote(id, { origin })
    return { id, name, required: false, type: this.#createType(id, type) }
  }

  #createType(id: number, type: TableType): IcebergType {
    switch (type.kind) {
      case 'struct': {
        const usedNames = new Set<string>()
        return { type: 'struct', fields: type.fields.map((field) => this.#createField(usedNames, field, undefined)) }
      }
      case 'list': {
        const elementId = ++this.#lastColumnId
        const element = this.#createType(elementId, type.element)
        return { type: 'list', 'element-id': elementId, 'element-required': false, element }
      }
      case 'map': {
        const [keyId, valueId] = [++this.#lastColumnId, ++this.#lastColumnId]
        const value = this.#createType(valueId, type.value)
        return { type: 'map', 'key-id': keyId, key: 'string', 'value-id': valueId, 'value-required': false, value }
      }
      default:
        if (type.kind === 'json') this.#addNote(id, { json: true })
        return primitiveOf(type)
    }
  }

  #addNote(id: number, note: FieldNote): void {
    this.#notes[id] = { ...this.#notes[id], ...note }
  }
}

function promote(primitive: string, observed: ScalarType): string {
  if (primitive === 'int' && observed.kind === 'int64') return 'long'
  if (primitive === 'float' && observed.kind === 'double') return 'double'
  const existing = scalarOf(primitive)
  if (existing?.kind !== 'decimal' || observed.kind !== 'decimal') return primitive
  const wider = decimalType(observed.precision - observed.scale, existing.scale)
  return wider.kind === 'decimal' && wider.precision > existing.precision ? primitiveOf(wider) : primitive
}

function lowercaseNames(fields: readonly IcebergField[]): string[] {
  return fields.map(({ name }) => name.toLowerCase())
}
