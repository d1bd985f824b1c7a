/**
 * Prints a listing that is fetched page by page and may be large. JSON output is streamed. For a table, only the cell
 * texts are kept in memory until the end.
 */
import { escapeControls } from '@stratalog/proto/terminal-text'
import type { OutputFormat } from './printer.ts'
import { writeOutput, writeRecordData } from './standard-streams.ts'
import { type Column, renderRows } from './table.ts'
import { printWarning } from './warning.ts'

const TABLE_ROWS = 100

/**
 * Prints at most `count` rows, and a warning if there are more. By default, JSON has them all.
 * @param toJson converts a row for JSON output.
 */
export async function printLongListing<Row>(
  rows: AsyncIterable<Row>,
  columns: readonly Column<Row>[],
  options: { readonly count?: number; readonly output: OutputFormat },
  toJson: (row: Row) => unknown,
): Promise<void> {
  const { output, count = output === 'table' ? TABLE_ROWS : Number.POSITIVE_INFINITY } = options
  const toJsonText = (row: Row): string => escapeControls(JSON.stringify(toJson(row)))
  const cellRows = [columns.map(({ title }) => title)]
  let printedCount = 0
  let hasMore = false
  for await (const row of rows) {
    hasMore = printedCount === count
    if (hasMore) break
    if (output === 'table') cellRows.push(columns.map(({ cell }) => String(cell(row))))
    else if (output === 'jsonl') await writeRecordData(`${toJsonText(row)}\n`)
    else await writeRecordData(`${printedCount === 0 ? '[' : ','}\n  ${toJsonText(row)}`)
    printedCount++
  }
  if (output === 'json') writeOutput(printedCount === 0 ? '[]\n' : '\n]\n')
  if (output === 'table') {
    const alignments = columns.map(({ align }) => align)
    writeOutput(renderRows(alignments, cellRows))
  }
  if (hasMore) {
    printWarning({ code: 'TRUNCATED', message: `only the first ${count} are listed`, hint: 'raise --count' }, output)
  }
}
