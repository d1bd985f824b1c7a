/** Maps logical types and Kafka Connect's time types to data types. Invalid and unknown ones are ignored. */
import type { DataType, DataValue } from '../../values/data-type.ts'
import { bytesOfInteger, integerOfBytes } from '../../values/decimal-text.ts'
import { ValueError } from '../../values/value-error.ts'
import type { AvroType } from './avro-type.ts'
import { type JsonObject, naturalOf } from './schema-json.ts'

/** Converts between the values of a data type and those of the underlying Avro type. Errors: ValueError. */
export interface LogicalType {
  readonly dataType: DataType
  /** Absent if both have the same representation. */
  readonly fromUnderlying?: (value: never) => DataValue
  readonly toUnderlying?: (value: DataValue) => unknown
}

/** A decimal with a greater precision is treated as bytes, because its arithmetic and text would be unbounded. */
const PRECISION_MAX = 1000
/** The same applies to a decimal on a larger fixed. */
const FIXED_DECIMAL_BYTES_MAX = 1024
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i

const DATE: LogicalType = { dataType: { kind: 'date' } }
const TIME_MILLIS: LogicalType = {
  dataType: { kind: 'time', digits: 3 },
  fromUnderlying: BigInt,
  toUnderlying: (value) => (typeof value === 'bigint' ? Number(value) : value),
}
const FIXED_UUID: LogicalType = {
  dataType: { kind: 'string' },
  fromUnderlying: (bytes: Buffer) => bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
  toUnderlying: (value) => {
    if (typeof value !== 'string' || !UUID.test(value)) throw new ValueError('expected a UUID')
    return Buffer.from(value.replaceAll('-', ''), 'hex')
  },
}

/** The keys are the underlying type and the value of `logicalType` or `connect.name`. */
const TIME_TYPES = new Map<string, LogicalType>([
  ['int date', DATE],
  ['int time-millis', TIME_MILLIS],
  ['long time-micros', { dataType: { kind: 'time', digits: 6 } }],
  ['long timestamp-millis', timestamp(3, false)],
  ['long timestamp-micros', timestamp(6, false)],
  ['long timestamp-nanos', timestamp(9, false)],
  ['long local-timestamp-millis', timestamp(3, true)],
  ['long local-timestamp-micros', timestamp(6, true)],
  ['long local-timestamp-nanos', timestamp(9, true)],
  ['int org.apache.kafka.connect.data.Date', DATE],
  ['int org.apache.kafka.connect.data.Time', TIME_MILLIS],
  ['long org.apache.kafka.connect.data.Timestamp', timestamp(3, false)],
  ['int io.debezium.time.Date', DATE],
  ['int io.debezium.time.Time', TIME_MILLIS],
  ['long io.debezium.time.MicroTime', { dataType: { kind: 'time', digits: 6 } }],
  ['long io.debezium.time.NanoTime', { dataType: { kind: 'time', digits: 9 } }],
  // Debezium uses these for columns without a time zone.
  ['long io.debezium.time.Timestamp', timestamp(3, true)],
  ['long io.debezium.time.MicroTimestamp', timestamp(6, true)],
  ['long io.debezium.time.NanoTimestamp', timestamp(9, true)],
])

export function logicalTypeOf(type: AvroType): LogicalType | undefined {
  if (type.kind === 'union') return undefined
  const { kind, properties } = type
  return standardTypeOf(type, properties) ?? TIME_TYPES.get(`${kind} ${properties.get('connect.name')}`)
}

/** Returns the keys of the properties that define a valid logical type. */
export function logicalKeys(type: Exclude<AvroType, { kind: 'union' }>): string[] {
  const dataType = standardTypeOf(type, type.properties)?.dataType
  if (dataType?.kind === 'decimal') return ['logicalType', 'precision', ...(dataType.scale === 0 ? [] : ['scale'])]
  const isUuid = type.kind === 'string' && type.properties.get('logicalType') === 'uuid'
  return dataType !== undefined || isUuid ? ['logicalType'] : []
}

function standardTypeOf(type: AvroType, properties: JsonObject): LogicalType | undefined {
  const name = properties.get('logicalType')
  const size = type.kind === 'fixed' ? type.size : undefined
  if (name === 'decimal') return type.kind === 'bytes' || size !== undefined ? decimal(properties, size) : undefined
  if (name === 'uuid') return size === 16 ? FIXED_UUID : undefined
  return typeof name === 'string' ? TIME_TYPES.get(`${type.kind} ${name}`) : undefined
}

function timestamp(digits: 3 | 6 | 9, isLocal: boolean): LogicalType {
  return { dataType: { kind: 'timestamp', digits, isLocal } }
}

function decimal(properties: JsonObject, size: number | undefined): LogicalType | undefined {
  const precision = naturalOf(properties.get('precision'))
  const scale = properties.has('scale') ? naturalOf(properties.get('scale')) : 0
  if (!precision || scale === null || scale > precision || precision > PRECISION_MAX) return undefined
  if (size !== undefined && precision > Math.floor((size * 8 - 1) * Math.log10(2))) return undefined
  if (size !== undefined && size > FIXED_DECIMAL_BYTES_MAX) return undefined
  const end = 10n ** BigInt(precision)
  const start = -end
  const checked = (value: DataValue): bigint => {
    if (typeof value === 'bigint' && value > start && value < end) return value
    throw new ValueError(`expected a decimal with at most ${precision} digits`)
  }
  return {
    dataType: { kind: 'decimal', precision, scale },
    fromUnderlying: (bytes: Buffer) => checked(integerOfBytes(bytes)),
    toUnderlying: (value) => bytesOfInteger(checked(value), size),
  }
}
