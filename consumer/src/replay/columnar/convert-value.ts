/**
 * Converts the decoded values of one schema, or the stored values of an earlier column, to those of a table type. Both
 * ways must lead to the same value, so that a table does not depend on when its columns have changed.
 */
import { parseVerbatim } from '@stratalog/proto/exact-json'
import { durationText } from '@stratalog/proto/time-text'
import {
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  getOwn,
  isLogical,
  membersOf,
  type StructType,
  scaleOf,
  setOwn,
  toJsonText,
  UnderlyingValue,
} from '@stratalog/registry'
import {
  type Convert,
  listConverter,
  mapConverter,
  scalarConverter,
  spelledAs,
  textOfBytes,
  truncatingConverter,
} from './conversion.ts'
import { defaultCell, jsonConverter } from './convert-json.ts'
import { defaultFor, holdsBranches, matchRecord } from './match-fields.ts'
import {
  type FieldDefault,
  isScalar,
  type ScalarType,
  sourceOf,
  type TableField,
  type TableStruct,
  type TableType,
  type TableValue,
} from './table-type.ts'

const NUMBER_KINDS: readonly string[] = ['int32', 'int64', 'float', 'double', 'decimal', 'number']
const SECONDS_PER_DAY = 86_400n

const unchanged = (value: unknown): unknown => value

/**
 * Compiles a conversion. Like its input, a result may refer to the record's bytes.
 * @param path names the value in reports.
 */
export function valueConverter(from: DataType, to: TableType, path: string): Convert {
  const convert = compile(from, to, path)
  if (!isLogical(from)) return convert
  const converters = new WeakMap<DataType, Convert>()
  return (value: DataValue, report) => {
    if (!(value instanceof UnderlyingValue)) return convert(value as never, report)
    if (!converters.has(value.type)) converters.set(value.type, compile(value.type, to, path))
    return converters.get(value.type)!(value.value as never, report)
  }
}

/** Formats a value as its JSON text, but without the quotes and escapes of a JSON string. */
export function toPlainText(type: DataType, value: DataValue): string {
  if (type.kind === 'string') return value as string
  const text = toJsonText(type, value, 'plain')
  return text.startsWith('"') && type.kind !== 'json' ? String(JSON.parse(text)) : text
}

/**
 * Compiles the value of a field for the records that lack it.
 * @returns a function of the names that identify the record's type, and of its schema id.
 */
export function absentValue(field: TableField): (matchNames: readonly string[], schemaId: number | null) => TableValue {
  const cells = new Map<FieldDefault | undefined, TableValue>([[undefined, null]])
  for (const each of field.history?.defaults ?? []) cells.set(each, defaultCell(each, field.type))
  return (matchNames, schemaId) => cells.get(defaultFor(field, matchNames, schemaId))
}

/** Returns the names that identify a record type with this full name. Avro ignores namespaces. */
export function matchNamesOf(fullName: string): readonly string[] {
  return [fullName, fullName.slice(fullName.lastIndexOf('.') + 1)]
}

function compile(from: DataType, to: TableType, path: string): Convert {
  if (from.kind === 'union' && !holdsBranches(to, from)) return branchConverter(from.fields, to, path)
  if (from.kind === 'json') {
    if (to.kind === 'json') return unchanged
    const convert = jsonConverter(to, path)
    return (text, report) => {
      const value = parseVerbatim(text)
      return value === null ? null : convert(value as never, report)
    }
  }
  if (to.kind === 'json' || to.kind === 'string') return textConverter(from, to, path)
  if (to.kind === 'list') {
    const element = from.kind === 'list' ? from.element : from
    const convert = listConverter(to.element, valueConverter(element, to.element, `${path}[]`), path)
    // Protobuf does not write an empty string or empty bytes.
    const toList = (value: { readonly length?: unknown }): unknown[] =>
      isScalar(from) && value.length === 0 ? [] : [value]
    return from.kind === 'list' ? convert : (value, report) => convert(toList(value) as never, report)
  }
  if (from.kind === 'map' && to.kind === 'map') {
    return mapConverter(to.value, valueConverter(from.value, to.value, `${path}[]`), path)
  }
  if ('fields' in from && to.kind === 'struct') return structConverter({ ...from, kind: 'struct' }, to, path)
  return isScalar(from) && isScalar(to) ? scalarOfScalar(from, to, path) : (_, report) => report.mismatch(path, to)
}

function branchConverter(branches: readonly DataField[], to: TableType, path: string): Convert {
  const converters = new Map(
    branches.map(({ name, type }): [string, Convert] => {
      if (type.kind !== 'struct' || (to.kind !== 'json' && to.kind !== 'string'))
        return [name, valueConverter(type, to, path)]
      // Only the union's own JSON names the record.
      const convert = textConverter({ kind: 'union', fields: branches }, to, path)
      return [name, (value, report) => convert({ [name]: value } as never, report)]
    }),
  )
  return (object: DataObject, report) => {
    const [name] = Object.keys(object)
    return converters.get(name!)!(object[name!] as never, report)
  }
}

