/**
 * Reads the items of one JSON array, or else JSON values that each begin in a new line. Holds one item in memory. Numbers
 * are copied as source text.
 *
 * A line can have any number of items, so `lineNumber` counts items, and a command resumes after an item.
 */
import { compactJson } from '@stratalog/proto/json-text'
import type { InputReader, ReaderOptions } from './input-reader.ts'
import { checkJson, invalidLine } from './input-record.ts'
import { decodeText } from './text-chunks.ts'

const WHITE_SPACE = ' \t\r\n'
const QUOTE = 0x22
const BACKSLASH = 0x5c
const IS_BRACKET = Uint8Array.from({ length: 0x80 }, (_, code) => Number('[]{}'.includes(String.fromCharCode(code))))
const FORMAT_HINT = 'the input must be one JSON array; use --format lines for one value per line'

export class JsonReader implements InputReader {
  readonly source: string | null
  lineNumber = 0
  readonly #options: ReaderOptions
  readonly #mustBeArray: boolean
  /** Whether the items are top-level values. */
  #isSequence = false
  #expected: 'array' | 'item' | 'rest of item' | 'nothing' = 'array'
  /** The line of the text that is being scanned, and the first line of the current item. */
  #textLine = 1
  #itemLine = 1
  /** The text of the current item in earlier chunks. */
  #pending = ''
  /** The number of open brackets and braces in the current item. */
  #depth = 0
  #isInString = false
  #isEscaped = false

  constructor(options: ReaderOptions, mustBeArray: boolean) {
    this.#mustBeArray = mustBeArray
    this.source = options.source
    this.#options = options
  }

  get label(): string {
    return `item ${this.lineNumber} (line ${this.#itemLine})`
  }

  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Buffer>, void, undefined> {
    for await (const text of decodeText(chunks, this.#options.encoding, this.source)) yield this.#items(text)
    if (this.#isSequence) yield this.#items('\n')
    if (this.#isSequence ? this.#expected === 'item' : this.#expected === 'nothing' || this.#expected === 'array')
      return
    const open = this.#isSequence ? this.label : 'the JSON array'
    throw this.#invalidText(`is the last, and ${open} is not closed`, 'check whether the input is truncated')
  }

  *#items(text: string): Generator<Buffer, void, undefined> {
    let start = 0
    for (let at = 0; at < text.length; at++) {
      if (this.#depth > 0 && !this.#isEscaped) at = this.#skipContent(text, at)
      const char = text[at]!
      if (char === '\n' || (char === '\r' && text[at + 1] !== '\n')) this.#textLine++
      if (this.#expected !== 'rest of item') {
        if (!this.#startsItem(char)) continue
        start = at
      }
      if (!this.#endsItem(char)) continue
      const item = this.#append(text.slice(start, at))
      this.#pending = ''
      this.#expected = char === ']' ? 'nothing' : 'item'
      if (this.lineNumber <= this.#options.skipLines) continue
      const bytes = Buffer.from(item)
      const keepsLayout = !checkJson(bytes, this).hasSpace || (this.#isSequence && !/[\r\n]/.test(item))
      yield keepsLayout ? bytes : Buffer.from(compactJson(item))
    }
    if (this.#expected === 'rest of item') this.#append(text.slice(start))
  }

  /** Within brackets, skips to the next character that needs attention, or to the last one. */
  #skipContent(text: string, from: number): number {
    let at = from
    for (let isInString = this.#isInString; at < text.length - 1; at++) {
      const code = text.charCodeAt(at)
      if (code === QUOTE) {
        isInString = !isInString
        this.#isInString = isInString
      } else if (code < 0x20 || (isInString ? code === BACKSLASH : IS_BRACKET[code] === 1)) break
    }
    return at
  }

  /** Reads a character that follows no part of an item. */
  #startsItem(char: string): boolean {
    if (WHITE_SPACE.includes(char)) return false
    if (this.#expected === 'nothing') throw this.#invalidText('has text after the end of the JSON array', FORMAT_HINT)
    if (this.#expected === 'array' && char !== '[' && !this.#mustBeArray) this.#isSequence = true
    else if (this.#expected === 'array') {
      if (char !== '[') throw this.#invalidText('does not begin a JSON array', FORMAT_HINT)
      this.#expected = 'item'
      return false
    }
    if (char === ']' && this.lineNumber === 0 && !this.#isSequence) {
      this.#expected = 'nothing'
      return false
    }
    this.#expected = 'rest of item'
    this.#itemLine = this.#textLine
    this.lineNumber++
    return true
  }

  /** Reads a character of an item, or the comma, bracket or line break that follows it. */
  #endsItem(char: string): boolean {
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || char !== '"'
      this.#isEscaped = !this.#isEscaped && char === '\\'
    } else if (char === '"') this.#isInString = true
    else if (char === '{' || char === '[') this.#depth++
    else if (this.#depth === 0) return this.#isSequence ? char === '\n' || char === '\r' : char === ',' || char === ']'
    else if (char === '}' || char === ']') this.#depth--
    return false
  }

  #append(text: string): string {
    const { itemBytesMax } = this.#options
    this.#pending += text
    if (this.#pending.length <= itemBytesMax) return this.#pending
    throw invalidLine(
      this,
      `is longer than ${itemBytesMax} bytes`,
      'each item is one record: check its quotes and brackets',
    )
  }

  #invalidText(problem: string, hint: string): Error {
    return invalidLine({ source: this.source, lineNumber: this.#textLine }, problem, hint)
  }
}
