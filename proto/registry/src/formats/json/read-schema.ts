/** Checks a JSON Schema, and builds its graph of nodes. */
import { shortText } from '@stratalog/proto'
import { isJsonObject } from '@stratalog/proto/exact-json'
import { SCHEMA_DEPTH_MAX } from '../../limits.ts'
import { invalidSchema } from '../format.ts'
import type { Documents, Position } from './documents.ts'
import { constraintRule, isInDraft, NAMES, PATTERN, TEXT_KEYWORDS } from './keywords.ts'
import {
  inPlaceSubschemas,
  SCHEMA_KEYWORDS,
  SCHEMA_LIST_KEYWORDS,
  SCHEMA_MAP_KEYWORDS,
  type SchemaNode,
} from './schema-node.ts'

/** Maximum number of schemas that apply to one value. A definition counts once for each path that leads to it. */
const EXPANDED_COUNT_MAX = 100_000
const TOO_DEEP = `references and combinations are nested more than ${SCHEMA_DEPTH_MAX} levels deep`

interface Expansion {
  readonly count: number
  readonly depth: number
}

const REFERENCE_KEYWORDS = ['$ref', '$recursiveRef', '$dynamicRef'] as const
const DEFINITION_KEYWORDS = ['definitions', '$defs'] as const

/**
 * Errors: INVALID_SCHEMA.
 * @param onDefect called for each invalid keyword and unresolvable reference, which is then recorded in its node.
 */
export function readSchema(documents: Documents, onDefect: (defect: string) => void): SchemaNode {
  return new SchemaReader(documents, onDefect).read()
}

class SchemaReader {
  readonly #documents: Documents
  readonly #onDefect: (defect: string) => void
  readonly #nodes = new Map<object, SchemaNode>()
  /** A work list replaces recursion, because a path through references can be as long as the schema. */
  readonly #pending: [SchemaNode, Position][] = []

  constructor(documents: Documents, onDefect: (defect: string) => void) {
    this.#documents = documents
    this.#onDefect = onDefect
  }

