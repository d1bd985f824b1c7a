/**
 * Reads CSV, and yields each row as a JSON object. A blank row is yielded as an empty line.
 *
 * The first rows are a sample from which the header and the types are determined. It is converted before any of it is
 * yielded, so that a wrong guess fails before a record is written. Memory: the sample, then one chunk and one row.
 */

import { CommandError } from '../../../diagnostics/command-error.ts'
import type { InputReader } from '../input-reader.ts'
import { invalidLine } from '../input-record.ts'
import { countLineBreaks, decodeText, LINE_BREAKS } from '../text-chunks.ts'
import type { CsvReaderOptions } from './column-types.ts'
import { type CsvOptions, isSeparator, SEPARATORS } from './csv-options.ts'
import { findHeader } from './find-header.ts'
import { isProtected, RowConverter } from './row-converter.ts'
import { type CsvRow, filledCount, isBlank, RowParser, type RowParserOptions } from './row-parser.ts'

interface Candidate {
  readonly name: string
  /** The number of rows with the most common cell count above 1. */
  readonly rowCount: number
  /** Whether those are most rows, and include the first. */
  readonly isConsistent: boolean
}

const SAMPLE_LINE_COUNT = 100
/** Excel's declaration of the separator. A spreadsheet that saves it as a row adds quotes or empty cells. */
const SEPARATOR_LINE = /^"?sep=(.)"?[,;\t]*(?:[\r\n]|$)/i

const SAMPLE_ROW_COUNT_MAX = 10_000
const SAMPLE_CHARS_MAX = 4 * 1024 * 1024

export class CsvReader implements InputReader {
  readonly source: string | null
  /** The first line of the last row. */
  lineNumber = 0
  readonly #options: CsvReaderOptions
  readonly #sampleRowCount: number
  #parser: RowParser | null = null
  #converter: RowConverter | null = null
  #sample: CsvRow[] = []
  #sampleChars = 0

  constructor(options: CsvReaderOptions) {
    const { source, headerLine, columns, columnType } = options
    this.source = source
    this.#options = options
    const isAllDeclared = (headerLine ?? columns) !== undefined && columnType?.some(({ name }) => name === null)
    this.#sampleRowCount = isAllDeclared ? 1 : SAMPLE_ROW_COUNT_MAX
  }

