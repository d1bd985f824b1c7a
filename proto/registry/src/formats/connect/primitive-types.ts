/** Reads the primitive types of Kafka Connect from JSON values. */
import { shortText } from '@stratalog/proto'
import { int64Of, rawNumberText } from '@stratalog/proto/exact-json'
import type { DataType, DataValue } from '../../values/data-type.ts'
import { fromInput } from '../../values/from-input.ts'
import { ValueError } from '../../values/value-error.ts'

export type SchemaJson = Readonly<Record<string, unknown>>

export interface ScalarReader {
  readonly type: DataType
  /** Errors: ValueError. The input is never null. */
  read(input: unknown): DataValue
}

export const BYTES: ScalarReader = standardReader({ kind: 'binary' })

const PRIMITIVES = new Map<unknown, ScalarReader>([
  ['int8', integerReader(8)],
  ['int16', integerReader(16)],
  ['int32', integerReader(32)],
  ['int64', { type: { kind: 'int64' }, read: readInt64 }],
  ['float', standardReader({ kind: 'float' })],
  ['double', standardReader({ kind: 'double' })],
  ['boolean', standardReader({ kind: 'boolean' })],
  ['string', { type: { kind: 'string' }, read: readString }],
  ['bytes', BYTES],
])

/** Returns undefined unless the name is that of a primitive type. */
export function primitiveType(name: unknown): ScalarReader | undefined {
  return PRIMITIVES.get(name)
}

export function mismatch(expected: string, input: unknown): ValueError {
  return new ValueError(`expected ${expected}, got ${shortText(JSON.stringify(input) ?? 'nothing', 60)}`)
}

export function readString(input: unknown): string {
  if (typeof input !== 'string') throw mismatch('a string', input)
  return input
}

function readInt64(input: unknown): bigint {
  const integer = integerOf(input)
  if (integer === null) throw mismatch('an exact 64-bit integer', input)
  return BigInt(integer)
}

export function readInteger(input: unknown, bitCount: number): number {
  const integer = Number(integerOf(input) ?? Number.NaN)
  const limit = 2 ** (bitCount - 1)
  if (!(integer >= -limit && integer < limit)) throw mismatch(`an integer of ${bitCount} bits`, input)
  return integer | 0
}

function integerOf(input: unknown): number | bigint | null {
  if (typeof input === 'number') return int64Of(input)
  const text = rawNumberText(input)
  // No 64-bit integer needs a longer text, and long ones are slow to convert.
  return text === null || text.length > 100 ? null : int64Of(text)
}

function integerReader(bitCount: number): ScalarReader {
  return { type: { kind: 'int32' }, read: (input) => readInteger(input, bitCount) }
}

/** For the types whose JSON form is the one that all formats accept. */
function standardReader(type: DataType): ScalarReader {
  return { type, read: (input) => fromInput(type, input) }
}
