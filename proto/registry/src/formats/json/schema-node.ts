/** The parsed form of a JSON Schema: a graph in which references are resolved and all drafts use the same keywords. */

export const JSON_TYPES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object'] as const
export type JsonType = (typeof JSON_TYPES)[number]

/** The keywords whose values are not schemas. */
export interface ValueKeywords {
  type?: JsonType | readonly JsonType[]
  enum?: readonly unknown[]
  const?: unknown
  minimum?: number
  maximum?: number
  /** In draft 4, a boolean that modifies `minimum`. */
  exclusiveMinimum?: number | boolean
  /** In draft 4, a boolean that modifies `maximum`. */
  exclusiveMaximum?: number | boolean
  multipleOf?: number
  minLength?: number
  maxLength?: number
  pattern?: string
  format?: string
  minItems?: number
  maxItems?: number
  minContains?: number
  maxContains?: number
  uniqueItems?: boolean
  minProperties?: number
  maxProperties?: number
  required?: readonly string[]
  dependentRequired?: Readonly<Record<string, readonly string[]>>
}

export const SCHEMA_KEYWORDS = [
  'not',
  'if',
  'then',
  'else',
  'items',
  'additionalItems',
  'unevaluatedItems',
  'contains',
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
] as const
export const SCHEMA_LIST_KEYWORDS = ['allOf', 'anyOf', 'oneOf', 'prefixItems'] as const
export const SCHEMA_MAP_KEYWORDS = ['properties', 'patternProperties', 'dependentSchemas'] as const

/** A tuple is always `prefixItems` with `additionalItems`, and `items` always applies to every element. */
export type Subschemas = { [Keyword in (typeof SCHEMA_KEYWORDS)[number]]?: SchemaNode } & {
  [Keyword in (typeof SCHEMA_LIST_KEYWORDS)[number]]?: readonly SchemaNode[]
} & { [Keyword in (typeof SCHEMA_MAP_KEYWORDS)[number]]?: ReadonlyMap<string, SchemaNode> }

export interface SchemaNode extends Subschemas {
  /** The name of its document, if that is a dependency, and a JSON pointer. */
  readonly location: string
  /** The schema as it was written. */
  readonly source: boolean | Readonly<Record<string, unknown>>
  /** 4, 6, 7, 2019 or 2020. */
  readonly draft: number
  readonly keywords: ValueKeywords
  ref?: SchemaNode
  /** Describes the first constraint that is missing from this node because it is invalid or unsupported. */
  defect?: string
}

/** Returns the schemas that apply to the same value as `node`, as opposed to one of its properties or elements. */
export function inPlaceSubschemas(node: SchemaNode): SchemaNode[] {
  const { allOf = [], anyOf = [], oneOf = [], dependentSchemas } = node
  const all = [node.ref, node.not, node.if, node.then, node.else, ...allOf, ...anyOf, ...oneOf]
  return [...all.filter((subschema) => subschema !== undefined), ...(dependentSchemas?.values() ?? [])]
}

/** Returns an annotation such as `title` or `default`; undefined if the schema has none. */
export function annotation({ source }: SchemaNode, name: string): unknown {
  return typeof source === 'boolean' ? undefined : source[name]
}

export function pointerSegment(name: string | number): string {
  return String(name).replaceAll('~', '~0').replaceAll('/', '~1')
}

/** Splits a JSON pointer in the form of a URI fragment, with or without its `#`. Errors: URIError. */
export function pointerSteps(fragment: string): string[] {
  const segments = decodeURIComponent(fragment).split('/').slice(1)
  return segments.map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'))
}
