/** `stratalog table list` and `stratalog table describe`. */
import { cli } from '@stratalog/proto/terminal-text'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDocument, printListing } from '../output/printer.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { ADD_TABLE_HINT, nextStepsOf, START_WRITER_HINT } from './next-steps.ts'
import { renderTableInfo, TABLE_COLUMNS, tableAsJson } from './table-text.ts'

export async function listTables(options: ClusterOptions): Promise<void> {
  const tables = await withClient(options, ({ admin }) => admin.tables.list())
  printListing(tables, TABLE_COLUMNS, options.output, tableAsJson)
  if (options.output !== 'table') return
  const troubled = tables.find((table) => nextStepsOf(table).length > 0)
  if (tables.length === 0) writeDiagnostic(`hint: ${ADD_TABLE_HINT}\n`)
  else if (tables.every(({ writerName }) => writerName === null)) writeDiagnostic(`hint: ${START_WRITER_HINT}\n`)
  else if (troubled !== undefined) writeDiagnostic(`hint: see \`${cli`table describe ${troubled.topic}`}\`\n`)
}

export async function describeTable(topic: string, options: ClusterOptions): Promise<void> {
  const table = await withClient(options, ({ admin }) => admin.tables.describe(topic))
  printDocument(tableAsJson(table), () => renderTableInfo(table), options.output)
}
