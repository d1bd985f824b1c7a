/**
 * Reads and writes the JSON of an Avro schema as Java Avro does. Unlike `JSON.parse`, it allows comments, and keeps the
 * order of all keys and the digits of long integers on every Node version.
 */
import { stringEnd } from '@stratalog/proto/json-text'
import { SCHEMA_DEPTH_MAX } from '../../limits.ts'
import { invalidSchema } from '../format.ts'

export type Json = null | boolean | string | JsonNumber | readonly Json[] | JsonObject
export type JsonObject = ReadonlyMap<string, Json>

const BLANK = /\s+|\/\/.*|\/\*[\s\S]*?\*\//y
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const KEYWORD = /true|false|null/y

export class JsonNumber {
  /** An integer's digits, or a double in Java's notation. */
  readonly text: string
  readonly isInteger: boolean

  constructor(source: string) {
    this.isInteger = /^-?\d+$/.test(source)
    this.text = this.isInteger || !Number.isFinite(Number(source)) ? source : javaDoubleText(Number(source))
  }

  static ofDouble(value: number): JsonNumber {
    return new JsonNumber(javaDoubleText(value))
  }
}

function javaDoubleText(value: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0'
  const isPlain = Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split('e')
  return `${digits}${digits.includes('.') ? '' : '.0'}${isPlain ? '' : `E${Number(exponent)}`}`
}

export function isObject(json: Json | undefined): json is JsonObject {
  return json instanceof Map
}

export function isArray(json: Json | undefined): json is readonly Json[] {
  return Array.isArray(json)
}

/** Returns null unless the value is an integer from 0 to 2^31 - 1. */
export function naturalOf(json: Json | undefined): number | null {
  const value = json instanceof JsonNumber && json.isInteger ? Number(json.text) : -1
  return value >= 0 && value < 2 ** 31 ? value : null
}

export function jsonText(json: Json): string {
  if (json instanceof JsonNumber) return json.text
  if (isArray(json)) return `[${json.map(jsonText).join(',')}]`
  if (!isObject(json)) return JSON.stringify(json)
  return `{${Array.from(json, ([key, value]) => `${JSON.stringify(key)}:${jsonText(value)}`).join(',')}}`
}

/** Errors: INVALID_SCHEMA. */
export function parseJson(text: string): Json {
  return new JsonParser(text).document()
}

class JsonParser {
  readonly #text: string
  #position = 0

  constructor(text: string) {
    this.#text = text
  }

  document(): Json {
    const value = this.#value(0)
    this.#skipBlanks()
    return this.#position === this.#text.length ? value : this.#fail('the end of the text')
  }

  #value(depth: number): Json {
    if (depth > SCHEMA_DEPTH_MAX) throw invalidSchema(`it is nested more than ${SCHEMA_DEPTH_MAX} levels deep`)
    if (this.#accept('[')) return this.#list(']', () => this.#value(depth + 1))
    if (this.#accept('{')) return new Map(this.#list('}', () => this.#member(depth + 1)))
    if (this.#text[this.#position] === '"') return this.#string()
    const number = this.#match(NUMBER)
    return number === null ? JSON.parse(this.#match(KEYWORD) ?? this.#fail('a value')) : new JsonNumber(number)
  }

  #member(depth: number): [string, Json] {
    this.#skipBlanks()
    const key = this.#string()
    return this.#accept(':') ? [key, this.#value(depth)] : this.#fail('":"')
  }

  #list<Item>(closer: string, readItem: () => Item): Item[] {
    const items: Item[] = []
    if (this.#accept(closer)) return items
    do items.push(readItem())
    while (this.#accept(','))
    return this.#accept(closer) ? items : this.#fail(`"," or "${closer}"`)
  }

  #string(): string {
    const start = this.#position
    const end = this.#text[start] === '"' ? stringEnd(this.#text, start) : start
    try {
      const value: string = JSON.parse(this.#text.slice(start, end))
      this.#position = end
      return value
    } catch {
      return this.#fail('a string')
    }
  }

  #accept(character: string): boolean {
    this.#skipBlanks()
    if (this.#text[this.#position] !== character) return false
    this.#position++
    return true
  }

  #skipBlanks(): void {
    while (this.#match(BLANK) !== null);
  }

  #match(pattern: RegExp): string | null {
    pattern.lastIndex = this.#position
    const token = pattern.exec(this.#text)?.[0] ?? null
    this.#position += token?.length ?? 0
    return token
  }

  #fail(expected: string): never {
    throw invalidSchema(`malformed JSON: expected ${expected} at position ${this.#position}`)
  }
}
