/**
 * Builds the avsc type that writes a schema's payloads. avsc puts names into generated code and rejects some that
 * registries hold, so it receives a schema with the same binary encoding and only generated names: `T0` for a type, and
 * `m0` for a field or symbol.
 */
import avsc from 'avsc'
import { type AvroType, isNamed, type NamedType } from './avro-type.ts'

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

/** Returns the generated name of a record's field or an enum's symbol. */
export function memberName(index: number): string {
  return `m${index}`
}

export class AvscType {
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
