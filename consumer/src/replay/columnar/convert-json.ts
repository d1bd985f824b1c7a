/** Converts parsed JSON to table values, for JSON Schema payloads and for plain JSON among records with a schema. */
import { doubleOf, int64Of, isJsonObject, ownField, rawNumberText } from '@stratalog/proto/exact-json'
import { parseDate, parseDecimal, parseTime, parseTimestamp, setOwn } from '@stratalog/registry'
import { type Convert, listConverter, mapConverter, scalarConverter, truncatingConverter } from './conversion.ts'
import type { ScalarType, TableField, TableType, TableValue } from './table-type.ts'

const LONE_SURROGATE = /\p{Surrogate}/u
const NANOSECOND_DIGITS = 9

/**
 * Compiles a conversion of the results of `parseVerbatim`.
 * @param path names the value in reports.
 */
export function jsonConverter(to: TableType, path: string): Convert {
  const only =
    (test: (value: unknown) => boolean, convert: Convert): Convert =>
    (value, report) =>
      test(value) ? convert(value, report) : report.mismatch(path, to)
  switch (to.kind) {
    case 'json':
      return (value) => JSON.stringify(value)
    case 'string':
      return (value, report) => {
        if (typeof value === 'string') return LONE_SURROGATE.test(value) ? report.mismatch(path, to) : value
        report.textPath ??= path
        return JSON.stringify(value)
      }
    case 'list':
      return only(Array.isArray, listConverter(to.element, jsonConverter(to.element, `${path}[]`), path))
    case 'map':
      return only(isMap, mapConverter(to.value, jsonConverter(to.value, `${path}[]`), path))
    case 'struct':
      return only(isJsonObject, structConverter(to.fields, path))
    case 'timestamp': {
      const read = (value: unknown): bigint | null =>
        typeof value === 'string' ? parseTimestamp(value, NANOSECOND_DIGITS, to.isLocal) : null
      return truncatingConverter(to, NANOSECOND_DIGITS, read, path)
    }
    default:
      return scalarConverter(to, scalarReader(to), path)
  }
}

function isMap(value: unknown): boolean {
  return isJsonObject(value) && !Object.keys(value).some((key) => LONE_SURROGATE.test(key))
}

function structConverter(fields: readonly TableField[], path: string): Convert {
  const members = fields.map(({ name, type, field = name }) => {
    return { name, field, convert: jsonConverter(type, `${path}.${field}`) }
  })
  const known = new Set(members.map(({ field }) => field))
  return (object: Readonly<Record<string, unknown>>, report) => {
    const struct: Record<string, TableValue> = {}
    for (const { name, field, convert } of members) {
      const value = ownField(object, field) ?? null
      setOwn(struct, name, value === null ? null : convert(value as never, report))
    }
    for (const name of Object.keys(object)) if (!known.has(name)) report.unknownField(`${path}.${name}`)
    return struct
  }
}

/** The reader returns null if the type cannot hold the value exactly. */
function scalarReader(to: ScalarType): (value: unknown) => TableValue {
  switch (to.kind) {
    case 'boolean':
      return (value) => (typeof value === 'boolean' ? value : null)
    case 'int32':
      return fromNumber((number) => {
        const integer = Number(int64Of(number) ?? Number.NaN)
        return (integer | 0) === integer ? integer : null
      })
    case 'int64':
      return fromNumber((number) => {
        const integer = int64Of(number)
        return integer === null ? null : BigInt(integer)
      })
    case 'float':
      return fromNumber((number) => {
        const double = doubleOf(number)
        return double !== null && Math.fround(double) === double ? double : null
      })
    case 'double':
      return fromNumber(doubleOf)
    case 'decimal':
      return fromNumber((number) => parseDecimal(String(number), to.scale))
    case 'date':
      return fromText(parseDate)
    case 'time':
      return fromText((text) => parseTime(text, to.digits))
    default:
      // A string may or may not be base64, so no JSON value is taken for bytes.
      return () => null
  }
}

function fromNumber(convert: (number: number | string) => TableValue): (value: unknown) => TableValue {
  return (value) => {
    const number = typeof value === 'number' ? value : rawNumberText(value)
    return number === null ? null : convert(number)
  }
}

function fromText(convert: (text: string) => TableValue): (value: unknown) => TableValue {
  return (value) => (typeof value === 'string' ? convert(value) : null)
}
