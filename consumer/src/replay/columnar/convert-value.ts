/** Converts the decoded values of one schema to the values of a table type, which may merge several schemas. */
import { parseVerbatim } from '@stratalog/proto/exact-json'
import {
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  getOwn,
  rescale,
  setOwn,
  toJsonText,
} from '@stratalog/registry'
import { type Convert, listConverter, mapConverter, scalarConverter, truncatingConverter } from './conversion.ts'
import { jsonConverter } from './convert-json.ts'
import { isScalar, type ScalarType, type TableField, type TableType, type TableValue } from './table-type.ts'

const unchanged = (value: unknown): unknown => value

/**
 * Compiles a conversion. Like its input, a result may refer to the record's bytes.
 * @param path names the value in reports.
 */
export function valueConverter(from: DataType, to: TableType, path: string): Convert {
  if (to.kind === 'json' || to.kind === 'string') {
    if (from.kind === to.kind) return unchanged
    if (from.kind !== 'json') return textConverter(from, to.kind, path)
  }
  if (from.kind === 'json') {
    const convert = jsonConverter(to, path)
    return (text, report) => {
      const value = parseVerbatim(text)
      return value === null ? null : convert(value as never, report)
    }
  }
  if (from.kind === 'list' && to.kind === 'list') {
    return listConverter(to.element, valueConverter(from.element, to.element, `${path}[]`), path)
  }
  if (from.kind === 'map' && to.kind === 'map') {
    return mapConverter(to.value, valueConverter(from.value, to.value, `${path}[]`), path)
  }
  if ('fields' in from && to.kind === 'struct') return structConverter(from.fields, to.fields, path)
  if (from.kind === 'timestamp' && to.kind === 'timestamp' && from.isLocal === to.isLocal && from.digits > to.digits) {
    return truncatingConverter(to, from.digits, (units) => units, path)
  }
  const widen = isScalar(from) && isScalar(to) ? widening(from, to) : null
  return widen === null ? (_, report) => report.mismatch(path, to) : scalarConverter(to as ScalarType, widen, path)
}

/** Formats a value for a `string` column: as its JSON text, but without the quotes and escapes of a JSON string. */
export function toPlainText(type: DataType, value: DataValue): string {
  if (type.kind === 'string') return value as string
  const text = toJsonText(type, value)
  return text.startsWith('"') && type.kind !== 'json' ? text.slice(1, -1) : text
}

function textConverter(from: DataType, kind: 'json' | 'string', path: string): Convert {
  const format = kind === 'json' ? toJsonText : toPlainText
  const isEmptyStruct = 'fields' in from && from.fields.length === 0
  return (value, report) => {
    if (!isEmptyStruct) report.textPath ??= path
    return format(from, value)
  }
}

function structConverter(from: readonly DataField[], to: readonly TableField[], path: string): Convert {
  const unmatched = new Map(from.map(({ name, type }) => [name, type]))
  const members = to.map(({ name, type, field = name }) => {
    const fromType = unmatched.get(field)
    unmatched.delete(field)
    return { name, field, convert: fromType === undefined ? null : valueConverter(fromType, type, `${path}.${field}`) }
  })
  const unknownNames = [...unmatched.keys()]
  return (object: DataObject, report) => {
    const struct: Record<string, TableValue> = {}
    for (const { name, field, convert } of members) {
      const value = convert === null ? null : (getOwn(object, field) ?? null)
      setOwn(struct, name, value === null ? null : convert!(value as never, report))
    }
    for (const name of unknownNames) if ((getOwn(object, name) ?? null) !== null) report.unknownField(`${path}.${name}`)
    return struct
  }
}

/** Returns null if no value converts. The function returns null for a value that would lose digits. */
function widening(from: ScalarType, to: ScalarType): ((value: never) => TableValue) | null {
  switch (`${from.kind} ${to.kind}`) {
    case 'string binary':
      return (value: string) => Buffer.from(value)
    case 'int32 int64':
      return BigInt
    case 'int32 double':
    case 'float double':
      return unchanged
    case 'int64 double':
      return (value: bigint) => (BigInt(Number(value)) === value ? Number(value) : null)
    case 'int32 decimal':
    case 'int64 decimal':
      return (value: number | bigint) => rescale(BigInt(value), 0, scaleOf(to))
    default: {
      const isSameZone = from.kind !== 'timestamp' || to.kind !== 'timestamp' || from.isLocal === to.isLocal
      if (from.kind !== to.kind || !isSameZone) return null
      const [fromScale, toScale] = [scaleOf(from), scaleOf(to)]
      if (fromScale > toScale) return (value: bigint) => rescale(value, fromScale, toScale)
      const factor = 10n ** BigInt(toScale - fromScale)
      return fromScale === toScale ? unchanged : (value: bigint) => value * factor
    }
  }
}

function scaleOf(type: ScalarType): number {
  if (type.kind === 'decimal') return type.scale
  return 'digits' in type ? type.digits : 0
}
