/** Encodes values: checks them against the schema, fills in defaults, and passes them to avsc. */
import { shortText } from '@stratalog/proto'
import avsc from 'avsc'
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import { type DataObject, type DataValue, getOwn, setOwn } from '../../values/data-type.ts'
import { ValueError } from '../../values/value-error.ts'
import {
  type AvroType,
  bareBranch,
  branchName,
  describeType,
  type EnumType,
  isNamed,
  isNullable,
  type NamedType,
  type RecordType,
  type UnionType,
} from './avro-type.ts'
import type { Defaults } from './defaults.ts'
import { logicalTypeOf } from './logical-types.ts'

const BIGINT_LONG = avsc.types.LongType.__with({
  fromBuffer: (buffer: Buffer) => buffer.readBigInt64LE(),
  toBuffer: (value: bigint) => {
    const buffer = Buffer.allocUnsafe(8)
    buffer.writeBigInt64LE(value)
    return buffer
  },
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (value: unknown) => typeof value === 'bigint',
  compare: (a: bigint, b: bigint) => Number(a > b) - Number(a < b),
})

/**
 * Builds the avsc type that writes a schema's payloads. avsc puts names into generated code and rejects some that
 * registries hold, so it receives a schema with the same binary encoding and only generated names: `T0` for a type, and
 * `m0` for a field or symbol.
 */
class AvscType {
  readonly #names = new Map<NamedType, string>()
  readonly #type: avsc.Type

  constructor(root: AvroType) {
    const schema = this.#schema(root) as avsc.Schema
    this.#type = avsc.Type.forSchema(schema, { wrapUnions: true, registry: { long: BIGINT_LONG } })
  }

  /** Returns the key that selects a branch in the value of a union. */
  branchKey(type: AvroType): string {
    return isNamed(type) ? this.#names.get(type)! : type.kind
  }

  /** @param value a valid value with the generated names. */
  write(value: unknown): Buffer {
    return this.#type.toBuffer(value)
  }

