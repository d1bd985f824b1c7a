/**
 * Resolves the path of a chosen field in a data type, by the rules that `fieldAt` applies to JSON. A path may name the
 * branch of a union or omit it, and may have the names that the fields have in other versions of the schema.
 */
import { parseVerbatim } from '@stratalog/proto/exact-json'
import {
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  getOwn,
  TYPE_FIELD,
  UnderlyingValue,
} from '@stratalog/registry'
import { ConversionReport } from '../columnar/conversion.ts'
import { absentValue, valueConverter } from '../columnar/convert-value.ts'
import { hasFormerName, matchRecord } from '../columnar/match-fields.ts'
import { STRING_TYPE, type TableType, takesIntegers } from '../columnar/table-type.ts'
import { fieldAt } from '../sinks/field-path.ts'

export interface DataPath {
  readonly type: DataType
  /** The common type of all versions, if they are known. */
  readonly merged?: TableType | undefined
  /** Returns null if the field or a struct around it is null, and undefined if the value does not have the field. */
  read(value: DataValue): DataValue
}

/** The other versions of a value's schema. */
export interface SchemaVersions {
  /** The common type of all versions; undefined if they are unknown. */
  readonly merged: TableType | undefined
  /** Of the value's own version. */
  readonly schemaId: number | null
}

const NO_VERSIONS: SchemaVersions = { merged: undefined, schemaId: null }

/** Resolves a top-level field with exactly this name, or else the name as a dotted path. Null if there is neither. */
export function chosenPath(type: DataType, name: string, versions?: SchemaVersions): DataPath | null {
  return dataPath(type, [name], versions) ?? dataPath(type, name.split('.'), versions)
}

/** Returns null if no value of the type has the path. A field within JSON has the type `json`. */
export function dataPath(
  type: DataType,
  path: readonly string[],
  versions: SchemaVersions = NO_VERSIONS,
): DataPath | null {
  if (path.length === 0) return { type, merged: versions.merged, read: (value) => value }
  if (type.kind === 'json') return { type, read: (text) => jsonTextAt(text, path) }
  for (let length = 1; length <= path.length; length++) {
    const child = childOf(type, path.slice(0, length).join('.'), versions)
    const rest = child && dataPath(child.type, path.slice(length), { ...versions, merged: child.merged })
    if (!rest) continue
    const read = (value: DataValue): DataValue => {
      const member = child.read(value as DataObject)
      return member === null || member === undefined ? member : rest.read(member)
    }
    return { ...rest, read }
  }
  if (type.kind === 'union') return pathInBranches(type.fields, path, versions)
  const isTypeName = type.kind === 'struct' && type.name !== undefined && path.join('.') === TYPE_FIELD
  return isTypeName ? { type: STRING_TYPE, read: () => type.name } : null
}

/**
 * Reads a field as later versions do: an enum value by its new name, and an integer as a date or timestamp.
 * Returns null for other fields.
 */
export function resolvedPath({ type, merged, read }: DataPath): DataPath | null {
  if (merged === undefined) return null
  const isRenamed = type.kind === 'string' && merged.kind === 'string' && merged.renamedSymbols !== undefined
  const isTime = (type.kind === 'int32' || type.kind === 'int64') && takesIntegers(merged)
  if (!isRenamed && !isTime) return null
  const convert = valueConverter(type, merged, '')
  const report = new ConversionReport()
  const readResolved = (value: DataValue): DataValue => {
    const member = read(value)
    if (member === null || member === undefined) return member
    return convert(member as never, report) ?? (isTime ? new UnderlyingValue(type, member) : member)
  }
  return { type: merged, read: readResolved }
}

function childOf(type: DataType, name: string, { merged, schemaId }: SchemaVersions): DataPath | null {
  const member = (key: string, memberType: DataType, mergedType: TableType | undefined): ReturnType<typeof childOf> => {
    return { type: memberType, merged: mergedType, read: (value) => getOwn(value as DataObject, key) }
  }
  if (type.kind === 'list') {
    const element = merged?.kind === 'list' ? merged.element : undefined
    return /^\d+$/.test(name) ? member(String(Number(name)), type.element, element) : null
  }
  if (type.kind === 'map') return member(name, type.value, merged?.kind === 'map' ? merged.value : undefined)
  if (!('fields' in type)) return null
  const own = type.fields.find((field) => field.name === name)
  if (type.kind === 'union') return own === undefined ? null : member(name, own.type, merged)
  const columns = merged?.kind === 'struct' ? merged.fields : []
  const matches = matchRecord(type, columns)
  if (own !== undefined) return member(name, own.type, columns[matches[type.fields.indexOf(own)]!]?.type)
  const column = columns.find((each) => each.name === name) ?? columns.find((each) => hasFormerName(each, name))
  if (column === undefined) return null
  const renamed = type.fields[matches.indexOf(columns.indexOf(column))]
  if (renamed !== undefined) return member(renamed.name, renamed.type, column.type)
  const fallback = absentValue(column)(type.matchNames ?? [], schemaId)
  return fallback === null ? null : { type: column.type, merged: column.type, read: () => fallback }
}

/** The result is a union of the branches that have the path. */
function pathInBranches(
  branches: readonly DataField[],
  path: readonly string[],
  versions: SchemaVersions,
): DataPath | null {
  const found = new Map<string, DataPath>()
  for (const { name, type } of branches) {
    const inBranch = dataPath(type, path, versions)
    if (inBranch !== null) found.set(name, inBranch)
  }
  if (found.size === 0) return null
  const read = (value: DataValue): DataValue => {
    const [name] = Object.keys(value as DataObject)
    const member = found.get(name!)?.read((value as DataObject)[name!])
    return member === null || member === undefined ? member : { [name!]: member }
  }
  return { type: { kind: 'union', fields: Array.from(found, ([name, { type }]) => ({ name, type })) }, read }
}

function jsonTextAt(text: DataValue, path: readonly string[]): string | null | undefined {
  const value = typeof text === 'string' ? fieldAt(parseVerbatim(text), path) : undefined
  return value === null || value === undefined ? value : JSON.stringify(value)
}
