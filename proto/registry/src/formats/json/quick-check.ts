/**
 * Compiles the common keywords of a schema into functions, which are ten times as fast as the library. They only accept
 * values: the library decides on any other keyword, and on each value that they do not accept.
 */
import { format as FORMATS } from '@cfworker/json-schema'
import { BoundedPattern } from '@stratalog/proto/bounded-pattern'
import { constraintsOf } from './library-schema.ts'
import type { SchemaNode } from './schema-node.ts'

type Check = (value: unknown) => boolean
type Members = Readonly<Record<string, unknown>>

/** One bit for each type of JSON value. */
const TYPE_BITS: Readonly<Record<string, number>> = {
  null: 1,
  boolean: 2,
  integer: 4,
  number: 4 | 8,
  string: 16,
  array: 32,
  object: 64,
}
const ANY_TYPE = 127
const ACCEPT: Check = () => true

/** Each returns the check for the keyword's value in the schema; null if only the library can check it. */
const CONSTRAINTS: Readonly<Record<string, (limit: never) => Check | null>> = {
  enum: (allowed: unknown[]) => memberOf(allowed),
  const: (allowed: unknown) => memberOf([allowed]),
  minimum: (limit: number) => (value) => typeof value !== 'number' || value >= limit,
  maximum: (limit: number) => (value) => typeof value !== 'number' || value <= limit,
  exclusiveMinimum: (limit: number) => (value) => typeof value !== 'number' || value > limit,
  exclusiveMaximum: (limit: number) => (value) => typeof value !== 'number' || value < limit,
  minLength: (limit: number) => (value) =>
    typeof value !== 'string' || value.length >= 2 * limit || [...value].length >= limit,
  maxLength: (limit: number) => (value) => typeof value !== 'string' || value.length <= limit,
  minItems: (limit: number) => (value) => !Array.isArray(value) || value.length >= limit,
  maxItems: (limit: number) => (value) => !Array.isArray(value) || value.length <= limit,
  format: (name: string) => (value) => typeof value !== 'string' || FORMATS[name]!(value),
  pattern(source: string) {
    const pattern = new BoundedPattern(new RegExp(source, 'u'))
    return (value) => typeof value !== 'string' || pattern.test(value)
  },
}

/**
 * Each part of a value is visited once.
 * @param isValid the library's verdict.
 */
export function quickCheckOf(root: SchemaNode, isValid: (node: SchemaNode, value: unknown) => boolean): Check {
  const compiled = new Map<SchemaNode, Check>()
  const checkOf = (node: SchemaNode): Check =>
    compiled.getOrInsertComputed(node, () => compile(node) ?? ((value) => isValid(node, value)))
  const compile = (node: SchemaNode): Check | null => {
    const { location, source, draft, keywords, ref, anyOf, oneOf, properties, additionalProperties, items, ...rest } =
      node
    if (typeof source === 'boolean') return () => source
    const { type, required = [], ...others } = constraintsOf(node)
    const constraints = Object.entries(others).flatMap(([keyword, limit]) =>
      limit === undefined ? [] : [CONSTRAINTS[keyword]?.(limit as never) ?? null],
    )
    const descentCount = [ref, anyOf, oneOf, properties ?? additionalProperties ?? items].filter(Boolean).length
    if (Object.keys(rest).length > 0 || constraints.includes(null) || descentCount > 1) return null
    const checks = constraints as Check[]
    const branches = anyOf ?? oneOf
    if (ref !== undefined) checks.push(lazily(() => checkOf(ref)))
    if (branches !== undefined) checks.push(unionCheck(branches, checkOf, (value) => isValid(node, value)))
    if (items !== undefined) checks.push(itemsCheck(checkOf(items)))
    if (properties !== undefined || additionalProperties !== undefined || required.length > 0) {
      const named = Array.from(properties ?? [], ([name, member]) => [name, checkOf(member)] as const)
      checks.push(membersCheck(new Map(named), required, additionalProperties ? checkOf(additionalProperties) : ACCEPT))
    }
    const bits = bitsOf(type)
    const check = checks.length === 0 ? null : checks.reduce((a, b) => (value) => a(value) && b(value))
    if (check === null) return (value) => (bitOf(value) & bits) !== 0
    return (value) => (bitOf(value) & bits) !== 0 && check(value)
  }
  return checkOf(root)
}

function bitOf(value: unknown): number {
  if (typeof value === 'string') return 16
  if (typeof value === 'number') return Number.isInteger(value) ? 4 : 8
  if (typeof value === 'boolean') return 2
  if (value === null) return 1
  return Array.isArray(value) ? 32 : 64
}

function bitsOf(type: string | readonly string[] | undefined): number {
  return type === undefined ? ANY_TYPE : [type].flat().reduce((bits, name) => bits | TYPE_BITS[name]!, 0)
}

function memberOf(allowed: readonly unknown[]): Check | null {
  if (allowed.some((each) => typeof each === 'object' && each !== null)) return null
  const set = new Set(allowed)
  return (value) => set.has(value)
}

/** References may form cycles, so their targets are compiled on first use. */
function lazily(compile: () => Check): Check {
  let check: Check | undefined
  return (value) => {
    check ??= compile()
    return check(value)
  }
}

/** If only one branch allows the value's type, `anyOf` and `oneOf` mean that branch. */
function unionCheck(branches: readonly SchemaNode[], checkOf: (node: SchemaNode) => Check, isValid: Check): Check {
  const typeOf = (node: SchemaNode): number => bitsOf(constraintsOf(node).type)
  const byBit = new Map<number, Check>()
  for (let bit = 1; bit < ANY_TYPE; bit *= 2) {
    const [only, other] = branches.filter((each) => (typeOf(each) & typeOf(each.ref ?? each) & bit) !== 0)
    byBit.set(bit, only === undefined || other !== undefined ? isValid : checkOf(only))
  }
  return (value) => byBit.get(bitOf(value))!(value)
}

function itemsCheck(check: Check): Check {
  return (value) => !Array.isArray(value) || value.every(check)
}

function membersCheck(named: ReadonlyMap<string, Check>, required: readonly string[], checkOther: Check): Check {
  const requiredNames = new Set(required)
  const members = [...new Set([...named.keys(), ...required])].map((name) => {
    return { name, check: named.get(name) ?? checkOther, requiredCount: Number(requiredNames.has(name)) }
  })
  const byName = new Map(members.map((member) => [member.name, member]))
  return (value) => {
    if (bitOf(value) !== 64) return true
    let index = 0
    let requiredCount = 0
    for (const name in value as Members) {
      // Most values have the order of their schema.
      const expected = members[index++]
      const member = expected?.name === name ? expected : byName.get(name)
      if (!(member?.check ?? checkOther)((value as Members)[name])) return false
      requiredCount += member?.requiredCount ?? 0
    }
    return requiredCount === requiredNames.size
  }
}
