/** Reads the logical types of Kafka Connect and Debezium, which a schema selects by its name. */
import { isJsonObject, rawNumberText, SUPPORTS_RAW_JSON } from '@stratalog/proto/exact-json'
import { parseTimestamp } from '@stratalog/proto/time-text'
import type { FractionDigits } from '../../values/data-type.ts'
import { decimalText, integerOfBytes, parseDecimal, rescale } from '../../values/decimal-text.ts'
import { checkValueDepth } from '../json/json-text.ts'
import {
  BYTES,
  mismatch,
  readInt64,
  readInteger,
  readString,
  type ScalarReader,
  type SchemaJson,
} from './primitive-types.ts'

const CONNECT = 'org.apache.kafka.connect.data'
const DEFAULT_PRECISION = 38
/** Bounds the precision and the scale of decimals. It is the largest precision that PostgreSQL can declare. */
const DECIMAL_DIGITS_MAX = 1000
/** An unscaled value of `DECIMAL_DIGITS_MAX` digits fits. */
const DECIMAL_BYTES_MAX = 416
/** A double preserves the decimals whose unscaled values are smaller than this. */
const EXACT_IN_DOUBLE = 10n ** 15n
/** PostgreSQL's infinite timestamps, with the values that DuckDB uses for them. */
const INFINITIES = new Map([
  ['infinity', 2n ** 63n - 1n],
  ['-infinity', 1n - 2n ** 63n],
])

const DATE: ScalarReader = { type: { kind: 'date' }, read: (input) => readInteger(input, 32) }

/** By name and base type. A known name on another base type has no effect. */
const LOGICAL_TYPES = new Map<string, ScalarReader>([
  [`${CONNECT}.Date int32`, DATE],
  [`${CONNECT}.Time int32`, time(3)],
  [`${CONNECT}.Timestamp int64`, { type: { kind: 'timestamp', digits: 3, isLocal: false }, read: readInt64 }],
  ['io.debezium.time.Date int32', DATE],
  ['io.debezium.time.Time int32', time(3)],
  ['io.debezium.time.MicroTime int64', time(6)],
  ['io.debezium.time.NanoTime int64', time(9)],
  ['io.debezium.time.Timestamp int64', localTimestamp(3)],
  ['io.debezium.time.MicroTimestamp int64', localTimestamp(6)],
  ['io.debezium.time.NanoTimestamp int64', localTimestamp(9)],
  [
    'io.debezium.time.ZonedTimestamp string',
    { type: { kind: 'timestamp', digits: 6, isLocal: false }, read: readZoned },
  ],
  ['io.debezium.data.Json string', { type: { kind: 'json' }, read: readJson }],
  ['io.debezium.data.VariableScaleDecimal struct', { type: { kind: 'string' }, read: readVariableScale }],
])

/** Returns undefined if the schema is to be read as its base type. */
export function logicalType({ name, type, parameters }: SchemaJson): ScalarReader | undefined {
  if (typeof name !== 'string' || typeof type !== 'string') return undefined
  if (name !== `${CONNECT}.Decimal` || type !== 'bytes') return LOGICAL_TYPES.get(`${name} ${type}`)
  if (!isJsonObject(parameters)) return undefined
  const scale = digitCountOf(parameters.scale)
  const precision = digitCountOf(parameters['connect.decimal.precision']) ?? 0
  return scale === null ? undefined : decimal(precision > 0 ? precision : DEFAULT_PRECISION, scale)
}

function digitCountOf(parameter: unknown): number | null {
  const count = typeof parameter === 'string' && /^-?\d+$/.test(parameter) ? Number(parameter) : parameter
  return Number.isInteger(count) && Math.abs(count as number) <= DECIMAL_DIGITS_MAX ? (count as number) : null
}

function time(digits: FractionDigits): ScalarReader {
  return { type: { kind: 'time', digits }, read: readInt64 }
}

function localTimestamp(digits: FractionDigits): ScalarReader {
  return { type: { kind: 'timestamp', digits, isLocal: true }, read: readInt64 }
}

/** Column formats require a scale between 0 and the precision, so the type is widened if necessary. */
function decimal(declaredPrecision: number, declaredScale: number): ScalarReader {
  const scale = Math.max(declaredScale, 0)
  const precision = Math.max(declaredPrecision + scale - declaredScale, scale)
  const limit = 10n ** BigInt(precision)
  return {
    type: { kind: 'decimal', precision, scale },
    read(input) {
      const unscaled =
        typeof input === 'string' ? rescale(readUnscaled(input), declaredScale, scale) : numericDecimal(input, scale)
      if (unscaled !== null && unscaled < limit && unscaled > -limit) return unscaled
      throw mismatch(`an exact decimal with at most ${precision} digits, ${scale} of them after the point`, input)
    },
  }
}

/** Reads what `decimal.format=NUMERIC` writes. Returns null if digits would be lost. */
function numericDecimal(input: unknown, scale: number): bigint | null {
  const unscaled = parseDecimal(typeof input === 'number' ? String(input) : (rawNumberText(input) ?? ''), scale)
  if (SUPPORTS_RAW_JSON || unscaled === null) return unscaled
  return unscaled < EXACT_IN_DOUBLE && unscaled > -EXACT_IN_DOUBLE ? unscaled : null
}

function readUnscaled(input: unknown): bigint {
  const bytes = BYTES.read(readString(input)) as Buffer
  if (bytes.length > DECIMAL_BYTES_MAX) throw mismatch(`a decimal of at most ${DECIMAL_BYTES_MAX} bytes`, input)
  return integerOfBytes(bytes)
}

function readVariableScale(input: unknown): string {
  const scale = isJsonObject(input) ? digitCountOf(input.scale) : null
  if (scale === null) throw mismatch(`a value and a scale of at most ${DECIMAL_DIGITS_MAX}`, input)
  return decimalText(readUnscaled((input as SchemaJson).value), scale)
}

function readZoned(input: unknown): bigint {
  const text = readString(input)
  const micros = parseTimestamp(text, 6, false) ?? INFINITIES.get(text)
  if (micros === undefined) throw mismatch('a timestamp with an offset and at most 6 fractional digits', input)
  return micros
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
