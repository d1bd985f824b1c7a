/** Draws the records of a schema chain, and compares what a reader has found with what they mean. */
import { isDeepStrictEqual } from 'node:util'
import type { Random } from '@stratalog/broker/simulation'
import { compareDecimals, isDecimal, timeComparer } from '@stratalog/proto'
import { isJsonObject, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import {
  type ModelField,
  type ModelRecord,
  type ModelType,
  recordsIn,
  type SchemaChain,
  typesIn,
} from './schema-chain.ts'
import { avroDefault, isNullableInAvro } from './schema-text.ts'

export interface ModelValue {
  /** Never a union. */
  readonly type: ModelType
  /** The JSON that `produce` takes and `consume` prints. */
  readonly json: string
  /** A scalar's text or JSON, an enum's number, a list's items, or a record's values by field id. */
  readonly content: string | number | readonly ModelValue[] | ReadonlyMap<number, ModelValue | null>
}

/**
 * How a reader presents a record:
 * - `columns`: with the fields of all versions;
 * - `pyiceberg`: likewise, but a null list of records may be empty, because PyIceberg 0.12 drops its null mask;
 * - `latest`: with the fields and types of the latest version, as the format's own library resolves it.
 */
export type View = 'columns' | 'pyiceberg' | 'latest'

const SCALARS: Readonly<Record<string, readonly string[]>> = {
  int: ['0', '-3', '20', '2147483647'],
  long: ['1', '-4000000000', '9007199254740993'],
  float: ['0.1', '-2.5', '3'],
  double: ['56.25', '0.1', '-1e+21', '9.5'],
  boolean: ['true', 'false'],
  string: ['"ann"', '"paid"', '"é \\"x\\""', '"12"'],
  decimal: ['9.99', '100.00', '-25.50'],
  date: ['"2026-01-31"', '"1969-12-31"'],
  timestamp: ['"2026-01-31T23:59:00.123Z"', '"1969-12-31T00:00:00.001Z"'],
  any: ['{"a":[1,"b"]}', '[true]'],
}

export function drawValue(chain: SchemaChain, type: ModelType, random: Random): ModelValue {
  switch (type.kind) {
    case 'union': {
      const value = drawValue(chain, random.pick(type.branches), random)
      const name = 'name' in value.type ? value.type.name : value.type.kind
      return chain.format === 'AVRO' ? { ...value, json: `{"${name}":${value.json}}` } : value
    }
    case 'array': {
      const items = Array.from({ length: random.below(3) }, () => drawValue(chain, type.element, random))
      return { type, json: `[${items.map(({ json }) => json)}]`, content: items }
    }
    case 'record': {
      const isNullable = (field: ModelField): boolean =>
        chain.format === 'AVRO' ? isNullableInAvro(field) : field.isNullable
      const values = type.fields.map((field) =>
        isNullable(field) && random.chance(0.25) ? null : drawValue(chain, field.type, random),
      )
      const json = `{${type.fields.map(({ name }, index) => `"${name}":${values[index]?.json ?? 'null'}`)}}`
      return { type, json, content: new Map(type.fields.map(({ id }, index) => [id, values[index]!])) }
    }
    case 'enum': {
      const number = random.below(type.symbols.length)
      return { type, json: `"${type.symbols[number]}"`, content: number }
    }
    default: {
      const json = random.pick(SCALARS[type.kind === 'bytes' ? 'string' : type.kind]!)
      const content = json.startsWith('"') ? String(JSON.parse(json)) : json
      return { type, json: type.kind === 'bytes' ? `"${Buffer.from(content).toString('base64')}"` : json, content }
    }
  }
}

export class ValueChecker {
  readonly #chain: SchemaChain
  /** By record name and field id: each field as of the last version that has it. */
  readonly #fields = new Map<string, Map<number, ModelField>>()
  /** By field id: the kinds that it has had. */
  readonly #kinds = new Map<number, Set<string>>()
  readonly #latest: ReadonlyMap<string, ModelRecord>

  constructor(chain: SchemaChain) {
    this.#chain = chain
    this.#latest = new Map(recordsIn(chain.versions.at(-1)!).map((record) => [record.name, record]))
    for (const { name, fields } of chain.versions.flatMap(recordsIn)) {
      this.#fields.set(
        name,
        new Map([...(this.#fields.get(name) ?? []), ...fields.map((field) => [field.id, field] as const)]),
      )
      for (const { id, type } of fields) {
        this.#kinds.set(id, new Set([...(this.#kinds.get(id) ?? []), ...typesIn(type).map(({ kind }) => kind)]))
      }
    }
  }

  /** Throws unless `found` has the values of a record that was written with the version of this index. */
  checkRecord(value: ModelValue, version: number, found: unknown, view: View, path = ''): void {
    const { name } = value.type as ModelRecord
    if (!isJsonObject(found) || (found['_type'] ?? name) !== name) fail(path, name, found)
    const values = value.content as ReadonlyMap<number, ModelValue | null>
    const fields = view === 'latest' ? this.#latest.get(name)!.fields : [...this.#fields.get(name)!.values()]
    for (const field of fields) {
      const member = values.has(field.id)
        ? values.get(field.id)!
        : field.since > version
          ? this.#defaultOf(field)
          : null
      const asList = member !== null && field.type.kind === 'array' && member.type.kind !== 'array'
      const expected = asList ? { type: field.type, json: '', content: [member] } : member
      this.#check(expected, field, version, found[field.name] ?? null, view, `${path}.${field.name}`)
    }
    for (const [other, member] of Object.entries(found)) {
      const isKnown = other.startsWith('_') || fields.some((field) => field.name === other)
      if (isKnown || member === null) continue
      const field = [...this.#fields.values()].flatMap((each) => [...each.values()]).find((each) => each.name === other)
      if (!field || !losesNull(field, view) || !isDeepStrictEqual(member, []))
        fail(`${path}.${other}`, 'absent', member)
    }
  }

  #defaultOf(latest: ModelField): ModelValue | null {
    const { format, versions } = this.#chain
    if (format !== 'AVRO' && format !== 'PROTOBUF') return null
    const field = recordsIn(versions[latest.since]!)
      .flatMap(({ fields }) => fields)
      .find(({ id }) => id === latest.id)!
    const type = field.type.kind === 'union' ? field.type.branches[0]! : field.type
    const isText = type.kind === 'string' || type.kind === 'bytes'
    if (type.kind === 'array' || (format === 'PROTOBUF' && isText && latest.type.kind === 'array')) {
      return { type: latest.type, json: '', content: [] }
    }
    if (type.kind === 'enum') return { type, json: '', content: 0 }
    const zero = type.kind === 'record' ? null : isText ? '' : type.kind === 'boolean' ? false : 0
    const fallback = format === 'AVRO' ? avroDefault(field) : zero
    return fallback === null ? null : { type, json: '', content: String(fallback) }
  }

  #check(value: ModelValue | null, field: ModelField, version: number, found: unknown, view: View, path: string): void {
    // Protobuf does not tell an absent message from an empty list of them.
    const isAbsent =
      found === null || ((losesNull(field, view) || this.#chain.format === 'PROTOBUF') && isDeepStrictEqual(found, []))
    if (value === null) {
      if (!isAbsent) fail(path, 'null', found)
    } else if (value.type.kind === 'record') {
      this.checkRecord(value, version, found, view, path)
    } else if (value.type.kind === 'array') {
      const items = value.content as readonly ModelValue[]
      if (!Array.isArray(found) || found.length !== items.length) fail(path, `${items.length} items`, found)
      for (const [index, item] of items.entries()) {
        this.#check(item, field, version, found[index], view, `${path}[${index}]`)
      }
    } else if (!this.#isSameScalar(value, field, found, view)) {
      fail(path, String(value.content), found)
    }
  }

  #isSameScalar({ type, content }: ModelValue, field: ModelField, found: unknown, view: View): boolean {
    const text = typeof found === 'string' ? found : (rawNumberText(found) ?? JSON.stringify(found))
    const expected = String(content)
    const kinds = this.#kinds.get(field.id)!
    switch (type.kind) {
      case 'enum':
        return text === typesIn(field.type).find((each) => each.kind === 'enum')!.symbols[content as number]
      case 'string':
      case 'bytes': {
        const isText =
          view === 'latest' ? typesIn(field.type).some(({ kind }) => kind === 'string') : kinds.has('string')
        // Without a schema, text such as "12" among numbers is a number.
        const mayBeNumber = this.#chain.format === 'PLAIN' && kinds.size > 1 && isDecimal(expected) && isDecimal(text)
        if (mayBeNumber && typeof found !== 'string') return compareDecimals(text, expected) === 0
        const bytes = Buffer.from(expected)
        return isText ? found === expected : [bytes.toString('base64'), `0x${bytes.toString('hex')}`].includes(text)
      }
      case 'date':
      case 'timestamp':
        return timeComparer(expected)!(text) === 0
      case 'boolean':
        return text === expected
      case 'any':
        return isDeepStrictEqual(parseVerbatim(text), parseVerbatim(expected))
      case 'float':
        return Math.fround(Number(text)) === Math.fround(Number(expected))
      default: {
        // A schema may promote a long to a double. Without a schema, no digit may be lost.
        const isRounded = this.#chain.format !== 'PLAIN' && kinds.has('double') && Number(text) === Number(expected)
        return isRounded || (isDecimal(text) && compareDecimals(text, expected) === 0)
      }
    }
  }
}

function losesNull({ type }: ModelField, view: View): boolean {
  return view === 'pyiceberg' && type.kind === 'array' && recordsIn(type).length > 0
}

function fail(path: string, expected: string, found: unknown): never {
  throw new Error(`${path || 'the row'} is ${JSON.stringify(found)}, not ${expected}`)
}
