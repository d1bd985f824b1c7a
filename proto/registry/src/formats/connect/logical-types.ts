/** Reads the logical types of Kafka Connect and Debezium from the JSON values of its converters. */
import { isJsonObject, rawNumberText } from '@stratalog/proto/exact-json'
import { connectType, type LogicalType } from '../../values/connect-types.ts'
import { type DataValue, UnderlyingValue } from '../../values/data-type.ts'
import { parseDecimal } from '../../values/decimal-text.ts'
import { fromInput } from '../../values/from-input.ts'
import { checkValueDepth } from '../json/json-text.ts'
import {
  BYTES,
  mismatch,
  primitiveType,
  readInteger,
  readString,
  type ScalarReader,
  type SchemaJson,
} from './primitive-types.ts'

const JSON_TEXT: ScalarReader = { type: { kind: 'json' }, read: readJson }

/** Returns undefined if the schema is to be read as its base type. A known name on another base type has no effect. */
export function logicalType({ name, type, parameters }: SchemaJson): ScalarReader | undefined {
  if (name === 'io.debezium.data.Json' && type === 'string') return JSON_TEXT
  const logical = connectType(name, (key) => (isJsonObject(parameters) ? parameters[key] : undefined))
  return logical !== undefined && logical.base.kind === (type === 'bytes' ? 'binary' : type)
    ? logicalReader(logical)
    : undefined
}

export function logicalReader(logical: LogicalType): ScalarReader {
  const { type, base, fromBase } = logical
  if (base.kind === 'struct') return { type, read: (input) => fromBase(readScaled(input) as never) }
  if (base.kind === 'binary') {
    const read = (input: unknown): DataValue =>
      typeof input === 'string' ? fromBase(BYTES.read(input) as never) : readNumericDecimal(logical, input)
    return { type, read }
  }
  const { read } = primitiveType(base.kind)!
  return { type, read: (input) => fromBase(read(input) as never) }
}

/** Reads what `decimal.format=NUMERIC` writes. */
function readNumericDecimal({ type }: LogicalType, input: unknown): DataValue {
  if (typeof input !== 'number' && rawNumberText(input) === null) throw mismatch('an exact decimal', input)
  const text = fromInput({ kind: 'number' }, input) as string
  if (type.kind !== 'decimal') return text
  const unscaled = parseDecimal(text, type.scale)
  const fits = unscaled !== null && String(unscaled).replace('-', '').length <= type.precision
  return fits ? unscaled : new UnderlyingValue({ kind: 'number' }, text)
}

function readScaled(input: unknown): DataValue {
  if (!isJsonObject(input)) throw mismatch('a value and a scale', input)
  return { scale: readInteger(input.scale, 32), value: BYTES.read(readString(input.value)) }
}

/** Text that is not JSON, such as Debezium's placeholder for an unavailable value, becomes a JSON string. */
function readJson(input: unknown): string {
  const text = readString(input)
  checkValueDepth(Buffer.from(text))
  try {
    JSON.parse(text)
    return text
  } catch {
    return JSON.stringify(text)
  }
}
