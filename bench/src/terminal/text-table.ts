/** Tables for the terminal. */
import Table from 'cli-table3'
import { type FigureTable, KEY_COLUMN_COUNT } from '../perf/results/figure-tables.ts'

/** Width at which column headings wrap, in characters. */
const HEAD_WIDTH = 11
/** Width of a text column, in characters. */
const TEXT_WIDTH = 42

export function renderTable({ title, head, rows }: FigureTable): string {
  const table = new Table({
    head: head.map((text) => wrapWords(text, HEAD_WIDTH)),
    colAligns: head.map((_, index) => (index < KEY_COLUMN_COUNT ? 'left' : 'right')),
    style: { head: [], border: [], compact: true },
  })
  const wrapped = (row: readonly string[]): string[] =>
    row.map((text, index) => (index < KEY_COLUMN_COUNT ? wrapWords(text, TEXT_WIDTH) : text))
  table.push(...rows.map(wrapped))
  return `${title}\n${table.toString()}`
}

/**
 * Renders a table without a title or wrapping.
 *
 * @param textColumns indexes of the left-aligned columns
 */
export function plainTable(
  head: readonly string[],
  rows: readonly (readonly (string | number)[])[],
  textColumns: readonly number[] = [0],
): string {
  const colAligns = head.map((_, column) => (textColumns.includes(column) ? 'left' : 'right'))
  const table = new Table({ head: [...head], colAligns, style: { head: [], border: [], compact: true } })
  table.push(...rows.map((row) => [...row]))
  return table.toString()
}

/** Wraps text at `width`. A word that exceeds the width gets its own line. */
export function wrapWords(text: string, width: number): string {
  const lines = ['']
  for (const word of text.split(' ')) {
    const line = lines.at(-1) ?? ''
    if (line === '') lines[lines.length - 1] = word
    else if (line.length + 1 + word.length <= width) lines[lines.length - 1] = `${line} ${word}`
    else lines.push(word)
  }
  return lines.join('\n')
}
