/** Converts parsed JSON to table values: JSON Schema payloads, plain JSON, defaults, and what was kept in `_rest`. */
import { isDecimal } from '@stratalog/proto'
import { doubleOf, int64Of, isJsonObject, ownField, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import { Decimal, isQuotedNumber } from '@stratalog/proto/json-text'
import { parseDate, parseDecimal, parseTime, parseTimestamp, setOwn } from '@stratalog/registry'
import { int32Of } from '../sinks/field-cell.ts'
import { epochInstant, parseInstant, toEpochUnits } from '../sinks/instant.ts'
import {
  ConversionReport,
  type Convert,
  listConverter,
  mapConverter,
  scalarConverter,
  spelledAs,
  textOfBytes,
  truncatingConverter,
} from './conversion.ts'
import { defaultFor, formerNameOf } from './match-fields.ts'
import {
  DECIMAL_PRECISION_MAX,
  type FieldDefault,
  type ScalarType,
  sourceOf,
  type TableStruct,
  type TableType,
  type TableValue,
  type TextType,
  type TimestampType,
} from './table-type.ts'

const NANOSECOND_DIGITS = 9
const NANOSECONDS_PER_DAY = 86_400_000_000_000n
const NON_FINITE_NAMES: readonly unknown[] = ['NaN', 'Infinity', '-Infinity']
const AVRO_SCALAR_NAME = /^(?:boolean|int|long|float|double|bytes)$/

/**
 * Compiles a conversion of the results of `parseVerbatim`.
 * @param path names the value in reports.
 * @param isDecoded whether the JSON was written for a decoded value, so that its base64 is known to be bytes.
 */
export function jsonConverter(to: TableType, path: string, isDecoded = false): Convert {
  const only =
    (test: (value: unknown) => boolean, convert: Convert): Convert =>
    (value, report) =>
      test(value) ? convert(value, report) : report.mismatch(path, to)
  switch (to.kind) {
    case 'json':
      return (value: unknown, report) => {
        if (typeof value !== 'object' || rawNumberText(value) !== null) report.findings.addMixed(path)
        return JSON.stringify(value)
      }
    case 'string':
      return textConverter(to, path)
    case 'list': {
      const convert = listConverter(to.element, jsonConverter(to.element, `${path}[]`, isDecoded), path)
      if (!isDecoded) return only(Array.isArray, convert)
      return (value: unknown, report) => convert((value === '' ? [] : [value].flat()) as never, report)
    }
    case 'map':
      return only(isMap, mapConverter(to.value, jsonConverter(to.value, `${path}[]`, isDecoded), path))
    case 'struct':
      return only(isJsonObject, structConverter(to, path, isDecoded))
    default: {
      const convert = otherScalarConverter(to, path, isDecoded)
      return isDecoded ? (value, report) => convert(withoutBranchName(value) as never, report) : convert
    }
  }
}

/** Returns a default as a value of a column; null if it does not fit. */
export function defaultCell({ json, isBytes, isFloat }: FieldDefault, to: TableType): TableValue {
  const value = parseVerbatim(json)
  if (isFloat && to.kind === 'double') return Math.fround(Number(JSON.parse(json)))
  if (isBytes && to.kind === 'string') return textOfBytes(Buffer.from(value as string, 'base64'))
  return jsonConverter(to, '', true)(value as never, new ConversionReport())
}

function isMap(value: unknown): boolean {
  return isJsonObject(value) && Object.keys(value).every((key) => key.isWellFormed())
}

/** Release 0.3.0 kept the value of a union in `_rest` with the name of its branch. */
function withoutBranchName(value: unknown): unknown {
  const [name = '', other] = isJsonObject(value) ? Object.keys(value) : []
  return other === undefined && AVRO_SCALAR_NAME.test(name) ? (value as Record<string, unknown>)[name] : value
}

function textConverter(to: TextType, path: string): Convert {
  return (value: unknown, report) => {
    if (typeof value === 'string') {
      if (!value.isWellFormed()) return report.mismatch(path, to)
      return spelledAs(to, value)
    }
    if (to.timeDigits !== undefined) return report.mismatch(path, { kind: 'time', digits: to.timeDigits })
    report.textPath ??= path
    if (typeof value === 'number' || rawNumberText(value) !== null) report.findings.addMixed(path)
    return JSON.stringify(value)
  }
}

function structConverter({ fields }: TableStruct, path: string, isDecoded: boolean): Convert {
  const hasOneRecordType = isDecoded && !fields.some(({ role }) => role === 'type')
  const members = fields.map((field) => {
    const { name, type, history } = field
    const formerNames = isDecoded ? (history?.formerNames ?? []).map(formerNameOf) : []
    const [fallback] = hasOneRecordType ? (history?.defaults ?? []) : []
    const convert = jsonConverter(type, `${path}.${sourceOf(field)}`, isDecoded)
    const cell = fallback ? defaultCell(fallback, type) : null
    // A record that lacks the field may also be from after the field was dropped.
    const absent = (schemaId: number | null): TableValue =>
      fallback && defaultFor(field, fallback.matchNames, schemaId) ? cell : null
    return { name, source: sourceOf(field), formerNames, convert, absent }
  })
  const known = new Set(members.flatMap(({ source, formerNames }) => [source, ...formerNames]))
  return (object: Readonly<Record<string, unknown>>, report) => {
    const struct: Record<string, TableValue> = {}
    for (const { name, source, formerNames, convert, absent } of members) {
      let value = ownField(object, source)
      for (const formerName of formerNames) if (value === undefined) value = ownField(object, formerName)
      setOwn(
        struct,
        name,
        value === undefined ? absent(report.schemaId) : value === null ? null : convert(value as never, report),
      )
    }
    for (const name of Object.keys(object)) if (!known.has(name)) report.unknownField(`${path}.${name}`)
    return struct
  }
}

function otherScalarConverter(to: ScalarType, path: string, isDecoded: boolean): Convert {
  const fromText = (read: (text: string) => TableValue): Convert =>
    scalarConverter(to, (value: unknown) => (typeof value === 'string' ? read(value) : null), path)
  switch (to.kind) {
    case 'boolean': {
      const isText = (value: unknown): boolean => to.isDeclared === true && (value === 'true' || value === 'false')
      const read = (value: unknown): TableValue =>
        typeof value === 'boolean' || isText(value) ? String(value) === 'true' : null
      return scalarConverter(to, read, path)
    }
    case 'date': {
      const convert = fromText(parseDate)
      return (value: unknown, report) =>
        to.takesDays && ((value as number) | 0) === value ? value : convert(value as never, report)
    }
    case 'time':
      return fromText((text) => parseTime(text, to.digits))
    case 'timestamp':
      return truncatingConverter(to, NANOSECOND_DIGITS, (value) => nanosecondsOf(to, value), path)
    case 'binary':
      // A string of plain JSON may or may not be base64.
      return fromText((text) => (isDecoded ? Buffer.from(text, 'base64') : null))
    default:
      return numberConverter(to, path, isDecoded)
  }
}

/** A declared timestamp without a unit takes the numbers that are plausible as milliseconds. */
function nanosecondsOf(to: ScalarType & TimestampType, value: unknown): bigint | null {
  const number = numberOf(to, value)
  if (number !== null) {
    if (to.takesDays && ((number as number) | 0) === number && to.epochUnit === undefined) {
      return BigInt(number) * NANOSECONDS_PER_DAY
    }
    const instant = to.isDeclared || to.epochUnit !== undefined ? epochInstant(number, to.epochUnit) : undefined
    return instant === undefined ? null : toEpochUnits(instant, NANOSECOND_DIGITS)
  }
  if (typeof value !== 'string') return null
  const exact = parseTimestamp(value, NANOSECOND_DIGITS, to.isLocal)
  if (exact !== null) return exact
  const instant = parseInstant(to.isLocal && value.includes(':') ? `${value}Z` : value)
  return instant === undefined ? null : toEpochUnits(instant, NANOSECOND_DIGITS)
}

/** A number may be written as a string, and for a declared column also with an exponent. */
function numberOf({ isDeclared }: ScalarType, value: unknown): number | string | null {
  if (typeof value === 'number') return value
  return typeof value === 'string' && (isDeclared ? isDecimal : isQuotedNumber)(value) ? value : rawNumberText(value)
}

/** A number with too many digits after the point is rounded, and reported. */
function numberConverter(to: ScalarType, path: string, isDecoded: boolean): Convert {
  const exactOf = exactReader(to, isDecoded)
  const isFloat = to.kind === 'float' || to.kind === 'double'
  return (value: unknown, report) => {
    const number = numberOf(to, value)
    if (number === null) {
      return isDecoded && isFloat && NON_FINITE_NAMES.includes(value) ? Number(value) : report.mismatch(path, to)
    }
    const exact = exactOf(number)
    if (exact !== null) return exact
    const text = String(number)
    report.findings.addNumber(path, text)
    const nearest = nearestOf(to, text)
    if (nearest === null) return report.mismatch(path, to)
    // A declared double rounds fractions.
    if (to.kind !== 'double' || !to.isDeclared || /^-?\d+$/.test(text)) report.truncated(path, to)
    return nearest
  }
}

/** The reader returns null if the type cannot hold the number exactly. */
function exactReader(to: ScalarType, isDecoded: boolean): (number: number | string) => TableValue {
  switch (to.kind) {
    case 'int32':
      return int32Of
    case 'int64':
      return (number) => {
        const integer = int64Of(number)
        return integer === null ? null : BigInt(integer)
      }
    case 'float':
      // The JSON of a decoded float has the fewest digits that identify it.
      return (number) => {
        const double = doubleOf(number)
        const float = Math.fround(double ?? Number.NaN)
        const digitCount = new Decimal(String(number)).digits.length
        return float === double || (isDecoded && digitCount <= 9 && Number(float.toPrecision(digitCount)) === double)
          ? float
          : null
      }
    case 'decimal': {
      const end = 10n ** BigInt(to.precision)
      return (number) => {
        const unscaled = parseDecimal(String(number), to.scale)
        return unscaled !== null && unscaled < end && unscaled > -end ? unscaled : null
      }
    }
    default:
      return doubleOf
  }
}

/** Returns null if the number is out of range, or the type is not rounded to. A decimal is rounded half up. */
function nearestOf(to: ScalarType, text: string): TableValue {
  if (to.kind === 'double') return Number.isFinite(Number(text)) ? Number(text) : null
  if (to.kind !== 'decimal') return null
  const { sign, digits, exponent } = new Decimal(text)
  const keptCount = digits.length + exponent + to.scale
  if (keptCount > DECIMAL_PRECISION_MAX || keptCount >= digits.length) return null
  const magnitude = BigInt(digits.slice(0, Math.max(keptCount, 0))) + BigInt((digits[keptCount] ?? '0') >= '5')
  return magnitude < 10n ** BigInt(to.precision) ? sign * magnitude : null
}
