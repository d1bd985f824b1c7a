/**
 * The types and values that all formats share. A format converts between its payloads and this model, and everything
 * else (JSON output, typed clients, columns) is implemented once on top of it.
 *
 * Every value may be null. The graph of a recursive schema's type has cycles, so code that walks a type must remember
 * the structs and unions that it has visited.
 */
import type { FractionDigits } from '@stratalog/proto/time-text'

export type { FractionDigits }

export interface DataField {
  readonly name: string
  readonly type: DataType
}

/** Each member's comment gives the representation of its {@link DataValue}. */
export type DataType =
  /** A boolean. */
  | { readonly kind: 'boolean' }
  /** A number. */
  | { readonly kind: 'int32' | 'float' | 'double' }
  /** A bigint. */
  | { readonly kind: 'int64' }
  /** A string. Enums and UUIDs are strings too. */
  | { readonly kind: 'string' }
  /** A Buffer, which may be a view of the payload. */
  | { readonly kind: 'binary' }
  /** A bigint: the unscaled value. */
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  /** A number: days since 1970-01-01. */
  | { readonly kind: 'date' }
  /** A bigint: units since midnight. */
  | { readonly kind: 'time'; readonly digits: FractionDigits }
  /** A bigint: units since 1970. A local timestamp is a wall-clock time without a zone. */
  | { readonly kind: 'timestamp'; readonly digits: FractionDigits; readonly isLocal: boolean }
  /** A string: the JSON text of any value. */
  | { readonly kind: 'json' }
  /** An array. */
  | { readonly kind: 'list'; readonly element: DataType }
  /** An object whose own properties are the entries. Keys of other types are converted to strings. */
  | { readonly kind: 'map'; readonly value: DataType }
  /** An object with a property for each field. In a value that is to be encoded, an absent field is undefined. */
  | { readonly kind: 'struct'; readonly fields: readonly DataField[] }
  /** An object with one property, which names the branch. A union of null and one type is just that type. */
  | { readonly kind: 'union'; readonly fields: readonly DataField[] }

/** A value in the representation that its {@link DataType} specifies. */
export type DataValue = unknown

export type DataObject = Readonly<Record<string, DataValue>>

/** Sets an own property, even if it is named `__proto__`. */
export function setOwn(object: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== '__proto__') object[name] = value
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true })
}

/** Returns an own property; undefined for inherited ones such as `toString`. */
export function getOwn(object: DataObject, name: string): DataValue {
  return name in Object.prototype && !Object.hasOwn(object, name) ? undefined : object[name]
}

/**
 * Compiles a type into a function on its values, once per type. A reference back to a type that is still being compiled
 * is resolved when it is called, which supports recursive types.
 */
export function typeCompiler<Fn extends (value: never, depth: number) => unknown>(
  compile: (type: DataType, compileChild: (child: DataType) => Fn) => Fn,
): (type: DataType) => Fn {
  const compiled = new WeakMap<DataType, Fn>()
  const compileOnce = (type: DataType): Fn => {
    const existing = compiled.get(type)
    if (existing !== undefined) return existing
    compiled.set(type, ((value, depth) => result(value, depth)) as Fn)
    const result = compile(type, compileOnce)
    compiled.set(type, result)
    return result
  }
  return compileOnce
}
