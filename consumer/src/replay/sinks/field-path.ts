/** Resolves paths to nested fields of JSON values, for columns, and finds paths that no record has. */
import { isJsonObject, ownField } from '@stratalog/proto/exact-json'

const INDEX = /^\d+$/

/**
 * Returns the value at a path; undefined if there is none. A number selects a list item. If the path does not resolve,
 * several names may be joined into one key that contains dots: `tags.http.method` also finds
 * `{"tags":{"http.method":"GET"}}`.
 */
export function fieldAt(value: unknown, path: readonly string[], start = 0): unknown {
  let name = path[start]
  if (name === undefined) return value
  if (Array.isArray(value)) return INDEX.test(name) ? fieldAt(value[Number(name)], path, start + 1) : undefined
  if (!isJsonObject(value)) return undefined
  for (let next = start + 1; ; next++) {
    const found = fieldAt(ownField(value, name), path, next)
    if (found !== undefined || next === path.length) return found
    name += `.${path[next]}`
  }
}

/** Returns a reader for a chosen field: the top-level key with exactly this name, or else the name as a dotted path. */
export function fieldReader(name: string): (object: Readonly<Record<string, unknown>>) => unknown {
  const path = name.split('.')
  return (object) => {
    const topLevelValue = ownField(object, name)
    return topLevelValue !== undefined || path.length === 1 ? topLevelValue : fieldAt(object, path)
  }
}

/**
 * Intersects several readers' lists of absent fields, which gives the fields that no reader found. A list is undefined
 * if its reader examined no record, and is then ignored.
 */
export function absentInAll(lists: readonly (readonly string[] | undefined)[]): string[] {
  const [first = [], ...others] = lists.filter((list) => list !== undefined)
  return first.filter((name) => others.every((list) => list.includes(name)))
}
