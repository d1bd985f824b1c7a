/** The scalar types of Protobuf, and enums: their data types and their wire forms. */
import { inspect } from 'node:util'
import { shortText } from '@stratalog/proto'
import type { Long, Writer } from 'protobufjs'
import type { DataType, DataValue } from '../../../values/data-type.ts'
import { ValueError } from '../../../values/value-error.ts'
import { type Enum, fullName } from '../schema/model.ts'
import { anyBase64, enumNumber, quotedNumber } from './canonical-json.ts'
import { FIXED_32, FIXED_64, LENGTH_DELIMITED, VARINT, type WireReader } from './wire-reader.ts'

export interface Scalar {
  /** The number of the type in a descriptor. */
  readonly typeNumber: number
  readonly wireType: number
  readonly type: DataType
  /** The value of an absent field that has no presence. */
  readonly zero: DataValue
  /** Errors: ValueError. */
  read(reader: WireReader): DataValue
  /** Errors: ValueError if the value is not of the type, or is out of range. */
  write(writer: Writer, value: DataValue): void
}

/** A set of values, which several scalar types may share. */
interface Domain<Value> {
  readonly type: DataType
  readonly zero: Value
  readonly description: string
  includes(value: DataValue): boolean
}

export function mismatch(expected: string, value: DataValue): ValueError {
  return new ValueError(`expected ${expected}, got ${shortText(inspect(value, { depth: 0, breakLength: 200 }), 60)}`)
}

function integers(type: DataType, min: bigint, max: bigint): Domain<bigint> {
  const includes = (value: DataValue): boolean => typeof value === 'bigint' && value >= min && value <= max
  return { type, zero: 0n, description: `an integer from ${min} to ${max}`, includes }
}

const SIGNED_32: Domain<number> = {
  type: { kind: 'int32', normalizeInput: quotedNumber },
  zero: 0,
  description: 'a 32-bit integer',
  includes: (value) => typeof value === 'number' && (value | 0) === value,
}
const UNSIGNED_32 = integers({ kind: 'int64' }, 0n, 2n ** 32n - 1n)
const SIGNED_64 = integers({ kind: 'int64' }, -(2n ** 63n), 2n ** 63n - 1n)
const UNSIGNED_64 = integers({ kind: 'decimal', precision: 20, scale: 0 }, 0n, 2n ** 64n - 1n)
const DOUBLES: Domain<number> = {
  type: { kind: 'double', normalizeInput: quotedNumber },
  zero: 0,
  description: 'a number',
  includes: (value) => typeof value === 'number',
}
const FLOATS: Domain<number> = {
  type: { kind: 'float', normalizeInput: quotedNumber },
  zero: 0,
  description: 'a number in the range of a float',
  includes: (value) => typeof value === 'number' && Number.isFinite(Math.fround(value)) === Number.isFinite(value),
}
const BOOLEANS: Domain<boolean> = {
  type: { kind: 'boolean' },
  zero: false,
  description: 'a boolean',
  includes: (value) => typeof value === 'boolean',
}
const STRINGS: Domain<string> = {
  type: { kind: 'string' },
  zero: '',
  description: 'a string of valid Unicode',
  includes: (value) => typeof value === 'string' && value.isWellFormed(),
}
const BYTES: Domain<Buffer> = {
  type: { kind: 'binary', normalizeInput: anyBase64 },
  zero: Buffer.alloc(0),
  description: 'bytes',
  includes: (value) => value instanceof Uint8Array,
}

function scalar<Value>(
  typeNumber: number,
  wireType: number,
  domain: Domain<Value>,
  read: (reader: WireReader) => Value,
  write: (writer: Writer, value: Value) => void,
): Scalar {
  return {
    typeNumber,
    wireType,
    type: domain.type,
    zero: domain.zero,
    read,
    write(writer, value) {
      if (!domain.includes(value)) throw mismatch(domain.description, value)
      write(writer, value as Value)
    },
  }
}

function toLong(value: bigint): Long {
  return { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)), unsigned: false }
}