  async *read(chunks: AsyncIterable<Buffer>): AsyncGenerator<Iterable<Buffer>, void, undefined> {
    const options = this.#options
    let head = ''
    let headLines = 0
    for await (const text of decodeText(chunks, options.encoding, this.source)) {
      if (this.#parser !== null) await this.#parser.write(text)
      else {
        head += text
        headLines += countLineBreaks(text)
        if (headLines < headLineCount(options) && head.length < SAMPLE_CHARS_MAX) continue
        if (headLines + 1 < (options.headerLine ?? 1))
          throw this.#noHeader(`is not in the first ${SAMPLE_CHARS_MAX} characters`)
        this.#parser = await startParser(head, options)
      }
      yield this.#items(this.#parser.takeRows(), false)
    }
    this.#parser ??= await startParser(head, options)
    await this.#parser.end()
    yield this.#items(this.#parser.takeRows(), true)
    if (this.#converter === null && options.headerLine !== undefined) throw this.#noHeader('is empty or does not exist')
    this.lineNumber = this.#parser.lineNumber - 1
  }

  *#items(rows: readonly CsvRow[], isLast: boolean): Generator<Buffer, void, undefined> {
    for (const parsed of rows) {
      const row = this.#options.spreadsheet === true ? withoutApostrophes(parsed) : parsed
      if (this.#converter !== null) {
        this.lineNumber = row.lineNumber
        yield Buffer.from(this.#textOf(row))
        continue
      }
      this.#sample.push(row)
      this.#sampleChars += row.cells.reduce((sum, cell) => sum + (cell?.length ?? 0) + 1, 0)
      if (this.#sample.length >= this.#sampleRowCount || this.#sampleChars >= SAMPLE_CHARS_MAX)
        yield* this.#sampleItems()
    }
    if (isLast && this.#converter === null) yield* this.#sampleItems()
  }

  *#sampleItems(): Generator<Buffer, void, undefined> {
    const sample = this.#sample
    this.#sample = []
    this.#sampleChars = 0
    if (sample.every(isBlank)) return
    const header = findHeader(sample, this.#options)
    const rows = sample.filter(({ lineNumber }) => lineNumber > header.lineNumber)
    const data = { rows: rows.filter((row) => !isBlank(row)), separator: this.#parser!.separator[0]! }
    this.#converter = new RowConverter(header, data, this.#options)
    const texts = rows.map((row) => this.#textOf(row))
    for (const [index, text] of texts.entries()) {
      this.lineNumber = rows[index]!.lineNumber
      yield Buffer.from(text)
    }
  }

  #textOf(row: CsvRow): string {
    return row.lineNumber <= this.#options.skipLines || isBlank(row) ? '' : this.#converter!.convert(row)
  }

  #noHeader(problem: string): Error {
    const location = { source: this.source, lineNumber: this.#options.headerLine ?? 1 }
    return invalidLine(location, `should be the header, but ${problem}`, 'check --header-line')
  }
}

function withoutApostrophes({ lineNumber, cells }: CsvRow): CsvRow {
  return { lineNumber, cells: cells.map((cell) => (cell !== null && isProtected(cell) ? cell.slice(1) : cell)) }
}

/** The number of complete lines that {@link startParser} needs, if the input has them. */
function headLineCount({ separator, headerLine = 1 }: CsvOptions): number {
  return headerLine + (separator === undefined ? SAMPLE_LINE_COUNT : 0)
}

/**
 * Returns a parser that has read the start of the input, except for a `sep=` line and the lines above `--header-line`.
 * Errors: `INPUT_INVALID`.
 */
async function startParser(head: string, options: CsvOptions & RowParserOptions): Promise<RowParser> {
  const [, declared = ''] = SEPARATOR_LINE.exec(head) ?? []
  const lineNumber = Math.max(options.headerLine ?? 1, isSeparator(declared) ? 2 : 1)
  const text = head.slice(endOfLines(head, lineNumber - 1))
  const separator =
    options.separator ??
    (isSeparator(declared)
      ? declared
      : await detect(text.slice(0, endOfLines(text, SAMPLE_LINE_COUNT)), lineNumber, options))
  const parser = new RowParser(separator, lineNumber, options)
  await parser.write(text)
  return parser
}

/** Returns the index after the first `count` lines, or the end of the text. */
function endOfLines(text: string, count: number): number {
  if (count === 0) return 0
  let remaining = count
  for (const match of text.matchAll(LINE_BREAKS)) if (--remaining === 0) return match.index + match[0].length
  return text.length
}

/** The separator includes a space if one precedes every unquoted value, as in a file that was typed. */
async function detect(sample: string, lineNumber: number, options: RowParserOptions): Promise<string> {
  const candidates: Candidate[] = []
  for (const [name, separator] of SEPARATORS) {
    if (sample.includes(separator)) candidates.push(await tryParser(name, new RowParser(separator, 1, options), sample))
  }
  const rowCountMax = Math.max(1, ...candidates.map(({ rowCount }) => rowCount))
  const consistent = candidates.filter(({ isConsistent }) => isConsistent)
  const best = consistent.length > 0 ? consistent : candidates.filter(({ rowCount }) => rowCount === rowCountMax)
  const names = best.map(({ name }) => name)
  if (names.length < 2) {
    const separator = SEPARATORS.get(names[0] ?? 'comma')!
    const [, ...following] = sample.replace(/"[^"]*"/g, '""').split(separator)
    const isSpaced = following[0]?.startsWith(' ') && following.every((text) => /^(?:[ "\r\n]|$)/.test(text))
    return isSpaced ? `${separator} ` : separator
  }
  const hint = `add ${names.map((name) => `--separator ${name}`).join(' or ')}`
  const problem = `begins a table whose separator is ambiguous: ${names.join(' or ')}`
  throw invalidLine({ source: options.source, lineNumber }, problem, hint)
}

async function tryParser(name: string, parser: RowParser, sample: string): Promise<Candidate> {
  try {
    await parser.write(sample)
    await parser.end()
  } catch (error) {
    // The rows before the error count, because the sample may end within a quoted cell.
    if (!(error instanceof CommandError)) throw error
  }
  const lengths = parser.takeRows().flatMap((row) => (filledCount(row) > 0 ? [row.cells.length] : []))
  const countOf = (length = 1): number => (length === 1 ? 0 : lengths.filter((each) => each === length).length)
  const rowCount = Math.max(0, ...lengths.map((length) => countOf(length)))
  return { name, rowCount, isConsistent: countOf(lengths[0]) * 2 > Math.max(2, lengths.length) }
}
