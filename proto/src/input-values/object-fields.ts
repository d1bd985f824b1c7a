/** Finds the fields of an object. `Object.entries` alone would take a Promise, a Map or a class with getters as empty. */
import { types } from 'node:util'
import { ValueError } from './value-error.ts'

type Field = readonly [name: string, value: unknown]

const KEY_TYPES: ReadonlySet<string> = new Set(['string', 'number', 'bigint', 'boolean'])

/**
 * Returns the entries of a Map, or an object's own properties and the getters of its class. An instance that has none
 * of them is read through its `toJSON` method. Errors: ValueError if the object's data cannot be read.
 * @param isWanted selects the getters to call. Default: all.
 */
export function fieldsOf(object: object, isWanted: (name: string) => boolean = () => true): readonly Field[] {
  if (isPlainObject(object)) return Object.entries(object)
  if (types.isMap(object)) return mapFields(object)
  if (isOpaque(object)) throw unreadable(object)
  const fields: Field[] = Object.entries(object)
  for (const name of getterNames(object)) if (isWanted(name)) fields.push([name, Reflect.get(object, name)])
  if (fields.length > 0) return fields
  const json = hasToJson(object) ? object.toJSON() : undefined
  if (typeof json === 'object' && json !== null && isPlainObject(json)) return Object.entries(json)
  // A class that has methods but no visible field keeps its data in private fields.
  if (prototypesOf(object).some(hasMembers) || Object.getOwnPropertyNames(object).length > 0) throw unreadable(object)
  return fields
}

/** Whether the object has no class. It may come from another realm, such as a test runner's. */
export function isPlainObject(object: object): boolean {
  const prototype = Object.getPrototypeOf(object)
  return prototype === Object.prototype || prototype === null || isObjectPrototype(prototype)
}

/** Whether the object is a promise, a collection or a built-in object, whose data is not in its properties. */
export function isOpaque(object: object): boolean {
  if (isPlainObject(object)) return false
  if (typeof Reflect.get(object, 'then') === 'function' || Symbol.iterator in object) return true
  if (object instanceof Error || types.isNativeError(object)) return true
  return Object.prototype.toString.call(object) !== '[object Object]' && Object.keys(object).length === 0
}

export function hasToJson(object: object): object is { toJSON(): unknown } {
  return typeof Reflect.get(object, 'toJSON') === 'function'
}

/** Returns the names of the getters that an object inherits from its classes. */
export function getterNames(object: object): string[] {
  const seen = new Set(Object.getOwnPropertyNames(object))
  const names: string[] = []
  for (const prototype of prototypesOf(object)) {
    for (const name of Object.getOwnPropertyNames(prototype)) {
      if (!seen.has(name) && Object.getOwnPropertyDescriptor(prototype, name)?.get !== undefined) names.push(name)
      seen.add(name)
    }
  }
  return names
}

/** Names an object's class for an error message. */
export function describeObject(object: object): string {
  if (typeof Reflect.get(object, 'then') === 'function') return 'a Promise (is an await missing?)'
  return `an instance of ${object.constructor?.name || Object.prototype.toString.call(object).slice(8, -1)}`
}

function mapFields(map: ReadonlyMap<unknown, unknown>): Field[] {
  const fields = new Map<string, unknown>()
  for (const [key, value] of map) {
    if (!KEY_TYPES.has(typeof key)) {
      throw new ValueError(`expected Map keys that are strings, numbers or booleans, got one of type ${typeof key}`)
    }
    const name = String(key)
    if (fields.has(name)) throw new ValueError('the Map has two keys with this text', [name])
    fields.set(name, value)
  }
  return [...fields]
}

function prototypesOf(object: object): object[] {
  const prototype = Object.getPrototypeOf(object)
  return prototype === null || isObjectPrototype(prototype) ? [] : [prototype, ...prototypesOf(prototype)]
}

function isObjectPrototype(prototype: object): boolean {
  return Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf')
}

function hasMembers(prototype: object): boolean {
  return Object.getOwnPropertyNames(prototype).some((name) => name !== 'constructor')
}

function unreadable(object: object): ValueError {
  return new ValueError(`expected plain data or an object with readable fields, got ${describeObject(object)}`)
}
