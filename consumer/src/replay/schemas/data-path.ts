/** Resolves the path of a chosen field in a data type, by the rules that `fieldAt` applies to JSON. */
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { type DataObject, type DataType, type DataValue, getOwn } from '@stratalog/registry'
import { fieldAt } from '../sinks/field-path.ts'

export interface DataPath {
  readonly type: DataType
  /** Returns null if the field or a struct around it is null, and undefined if the value does not have the field. */
  read(value: DataValue): DataValue
}

/** Resolves a top-level field with exactly this name, or else the name as a dotted path. Null if there is neither. */
export function chosenPath(type: DataType, name: string): DataPath | null {
  return dataPath(type, [name]) ?? dataPath(type, name.split('.'))
}

/** Returns null if no value of the type has the path. A field within JSON has the type `json`. */
export function dataPath(type: DataType, path: readonly string[]): DataPath | null {
  if (path.length === 0) return { type, read: (value) => value }
  if (type.kind === 'json') return { type, read: (text) => jsonTextAt(text as string, path) }
  for (let length = 1; length <= path.length; length++) {
    const name = path.slice(0, length).join('.')
    const childType = childTypeOf(type, name)
    const rest = childType === undefined ? null : dataPath(childType, path.slice(length))
    if (rest === null) continue
    const key = type.kind === 'list' ? String(Number(name)) : name
    const read = (value: DataValue): DataValue => {
      const child = getOwn(value as DataObject, key)
      return child === null || child === undefined ? child : rest.read(child)
    }
    return { type: rest.type, read }
  }
  return null
}

function childTypeOf(type: DataType, name: string): DataType | undefined {
  if (type.kind === 'list') return /^\d+$/.test(name) ? type.element : undefined
  if (type.kind === 'map') return type.value
  return 'fields' in type ? type.fields.find((field) => field.name === name)?.type : undefined
}

function jsonTextAt(text: string, path: readonly string[]): string | null | undefined {
  const value = fieldAt(parseVerbatim(text), path)
  return value === null || value === undefined ? value : JSON.stringify(value)
}
