/** Prints results on standard output as `--output` selects: as text, as one JSON document, or as one object per line. */

import { escapeLine } from '@stratalog/proto/terminal-text'
import { writeOutput } from './standard-streams.ts'
import { type Column, renderTable } from './table.ts'

/** Value of `--output`. */
export type OutputFormat = 'table' | 'json' | 'jsonl'

/** Options without an argument, by their names in camel case. Each is true if it is given. */
export type Switches<Name extends string> = { readonly [Each in Name]?: true }

/** The options of a command that needs no cluster: `--output`, and the command's own switches. */
export type LocalOptions<Switch extends string = never> = { readonly output: OutputFormat } & Switches<Switch>

/**
 * Prints a table, or only its header if there are no rows.
 * @param toJson converts a row for JSON output.
 */
export function printListing<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  format: OutputFormat,
  toJson: (row: Row) => unknown = (row) => row,
): void {
  printList(rows.map(toJson), () => renderTable(columns, rows), format)
}

/** Prints a list, as text or as JSON. */
export function printList(data: readonly unknown[], render: () => string, format: OutputFormat): void {
  if (format === 'jsonl') writeOutput(data.map((each) => `${JSON.stringify(each)}\n`).join(''))
  else printDocument(data, render, format)
}

/** Prints one object, as text or as JSON. */
export function printDocument(data: unknown, render: () => string, format: OutputFormat): void {
  const text = format === 'table' ? render() : `${JSON.stringify(data, null, format === 'json' ? 2 : undefined)}\n`
  writeOutput(text)
}

/** Prints a confirmation message, or `data` as one line of JSON. */
export function printDone(sentence: string, data: unknown, format: OutputFormat): void {
  writeOutput(`${format === 'table' ? escapeLine(sentence) : JSON.stringify(data)}\n`)
}
