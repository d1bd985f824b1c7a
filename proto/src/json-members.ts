/**
 * Splits JSON objects and arrays into the source text of their members. The text keeps details that `JSON.parse` would
 * lose, such as the digits of long numbers. Pure.
 */

/** A member of a JSON object, with the source text of its value. An object may have several with the same name. */
export interface JsonMember {
  readonly name: string
  readonly text: string
}

const QUOTE = 0x22
const COMMA = 0x2c
const BACKSLASH = 0x5c
const SQUARE_OPEN = 0x5b
const SQUARE_CLOSE = 0x5d
const CURLY_OPEN = 0x7b
const CURLY_CLOSE = 0x7d
const SPACE = 0x20

/**
 * Returns the members in order.
 * @param text an object that `JSON.parse` accepts; it is not validated again.
 */
export function jsonMembers(text: string): JsonMember[] {
  const members: JsonMember[] = []
  let at = skipSpace(text, text.indexOf('{') + 1)
  while (text.charCodeAt(at) !== CURLY_CLOSE) {
    const nameEnd = stringEnd(text, at)
    const name = text.slice(at + 1, nameEnd - 1)
    const start = skipSpace(text, text.indexOf(':', nameEnd) + 1)
    const end = valueEnd(text, start)
    const hasNoEscapes = !name.includes('\\')
    members.push({ name: hasNoEscapes ? name : String(JSON.parse(`"${name}"`)), text: text.slice(start, end) })
    at = skipSpace(text, end)
    if (text.charCodeAt(at) === COMMA) at = skipSpace(text, at + 1)
  }
  return members
}

/**
 * Returns the source text of each item of an array.
 * @param text an array that `JSON.parse` accepts.
 */
export function jsonItems(text: string): string[] {
  const items: string[] = []
  let at = skipSpace(text, text.indexOf('[') + 1)
  while (text.charCodeAt(at) !== SQUARE_CLOSE) {
    const end = valueEnd(text, at)
    items.push(text.slice(at, end))
    at = skipSpace(text, end)
    if (text.charCodeAt(at) === COMMA) at = skipSpace(text, at + 1)
  }
  return items
}

/** Skips white space. In valid JSON, every character up to U+0020 between tokens is white space. */
function skipSpace(text: string, from: number): number {
  let at = from
  while (text.charCodeAt(at) <= SPACE) at++
  return at
}

/**
 * @param start the position of the opening quote.
 * @returns the position after the closing one.
 */
function stringEnd(text: string, start: number): number {
  let quote = text.indexOf('"', start + 1)
  while (isEscaped(text, quote)) quote = text.indexOf('"', quote + 1)
  return quote + 1
}

function isEscaped(text: string, at: number): boolean {
  let backslashCount = 0
  while (text.charCodeAt(at - 1 - backslashCount) === BACKSLASH) backslashCount++
  return backslashCount % 2 === 1
}

function valueEnd(text: string, start: number): number {
  const first = text.charCodeAt(start)
  if (first === QUOTE) return stringEnd(text, start)
  if (first === CURLY_OPEN || first === SQUARE_OPEN) return nestedEnd(text, start)
  let at = start + 1
  while (!isScalarEnd(text.charCodeAt(at))) at++
  return at
}

/** Whether the character ends a number or literal. That includes NaN, which `charCodeAt` returns past the end. */
function isScalarEnd(code: number): boolean {
  return !(code > SPACE) || code === COMMA || code === CURLY_CLOSE || code === SQUARE_CLOSE
}

function nestedEnd(text: string, start: number): number {
  let depth = 0
  let at = start
  do {
    const code = text.charCodeAt(at)
    if (code === QUOTE) {
      at = stringEnd(text, at)
      continue
    }
    if (code === CURLY_OPEN || code === SQUARE_OPEN) depth++
    else if (code === CURLY_CLOSE || code === SQUARE_CLOSE) depth--
    at++
  } while (depth > 0)
  return at
}
