/** Recognizes and converts the message types that have a data type of their own, such as Timestamp and Struct. */

import { doubleOf, isJsonObject, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import { jsonNumberText } from '@stratalog/proto/input-values'
import { dateText, parseDate } from '@stratalog/proto/time-text'
import { connectType, VARIABLE_SCALE_DECIMAL } from '../../../values/connect-types.ts'
import type { DataObject, DataValue } from '../../../values/data-type.ts'
import { toJsonText } from '../../../values/to-json.ts'
import { ValueError } from '../../../values/value-error.ts'
import { WRAPPED_TYPES } from '../schema/builtins.ts'
import { type Field, fullName, type Message, mapEntryOf, type Option } from '../schema/model.ts'
import type { Conversion } from './conversion.ts'
import { decimalConversion, TEXT_DECIMAL } from './decimal-conversions.ts'
import { mismatch, SCALARS } from './scalars.ts'

type DateStruct = { year: number; month: number; day: number }
type TimeStruct = { hours: number; minutes: number; seconds: number; nanos: number }

const NANOS_PER_SECOND = 1_000_000_000n
const NANOS_MAX = 999_999_999
const NANOS_PER_DAY = 86_400n * NANOS_PER_SECOND

const TIMESTAMP: Conversion = {
  type: { kind: 'timestamp', digits: 9, isLocal: false },
  fromStruct({ seconds, nanos }: { seconds: bigint; nanos: number }) {
    if (!isUpTo(nanos, NANOS_MAX)) throw mismatch(`nanos from 0 to ${NANOS_MAX}`, nanos)
    return seconds * NANOS_PER_SECOND + BigInt(nanos)
  },
  toStruct(value) {
    if (typeof value !== 'bigint') throw mismatch('a timestamp', value)
    const nanos = ((value % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND
    return { seconds: (value - nanos) / NANOS_PER_SECOND, nanos: Number(nanos) }
  },
}

/** An empty message is null. A partial date, such as a month without a day, has no representation. */
const DATE: Conversion = {
  type: { kind: 'date' },
  isUnrepresentable: ({ year, month, day }: DateStruct) =>
    (year === 0 || day === 0) && year + month + day !== 0 && isUpTo(year, 9999) && isUpTo(month, 12) && isUpTo(day, 31),
  fromStruct({ year, month, day }: DateStruct) {
    if (year === 0 && month === 0 && day === 0) return null
    const pad = (part: number, length: number): string => String(part).padStart(length, '0')
    const text = `${pad(year, 4)}-${pad(month, 2)}-${pad(day, 2)}`
    const days = year === 0 ? null : parseDate(text)
    if (days === null) throw new ValueError(`${text} is not a complete, valid date`)
    return days
  },
  toStruct(value) {
    const text = Number.isInteger(value) ? dateText(value as number) : null
    const [, year, month, day] = (/^(\d{4})-(\d+)-(\d+)$/.exec(text ?? '') ?? []).map(Number)
    if (!year) throw mismatch('a date in the years 1 to 9999', text ?? value)
    return { year, month, day }
  },
}

/** 24:00:00 is valid. A leap second has no representation. */
const TIME_OF_DAY: Conversion = {
  type: { kind: 'time', digits: 9 },
  isUnrepresentable: ({ hours, minutes, seconds, nanos }: TimeStruct) =>
    seconds === 60 && isUpTo(hours, 23) && isUpTo(minutes, 59) && isUpTo(nanos, NANOS_MAX),
  fromStruct({ hours, minutes, seconds, nanos }: TimeStruct) {
    const units = BigInt(hours * 3600 + minutes * 60 + seconds) * NANOS_PER_SECOND + BigInt(nanos)
    if (
      hours < 0 ||
      !isUpTo(minutes, 59) ||
      !isUpTo(seconds, 59) ||
      !isUpTo(nanos, NANOS_MAX) ||
      units > NANOS_PER_DAY
    ) {
      throw new ValueError(`${hours}:${minutes}:${seconds} and ${nanos} ns is not a time of day`)
    }
    return units
  },
  toStruct(value) {
    if (typeof value !== 'bigint' || value < 0n || value > NANOS_PER_DAY) throw mismatch('a time of day', value)
    const seconds = Number(value / NANOS_PER_SECOND)
    return {
      hours: Math.floor(seconds / 3600),
      minutes: Math.floor(seconds / 60) % 60,
      seconds: seconds % 60,
      nanos: Number(value % NANOS_PER_SECOND),
    }
  },
}

const JSON_TYPE = { kind: 'json' } as const
const OBJECT_TYPE = { kind: 'map', value: JSON_TYPE } as const
const ARRAY_TYPE = { kind: 'list', element: JSON_TYPE } as const

/** A part of a JSON text that has already been parsed. */
class Parsed {
  readonly json: unknown

  constructor(json: unknown) {
    this.json = json
  }
}

const STRUCT: Conversion = {
  type: JSON_TYPE,
  fromStruct: ({ fields }) => toJsonText(OBJECT_TYPE, fields),
  toStruct(value) {
    const json = jsonOf(value)
    if (!isJsonObject(json)) throw mismatch('a JSON object', json)
    return { fields: Object.fromEntries(Object.entries(json).map(([key, member]) => [key, new Parsed(member)])) }
  },
}

const LIST_VALUE: Conversion = {
  type: JSON_TYPE,
  fromStruct: ({ values }) => toJsonText(ARRAY_TYPE, values),
  toStruct(value) {
    const json = jsonOf(value)
    if (!Array.isArray(json)) throw mismatch('a JSON array', json)
    return { values: json.map((element) => new Parsed(element)) }
  },
}

const VALUE: Conversion = {
  type: JSON_TYPE,
  includesNull: true,
  fromStruct(struct) {
    const number = struct['number_value']
    if (number !== null && !Number.isFinite(number)) throw new ValueError(`${number} is not a JSON number`)
    if (number !== null) return jsonNumberText(number as number)
    const scalar = struct['string_value'] ?? struct['bool_value']
    return struct['struct_value'] ?? struct['list_value'] ?? JSON.stringify(scalar)
  },
  toStruct(value): DataObject {
    const json = jsonOf(value)
    if (json === null) return { null_value: 'NULL_VALUE' }
    if (typeof json === 'string') return { string_value: json }
    if (typeof json === 'boolean') return { bool_value: json }
    if (Array.isArray(json)) return { list_value: new Parsed(json) }
    if (isJsonObject(json)) return { struct_value: new Parsed(json) }
    const text = rawNumberText(json)
    const number = text === null ? json : doubleOf(text)
    if (!Number.isFinite(number)) throw mismatch('a number that a double holds exactly', text ?? json)
    return { number_value: number }
  },
}

const DECIMAL_SIGNATURE = 'confluent.type.Decimal: bytes value 1, uint32 precision 2, int32 scale 3'
/** Kafka Connect's converter nests Debezium's type in the message that uses it. */
const VARIABLE_SCALE_SIGNATURE = /\bVariableScaleDecimal: int32 scale 1, bytes value 2$/

/** By signature, because a schema may give a well-known name to a message with other fields. */
const CONVERSIONS = new Map<string, Conversion>([
  ['google.protobuf.Timestamp: int64 seconds 1, int32 nanos 2', TIMESTAMP],
  ['google.type.Date: int32 year 1, int32 month 2, int32 day 3', DATE],
  ['google.type.TimeOfDay: int32 hours 1, int32 minutes 2, int32 seconds 3, int32 nanos 4', TIME_OF_DAY],
  ['google.type.Decimal: string value 1', TEXT_DECIMAL],
  ['google.protobuf.Struct: map<string,Value> fields 1', STRUCT],
  ['google.protobuf.ListValue: repeated Value values 1', LIST_VALUE],
  [
    'google.protobuf.Value: kind NullValue null_value 1, kind double number_value 2, kind string string_value 3, ' +
      'kind bool bool_value 4, kind Struct struct_value 5, kind ListValue list_value 6',
    VALUE,
  ],
  ...[...WRAPPED_TYPES].map(([name, type]) => [`google.protobuf.${name}: ${type} value 1`, wrapper(type)] as const),
])
const FIELD_COUNT_MAX = 6

/** Returns null for an ordinary message. `fieldOptions` returns the normalized options of the field that holds it. */
export function conversionOf(message: Message, fieldOptions: () => readonly Option[]): Conversion | null {
  if (message.file.syntax !== 'proto3' || message.fields.length > FIELD_COUNT_MAX) return null
  const fields = message.fields.map((field) => `${typeText(field)} ${field.name} ${field.number}`)
  const signature = `${fullName(message)}: ${fields.join(', ')}`
  if (VARIABLE_SCALE_SIGNATURE.test(signature)) return variableScale()
  return signature === DECIMAL_SIGNATURE ? decimalConversion(fieldOptions()) : (CONVERSIONS.get(signature) ?? null)
}

function typeText(field: Field): string {
  const nameOf = ({ target, typeName }: Field): string => target?.name ?? typeName
  const entry = mapEntryOf(field)
  if (entry !== null) return `map<${entry.fields.map(nameOf).join()}>`
  return `${field.label ?? field.oneof?.name ?? ''} ${nameOf(field)}`.trim()
}

function wrapper(typeName: string): Conversion {
  return { type: SCALARS.get(typeName)!.type, fromStruct: ({ value }) => value, toStruct: (value) => ({ value }) }
}

function variableScale(): Conversion {
  const { type, fromBase, toBase } = connectType(VARIABLE_SCALE_DECIMAL, () => undefined)!
  return { type, fromStruct: (struct) => fromBase(struct as never), toStruct: (value) => toBase(value) as DataObject }
}

function jsonOf(value: DataValue): unknown {
  if (value instanceof Parsed) return value.json
  if (value === null) return null
  if (typeof value !== 'string') throw mismatch('JSON text', value)
  try {
    return parseVerbatim(value)
  } catch {
    throw mismatch('JSON text', value)
  }
}

function isUpTo(value: number, max: number): boolean {
  return value >= 0 && value <= max
}
