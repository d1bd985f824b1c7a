/**
 * Prints a listing that is fetched page by page and may be large. JSON output is streamed. For a table, only the cell
 * texts are kept in memory until the end.
 */
import { escapeControls } from '@stratalog/proto/terminal-text'
import type { OutputFormat } from './failure.ts'
import { writeOutput, writeRecordData } from './standard-streams.ts'
import { type Column, renderTable } from './table.ts'
import { printWarning } from './warning.ts'

export interface LongListing<Row> {
  readonly rows: AsyncIterable<Row>
  readonly columns: readonly Column<Row>[]
  /** Converts a row for JSON output. */
  readonly toJson: (row: Row) => unknown
}

const TABLE_ROWS = 100

/** Prints at most `count` rows, and a warning if there are more. By default, JSON has them all. */
export async function printLongListing<Row>(
  { rows, columns, toJson }: LongListing<Row>,
  {
    output,
    count = output === 'table' ? TABLE_ROWS : Number.POSITIVE_INFINITY,
  }: { readonly count?: number; readonly output: OutputFormat },
): Promise<void> {
  const toJsonText = (row: Row): string => escapeControls(JSON.stringify(toJson(row)))
  const cellRows: (string | number)[][] = []
  let printedCount = 0
  let hasMore = false
  for await (const row of rows) {
    hasMore = printedCount === count
    if (hasMore) break
    if (output === 'table') cellRows.push(columns.map(({ cell }) => cell(row)))
    else if (output === 'jsonl') await writeRecordData(`${toJsonText(row)}\n`)
    else await writeRecordData(`${printedCount === 0 ? '[' : ','}\n  ${toJsonText(row)}`)
    printedCount++
  }
  if (output === 'json') writeOutput(printedCount === 0 ? '[]\n' : '\n]\n')
  if (output === 'table') {
    const storedCellColumns = columns.map((column, index) => ({
      ...column,
      cell: (row: (string | number)[]) => row[index]!,
    }))
    writeOutput(renderTable(storedCellColumns, cellRows))
  }
  if (hasMore) {
    printWarning({ code: 'TRUNCATED', message: `only the first ${count} are listed`, hint: 'raise --count' }, output)
  }
}
