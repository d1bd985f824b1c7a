/** Derives the data type that a JSON Schema declares. It is `json` wherever the schema does not determine one. */
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import type { DataField, DataType } from '../../values/data-type.ts'
import { logicalTypeOf } from './logical-values.ts'
import type { JsonType, SchemaNode } from './schema-node.ts'

const JSON_TYPE: DataType = { kind: 'json' }
const NON_NULL_TYPES: readonly JsonType[] = ['boolean', 'integer', 'number', 'string', 'array', 'object']

export function declaredTypeOf(root: SchemaNode): DataType {
  return new TypeBuilder().build(root)
}

class TypeBuilder {
  readonly #types = new Map<SchemaNode, DataType>()
  readonly #allowedTypes = new Map<SchemaNode, readonly JsonType[]>()
  readonly #nodeIds = new Map<SchemaNode, number>()
  /** By the ids of the schemas that declare the fields. The fields are added later, which allows cycles. */
  readonly #structs = new Map<string, { type: DataType; fields: DataField[]; parts: readonly SchemaNode[] }>()

  build(root: SchemaNode): DataType {
    const type = this.#typeOf(root, 0)
    // The map grows during the iteration.
    for (const { fields, parts } of this.#structs.values()) {
      const types = new Map<string, DataType>()
      for (const [name, property] of parts.flatMap((part) => [...(part.properties ?? [])])) {
        if ((types.get(name) ?? JSON_TYPE) === JSON_TYPE) types.set(name, this.#typeOf(property, 0))
      }
      for (const [name, type] of types) fields.push({ name, type })
    }
    return type
  }

  #typeOf(node: SchemaNode, depth: number): DataType {
    const known = this.#types.get(node)
    if (known !== undefined) return known
    // This ends a cycle that contains only lists and maps, because every cycle of a data type must contain a struct.
    this.#types.set(node, JSON_TYPE)
    const type = depth < VALUE_DEPTH_MAX ? this.#derive(node, depth) : JSON_TYPE
    this.#types.set(node, type)
    return type
  }

  #derive(node: SchemaNode, depth: number): DataType {
    const parts = [...this.#collectParts(node, new Set())]
    const logical = parts.map(logicalTypeOf).find((type) => type !== undefined)
    if (logical !== undefined) return logical
    const allowed = this.#allowedBy(node)
    if (allowed.length === NON_NULL_TYPES.length) return this.#structOf(parts) ?? JSON_TYPE
    switch (allowed.join()) {
      case 'boolean':
        return { kind: 'boolean' }
      case 'integer':
        return { kind: 'int64' }
      case 'integer,number':
        return { kind: 'double' }
      case 'string':
        return stringTypeOf(parts)
      case 'array': {
        const items = parts.find((part) => part.items !== undefined)?.items
        if (items === undefined || parts.some((part) => part.prefixItems !== undefined)) return JSON_TYPE
        return { kind: 'list', element: this.#typeOf(items, depth + 1) }
      }
      case 'object':
        return this.#structOf(parts) ?? this.#mapOf(parts, depth)
      default: {
        // A string keeps its form in a column if a later version also allows numbers.
        const isScalar = !allowed.includes('array') && !allowed.includes('object')
        return isScalar && allowed.includes('string') ? { kind: 'string' } : JSON_TYPE
      }
    }
  }

  /** Collects the schemas that every value other than null must match. Inherited ones come first. */
  #collectParts(node: SchemaNode, parts: Set<SchemaNode>): Set<SchemaNode> {
    if (parts.has(node)) return parts
    if (node.ref !== undefined) this.#collectParts(node.ref, parts)
    for (const part of node.allOf ?? []) this.#collectParts(part, parts)
    for (const branches of [node.anyOf, node.oneOf]) {
      const [first, second] = branches?.filter((branch) => this.#allowedBy(branch).length > 0) ?? []
      if (first !== undefined && second === undefined) this.#collectParts(first, parts)
    }
    return parts.add(node)
  }

  /** Returns the types other than null that a value may have, in the order of `NON_NULL_TYPES`. */
  #allowedBy(node: SchemaNode): readonly JsonType[] {
    const known = this.#allowedTypes.get(node)
    if (known !== undefined) return known
    const { type, enum: values, const: constant } = node.keywords
    const restrictions = [
      node.source === false ? [] : undefined,
      type === undefined ? undefined : [type].flat().flatMap(withSubtypes),
      values?.map(typeOfValue).flatMap(withSubtypes),
      constant === undefined ? undefined : withSubtypes(typeOfValue(constant)),
      node.anyOf?.flatMap((branch) => this.#allowedBy(branch)),
      node.oneOf?.flatMap((branch) => this.#allowedBy(branch)),
      ...[node.ref, ...(node.allOf ?? [])].map((part) => part && this.#allowedBy(part)),
    ]
    const allowed = NON_NULL_TYPES.filter((name) => restrictions.every((names) => names?.includes(name) ?? true))
    this.#allowedTypes.set(node, allowed)
    return allowed
  }

  #structOf(allParts: readonly SchemaNode[]): DataType | null {
    const parts = allParts.filter((part) => (part.properties?.size ?? 0) > 0)
    if (parts.length === 0) return null
    const key = parts.map((part) => this.#nodeIds.getOrInsert(part, this.#nodeIds.size)).join()
    const fields: DataField[] = []
    return this.#structs.getOrInsert(key, { type: { kind: 'struct', fields }, fields, parts }).type
  }

  #mapOf(parts: readonly SchemaNode[], depth: number): DataType {
    const values = parts.map((part) => part.additionalProperties).find((values) => typeof values?.source === 'object')
    if (values === undefined || parts.some((part) => part.patternProperties !== undefined)) return JSON_TYPE
    return { kind: 'map', value: this.#typeOf(values, depth + 1) }
  }
}

function stringTypeOf(parts: readonly SchemaNode[]): DataType {
  const formats = parts.map((part) => part.keywords.format)
  if (formats.includes('date-time')) return { kind: 'timestamp', digits: 6, isLocal: false }
  return formats.includes('date') ? { kind: 'date' } : { kind: 'string' }
}

function withSubtypes(type: JsonType): JsonType[] {
  return type === 'number' ? ['integer', 'number'] : [type]
}

function typeOfValue(value: unknown): JsonType {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : (typeof value as JsonType)
}
