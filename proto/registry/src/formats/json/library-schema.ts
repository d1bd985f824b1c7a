/**
 * Generates a 2019-09 schema for `@cfworker/json-schema` from the graph, so that references and the differences between
 * drafts are interpreted in one place.
 */
import { type OutputUnit, type Schema, validate } from '@cfworker/json-schema'
import { ValueError } from '../../values/value-error.ts'
import { unicodePattern } from './patterns.ts'
import {
  pointerSteps,
  SCHEMA_KEYWORDS,
  SCHEMA_LIST_KEYWORDS,
  SCHEMA_MAP_KEYWORDS,
  type SchemaNode,
  type ValueKeywords,
} from './schema-node.ts'

/** Replaces the schema `false`, for which the library reports no location in the schema. */
export const NO_VALUE: Schema = { not: {} }

/** The standard formats that the library implements. Its nonstandard `url` can take exponential time. */
const CHECKED_FORMATS = new Set([
  'date',
  'time',
  'date-time',
  'duration',
  'email',
  'hostname',
  'ipv4',
  'ipv6',
  'uri',
  'uri-reference',
  'uri-template',
  'uuid',
  'json-pointer',
  'relative-json-pointer',
  'regex',
])

export interface Translation {
  /** Returns the library's form of the keywords whose values are not schemas. */
  constraints(node: SchemaNode): Schema
  /** Returns a replacement for a subschema of `keyword`; undefined to generate it as usual. */
  subschema?(node: SchemaNode, keyword: string): Schema | undefined
}

export class LibrarySchemas {
  readonly #translation: Translation
  /** The targets of references, by the generated value of `$ref`. */
  readonly #targets: Record<string, Schema> = {}
  readonly #targetNames = new Map<SchemaNode, string>()
  readonly #pendingTargets: [SchemaNode, string][] = []
  readonly #generated = new Map<SchemaNode, Schema>()

  constructor(translation: Translation) {
    this.#translation = translation
  }

  /** Whether any schema that was generated so far has a reference. */
  get hasReferences(): boolean {
    return this.#targetNames.size > 0
  }

  /** Errors: ValueError if the node, or one that it leads to, has a constraint that cannot be checked. */
  schemaOf(node: SchemaNode): Schema {
    const schema = this.#generate(node)
    for (let next = this.#pendingTargets.pop(); next !== undefined; next = this.#pendingTargets.pop()) {
      this.#targets[next[1]] = this.#generate(next[0])
    }
    return schema
  }

  /** Returns the library's failures, each before those of its subschemas. */
  validate(node: SchemaNode, value: unknown): OutputUnit[] {
    return validate(value, this.schemaOf(node), '2019-09', this.#targets).errors
  }

  /** Returns the schema that contains the failed keyword. */
  schemaAt(node: SchemaNode, { keywordLocation }: OutputUnit): Schema {
    let schema = this.schemaOf(node)
    for (const step of pointerSteps(keywordLocation).slice(0, -1)) {
      const next = schema[step]
      schema = typeof next === 'string' ? this.#targets[next] : next
    }
    return schema
  }

  #generate(node: SchemaNode): Schema {
    if (node.source === false) return NO_VALUE
    const known = this.#generated.get(node)
    if (known !== undefined) return known
    if (node.defect !== undefined) throw new ValueError(`the schema cannot be used for validation: ${node.defect}`)
    const schema = this.#translation.constraints(node)
    for (const keyword of SCHEMA_KEYWORDS) {
      const subschema = node[keyword]
      if (subschema !== undefined) schema[keyword] = this.#subschema(subschema, keyword)
    }
    for (const keyword of SCHEMA_LIST_KEYWORDS) {
      const subschemas = node[keyword]?.map((subschema) => this.#subschema(subschema, keyword))
      if (subschemas === undefined) continue
      if (keyword === 'allOf') schema.allOf = [...(schema.allOf ?? []), ...subschemas]
      else schema[keyword === 'prefixItems' ? 'items' : keyword] = subschemas
    }
    for (const keyword of SCHEMA_MAP_KEYWORDS) {
      const entries = Array.from(node[keyword] ?? [], ([name, subschema]) => [
        keyword === 'patternProperties' ? unicodePattern(name) : name,
        this.#subschema(subschema, keyword),
      ])
      if (entries.length > 0) schema[keyword] = Object.fromEntries(entries)
    }
    if (node.ref !== undefined) schema.$ref = this.#targetName(node.ref)
    this.#generated.set(node, schema)
    return schema
  }

  #subschema(node: SchemaNode, keyword: string): Schema {
    return this.#translation.subschema?.(node, keyword) ?? this.#generate(node)
  }

  #targetName(node: SchemaNode): string {
    let name = this.#targetNames.get(node)
    if (name === undefined) {
      name = String(this.#targetNames.size)
      this.#targetNames.set(node, name)
      this.#pendingTargets.push([node, name])
    }
    return name
  }
}

export function constraintsOf({ keywords, draft }: { keywords: ValueKeywords; draft: number }): Schema {
  const { pattern, format, exclusiveMinimum, exclusiveMaximum, ...unchanged } = keywords
  const adapted = {
    pattern: pattern === undefined ? undefined : unicodePattern(pattern),
    // From 2019-09 on, `format` is an annotation.
    format: draft < 2019 && CHECKED_FORMATS.has(format ?? '') ? format : undefined,
    exclusiveMinimum: exclusiveBound(exclusiveMinimum, keywords.minimum),
    exclusiveMaximum: exclusiveBound(exclusiveMaximum, keywords.maximum),
  }
  return { ...unchanged, ...adapted } as Schema
}

function exclusiveBound(exclusive: number | boolean | undefined, inclusive: number | undefined): number | undefined {
  if (typeof exclusive !== 'boolean') return exclusive
  return exclusive ? inclusive : undefined
}
