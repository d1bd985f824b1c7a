/**
 * Writes decoded values as JSON text, without losing digits.
 *
 * Integers and decimals are JSON numbers, bytes are base64, and dates and times are RFC 3339 strings. A date or time
 * that has no such text is written as its number. NaN and the infinities are strings.
 */

import { isUtf8 } from 'node:buffer'
import { dateText, timestampText, timeText } from '@stratalog/proto/time-text'
import {
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  getOwn,
  isLogical,
  membersOf,
  typeCompiler,
  UnderlyingValue,
} from './data-type.ts'
import { decimalText } from './decimal-text.ts'

/**
 * - `exact` can be encoded again: the value of a union is an object that names its branch;
 * - `plain` is the same whatever other branches a union has: the value itself. If several branches are records,
 *   {@link TYPE_FIELD} names the record;
 * - `comparable` is like `plain`, but bytes that are UTF-8 are their text, as they are in a version with a string.
 */
export type JsonStyle = 'exact' | 'plain' | 'comparable'

/** The member or column that has the name of a record's type. */
export const TYPE_FIELD = '_type'

type Write = (value: never, depth: number) => string
type CompileChild = (child: DataType) => Write

// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON escapes them
const NEEDS_ESCAPE = /["\\\0-\x1f\ud800-\udfff]/

const WRITERS = {
  exact: writerCompiler('exact'),
  plain: writerCompiler('plain'),
  comparable: writerCompiler('comparable'),
}

export function toJsonText(type: DataType, value: DataValue, style: JsonStyle = 'exact'): string {
  return WRITERS[style](type)(value as never, 0)
}

/** Like {@link toJsonText}, for many values of one type. */
export function jsonWriter(type: DataType): (value: DataValue) => string {
  const write = WRITERS.exact(type)
  return (value) => write(value as never, 0)
}

function writerCompiler(style: JsonStyle): CompileChild {
  return typeCompiler<Write>((type, compileChild) => {
    const write = compile(type, compileChild, style)
    if (!isLogical(type))
      return (value, depth) => (value === null || value === undefined ? 'null' : write(value, depth))
    return (value: DataValue, depth) => {
      if (value === null || value === undefined) return 'null'
      return value instanceof UnderlyingValue
        ? toJsonText(value.type, value.value, style)
        : write(value as never, depth)
    }
  })
}

function compile(type: DataType, compileChild: CompileChild, style: JsonStyle): Write {
  switch (type.kind) {
    case 'boolean':
    case 'int32':
    case 'int64':
    case 'number':
      return (value) => String(value)
    case 'json':
      // Line breaks occur only between tokens, so replacing them keeps the value and puts it on one line.
      return (value: string) => value.replace(/[\r\n]/g, ' ')
    case 'float':
      return (value) => numberText(shortestFloat(value))
    case 'double':
      return numberText
    case 'string':
      return (value: string) => (NEEDS_ESCAPE.test(value) ? JSON.stringify(value) : `"${value}"`)
    case 'binary':
      return (value: Buffer) =>
        style === 'comparable' && isUtf8(value) ? JSON.stringify(value.toString()) : `"${value.toString('base64')}"`
    case 'decimal':
      return (value) => decimalText(value, type.scale)
    case 'date':
      return (value) => quotedOr(dateText(value), value)
    case 'time':
      return (value) => quotedOr(timeText(value, type.digits), value)
    case 'timestamp':
      return (value) => quotedOr(timestampText(value, type.digits, type.isLocal), value)
    case 'list': {
      const write = compileChild(type.element)
      return (value: never[]) => {
        let text = ''
        for (const element of value) text += text === '' ? write(element, 0) : `,${write(element, 0)}`
        return `[${text}]`
      }
    }
    case 'map': {
      const write = compileChild(type.value)
      const entryText = ([key, value]: [string, unknown]): string =>
        `${JSON.stringify(key)}:${write(value as never, 0)}`
      return (value: DataObject) => `{${Object.entries(value).map(entryText).join(',')}}`
    }
    case 'struct':
      return objectWriter(membersOf(type), compileChild)
    case 'union':
      return (style === 'exact' ? objectWriter : branchWriter)(type.fields, compileChild)
  }
}

function objectWriter(fields: readonly DataField[], compileChild: CompileChild): Write {
  const members = fields.map(({ name, type }) => ({
    name,
    first: `{${JSON.stringify(name)}:`,
    prefix: `,${JSON.stringify(name)}:`,
    write: compileChild(type),
  }))
  return (object: DataObject) => {
    let text = ''
    for (const { name, first, prefix, write } of members) {
      const value = getOwn(object, name)
      if (value !== undefined) text += (text === '' ? first : prefix) + write(value as never, 0)
    }
    return text === '' ? '{}' : `${text}}`
  }
}

function branchWriter(branches: readonly DataField[], compileChild: CompileChild): Write {
  const records = branches.filter(({ type }) => type.kind === 'struct')
  const writers = new Map(
    branches.map((branch): [string, Write] => {
      const { name, type } = branch
      const write = compileChild(type)
      const hasOwnTypeField = 'fields' in type && type.fields.some((field) => field.name === TYPE_FIELD)
      if (records.length < 2 || !records.includes(branch) || hasOwnTypeField) return [name, write]
      const member = `"${TYPE_FIELD}":${JSON.stringify(name)}}`
      return [name, (value) => write(value, 0).replace(/\}$/, (_, at) => (at === 1 ? member : `,${member}`))]
    }),
  )
  return (object: DataObject) => {
    const [name] = Object.keys(object)
    return writers.get(name!)!(object[name!] as never, 0)
  }
}

function quotedOr(text: string | null, number: number | bigint): string {
  return text === null ? String(number) : `"${text}"`
}

function numberText(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`
  return Object.is(value, -0) ? '-0.0' : String(value)
}

/** Returns the number with the fewest digits that rounds to the same 32-bit float. */
export function shortestFloat(value: number): number {
  if (value === 0 || !Number.isFinite(value)) return value
  for (let digitCount = 6; digitCount < 9; digitCount++) {
    const candidate = Number(value.toPrecision(digitCount))
    if (Math.fround(candidate) === value) return candidate
  }
  return Number(value.toPrecision(9))
}
