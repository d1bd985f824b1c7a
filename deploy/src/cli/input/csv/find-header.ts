/** Finds the header among the first rows of a CSV input, below any title rows, and checks its names. */
import { shortText } from '@stratalog/proto'
import type { ReaderOptions } from '../input-reader.ts'
import { invalidLine } from '../input-record.ts'
import type { CsvOptions } from './csv-options.ts'
import { type CsvRow, filledCount, isBlank } from './row-parser.ts'

export interface CsvHeader {
  /** 0 if the input has no header. */
  readonly lineNumber: number
  /** One for each cell; empty for a column without a name. */
  readonly names: readonly string[]
  /** The most cells that a row may have. Some programs end every row but the header with a separator. */
  readonly cellCountMax: number
}

export const COLUMNS_HINT = 'replace the names with --columns NAME,NAME,... and --header-line'
const TITLE_COUNT_MAX = 20
/** Matches a number, a date or a time. */
const DATA = /^[+-]?\d[\d.,:/T+ -]*Z?$/

/**
 * Errors: `INPUT_INVALID` if the header is ambiguous, looks like data, or has a name twice.
 * @param sample has a row that is not blank.
 */
export function findHeader(sample: readonly CsvRow[], options: CsvOptions & ReaderOptions): CsvHeader {
  const { source, columns, headerLine } = options
  const rows = sample.filter((row) => !isBlank(row))
  const isDetected = columns === undefined && headerLine === undefined
  const row = rows[isDetected ? titleCountOf(rows, sample) : 0]!
  const { lineNumber } = row
  const location = { source, lineNumber }
  const found = row.cells.map((cell) => cell?.trim() ?? '')
  const names = columns ?? found
  const hasHeader = headerLine !== undefined || names.every((name, index) => name === found[index])
  const data = isDetected ? names.find((name) => DATA.test(name)) : undefined
  if (data !== undefined) {
    const hint = `give the line of the header with --header-line, or --columns NAME,NAME,... if there is none`
    throw invalidLine(location, `should be the header, but has the value ${quoted(data)}`, hint)
  }
  const seen = new Set<string>()
  for (const name of names) {
    if (seen.has(name))
      throw invalidLine(location, `has the column ${quoted(name)} twice`, `${COLUMNS_HINT} ${lineNumber}`)
    if (name !== '') seen.add(name)
  }
  if (row !== rows[0] && !isBelowTitle(rows, rows.indexOf(row))) {
    const hint = `add --header-line ${lineNumber} if the lines above it are a title, or else --header-line ${rows[0]!.lineNumber}`
    throw invalidLine(location, `may be the header, but so may line ${rows[0]!.lineNumber}`, hint)
  }
  const cellCountMax = Math.max(names.length, median(rows.map(({ cells }) => cells.length)))
  // pandas and R write the labels of the rows in a first column without a name.
  const hasIndex = names[0] === '' && rows.some((each) => each.lineNumber > lineNumber && each.cells[0]?.trim())
  const indexName = ['index', 'index_0'].find((name) => !seen.has(name)) ?? ''
  return { lineNumber: hasHeader ? lineNumber : 0, names: hasIndex ? names.with(0, indexName) : names, cellCountMax }
}

export function quoted(text: string): string {
  return JSON.stringify(shortText(text, 80))
}

/**
 * Title rows fill at most half as many cells as a typical row. If a blank row follows them, they need only fill fewer.
 * @param rows the rows of `sample` that are not blank.
 */
function titleCountOf(rows: readonly CsvRow[], sample: readonly CsvRow[]): number {
  const lacksOnlyFirst = (row: CsvRow): boolean => !row.cells[0] && filledCount(row) === row.cells.length - 1
  const counts = rows.map((row, index) => (index === 0 && lacksOnlyFirst(row) ? row.cells.length : filledCount(row)))
  const typicalCount = median(counts)
  const first = counts.slice(0, TITLE_COUNT_MAX + 1)
  const fullIndex = first.findIndex((count) => count >= typicalCount)
  const followsBlankRow = fullIndex > 0 && isBlank(sample[sample.indexOf(rows[fullIndex]!) - 1]!)
  return followsBlankRow
    ? fullIndex
    : Math.max(
        0,
        first.findIndex((count) => count * 2 > typicalCount),
      )
}

/**
 * Whether the rows above `index` can only be a title: each has one cell, and the row names a column of numbers or dates.
 */
function isBelowTitle(rows: readonly CsvRow[], index: number): boolean {
  const body = rows.slice(index + 1)
  const namesData = (name: string | null, column: number): boolean => {
    const values = body.flatMap(({ cells }) => cells[column]?.trim() || [])
    return Boolean(name?.trim()) && values.length > 0 && values.every((value) => DATA.test(value))
  }
  return rows.slice(0, index).every((row) => filledCount(row) === 1) && rows[index]!.cells.some(namesData)
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!
}
