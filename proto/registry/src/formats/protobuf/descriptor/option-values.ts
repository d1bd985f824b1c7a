/** Converts the scalar values of options and defaults between their literals and their decoded form. */
import { shortText } from '@stratalog/proto'
import protobuf from 'protobufjs'
import { shortestFloat } from '../../../values/to-json.ts'
import { ValueError } from '../../../values/value-error.ts'
import { INT32, SCALARS, type Scalar } from '../codec/scalars.ts'
import { WireReader } from '../codec/wire-reader.ts'
import { DESCRIPTOR_PATH } from '../schema/builtins.ts'
import { floatLiteral, parseFloatLiteral, parseInteger } from '../schema/literals.ts'
import {
  type Field,
  fullName,
  literalValue,
  type Message,
  type OptionsKind,
  type OptionValue,
} from '../schema/model.ts'
import { builtinPool, type Pool } from '../schema/pool.ts'
import { optionValueText } from '../schema/text-builder.ts'

const BOOLEANS = new Map([
  ...['true', 'True', 't', '1'].map((text) => [text, true] as const),
  ...['false', 'False', 'f', '0'].map((text) => [text, false] as const),
])

let standardPool: Pool | undefined

/** Prefers the pool's own descriptor.proto, which may be newer than the built-in one. */
export function optionsMessage(pool: Pool, kind: OptionsKind): Message {
  const name = `google.protobuf.${kind}Options`
  const own = pool.types.get(name)
  if (own?.kind === 'message' && own.fields.some((field) => field.name === 'uninterpreted_option')) return own
  standardPool ??= builtinPool(DESCRIPTOR_PATH)
  return standardPool.types.get(name) as Message
}

/** The wire form of a field that is not a message. Strings are bytes here, because a literal may hold any. */
export function scalarOf(field: Field): Scalar {
  return field.target === null ? SCALARS.get(field.typeName === 'string' ? 'bytes' : field.typeName)! : INT32
}

/** Errors: ValueError. */
export function writeScalar(writer: protobuf.Writer, field: Field, value: OptionValue): void {
  const decoded = decodedForm(field, value)
  if (decoded === null) {
    const type = field.target === null ? field.typeName : fullName(field.target)
    throw new ValueError(`expected a value of type ${type}, got ${shortText(optionValueText(value), 60)}`)
  }
  scalarOf(field).write(writer, decoded)
}

/** Errors: ValueError. */
export function readScalar(reader: WireReader, field: Field): OptionValue {
  const value = scalarOf(field).read(reader)
  if (Buffer.isBuffer(value)) return { kind: 'string', bytes: value }
  if (field.target?.kind === 'enum') {
    return literalValue(field.target.values.find(({ number }) => number === value)?.name ?? String(value))
  }
  if (typeof value !== 'number') return literalValue(String(value))
  return literalValue(floatLiteral(field.typeName === 'float' ? shortestFloat(value) : value))
}

/** Returns the usual spelling of a value. Errors: ValueError. */
export function canonicalScalar(field: Field, value: OptionValue): OptionValue {
  const writer = protobuf.Writer.create()
  writeScalar(writer, field, value)
  return readScalar(new WireReader(Buffer.from(writer.finish())), field)
}

/** Returns null if the literal is not of the field's type. */
function decodedForm(field: Field, value: OptionValue): unknown {
  const { kind } = scalarOf(field).type
  if (kind === 'binary') return value.kind === 'string' ? value.bytes : null
  if (value.kind !== 'literal' || field.target?.kind === 'message') return null
  const { text } = value
  if (kind === 'boolean') return BOOLEANS.get(text) ?? null
  if (kind === 'double') return parseFloatLiteral(text)
  if (kind === 'float') {
    const number = parseFloatLiteral(text)
    return number === null ? null : Math.fround(number)
  }
  const integer = parseInteger(text)
  if (integer === null) return field.target?.values.find(({ name }) => name === text)?.number ?? null
  return kind === 'int32' ? Number(integer) : integer
}
