/** Operations on JSON text. They use no library, so that any reader can load them. */
import { isJsonObject } from '@stratalog/proto/exact-json'
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import { ValueError } from '../../values/value-error.ts'

const STRING_OR_WHITESPACE = /"[^"\\]*(?:\\.[^"\\]*)*"|\s+/g
const QUOTE = 0x22
const BACKSLASH = 0x5c
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const OPEN_BRACE = 0x7b
const CLOSE_BRACE = 0x7d

/** Removes whitespace and unnecessary escapes from valid JSON. The order of keys and the text of numbers are kept. */
export function compactText(text: string): string {
  return text.replace(STRING_OR_WHITESPACE, (token) => (token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : ''))
}

/** Serializes a value with the keys of every object sorted. Arrays keep their order. */
export function sortedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedText).join(',')}]`
  if (!isJsonObject(value)) return JSON.stringify(value)
  const names = Object.keys(value).sort()
  return `{${names.map((name) => `${JSON.stringify(name)}:${sortedText(value[name])}`).join(',')}}`
}

/**
 * Finds the end of the first object or array at or after `start`, without checking its syntax.
 * @returns the offset after its closing bracket, or `bytes.length` if there is none; null if it exceeds `depthMax`.
 */
export function containerEnd(bytes: Buffer, start: number, depthMax: number): number | null {
  let depth = 0
  for (let offset = start; offset < bytes.length; offset++) {
    const byte = bytes[offset]
    if (byte === QUOTE) {
      for (offset++; offset < bytes.length && bytes[offset] !== QUOTE; offset++) {
        if (bytes[offset] === BACKSLASH) offset++
      }
    } else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) {
      if (++depth > depthMax) return null
    } else if ((byte === CLOSE_BRACE || byte === CLOSE_BRACKET) && --depth === 0) {
      return offset + 1
    }
  }
  return bytes.length
}

/** Errors: ValueError if the JSON value at `start` is nested too deeply. */
export function checkValueDepth(bytes: Buffer, start = 0): void {
  if (bytes.length - start > VALUE_DEPTH_MAX && containerEnd(bytes, start, VALUE_DEPTH_MAX) === null) {
    throw new ValueError(`the value is nested more than ${VALUE_DEPTH_MAX} levels deep`)
  }
}
