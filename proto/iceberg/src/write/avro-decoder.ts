/**
 * Decodes Avro values from files that other programs wrote. The readers of avsc are not used, because they compile the
 * file's schema as code, and allocate whatever an array's count specifies. Every function throws if its input is invalid.
 */

/** An Avro `long`: a bigint only beyond 2^53. */
export type Long = number | bigint

export type Decoder<Value = unknown> = (input: AvroInput) => Value

/** Records and nulls occupy no bytes of their own, so the number of values is limited by the size of the input. */
const VALUE_COUNT_PER_BYTE = 4
const VARINT_BYTES_MAX = 10
/** A varint of this length has 49 bits, which a number holds exactly. */
const SHORT_VARINT_BYTES = 7

export class AvroInput {
  readonly #bytes: Buffer
  #position = 0
  #valuesLeft: number

  constructor(bytes: Buffer) {
    this.#bytes = bytes
    this.#valuesLeft = VALUE_COUNT_PER_BYTE * bytes.length
  }

  get isAtEnd(): boolean {
    return this.#position === this.#bytes.length
  }

  long(): Long {
    const start = this.#position
    let zigzag = 0
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 128) {
      if (this.#position - start === VARINT_BYTES_MAX) throw new Error('a number has more than 64 bits')
      byte = this.#bytes[this.#advance(1)]!
      zigzag += (byte & 0x7f) * factor
    }
    if (this.#position - start <= SHORT_VARINT_BYTES) return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2
    const digits = this.#bytes.subarray(start, this.#position)
    const bits = digits.reduceRight((high, byte) => (high << 7n) | BigInt(byte & 0x7f), 0n)
    const value = BigInt.asIntN(64, (bits >> 1n) ^ -(bits & 1n))
    return Number.isSafeInteger(Number(value)) ? Number(value) : value
  }

  /** The result shares the input's memory. */
  fixed(length: number): Buffer {
    return this.#bytes.subarray(this.#advance(length), this.#position)
  }

  bytes(): Buffer {
    return this.fixed(Number(this.long()))
  }

  /** Reads `count` values in sequence. */
  repeat(count: number, read: (index: number) => void): void {
    this.#valuesLeft -= count
    if (count < 0 || this.#valuesLeft < 0) throw new Error(`a count of ${count} does not fit its data`)
    for (let index = 0; index < count; index++) read(index)
  }

  /** Reads the items of an array or a map. */
  blocks<Item>(decode: Decoder<Item>): Item[] {
    const items: Item[] = []
    for (let count = Number(this.long()); count !== 0; count = Number(this.long())) {
      // A negative count is followed by the block's size.
      if (count < 0) this.long()
      this.repeat(Math.abs(count), () => items.push(decode(this)))
    }
    return items
  }

  /** Returns the previous position. */
  #advance(length: number): number {
    const start = this.#position
    if (!(length >= 0 && start + length <= this.#bytes.length)) throw new Error('it is truncated')
    this.#position += length
    return start
  }
}

const PRIMITIVES: Readonly<Record<string, Decoder>> = {
  null: () => null,
  boolean: (input) => input.fixed(1)[0] !== 0,
  int: (input) => input.long(),
  long: (input) => input.long(),
  float: (input) => input.fixed(4).readFloatLE(),
  double: (input) => input.fixed(8).readDoubleLE(),
  bytes: (input) => input.bytes(),
  string: (input) => input.bytes().toString(),
}

type Schema = string | Schema[] | ComplexSchema

interface ComplexSchema {
  readonly type: Schema
  readonly name: string
  readonly fields: readonly { readonly name: string; readonly type: Schema }[]
  readonly items: Schema
  readonly values: Schema
  readonly size: number
}

const DECODER_CACHE_SIZE = 32
const decodersBySchema = new Map<string, Decoder>()

/** Supports the types that Iceberg uses: all but enums and recursive records. A union's value is not wrapped. */
export function decoderOf(schemaJson: string): Decoder {
  const cached = decodersBySchema.get(schemaJson)
  if (cached !== undefined) return cached
  if (decodersBySchema.size === DECODER_CACHE_SIZE) decodersBySchema.clear()
  const decode = compile(JSON.parse(schemaJson), new Map(Object.entries(PRIMITIVES)))
  decodersBySchema.set(schemaJson, decode)
  return decode
}

/** @param named the types that are defined so far, by unqualified name. */
function compile(schema: Schema, named: Map<string, Decoder>): Decoder {
  if (typeof schema === 'string') return named.get(unqualified(schema)) ?? fail(`its type ${schema} is not supported`)
  if (Array.isArray(schema)) {
    const branches = schema.map((branch) => compile(branch, named))
    return (input) => (branches[Number(input.long())] ?? fail('a union has no such branch'))(input)
  }
  if (schema.type === 'array') {
    const decodeItem = compile(schema.items, named)
    return (input) => input.blocks(decodeItem)
  }
  if (schema.type === 'map') {
    const decodeValue = compile(schema.values, named)
    return (input) => Object.fromEntries(input.blocks(() => [input.bytes().toString(), decodeValue(input)]))
  }
  if (schema.type !== 'record' && schema.type !== 'fixed') return compile(schema.type, named)
  const decode: Decoder = schema.type === 'record' ? compileRecord(schema, named) : (input) => input.fixed(schema.size)
  named.set(unqualified(schema.name), decode)
  return decode
}

function compileRecord({ fields }: ComplexSchema, named: Map<string, Decoder>): Decoder {
  const decoders = fields.map(({ type }) => compile(type, named))
  return (input) => {
    const record: Record<string, unknown> = {}
    input.repeat(fields.length, (index) => {
      record[fields[index]!.name] = decoders[index]!(input)
    })
    return record
  }
}

function unqualified(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}

function fail(reason: string): never {
  throw new Error(reason)
}
