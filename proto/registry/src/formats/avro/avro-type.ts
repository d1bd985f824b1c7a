/** The graph of a parsed Avro schema. All uses of a named type share one object, so a recursive schema has cycles. */
import type { Json, JsonObject } from './schema-json.ts'

export const PRIMITIVE_KINDS = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const
export type PrimitiveKind = (typeof PRIMITIVE_KINDS)[number]

interface Annotated {
  /** The attributes that Avro does not reserve, including those of logical types. */
  readonly properties: JsonObject
}

export interface Name {
  readonly name: string
  /** Empty for the null namespace. */
  readonly namespace: string
  readonly fullName: string
}

export interface Named extends Name, Annotated {
  readonly doc: string | undefined
  readonly aliases: readonly Name[]
}

export interface AvroField extends Annotated {
  readonly name: string
  readonly type: AvroType
  readonly doc: string | undefined
  /** Undefined if there is none. It may not match the type. */
  readonly default: Json | undefined
  readonly order: string
  readonly aliases: readonly string[]
}

export interface RecordType extends Named {
  readonly kind: 'record'
  readonly isError: boolean
  readonly fields: readonly AvroField[]
}

export interface EnumType extends Named {
  readonly kind: 'enum'
  readonly symbols: readonly string[]
  readonly default: string | undefined
}

export interface FixedType extends Named {
  readonly kind: 'fixed'
  readonly size: number
}

export interface UnionType {
  readonly kind: 'union'
  readonly branches: readonly AvroType[]
}

export interface CollectionType extends Annotated {
  readonly kind: 'array' | 'map'
  /** The type of an array's items, or of a map's values. */
  readonly element: AvroType
}

export interface PrimitiveType extends Annotated {
  readonly kind: PrimitiveKind
}

export type NamedType = RecordType | EnumType | FixedType
export type AvroType = PrimitiveType | CollectionType | UnionType | NamedType

export function isPrimitiveKind(name: string): name is PrimitiveKind {
  return (PRIMITIVE_KINDS as readonly string[]).includes(name)
}

export function isNamed(type: AvroType): type is NamedType {
  return 'fullName' in type
}

/** Returns the name that identifies the type in a union. */
export function branchName(type: AvroType): string {
  return isNamed(type) ? type.fullName : type.kind
}

/** Returns T for a union of null and T, and null for a union of only null. Values of other unions name their branch. */
export function bareBranch({ branches }: UnionType): AvroType | undefined {
  if (branches.length > 2 || !branches.some(({ kind }) => kind === 'null')) return undefined
  return branches.find(({ kind }) => kind !== 'null') ?? branches[0]
}

export function isNullable(type: AvroType): boolean {
  return type.kind === 'null' || (type.kind === 'union' && type.branches.some(isNullable))
}

export function describeType(type: AvroType): string {
  return isNamed(type) ? `${type.kind} ${type.fullName}` : type.kind
}
