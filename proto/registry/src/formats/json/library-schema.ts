/**
 * Generates a 2019-09 schema for `@cfworker/json-schema` from the graph, so that references and the differences between
 * drafts are interpreted in one place.
 */
import { type OutputUnit, type Schema, validate } from '@cfworker/json-schema'
import { ValueError } from '../../values/value-error.ts'
import { unicodePattern } from './patterns.ts'
import {
  annotation,
  pointerSteps,
  SCHEMA_KEYWORDS,
  SCHEMA_LIST_KEYWORDS,
  SCHEMA_MAP_KEYWORDS,
  type SchemaNode,
} from './schema-node.ts'

/** Replaces the schema `false`, for which the library reports no location in the schema. */
export const NO_VALUE: Schema = { not: {} }

/** The formats that the library implements, by the draft that introduced them. From 2019-09 on, none is checked. */
const FORMATS_BY_FIRST_DRAFT = [
  [4, ['date-time', 'email', 'hostname', 'ipv4', 'ipv6', 'uri']],
  [6, ['json-pointer', 'uri-reference', 'uri-template']],
  [7, ['date', 'time', 'regex', 'relative-json-pointer']],
] as const
const BASE64_PATTERN = '^[A-Za-z0-9+/]+={0,2}$'

export interface Translation {
  /** Returns the library's form of the keywords whose values are not schemas. */
  constraints(node: SchemaNode): Schema
  /** Returns a replacement for a subschema of `keyword`; undefined to generate it as usual. */
  subschema?(node: SchemaNode, keyword: string): Schema | undefined
}

export class LibrarySchemas {
  /** The regular expressions of the schemas that were generated so far. */
  readonly patterns: Set<string> = new Set()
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
      // A decimal in base64 also matches a union's string branch.
      else if (keyword === 'oneOf' && !node.anyOf && node.oneOf?.some(isConnectDecimal)) schema.anyOf = subschemas
      else schema[keyword === 'prefixItems' ? 'items' : keyword] = subschemas
    }
    for (const keyword of SCHEMA_MAP_KEYWORDS) {
      const entries = Array.from(node[keyword] ?? [], ([name, subschema]) => [
        keyword === 'patternProperties' ? unicodePattern(name) : name,
        this.#subschema(subschema, keyword),
      ])
      if (entries.length > 0) schema[keyword] = Object.fromEntries(entries)
    }
    for (const pattern of [schema.pattern ?? [], Object.keys(schema.patternProperties ?? {})].flat())
      this.patterns.add(pattern)
    if (node.ref !== undefined) schema.$ref = this.#targetName(node.ref)
    this.#generated.set(node, schema)
    return schema
  }

  #subschema(node: SchemaNode, keyword: string): Schema {
    return this.#translation.subschema?.(node, keyword) ?? this.#generate(node)
  }

  #targetName(node: SchemaNode): string {
    return this.#targetNames.getOrInsertComputed(node, () => {
      const name = String(this.#targetNames.size)
      this.#pendingTargets.push([node, name])
      return name
    })
  }
}

export function constraintsOf(node: SchemaNode): Schema {
  const { keywords, draft } = node
  const { pattern, format, exclusiveMinimum, exclusiveMaximum, ...unchanged } = keywords
  const adapted = {
    pattern: pattern === undefined ? undefined : unicodePattern(pattern),
    format: isCheckedFormat(format, draft) ? format : undefined,
    exclusiveMinimum: exclusiveBound(exclusiveMinimum, keywords.minimum),
    exclusiveMaximum: exclusiveBound(exclusiveMaximum, keywords.maximum),
  }
  const base64 = isConnectDecimal(node) && { type: [keywords.type, 'string'].flat(), pattern: BASE64_PATTERN }
  return { ...unchanged, ...adapted, ...base64 } as Schema
}

function isCheckedFormat(format: string | undefined, draft: number): boolean {
  const [firstDraft] = FORMATS_BY_FIRST_DRAFT.find(([, names]) => names.some((name) => name === format)) ?? []
  return firstDraft !== undefined && firstDraft <= draft && draft < 2019
}

/** Kafka Connect's JsonSchemaConverter declares a decimal as a number, but by default writes its bytes in base64. */
function isConnectDecimal(node: SchemaNode): boolean {
  const types = [node.keywords.type].flat()
  return (
    annotation(node, 'title') === 'org.apache.kafka.connect.data.Decimal' &&
    annotation(node, 'connect.type') === 'bytes' &&
    types.includes('number') &&
    !types.includes('string')
  )
}

function exclusiveBound(exclusive: number | boolean | undefined, inclusive: number | undefined): number | undefined {
  if (typeof exclusive !== 'boolean') return exclusive
  return exclusive ? inclusive : undefined
}
