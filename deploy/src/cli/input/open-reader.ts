/** Selects the reader for `--format`, and notices input that is probably in another format than lines. */

import { escapeLine } from '@stratalog/proto/terminal-text'
import { writeDiagnostic } from '../output/standard-streams.ts'
import type { RecordEncoder } from '../schema/record-encoder.ts'
import type { Column } from './csv/column-types.ts'
import { InputLines } from './input-lines.ts'
import { type InputOptions, RECORD_BYTES_MAX } from './input-options.ts'
import type { InputReader, ReaderOptions } from './input-reader.ts'
import { type InputRules, invalidLine, isJsonInput, isJsonText, JSON_ARRAY_HINT } from './input-record.ts'
import { JsonArrayReader } from './json-array-reader.ts'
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
export type OpenReader = (source: string | null, inputIndex: number) => InputReader

const ARRAY_START = /^\s*\[\s*(?:\{|$)/
const OBJECT_START = /^\s*\{\s*$/
const JSON_NAME = /\.json$/i
const CSV_NAME = /\.[ct]sv$/i
const LINES_HINT = 'or --format lines if each line is a record'

/** Returns a function that creates the reader for each input of one command. */
export async function readerFactory(
  options: InputOptions,
  rules: InputRules,
  encoder: RecordEncoder,
  onWarning: ReaderOptions['onWarning'],
): Promise<OpenReader> {
  const common = { encoding: checkEncoding(options.encoding), itemBytesMax: RECORD_BYTES_MAX, onWarning }
  const create = await constructorFor(options, rules, encoder)
  return (source, inputIndex) =>
    create({ ...common, source, skipLines: inputIndex === 0 ? (options.skipLines ?? 0) : 0 })
}

async function constructorFor(
  options: InputOptions,
  rules: InputRules,
  encoder: RecordEncoder,
): Promise<(options: ReaderOptions) => InputReader> {
  if (rules.format === 'json-array') return (each) => new JsonArrayReader(each)
  if (rules.format === 'whole') return (each) => new WholeReader(each, isJsonInput(rules))
  if (rules.format !== 'csv') return (each) => new LineReader(each, rules, options.format !== undefined)
  const { CsvReader } = await import('./csv/csv-reader.ts')
  const codecs = { key: encoder.selectedCodec('key'), value: encoder.selectedCodec('value') }
  const onInferred = (columns: readonly Column[]): void => {
    const types = columns.map(({ name, type }) => `${name}=${type}`)
    if (options.output === 'table' && options.quiet !== true)
      writeDiagnostic(`inferred types: ${escapeLine(types.join(', '))}\n`)
  }
  const typing = { codecs, keyField: rules.keyField, inferredTypes: new Map(), onInferred }
  return (each) => new CsvReader({ ...options, ...each, ...typing })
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
    if (CSV_NAME.test(this.source ?? '')) this.#warn('has the name of a CSV file', 'add --format csv to read its rows')
    for await (const chunk of chunks) yield this.lineNumber === 0 ? this.#checked(this.push(chunk)) : this.push(chunk)
    yield this.#checked(this.end())
  }

  *#checked(lines: Iterable<Buffer>): Generator<Buffer, void, undefined> {
    for (const line of lines) {
      if (this.lineNumber === 1 && this.#options.skipLines === 0) this.#checkFirstLine(String(line))
      yield line
    }
  }

  #checkFirstLine(text: string): void {
    const isJsonFile = JSON_NAME.test(this.source ?? '')
    const isArray = (isJsonFile ? /^\s*\[/ : ARRAY_START).test(text)
    if (!isArray && !(isJsonFile ? /^\s*\{/ : OBJECT_START).test(text)) return
    if (isJsonText(text)) {
      if (isArray) this.#warn('begins with a JSON array', JSON_ARRAY_HINT)
      return
    }
    const problem = `begins a JSON ${isArray ? 'array' : 'object'} that spans several lines`
    const hint = isArray ? JSON_ARRAY_HINT : 'add --format whole to read all of it as one record'
    if (isJsonInput(this.#rules) && this.#rules.keySeparator === null) throw invalidLine(this, problem, hint)
    this.#warn(problem, hint)
  }

  #warn(problem: string, hint: string): void {
    if (this.#isFormatGiven) return
    const message = `${this.source ?? 'the input'} ${problem}, but is read as one record per line`
    this.#options.onWarning({ code: 'INPUT_FORMAT', message, hint: `${hint}, ${LINES_HINT}` })
  }
}
