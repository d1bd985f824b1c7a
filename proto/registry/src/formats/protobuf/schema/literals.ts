/** Converts the string and number literals of the Protobuf language. */
import { isUtf8 } from 'node:buffer'

const ESCAPED_CHARS = '\x07\b\f\n\r\t\v\\\'"'
const ESCAPE_LETTERS = 'abfnrtv\\\'"'
const ESCAPE = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|((?:u[\da-fA-F]{4}\\?)+(?<!\\))|U([\da-fA-F]{8})|(.?))/gs
const INTEGER = /^(-?)(?:(0[xX][\da-fA-F]{1,32})|0([0-7]{1,32})|(0|[1-9]\d{0,31}))$/
const CODE_POINT_MAX = 0x10ffff

/** Returns the bytes that the content of a string literal denotes; null if it has an invalid escape sequence. */
export function unescapeBytes(content: string): Buffer | null {
  let isValid = true
  const utf8 = (text: string): string => Buffer.from(text).toString('latin1')
  const replace = (_: string, octal?: string, hex?: string, units?: string, point?: string, letter = ''): string => {
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8) & 0xff)
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16))
    if (units !== undefined) return utf8(JSON.parse(`"\\${units.replace(/\\?u/g, '\\u').slice(1)}"`))
    const codePoint = Number.parseInt(point ?? '', 16)
    if (codePoint <= CODE_POINT_MAX) return utf8(String.fromCodePoint(codePoint))
    const char = letter === '' ? undefined : `${ESCAPED_CHARS}?`[`${ESCAPE_LETTERS}?`.indexOf(letter)]
    isValid &&= char !== undefined
    return char ?? ''
  }
  const bytes = Buffer.from(utf8(content).replace(ESCAPE, replace), 'latin1')
  return isValid ? bytes : null
}

/** Escapes every byte that is not printable ASCII. */
export function escapeBytes(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/[^ -~]|[\\'"]/g, escapeChar)
}

/** Writes a string literal. Valid UTF-8 stays readable. */
export function quote(bytes: Buffer): string {
  return `"${isUtf8(bytes) ? bytes.toString().replace(/[^ -~\x80-\uffff]|[\\'"]/g, escapeChar) : escapeBytes(bytes)}"`
}

function escapeChar(char: string): string {
  return `\\${ESCAPE_LETTERS[ESCAPED_CHARS.indexOf(char)] ?? char.charCodeAt(0).toString(8).padStart(3, '0')}`
}

/** Parses a decimal, octal or hexadecimal literal; null for any other text. */
export function parseInteger(text: string): bigint | null {
  const [match, sign, hex, octal, decimal] = INTEGER.exec(text) ?? []
  if (match === undefined) return null
  const magnitude = BigInt(hex ?? decimal ?? `0o${octal}`)
  return sign === '-' ? -magnitude : magnitude
}

/** Returns null if the text is not a number, an infinity or NaN. */
export function parseFloatLiteral(text: string): number | null {
  if (/^-?nan$/i.test(text)) return Number.NaN
  if (/^-?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity
  const number = Number(parseInteger(text) || text.replace(/(?<=[\d.])f$/i, ''))
  return Number.isNaN(number) || text === '' ? null : number
}

export function floatLiteral(value: number): string {
  return Object.is(value, -0) ? '-0' : String(value).replace('Infinity', 'inf').replace('NaN', 'nan')
}
