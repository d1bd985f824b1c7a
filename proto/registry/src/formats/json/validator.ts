/**
 * Validates values with `@cfworker/json-schema`. The library receives a 2019-09 schema that is generated from the
 * graph, so that references and the differences between drafts are interpreted in one place.
 *
 * The library compares numbers as doubles, and matches patterns with JavaScript's backtracking engine.
 */
import { type OutputUnit, type Schema, validate } from '@cfworker/json-schema'
import { ValueError } from '../../values/value-error.ts'
import { unicodePattern } from './patterns.ts'
import { SCHEMA_KEYWORDS, SCHEMA_LIST_KEYWORDS, SCHEMA_MAP_KEYWORDS, type SchemaNode } from './schema-node.ts'
import { mostSpecificError, NO_VALUE } from './validation-error.ts'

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

export class Validator {
  readonly #root: Schema
  /** The targets of references, by the generated value of `$ref`. */
  readonly #targets: Record<string, Schema> = {}
  readonly #targetNames = new Map<SchemaNode, string>()
  readonly #generated = new Map<SchemaNode, Schema>()

  constructor(root: SchemaNode) {
    this.#root = this.#generate(root)
    // The map grows during the iteration.
    for (const [node, name] of this.#targetNames) this.#targets[name] = this.#generate(node)
  }

  /** Errors: ValueError. */
  check(value: unknown): void {
    const errors = this.#errorsOf(value)
    if (errors.length > 0) throw mostSpecificError(errors, value, this.#root, this.#targets)
  }

  #errorsOf(value: unknown): OutputUnit[] {
    try {
      return validate(value, this.#root, '2019-09', this.#targets).errors
    } catch (error) {
      if (error instanceof URIError) throw new ValueError('a property name is not valid Unicode')
      if (error instanceof RangeError) throw new ValueError('the value is too complex to validate')
      if (error instanceof SyntaxError) throw new ValueError('a pattern of the schema is too large to evaluate')
      throw error
    }
  }

  #generate(node: SchemaNode): Schema {
    if (node.source === false) return NO_VALUE
    const known = this.#generated.get(node)
    if (known !== undefined) return known
    const schema = constraintsOf(node)
    for (const keyword of SCHEMA_KEYWORDS) {
      const subschema = node[keyword]
      if (subschema !== undefined) schema[keyword] = this.#generate(subschema)
    }
    for (const keyword of SCHEMA_LIST_KEYWORDS) {
      const subschemas = node[keyword]?.map((subschema) => this.#generate(subschema))
      if (subschemas !== undefined) schema[keyword === 'prefixItems' ? 'items' : keyword] = subschemas
    }
    for (const keyword of SCHEMA_MAP_KEYWORDS) {
      const entries = Array.from(node[keyword] ?? [], ([name, subschema]) => [
        keyword === 'patternProperties' ? unicodePattern(name) : name,
        this.#generate(subschema),
      ])
      if (entries.length > 0) schema[keyword] = Object.fromEntries(entries)
    }
    if (node.ref !== undefined) {
      schema.$ref = this.#targetNames.get(node.ref) ?? String(this.#targetNames.size)
      this.#targetNames.set(node.ref, schema.$ref)
    }
    this.#generated.set(node, schema)
    return schema
  }
}

function constraintsOf({ keywords, draft }: SchemaNode): Schema {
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
