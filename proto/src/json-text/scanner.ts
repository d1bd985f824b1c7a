/**
 * Splits JSON text into members, items or tokens, which keep what `JSON.parse` loses: the digits of numbers, the order
 * of members and duplicate names. Nothing here validates or recurses, and any text takes linear time.
 */

const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const MINUS = 0x2d
const ZERO = 0x30
const NINE = 0x39
const COLON = 0x3a
const BACKSLASH = 0x5c
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const OPEN_BRACE = 0x7b
const CLOSE_BRACE = 0x7d

/** A member of a JSON object, with the source text of its value. An object may have several with the same name. */
export interface JsonMember {
  readonly name: string
  readonly text: string
}

/**
 * Returns the members in order.
 * @param text an object that `JSON.parse` accepts; it is not validated again.
 * @param countMax further members are omitted.
 */
export function jsonMembers(text: string, countMax: number = Number.POSITIVE_INFINITY): JsonMember[] {
  const members: JsonMember[] = []
  let at = skipSeparators(text, text.indexOf('{') + 1)
  while (text.charCodeAt(at) === QUOTE && members.length < countMax) {
    const nameEnd = stringEnd(text, at)
    const name = text.slice(at + 1, nameEnd - 1)
    const start = skipSeparators(text, nameEnd)
    const end = valueEnd(text, start)
    members.push({ name: name.includes('\\') ? stringOf(`"${name}"`) : name, text: text.slice(start, end) })
    at = skipSeparators(text, end)
  }
  return members
}

/**
 * Returns the source text of each item of an array.
 * @param text an array that `JSON.parse` accepts.
 * @param countMax further items are omitted.
 */
export function jsonItems(text: string, countMax: number = Number.POSITIVE_INFINITY): string[] {
  const items: string[] = []
  let at = skipSeparators(text, text.indexOf('[') + 1)
  while (at < text.length && text.charCodeAt(at) !== CLOSE_BRACKET && items.length < countMax) {
    const end = valueEnd(text, at)
    items.push(text.slice(at, end))
    at = skipSeparators(text, end)
  }
  return items
}

/** Returns the tokens in order. Omits words that are not JSON, and a string that is truncated. */
export function jsonTokens(text: string): string[] {
  const tokens: string[] = []
  const starts = /["{}[\],:]|-?\d[\d.eE+-]*|true|false|null/g
  for (let match = starts.exec(text); match !== null; match = starts.exec(text)) {
    if (match[0] === '"') starts.lastIndex = stringEnd(text, match.index)
    if (starts.lastIndex <= text.length) tokens.push(text.slice(match.index, starts.lastIndex))
  }
  return tokens
}

/** Skips white space, commas and colons. */
function skipSeparators(text: string, from: number): number {
  let at = from
  while (at < text.length && isSeparator(text.charCodeAt(at))) at++
  return at
}

/** Returns the position after the number, `true`, `false` or `null` at `start`. */
export function scalarEnd(text: string, start: number): number {
  let at = start + 1
  while (at < text.length && !isSeparator(text.charCodeAt(at)) && !isClosing(text.charCodeAt(at))) at++
  return at
}

/** Returns the position after the value at `start`. */
function valueEnd(text: string, start: number): number {
  const first = text.charCodeAt(start)
  if (first === QUOTE) return stringEnd(text, start)
  if (!isOpening(first)) return scalarEnd(text, start)
  let depth = 0
  for (let at = start; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = stringEnd(text, at) - 1
    else if (isOpening(code)) depth++
    else if (isClosing(code) && --depth === 0) return at + 1
  }
  return text.length
}

/** Returns the position after the string whose opening quote is at `start`; `text.length + 1` if it is truncated. */
export function stringEnd(text: string, start: number, quote = '"'): number {
  for (let at = text.indexOf(quote, start + 1); at >= 0; at = text.indexOf(quote, at + 1)) {
    let backslashCount = 0
    while (text.charCodeAt(at - 1 - backslashCount) === BACKSLASH) backslashCount++
    if (backslashCount % 2 === 0) return at + 1
  }
  return text.length + 1
}

/**
 * Finds the end of the first object or array at or after `start` in UTF-8, which is faster than decoding it first.
 * @returns the offset after its closing bracket, or `bytes.length` if there is none; null if it exceeds `depthMax`.
 */
export function containerEnd(bytes: Uint8Array, start: number, depthMax: number): number | null {
  let depth = 0
  for (let offset = start; offset < bytes.length; offset++) {
    const byte = bytes[offset]!
    if (byte === QUOTE) {
      for (offset++; offset < bytes.length && bytes[offset] !== QUOTE; offset++) {
        if (bytes[offset] === BACKSLASH) offset++
      }
    } else if (isOpening(byte)) {
      if (++depth > depthMax) return null
    } else if (isClosing(byte) && --depth === 0) {
      return offset + 1
    }
  }
  return bytes.length
}

/** Returns the start of the next number, or -1. `from` must not be inside a token. */
export function nextNumber(text: string, from: number): number {
  for (let at = from; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = stringEnd(text, at) - 1
    else if (code === MINUS || (code >= ZERO && code <= NINE)) return at
  }
  return -1
}

/** Counts the members of all objects, including those with a duplicate name. */
export function memberCount(text: string): number {
  let count = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = stringEnd(text, at) - 1
    else if (code === COLON) count++
  }
  return count
}

/** Whether the text has more than `countMax` array items and object members, at all depths together. */
export function hasMoreEntriesThan(text: string, countMax: number): boolean {
  if (text.length <= countMax) return false
  let count = 0
  for (let at = 0; at < text.length && count <= countMax; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) at = stringEnd(text, at) - 1
    else if (code === COMMA) count++
    else if (code === OPEN_BRACE || code === OPEN_BRACKET) {
      let next = at + 1
      while (text.charCodeAt(next) <= SPACE) next++
      if (text.charCodeAt(next) !== CLOSE_BRACE && text.charCodeAt(next) !== CLOSE_BRACKET) count++
    }
  }
  return count > countMax
}

/** Returns the value of a string token; the token itself if its escapes are invalid. */
export function stringOf(token: string): string {
  try {
    return JSON.parse(token) as string
  } catch {
    return token
  }
}

/** In valid JSON, every character up to U+0020 between tokens is white space. */
function isSeparator(code: number): boolean {
  return code <= SPACE || code === COMMA || code === COLON
}

function isOpening(code: number): boolean {
  return code === OPEN_BRACE || code === OPEN_BRACKET
}

function isClosing(code: number): boolean {
  return code === CLOSE_BRACE || code === CLOSE_BRACKET
}