function textConverter(from: DataType, to: ScalarType, path: string): Convert {
  if (from.kind === 'string' && to.kind === 'string') {
    return (to.renamedSymbols ?? to.timeDigits) === undefined ? unchanged : (text: string) => spelledAs(to, text)
  }
  if (from.kind === 'time' && to.kind === 'string' && from.digits <= (to.timeDigits ?? 0)) {
    return (units: bigint) => spelledAs(to, durationText(units, from.digits))
  }
  if (to.kind === 'string' && to.timeDigits !== undefined) {
    const time = { kind: 'time', digits: to.timeDigits } as const
    const convert = compile(from, time, path)
    return (value, report) => {
      const units = convert(value, report) as bigint | null
      return units === null ? null : toPlainText(time, units)
    }
  }
  if (from.kind === 'binary' && to.kind === 'string') return textOfBytes
  const isEmptyStruct = 'fields' in from && from.fields.length === 0
  const isNumber = to.kind === 'string' && NUMBER_KINDS.includes(from.kind)
  return (value, report) => {
    if (!isEmptyStruct) report.textPath ??= path
    if (isNumber) report.findings.addMixed(path)
    return to.kind === 'json' ? toJsonText(from, value, 'plain') : toPlainText(from, value)
  }
}

/** A stored struct of several record types names each value's own in a field. */
function structConverter(from: StructType, to: TableStruct, path: string): Convert {
  const matches = matchRecord(from, to.fields)
  const positions = new Map(matches.map((index, position) => [index, position]))
  const members = to.fields.map((field, index) => {
    const source = from.fields[positions.get(index) ?? -1]
    const convert = source && valueConverter(source.type, field.type, `${path}.${sourceOf(field)}`)
    const absent = field.history?.defaults && absentValue(field)
    return { name: field.name, isType: field.role === 'type', source: source?.name, convert, absent }
  })
  const unknownNames = membersOf(from).flatMap(({ name }, position) => ((matches[position] ?? -1) === -1 ? name : []))
  const typeSource = members.find(({ isType }) => isType)?.source
  return (object: DataObject, report) => {
    const typeName = typeSource === undefined ? undefined : (object[typeSource] as string | null)
    const struct: Record<string, TableValue> = {}
    for (const { name, isType, source, convert, absent } of members) {
      const value = source === undefined ? null : (getOwn(object, source) ?? null)
      let cell: TableValue = null
      if (value !== null) cell = convert!(value as never, report)
      else if (isType) cell = from.name ?? null
      else if (absent !== undefined && (source === undefined || report.isStoredWithSchemaId)) {
        cell = absent(typeName ? matchNamesOf(typeName) : (from.matchNames ?? []), report.schemaId)
      }
      setOwn(struct, name, cell)
    }
    for (const name of unknownNames) if ((getOwn(object, name) ?? null) !== null) report.unknownField(`${path}.${name}`)
    return struct
  }
}

/** What has no direct conversion is converted by way of its JSON form. */
function scalarOfScalar(from: DataType, to: ScalarType, path: string): Convert {
  if (to.kind === 'timestamp' && to.takesDays && from.kind === 'int32')
    return scalarOfScalar({ kind: 'date' }, to, path)
  if (to.kind === 'timestamp' && (from.kind === 'timestamp' || from.kind === 'date')) {
    if (from.kind === 'timestamp' && from.digits > to.digits) {
      return truncatingConverter(to, from.digits, (units) => units, path)
    }
    const factor = (from.kind === 'date' ? SECONDS_PER_DAY : 1n) * 10n ** BigInt(to.digits - scaleOf(from))
    return scalarConverter(to, factor === 1n ? unchanged : (units: bigint | number) => BigInt(units) * factor, path)
  }
  const convertJson = jsonConverter(to, path)
  const byJson: Convert = (value, report) => convertJson(parseVerbatim(toJsonText(from, value)) as never, report)
  const widen = widening(from, to)
  if (widen === null) return byJson
  if (to.kind !== 'decimal') return scalarConverter(to, widen, path)
  const end = 10n ** BigInt(to.precision)
  const start = -end
  return (value, report) => {
    const unscaled = widen(value) as bigint
    return unscaled > start && unscaled < end ? unscaled : byJson(value, report)
  }
}

/** Returns null unless the conversion loses no digit. */
function widening(from: DataType, to: ScalarType): ((value: never) => TableValue) | null {
  const pair = `${from.kind} ${to.kind}`
  if (pair === 'string binary') return (value: string) => Buffer.from(value)
  if (pair === 'int32 int64') return BigInt
  if (pair === 'int32 double' || pair === 'float double') return unchanged
  const isScalable = from.kind === to.kind || pair === 'int32 decimal' || pair === 'int64 decimal'
  if (!isScalable || scaleOf(from) > scaleOf(to)) return null
  const factor = 10n ** BigInt(scaleOf(to) - scaleOf(from))
  return factor === 1n && from.kind === to.kind ? unchanged : (value: bigint | number) => BigInt(value) * factor
}