  read(): SchemaNode {
    const { root } = this.#documents
    if (!isSchema(root.value)) throw invalidSchema('a JSON Schema must be an object or a boolean')
    const rootNode = this.#node(root)
    for (const [node, position] of this.#pending) this.#fill(node, position)
    checkReferenceChains(this.#nodes.values())
    return rootNode
  }

  #node(position: Position): SchemaNode {
    const { value, location, resource } = position
    if (!isJsonObject(value)) {
      const leaf: SchemaNode = { location, source: value !== false, draft: resource.draft, keywords: {} }
      if (!isSchema(value)) this.#reject(leaf, position, 'a schema (an object or a boolean)')
      return leaf
    }
    return this.#nodes.getOrInsertComputed(value, () => {
      const node: SchemaNode = { location, source: value, draft: resource.draft, keywords: {} }
      this.#pending.push([node, position])
      return node
    })
  }

  #fill(node: SchemaNode, position: Position): void {
    const keywords = Object.keys(node.source).filter((keyword) => isInDraft(keyword, node.draft))
    // Before 2019-09, `$ref` replaces the constraints next to it.
    const isOnlyReference = node.draft < 2019 && keywords.includes('$ref')
    for (const keyword of keywords) {
      const member = this.#documents.child(position, keyword)
      if (isOneOf(keyword, REFERENCE_KEYWORDS)) this.#readReference(node, keyword, member)
      else if (isOneOf(keyword, DEFINITION_KEYWORDS)) this.#nodeMap(null, member)
      else if (!isOnlyReference) this.#readKeyword(node, keyword, member)
    }
    if (node.draft >= 2020 && node.items !== undefined && node.prefixItems !== undefined) {
      node.additionalItems = node.items
      delete node.items
    }
  }

  #readKeyword(node: SchemaNode, keyword: string, member: Position): void {
    const { value } = member
    const rule = constraintRule(keyword, node.draft)
    if (rule !== undefined) {
      if (rule.accepts(value)) Object.assign(node.keywords, { [keyword]: value })
      else this.#reject(node, member, rule.expected)
    } else if (TEXT_KEYWORDS.includes(keyword)) {
      if (typeof value !== 'string') this.#reject(null, member, 'a string')
    } else if (keyword === 'dependencies') {
      this.#readDependencies(node, member)
    } else if (keyword === 'items' && Array.isArray(value) && node.draft < 2020) {
      node.prefixItems = value.map((_, index) => this.#node(this.#documents.child(member, index)))
    } else if (isOneOf(keyword, SCHEMA_KEYWORDS)) {
      if (keyword !== 'additionalItems' || node.draft < 2020) node[keyword] = this.#node(member)
    } else if (isOneOf(keyword, SCHEMA_LIST_KEYWORDS)) {
      if (!Array.isArray(value)) this.#reject(node, member, 'an array of schemas')
      else node[keyword] = value.map((_, index) => this.#node(this.#documents.child(member, index)))
    } else if (isOneOf(keyword, SCHEMA_MAP_KEYWORDS)) {
      const nodes = this.#nodeMap(node, member)
      if (keyword === 'patternProperties') this.#checkPatterns(node, nodes, member)
      node[keyword] = new Map([...(node[keyword] ?? []), ...nodes])
    }
  }

  #readReference(node: SchemaNode, keyword: string, member: Position): void {
    const { value } = member
    if (typeof value !== 'string') {
      this.#reject(node, member, 'a string')
      return
    }
    const documents = this.#documents
    const target = keyword === '$ref' ? documents.resolve(value, member) : documents.resolveDynamic(value, member)
    if (target === null) this.#reject(node, member, 'a location in this schema or in one of its references')
    else {
      if (node.ref !== undefined)
        node.defect ??= `${shortText(member.location, 200)}: a second reference is not supported`
      node.ref = this.#node(target)
    }
  }

  /** Splits `dependencies` into the two keywords that replaced it. */
  #readDependencies(node: SchemaNode, member: Position): void {
    const required = Object.entries(node.keywords.dependentRequired ?? {})
    const schemas = new Map(node.dependentSchemas)
    for (const [name, entry] of this.#entries(node, member)) {
      if (!Array.isArray(entry.value)) schemas.set(name, this.#node(entry))
      else if (NAMES.accepts(entry.value)) required.push([name, entry.value])
      else this.#reject(node, entry, NAMES.expected)
    }
    node.keywords.dependentRequired = Object.fromEntries(required)
    node.dependentSchemas = schemas
  }

  #checkPatterns(node: SchemaNode, nodes: Map<string, SchemaNode>, member: Position): void {
    for (const pattern of nodes.keys()) {
      if (PATTERN.accepts(pattern)) continue
      this.#reject(node, { ...member, value: pattern }, PATTERN.expected)
      nodes.delete(pattern)
    }
  }

  #nodeMap(node: SchemaNode | null, member: Position): Map<string, SchemaNode> {
    return new Map(this.#entries(node, member).map(([name, entry]) => [name, this.#node(entry)]))
  }

  #entries(node: SchemaNode | null, member: Position): [string, Position][] {
    const { value } = member
    if (isJsonObject(value)) return Object.keys(value).map((name) => [name, this.#documents.child(member, name)])
    this.#reject(node, member, 'an object')
    return []
  }

  /** @param node the node that loses a constraint; null if the value does not affect validation. */
  #reject(node: SchemaNode | null, { location, value }: Position, expected: string): void {
    const defect = `${shortText(location, 200)}: expected ${expected}, got ${shortText(JSON.stringify(value), 100)}`
    this.#onDefect(defect)
    if (node !== null) node.defect ??= defect
  }
}

function isSchema(value: unknown): boolean {
  return typeof value === 'boolean' || isJsonObject(value)
}

function isOneOf<Name extends string>(name: string, names: readonly Name[]): name is Name {
  return (names as readonly string[]).includes(name)
}

/**
 * Rejects schemas whose references would make the validation of a single value endless or exponential.
 * Errors: INVALID_SCHEMA.
 */
function checkReferenceChains(nodes: Iterable<SchemaNode>): void {
  /** Null while the node is being expanded. */
  const expansions = new Map<SchemaNode, Expansion | null>()
  const expand = (node: SchemaNode, level: number): Expansion => {
    const known = expansions.get(node)
    if (known === null) fail(node, 'a $ref cycle leads back here without descending into a property or an item')
    if (known !== undefined) return known
    if (level > SCHEMA_DEPTH_MAX) fail(node, TOO_DEEP)
    expansions.set(node, null)
    const expansion = { count: 1, depth: 0 }
    for (const subschema of inPlaceSubschemas(node)) {
      const { count, depth } = expand(subschema, level + 1)
      expansion.count += count
      expansion.depth = Math.max(expansion.depth, depth + 1)
    }
    if (expansion.depth > SCHEMA_DEPTH_MAX) fail(node, TOO_DEEP)
    if (expansion.count > EXPANDED_COUNT_MAX) fail(node, `more than ${EXPANDED_COUNT_MAX} schemas apply to one value`)
    expansions.set(node, expansion)
    return expansion
  }
  for (const node of nodes) expand(node, 0)
}

function fail(node: SchemaNode, reason: string): never {
  throw invalidSchema(`${shortText(node.location, 200)}: ${reason}`)
}
