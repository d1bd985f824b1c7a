/** Selects the reader for the format of each input. */

import { escapeLine } from '@stratalog/proto/terminal-text'
import { writeDiagnostic } from '../output/standard-streams.ts'
import type { RecordEncoder } from '../schema/record-encoder.ts'
import type { Column } from './csv/column-types.ts'
import { InputLines } from './input-lines.ts'
import { formatOf, type InputOptions, RECORD_BYTES_MAX } from './input-options.ts'
import type { InputReader, ReaderOptions } from './input-reader.ts'
import { type InputRules, invalidLine, isJsonInput, isJsonText, JSON_ARRAY_HINT } from './input-record.ts'
import { JsonReader } from './json-reader.ts'
import { decodeText } from './text-chunks.ts'
import { checkEncoding } from './text-encoding.ts'

/** Reads all of an input as one item. Its bytes are kept, unless it must be text or has an `--encoding`. */
class WholeReader implements InputReader {
  readonly source: string | null
  readonly label = 'the content'
  readonly lineNumber = 1
  readonly #options: ReaderOptions
  readonly #isText: boolean

  constructor(options: ReaderOptions, isText: boolean) {
    this.source = options.source
    this.#options = options
    this.#isText = isText || !['auto', 'binary'].includes(options.encoding)
  }

  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Buffer>, void, undefined> {
    const { encoding, itemBytesMax } = this.#options
    const parts: Buffer[] = []
    let bytes = 0
    for await (const chunk of this.#isText ? decodeText(chunks, encoding, this.source) : chunks) {
      const part = typeof chunk === 'string' ? Buffer.from(chunk) : chunk
      bytes += part.length
      if (bytes > itemBytesMax) throw invalidLine(this, `is longer than ${itemBytesMax} bytes`, 'split the input')
      parts.push(part)
    }
    yield [Buffer.concat(parts)]
  }
}

/** @param inputIndex zero-based. */
export type OpenReader = (source: string | null, inputIndex: number) => Promise<[InputReader, InputRules]>

const WHOLE_HINT = 'add --format whole to read all of it as one record'
const ARRAY_START = /^\s*\[\s*(?:\{|$)/
const OBJECT_START = /^\s*\{\s*(?:$|".*,\s*$)/
/** The start of a line that `consume`, `replay` or the HTTP API has exported. */
const RECORD_START = /^\{(?:"topic":"[^"]*",)?"partition":\d+,"offset":\d+,(?:"leaderEpoch":\d+,)?"timestamp":/

/** Returns a function that creates the reader and the rules for each input of one command. */
export function readerFactory(options: InputOptions, commonRules: InputRules, encoder: RecordEncoder): OpenReader {
  const encoding = checkEncoding(options.encoding)
  const codecs = { key: encoder.selectedCodec('key'), value: encoder.selectedCodec('value') }
  const onInferred = (columns: readonly Column[]): void => {
    const types = columns.map(({ name, type }) => `${name}=${type}`)
    if (options.output === 'table' && options.quiet !== true)
      writeDiagnostic(`inferred types: ${escapeLine(types.join(', '))}\n`)
  }
  const typing = { codecs, keyField: commonRules.keyField, inferredTypes: new Map(), onInferred }
  return async (source, inputIndex) => {
    const format = formatOf(options, source)
    const rules = { ...commonRules, format }
    const skipLines = inputIndex === 0 ? (options.skipLines ?? 0) : 0
    const each = { encoding, itemBytesMax: RECORD_BYTES_MAX, source, skipLines }
    if (format === 'json' || format === 'json-array') return [new JsonReader(each, format === 'json-array'), rules]
    if (format === 'whole') return [new WholeReader(each, isJsonInput(rules)), rules]
    if (format !== 'csv') return [new LineReader(each, rules, options.format !== undefined), rules]
    const { CsvReader } = await import('./csv/csv-reader.ts')
    return [new CsvReader({ ...options, ...each, ...typing }), rules]
  }
}

class LineReader extends InputLines implements InputReader {
  readonly #options: ReaderOptions
  readonly #rules: InputRules
  readonly #isFormatGiven: boolean

  constructor(options: ReaderOptions, rules: InputRules, isFormatGiven: boolean) {
    super({ ...options, isText: isJsonInput(rules), lineBytesMax: options.itemBytesMax })
    this.#options = options
    this.#rules = rules
    this.#isFormatGiven = isFormatGiven
  }

  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Buffer>, void, undefined> {
    for await (const chunk of chunks) yield this.lineNumber === 0 ? this.#checked(this.push(chunk)) : this.push(chunk)
    yield this.#checked(this.end())
  }

  *#checked(lines: Iterable<Buffer>): Generator<Buffer, void, undefined> {
    for (const line of lines) {
      if (this.lineNumber === 1 && this.#options.skipLines === 0) this.#checkFirstLine(String(line))
      yield line
    }
  }

  /** Rejects an input that is probably not one value per line, unless `--format` says so. */
  #checkFirstLine(text: string): void {
    const [isArray, isObject] = [ARRAY_START.test(text), OBJECT_START.test(text)]
    if (this.#rules.keySeparator !== null || (this.#isFormatGiven && !isJsonInput(this.#rules))) return
    const hint = (other: string): string => `${other}, or --format lines if each line is a value`
    if (isObject) throw invalidLine(this, 'begins a JSON object that spans several lines', hint(WHOLE_HINT))
    if (isArray && !(this.#isFormatGiven && isJsonText(text)))
      throw invalidLine(this, 'begins a JSON array', hint(JSON_ARRAY_HINT))
    if (!this.#isFormatGiven && RECORD_START.test(text))
      throw invalidLine(this, 'is an exported record', hint('add --format jsonl to restore its key, value and headers'))
  }
}