function readSint32(reader: WireReader): number {
  const zigzag = reader.int32()
  return (zigzag >>> 1) ^ -(zigzag & 1)
}

function readSint64(reader: WireReader): bigint {
  const zigzag = reader.uint64()
  return (zigzag >> 1n) ^ -(zigzag & 1n)
}

const writeVarint64 = (writer: Writer, value: bigint): Writer => writer.uint64(toLong(value))
const writeFixed64 = (writer: Writer, value: bigint): Writer => writer.fixed64(toLong(value))

export const INT32: Scalar = scalar(
  5,
  VARINT,
  SIGNED_32,
  (r) => r.int32(),
  (w, value) => w.int32(value),
)

export const SCALARS: ReadonlyMap<string, Scalar> = new Map(
  Object.entries({
    double: scalar(
      1,
      FIXED_64,
      DOUBLES,
      (r) => r.buffer.readDoubleLE(r.advance(8)),
      (w, value) => w.double(value),
    ),
    float: scalar(
      2,
      FIXED_32,
      FLOATS,
      (r) => r.buffer.readFloatLE(r.advance(4)),
      (w, value) => w.float(value),
    ),
    int64: scalar(3, VARINT, SIGNED_64, (r) => BigInt.asIntN(64, r.uint64()), writeVarint64),
    uint64: scalar(4, VARINT, UNSIGNED_64, (r) => r.uint64(), writeVarint64),
    int32: INT32,
    fixed64: scalar(6, FIXED_64, UNSIGNED_64, (r) => r.buffer.readBigUInt64LE(r.advance(8)), writeFixed64),
    fixed32: scalar(
      7,
      FIXED_32,
      UNSIGNED_32,
      (r) => BigInt(r.buffer.readUInt32LE(r.advance(4))),
      (w, value) => w.fixed32(Number(value)),
    ),
    bool: scalar(
      8,
      VARINT,
      BOOLEANS,
      (r) => r.bool(),
      (w, value) => w.bool(value),
    ),
    string: scalar(
      9,
      LENGTH_DELIMITED,
      STRINGS,
      (r) => r.string(),
      (w, value) => w.string(value),
    ),
    bytes: scalar(
      12,
      LENGTH_DELIMITED,
      BYTES,
      (r) => r.bytes(),
      (w, value) => w.bytes(value),
    ),
    uint32: scalar(13, VARINT, UNSIGNED_32, (r) => BigInt(r.int32() >>> 0), writeVarint64),
    sfixed32: scalar(
      15,
      FIXED_32,
      SIGNED_32,
      (r) => r.buffer.readInt32LE(r.advance(4)),
      (w, value) => w.sfixed32(value),
    ),
    sfixed64: scalar(16, FIXED_64, SIGNED_64, (r) => r.buffer.readBigInt64LE(r.advance(8)), writeFixed64),
    sint32: scalar(17, VARINT, SIGNED_32, readSint32, (w, value) => w.sint32(value)),
    sint64: scalar(18, VARINT, SIGNED_64, readSint64, (w, value) => w.sint64(toLong(value))),
  }),
)

/** The value of an enum is its first name, or the digits of a number that has no name. */
export function enumScalar(type: Enum): Scalar {
  const numbers = new Map(type.values.map(({ name, number }) => [name, number]))
  const names = new Map(type.values.toReversed().map(({ name, number }) => [number, name]))
  return {
    ...INT32,
    type: {
      kind: 'string',
      symbols: Object.fromEntries(Array.from(names, ([number, name]) => [name, number])),
      normalizeInput: enumNumber,
    },
    zero: type.values[0]!.name,
    read(reader) {
      const number = reader.int32()
      return names.get(number) ?? String(number)
    },
    write(writer, value) {
      const number = numbers.get(value as string) ?? (typeof value === 'string' ? Number(value) | 0 : 0)
      if (!numbers.has(value as string) && String(number) !== value) {
        throw mismatch(`a value of enum ${fullName(type)} (${shortText([...numbers.keys()].join(', '), 200)})`, value)
      }
      writer.int32(number)
    },
  }
}
