/**
 * Writes decoded values as JSON text, without losing digits.
 *
 * Integers and decimals are JSON numbers, bytes are base64, and dates and times are RFC 3339 strings. A date or time
 * that has no such text is written as its number. NaN and the infinities are strings.
 */

import { dateText, timestampText, timeText } from '@stratalog/proto/time-text'
import { type DataObject, type DataType, type DataValue, getOwn, typeCompiler } from './data-type.ts'
import { decimalText } from './decimal-text.ts'

type Write = (value: never, depth: number) => string

const writerOf = typeCompiler<Write>((type, compileChild) => {
  const write = compile(type, compileChild)
  return (value, depth) => (value === null || value === undefined ? 'null' : write(value, depth))
})

export function toJsonText(type: DataType, value: DataValue): string {
  return writerOf(type)(value as never, 0)
}

function compile(type: DataType, compileChild: (child: DataType) => Write): Write {
  switch (type.kind) {
    case 'boolean':
    case 'int32':
    case 'int64':
      return (value) => String(value)
    case 'json':
      // Line breaks occur only between tokens, so replacing them keeps the value and puts it on one line.
      return (value: string) => value.replace(/[\r\n]/g, ' ')
    case 'float':
      return (value) => numberText(shortestFloat(value))
    case 'double':
      return numberText
    case 'string':
      return (value) => JSON.stringify(value)
    case 'binary':
      return (value: Buffer) => `"${value.toString('base64')}"`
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
      return (value: never[]) => `[${value.map((element) => write(element, 0)).join(',')}]`
    }
    case 'map': {
      const write = compileChild(type.value)
      const entryText = ([key, value]: [string, unknown]): string =>
        `${JSON.stringify(key)}:${write(value as never, 0)}`
      return (value: DataObject) => `{${Object.entries(value).map(entryText).join(',')}}`
    }
    case 'struct':
    case 'union': {
      const members = type.fields.map(({ name, type }) => ({
        name,
        prefix: `,${JSON.stringify(name)}:`,
        write: compileChild(type),
      }))
      return (object: DataObject) => {
        let text = ''
        for (const { name, prefix, write } of members) {
          const value = getOwn(object, name)
          if (value !== undefined) text += prefix + write(value as never, 0)
        }
        return `{${text.slice(1)}}`
      }
    }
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
