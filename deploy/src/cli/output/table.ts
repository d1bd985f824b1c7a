/**
 * Formats tables. Columns are as wide as their widest cell and separated by two spaces, without borders, so that they
 * suit `awk` and chat messages.
 */
import { escapeLine } from '@stratalog/proto/terminal-text'
import stringWidth from 'string-width'

/** A cell longer than this, such as a group id of 32 kB, does not widen its column. Only its own row is misaligned. */
const ALIGNED_LENGTH_MAX = 255

/** A column of a table with a row for each `Row`. */
export interface Column<Row> {
  readonly title: string
  readonly align: 'left' | 'right'
  cell(row: Row): string | number
}

export function leftColumn<Row>(title: string, cell: (row: Row) => string | number): Column<Row> {
  return { title, align: 'left', cell }
}

/** A right-aligned column, for numbers. */
export function rightColumn<Row>(title: string, cell: (row: Row) => string | number): Column<Row> {
  return { title, align: 'right', cell }
}

/** Renders a table. Each row ends with a newline. Without rows, only the header is rendered. */
export function renderTable<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string {
  return renderRows(
    columns.map(({ align }) => align),
    [columns.map(({ title }) => title), ...rows.map((row) => columns.map(({ cell }) => String(cell(row))))],
  )
}

/** Aligned lines of `name: value`. */
export function renderPairs(pairs: readonly (readonly [string, string])[]): string {
  return renderRows(
    ['left', 'left'],
    pairs.map(([name, value]) => [`${name}:`, value]),
  )
}

/**
 * Renders a table, or a part of one.
 * @param widths the column widths of the earlier parts. They are increased where this part needs more.
 */
export function renderRows(
  alignments: readonly ('left' | 'right')[],
  values: readonly (readonly string[])[],
  widths: number[] = [],
): string {
  const rows = values.map((row) => row.map(escapeLine))
  const widthOf = (cell: string): number => (cell.length > ALIGNED_LENGTH_MAX ? 0 : stringWidth(cell))
  for (const column of alignments.keys()) {
    widths[column] = rows.reduce((widest, row) => Math.max(widest, widthOf(row[column]!)), widths[column] ?? 0)
  }
  return rows
    .map((row) => {
      const cells = row.map((cell, column) => {
        const padding = ' '.repeat(Math.max(0, widths[column]! - stringWidth(cell)))
        return alignments[column] === 'right' ? padding + cell : cell + padding
      })
      return `${cells.join('  ').trimEnd()}\n`
    })
    .join('')
}
