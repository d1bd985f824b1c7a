/** Handlers that describe the Iceberg tables of topics. */
import type { TableInfo } from '@stratalog/proto'
import type { Table, TablesOperations } from '@stratalog/proto/http-api'
import { apiErrorOf } from '../error-response.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function tableHandlers({ services }: HandlerOptions): Handlers<TablesOperations> {
  const { api } = services.tables
  return {
    listTables: async (call) => ({ tables: (await api.list(call, [])).tables.map(tableJson) }),
    describeTable: async (call, { topic }) => tableJson(await api.describe(call, topic)),
  }
}

function tableJson(table: TableInfo): Table {
  const { error, contents, partitions } = table
  return {
    ...table,
    error: error && apiErrorOf(error),
    contents: contents && { ...contents, columns: [...contents.columns], gaps: [...contents.gaps] },
    partitions: [...partitions],
  }
}