  #schema(type: AvroType): unknown {
    // avsc rejects an empty union or enum. No value is valid for them, so their placeholders are never written.
    if (type.kind === 'union')
      return type.branches.length === 0 ? 'null' : type.branches.map((each) => this.#schema(each))
    if (type.kind === 'array') return { type: 'array', items: this.#schema(type.element) }
    if (type.kind === 'map') return { type: 'map', values: this.#schema(type.element) }
    if (!isNamed(type) || this.#names.has(type)) return this.branchKey(type)
    const name = `T${this.#names.size}`
    this.#names.set(type, name)
    if (type.kind === 'fixed') return { type: 'fixed', name, size: type.size }
    if (type.kind === 'enum') {
      const symbols = Array.from({ length: Math.max(1, type.symbols.length) }, (_, index) => memberName(index))
      return { type: 'enum', name, symbols }
    }
    const fields = type.fields.map((field, index) => ({ name: memberName(index), type: this.#schema(field.type) }))
    return { type: 'record', name, fields }
  }
}

/** Returns the value in the form that avsc writes. `depth` is the number of enclosing records, arrays and maps. */
type Prepare = (value: DataValue, depth: number) => unknown

export function payloadEncoder(type: AvroType, defaults: Defaults): (value: DataValue) => Buffer {
  // Confluent's serializers write a top-level value of bytes without a length.
  if (type.kind === 'bytes') {
    const prepare = scalarPreparer(type)
    return (value) => Buffer.from(prepare(value, 0) as Buffer)
  }
  const avscType = new AvscType(type)
  const prepare = new EncoderCompiler(avscType, defaults).compile(type)
  return (value) => avscType.write(prepare(value ?? null, 0))
}

class EncoderCompiler {
  readonly #avscType: AvscType
  readonly #defaults: Defaults
  readonly #compiled = new Map<AvroType, Prepare>()

  constructor(avscType: AvscType, defaults: Defaults) {
    this.#avscType = avscType
    this.#defaults = defaults
  }

  compile(type: AvroType): Prepare {
    return this.#compiled.getOrInsertComputed(type, () => this.#preparer(type))
  }

  #preparer(type: AvroType): Prepare {
    switch (type.kind) {
      case 'union':
        return this.#union(type)
      case 'enum':
        return enumPreparer(type)
      case 'array':
        return arrayPreparer(this.compile(type.element))
      case 'map':
        return mapPreparer(this.compile(type.element))
      case 'record': {
        // Compiling on first use supports recursive types.
        let prepare: Prepare | undefined
        const logical = logicalTypeOf(type)
        return (value, depth) => {
          prepare ??= this.#record(type)
          return prepare(logical === undefined ? value : logical.toBase(value), depth)
        }
      }
      default:
        return scalarPreparer(type)
    }
  }

  #record(type: RecordType): Prepare {
    const members = type.fields.map((field, index) => {
      const prepare = this.compile(field.type)
      const isNullIfAbsent = field.default === undefined && isNullable(field.type)
      const absentValue = (): DataValue => (isNullIfAbsent ? null : this.#defaults.of(field))
      const prepareField: Prepare = (value, depth) => prepare(value === undefined ? absentValue() : value, depth)
      return { name: field.name, key: memberName(index), prepareField }
    })
    return (value, depth) => {
      if (!isObject(value)) fail(describeType(type), value)
      checkDepth(depth)
      const record: Record<string, unknown> = {}
      for (const { name, key, prepareField } of members) {
        record[key] = prepareMember(prepareField, name, getOwn(value, name), depth + 1)
      }
      return record
    }
  }

  #union(type: UnionType): Prepare {
    const bare = bareBranch(type)
    if (bare !== undefined) {
      const { key, prepare } = this.#branch(bare)
      return (value, depth) => (value === null ? null : { [key]: prepare(value, depth) })
    }
    const allowsNull = isNullable(type)
    const others = type.branches.filter(({ kind }) => kind !== 'null')
    const branches = new Map(others.map((branch) => [branchName(branch), this.#branch(branch)]))
    const expected = `an object that names one of the union's branches: ${[...branches.keys()].join(', ')}`
    return (value, depth) => {
      if (value === null && allowsNull) return null
      const names = isObject(value) ? Object.keys(value) : []
      const { key, prepare } = (names.length === 1 ? branches.get(names[0]!) : undefined) ?? fail(expected, value)
      return { [key]: prepareMember(prepare, names[0]!, (value as DataObject)[names[0]!], depth) }
    }
  }

  #branch(type: AvroType): { readonly key: string; readonly prepare: Prepare } {
    return { key: this.#avscType.branchKey(type), prepare: this.compile(type) }
  }
}

function enumPreparer({ symbols }: EnumType): Prepare {
  const names = new Map<DataValue, string>(symbols.map((symbol, index) => [symbol, memberName(index)]))
  return (value) => names.get(value) ?? fail(`one of the symbols ${symbols.join(', ')}`, value)
}

function arrayPreparer(prepare: Prepare): Prepare {
  return (value, depth) => {
    if (!Array.isArray(value)) fail('an array', value)
    checkDepth(depth)
    return Array.from(value, (item, index) => prepareMember(prepare, index, item ?? null, depth + 1))
  }
}

function mapPreparer(prepare: Prepare): Prepare {
  return (value, depth) => {
    if (!isObject(value)) fail('a map', value)
    checkDepth(depth)
    const map: Record<string, unknown> = {}
    for (const key of Object.keys(value)) setOwn(map, key, prepareMember(prepare, key, value[key] ?? null, depth + 1))
    return map
  }
}

function scalarPreparer(type: AvroType): Prepare {
  const logical = logicalTypeOf(type)
  const convert = logical?.toBase
  const expected = type.kind === 'fixed' ? `${type.size} bytes` : type.kind
  return (value) => {
    const underlying = convert === undefined || value === null ? value : convert(value)
    return isValidScalar(type, underlying) ? underlying : fail(expected, value)
  }
}

function isValidScalar(type: AvroType, value: unknown): boolean {
  switch (type.kind) {
    case 'null':
      return value === null
    case 'int':
      return typeof value === 'number' && (value | 0) === value
    case 'long':
      return typeof value === 'bigint' && BigInt.asIntN(64, value) === value
    case 'float':
    case 'double':
      return typeof value === 'number'
    case 'bytes':
      return Buffer.isBuffer(value)
    case 'fixed':
      return Buffer.isBuffer(value) && value.length === type.size
    default:
      return typeof value === type.kind
  }
}

function prepareMember(prepare: Prepare, step: string | number, value: DataValue, depth: number): unknown {
  try {
    return prepare(value, depth)
  } catch (error) {
    throw ValueError.within(step, error)
  }
}

function checkDepth(depth: number): void {
  if (depth >= VALUE_DEPTH_MAX) throw new ValueError(`the value is nested more than ${VALUE_DEPTH_MAX} levels deep`)
}

function isObject(value: DataValue): value is DataObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !Buffer.isBuffer(value)
}

function fail(expected: string, value: DataValue): never {
  throw new ValueError(`expected ${shortText(expected, 200)}, got ${describeValue(value)}`)
}

function describeValue(value: DataValue): string {
  if (Buffer.isBuffer(value)) return `${value.length} bytes`
  if (Array.isArray(value)) return 'an array'
  if (isObject(value)) return 'an object'
  return shortText(typeof value === 'string' ? JSON.stringify(value) : String(value), 60)
}

/** Returns the generated name of a record's field or an enum's symbol. */
function memberName(index: number): string {
  return `m${index}`
}
