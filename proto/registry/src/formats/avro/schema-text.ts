/** Writes a schema as Confluent Schema Registry returns it: compact, and with Java Avro's order of attributes. */
import { type AvroField, type AvroType, isPrimitiveKind, type Name, type NamedType } from './avro-type.ts'
import { logicalKeys } from './logical-types.ts'
import { isArray, isObject, type Json, JsonNumber, type JsonObject, jsonText } from './schema-json.ts'

export interface TextOptions {
  /** True for a type that a dependency defines. Only its name is written. */
  readonly isExternal: (type: NamedType) => boolean
  /** Sorts aliases and custom properties, and writes the defaults of floating-point fields in one notation. */
  readonly isNormalized: boolean
}

/** A member whose value is undefined is omitted. */
type Member = readonly [key: string, value: Json | undefined]

export function schemaText(type: AvroType, options: TextOptions): string {
  return jsonText(new SchemaWriter(options).type(type, ''))
}

class SchemaWriter {
  readonly #written = new Set<string>()
  readonly #isExternal: TextOptions['isExternal']
  readonly #isNormalized: boolean

  constructor({ isExternal, isNormalized }: TextOptions) {
    this.#isExternal = isExternal
    this.#isNormalized = isNormalized
  }

  type(type: AvroType, namespace: string): Json {
    switch (type.kind) {
      case 'union':
        return type.branches.map((branch) => this.type(branch, namespace))
      case 'array':
      case 'map':
        return objectOf([
          ['type', type.kind],
          [type.kind === 'array' ? 'items' : 'values', this.type(type.element, namespace)],
          ...this.#properties(type.properties),
        ])
      case 'record':
      case 'enum':
      case 'fixed':
        return this.#named(type, namespace)
      default:
        if (type.properties.size === 0) return type.kind
        return objectOf([['type', type.kind], ...this.#properties(type.properties, logicalKeys(type))])
    }
  }

  #named(type: NamedType, namespace: string): Json {
    if (this.#isExternal(type) || this.#written.has(type.fullName)) return relativeName(type, namespace)
    this.#written.add(type.fullName)
    const aliases = this.#isNormalized ? type.aliases.toSorted((a, b) => compare(a.fullName, b.fullName)) : type.aliases
    // The leading dot keeps an alias in the null namespace when the text is parsed again.
    const aliasNames = aliases.map((alias) =>
      alias.namespace === '' && type.namespace !== '' ? `.${alias.name}` : relativeName(alias, type.namespace),
    )
    return objectOf([
      ['type', type.kind === 'record' && type.isError ? 'error' : type.kind],
      ['name', type.name],
      ['namespace', type.namespace === namespace ? undefined : type.namespace],
      ['doc', this.#isNormalized && type.doc === '' ? undefined : type.doc],
      ...this.#body(type),
      ...this.#properties(type.properties, logicalKeys(type)),
      ['aliases', aliases.length === 0 ? undefined : aliasNames],
    ])
  }

  #body(type: NamedType): Member[] {
    if (type.kind === 'fixed') return [['size', new JsonNumber(String(type.size))]]
    if (type.kind === 'record') return [['fields', type.fields.map((field) => this.#field(field, type.namespace))]]
    return [
      ['symbols', type.symbols],
      ['default', type.default],
    ]
  }

  #field(field: AvroField, namespace: string): Json {
    const aliases = this.#isNormalized ? field.aliases.toSorted() : field.aliases
    return objectOf([
      ['name', field.name],
      ['type', this.type(field.type, namespace)],
      ['doc', field.doc],
      ['default', this.#isNormalized ? normalizedDefault(field) : field.default],
      ['order', field.order === 'ascending' ? undefined : field.order],
      ['aliases', aliases.length === 0 ? undefined : aliases],
      ...this.#properties(field.properties),
    ])
  }

  /** @param leadingKeys precede the sorted keys in normalized text. */
  #properties(properties: JsonObject, leadingKeys: readonly string[] = []): Member[] {
    if (!this.#isNormalized) return [...properties]
    const keys = new Set([...leadingKeys, ...[...properties.keys()].sort()])
    return Array.from(keys, (key) => [key, sortKeys(properties.get(key)!)])
  }
}

function normalizedDefault({ type, default: json }: AvroField): Json | undefined {
  const kind = type.kind === 'union' ? type.branches[0]?.kind : type.kind
  const number = json instanceof JsonNumber && (kind === 'float' || kind === 'double') ? Number(json.text) : Number.NaN
  if (Number.isFinite(number)) return JsonNumber.ofDouble(number)
  return json === undefined ? undefined : sortKeys(json)
}

function sortKeys(json: Json): Json {
  if (isArray(json)) return json.map(sortKeys)
  return isObject(json) ? new Map([...json.keys()].sort().map((key) => [key, sortKeys(json.get(key)!)])) : json
}

function relativeName({ name, namespace, fullName }: Name, enclosingNamespace: string): string {
  return namespace === enclosingNamespace && !isPrimitiveKind(name) ? name : fullName
}

function objectOf(members: readonly Member[]): JsonObject {
  return new Map(members.filter((member): member is [string, Json] => member[1] !== undefined))
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}
