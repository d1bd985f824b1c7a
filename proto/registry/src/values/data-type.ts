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
  /** Avro: its names in other versions of the schema. */
  readonly aliases?: readonly string[] | undefined
  /** Protobuf: its number and wire type, which identify it in every version of the schema. */
  readonly tag?: string | undefined
  /** Another name that input may use. */
  readonly inputName?: string | undefined
  /** Returns the value that the field has in data of a version without it; null if there is none. */
  readonly defaultValue?: (() => DataValue) | undefined
  /** Avro and Kafka Connect: set if it is required, or has a default other than null. */
  readonly isFilled?: true
}

export interface StructType {
  readonly kind: 'struct'
  readonly fields: readonly DataField[]
  /** The full name of the record or message. */
  readonly name?: string | undefined
  /** Two versions of a record have one of these in common. Absent if the format does not resolve versions. */
  readonly matchNames?: readonly string[] | undefined
  /** Whether a value may have the property {@link UNKNOWN_FIELDS}. */
  readonly keepsUnknown?: boolean | undefined
}

/** The property of a Protobuf message with the encoded fields that its schema lacks. Absent if there are none. */
export const UNKNOWN_FIELDS: DataField = { name: '[unknown]', type: { kind: 'binary' } }

export type DataType = DataKind & {
  /** The type of a logical type's encoding, if input may have that form too. It becomes an {@link UnderlyingValue}. */
  readonly underlying?: DataType | undefined
  /** Rewrites the other forms of input that the format defines. Errors: ValueError. */
  readonly normalizeInput?: ((input: unknown) => unknown) | undefined
}

/** Each member's comment gives the representation of its {@link DataValue}. */
type DataKind =
  /** A boolean. */
  | { readonly kind: 'boolean' }
  /** A number. */
  | { readonly kind: 'int32' | 'float' | 'double' }
  /** A bigint. */
  | { readonly kind: 'int64' }
  /** A string. Enums and UUIDs are strings too. `symbols` has the numbers of a Protobuf enum's names. */
  | { readonly kind: 'string'; readonly symbols?: Readonly<Record<string, number>> | undefined }
  /** A Buffer, which may be a view of the payload. */
  | { readonly kind: 'binary' }
  /** A bigint: the unscaled value. */
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  /** A string: the digits of a decimal that has a scale of its own. Typed clients get it in `nativeField`, if set. */
  | { readonly kind: 'number'; readonly nativeField?: string | undefined }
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
  | StructType
  /** An object with one property, which names the branch. A union of null and one type is just that type. */
  | { readonly kind: 'union'; readonly fields: readonly DataField[] }

/** A value in the representation that its {@link DataType} specifies. */
export type DataValue = unknown

export type DataObject = Readonly<Record<string, DataValue>>

/** Stands for a value that its logical type cannot represent, such as a date without a year. */
export class UnderlyingValue {
  readonly type: DataType
  readonly value: DataValue

  constructor(type: DataType, value: DataValue) {
    this.type = type
    this.value = value
  }
}

const LOGICAL_KINDS: readonly DataType['kind'][] = ['decimal', 'number', 'date', 'time', 'timestamp', 'json']

/** Whether a value of the type may be an {@link UnderlyingValue}. */
export function isLogical({ kind }: DataType): boolean {
  return LOGICAL_KINDS.includes(kind)
}

/** The fields that a value of a struct or union may have. */
export function membersOf(type: DataType & { readonly fields: readonly DataField[] }): readonly DataField[] {
  return type.kind === 'struct' && type.keepsUnknown === true ? [...type.fields, UNKNOWN_FIELDS] : type.fields
}

/** Whether the type, or any type in it, passes the test. */
export function containsType(root: DataType, test: (type: DataType) => boolean): boolean {
  const found = new Set([root])
  // The set grows during the iteration.
  for (const type of found) {
    if (test(type)) return true
    if (type.kind === 'list') found.add(type.element)
    else if (type.kind === 'map') found.add(type.value)
    else if ('fields' in type) for (const field of type.fields) found.add(field.type)
  }
  return false
}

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

/** The number of fractional digits of a decimal, a time or a timestamp; 0 for any other type. */
export function scaleOf(type: DataType): number {
  if (type.kind === 'decimal') return type.scale
  return 'digits' in type ? type.digits : 0
}
