/** Renders the rows of a result as an aligned table, CSV or JSON, a chunk at a time. */
import type { DuckDBResult } from '@duckdb/node-api'
import { cellProtection } from '@stratalog/consumer/spreadsheet-text'
import { quoteIfNeeded } from '@stratalog/consumer/tables'
import { renderRows } from '../../output/table.ts'
import type { ResultColumn, ValueText } from './value-text.ts'

export type ResultFormat = 'table' | 'csv' | 'json' | 'ndjson'

/** Each method returns the next part of the output, which may be empty. */
export interface ResultRenderer {
  row(columns: readonly ResultColumn[], index: number): string
  end(): string
}

/** A table is aligned in blocks of at most this size. A later block can only widen the columns. */
const BLOCK_MAX = { rowCount: 10_000, length: 4 * 1024 * 1024 }

export function createRenderer(
  format: ResultFormat,
  result: DuckDBResult,
  values: ValueText,
  isExact: boolean,
): ResultRenderer {
  if (format === 'table') return tableRenderer(result, values)
  return format === 'csv' ? csvRenderer(result, values, isExact) : jsonRenderer(result, values, format === 'json')
}

/** Renders the result of EXPLAIN, whose second column has a drawing of several lines. */
export function planRenderer(values: ValueText): ResultRenderer {
  return { row: (columns, index) => `${values.text(columns[1]!, index)?.trimEnd()}\n`, end: () => '' }
}

function tableRenderer(result: DuckDBResult, values: ValueText): ResultRenderer {
  const alignments = result.columnTypes().map((type) => (values.isNumeric(type) ? 'right' : 'left'))
  const widths: number[] = []
  const block = [result.columnNames()]
  let length = 0
  const flush = (): string => {
    length = 0
    return renderRows(alignments, block.splice(0), widths)
  }
  return {
    row(columns, index) {
      const cells = columns.map((column) => values.text(column, index) ?? 'NULL')
      block.push(cells)
      for (const cell of cells) length += cell.length + 1
      return block.length >= BLOCK_MAX.rowCount || length >= BLOCK_MAX.length ? flush() : ''
    },
    end: flush,
  }
}

function csvRenderer(result: DuckDBResult, values: ValueText, isExact: boolean): ResultRenderer {
  const protect = cellProtection(isExact ? false : undefined)
  const isText = result.columnTypes().map((type) => !values.isNumeric(type) && type.toString() !== 'BLOB')
  const cellOf = (text: string | null, at: number): string | null =>
    text !== null && isText[at] ? protect(text) : text
  // An empty row is written as `""`, because most readers skip empty lines.
  const lineOf = (cells: readonly (string | null)[]): string =>
    `${cells.map((cell) => (cell === null ? '' : quoteIfNeeded(cell))).join(',') || '""'}\n`
  const header = [lineOf(result.columnNames().map(protect))]
  const takeHeader = (): string => header.pop() ?? ''
  return {
    row: (columns, index) => takeHeader() + lineOf(columns.map((column, at) => cellOf(values.text(column, index), at))),
    end: takeHeader,
  }
}

function jsonRenderer(result: DuckDBResult, values: ValueText, isArray: boolean): ResultRenderer {
  const keys = result.deduplicatedColumnNames().map((name) => JSON.stringify(name))
  let rowCount = 0
  return {
    row(columns, index) {
      const object = `{${columns.map((column, at) => `${keys[at]}:${values.json(column, index)}`).join(',')}}`
      if (!isArray) return `${object}\n`
      return `${rowCount++ === 0 ? '[' : ','}\n  ${object}`
    },
    end() {
      if (!isArray) return ''
      return rowCount === 0 ? '[]\n' : '\n]\n'
    },
  }
}
