/**
 * The view of a schema that compatibility rules compare. As in Confluent Schema Registry, each shape has exactly one
 * kind: a schema with several groups of keywords is their `allOf`, and a list of types is an `anyOf`.
 */
import { sortedText } from '../json-text.ts'
import type { JsonType, SchemaNode } from '../schema-node.ts'

const COMBINATIONS = ['allOf', 'anyOf', 'oneOf'] as const
type Combination = (typeof COMBINATIONS)[number]
type Kind = JsonType | Combination | 'any' | 'nothing' | 'enum' | 'const' | 'not' | 'conditional'

export interface Shape {
  readonly kind: Kind
  readonly node: SchemaNode
  /** The distinct members of a combination; empty for other kinds. */
  readonly members: readonly Shape[]
}

/** Receives the results of comparing a writer's shape with a reader's. Paths are relative to the two shapes. */
export interface Comparison {
  /** Whether the reader accepts the writer's values. Nothing is reported. */
  accepts(writer: Shape, reader: Shape): boolean
  /** Reports the incompatibilities between two subschemas, and returns true if there are none. */
  descend(path: string, writer: SchemaNode, reader: SchemaNode): boolean
  /** @param change the name that Confluent Schema Registry uses for this kind of change. */
  report(change: string, path: string, description: string): void
}

/** The keywords that imply a kind in a schema without `type`. */
const IMPLYING_KEYWORDS: readonly (readonly [JsonType, readonly string[]])[] = [
  ['array', ['items', 'prefixItems', 'additionalItems', 'unevaluatedItems', 'contains']],
  ['array', ['minItems', 'maxItems', 'uniqueItems']],
  ['object', ['properties', 'patternProperties', 'additionalProperties', 'unevaluatedProperties', 'propertyNames']],
  ['object', ['required', 'minProperties', 'maxProperties', 'dependentRequired', 'dependentSchemas']],
  ['number', ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf']],
  ['string', ['minLength', 'maxLength', 'pattern']],
]

const shapes = new WeakMap<SchemaNode, Shape>()

export function shapeOf(node: SchemaNode): Shape {
  return shapes.getOrInsertComputed(node, () => {
    const members = partsOf(node)
    const [first = simple(node.source === false ? 'nothing' : 'any', node)] = members
    return members.length > 1 ? { kind: 'allOf', node, members } : first
  })
}

export function isCombination({ kind }: Shape): boolean {
  return (COMBINATIONS as readonly Kind[]).includes(kind)
}

function partsOf(node: SchemaNode): Shape[] {
  const parts = node.ref === undefined ? [] : [shapeOf(node.ref)]
  if (node.keywords.enum !== undefined) parts.push(simple('enum', node))
  if (node.keywords.const !== undefined) parts.push(simple('const', node))
  for (const kind of COMBINATIONS) {
    const distinct = new Map(node[kind]?.map((member) => [sortedText(member.source), member]))
    if (node[kind] !== undefined) parts.push({ kind, node, members: [...distinct.values()].map(shapeOf) })
  }
  if (node.not !== undefined) parts.push(simple('not', node))
  if ((node.if ?? node.then ?? node.else) !== undefined) parts.push(simple('conditional', node))
  return [...parts, ...typedParts(node)]
}

function typedParts(node: SchemaNode): Shape[] {
  const { type } = node.keywords
  if (typeof type === 'string') return [simple(type, node)]
  if (type !== undefined) return [{ kind: 'anyOf', node, members: [...new Set(type)].map((one) => simple(one, node)) }]
  const implied = IMPLYING_KEYWORDS.filter(([, names]) => names.some((name) => name in node || name in node.keywords))
  return [...new Set(implied.map(([kind]) => kind))].map((kind) => simple(kind, node))
}

function simple(kind: Kind, node: SchemaNode): Shape {
  return { kind, node, members: [] }
}
