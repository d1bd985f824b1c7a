/** Resolves paths to nested fields of JSON values, for filters and columns, and finds paths that no record has. */
import { isJsonObject, ownField } from './exact-json.ts'

const INDEX = /^\d+$/

/**
 * The value at a path; undefined where there is none. A number selects an item of a list. Where the names lead nowhere, several of
 * them may stand for one key that contains dots: `tags.http.method` also finds `{"tags":{"http.method":"GET"}}`.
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

/** Reads a chosen field: the top-level key of exactly this name, or else the path that the name spells. */
export function fieldReader(name: string): (object: Readonly<Record<string, unknown>>) => unknown {
  const path = name.split('.')
  return (object) => {
    const own = ownField(object, name)
    return own !== undefined || path.length === 1 ? own : fieldAt(object, path)
  }
}

/** The fields that are absent in every list. Undefined lists are of readers that examined no record. */
export function absentInAll(lists: readonly (readonly string[] | undefined)[]): string[] {
  const [first = [], ...others] = lists.filter((list) => list !== undefined)
  return first.filter((name) => others.every((list) => list.includes(name)))
}
