/** The Tables service: the heartbeats of table writers, and the state of tables. */

import { type stratalog, type TableInfo, TablesService } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { withErrorDetail } from './description-messages.ts'
import type { GrpcServer } from './grpc-server.ts'

export function bindTables(
  server: GrpcServer,
  { tables: { api }, addresses }: Pick<ClientServices, 'tables' | 'addresses'>,
  brokerId: number,
): void {
  server.unary(TablesService.heartbeat, async (request, context) => {
    const { tables, rejected } = await api.heartbeat(context, request)
    return {
      tables: tables.map((table) => ({ ...table, settings: table, topicId: Buffer.from(table.topicId, 'hex') })),
      rejected: rejected.map(withErrorDetail),
      brokerId,
      brokers: addresses.endpoints(context),
    }
  })
  server.unary(TablesService.list, async ({ topics }, context) => {
    const { tables, rejected } = await api.list(context, topics)
    return { tables: tables.map(tableMessage), rejected: rejected.map(withErrorDetail) }
  })
}

function tableMessage(table: TableInfo): stratalog.v1.TableInfo.$Properties {
  const { contents } = table
  return {
    ...withErrorDetail(table),
    settings: table,
    topicId: Buffer.from(table.topicId, 'hex'),
    contents: contents && {
      ...contents,
      completeAtMs: contents.completeAtMs ?? -1,
      catalogLag: contents.catalogLag ?? 0,
      columns: [...contents.columns],
      gaps: [...contents.gaps],
    },
    partitions: table.partitions.map(({ partition, nextOffset, logStartOffset, endOffset, lagRecords }) => ({
      partition,
      nextOffset: nextOffset ?? -1,
      logStartOffset: logStartOffset ?? -1,
      endOffset: endOffset ?? -1,
      lagRecords: lagRecords ?? -1,
    })),
    lagRecords: table.lagRecords ?? -1,
    stalenessMs: table.stalenessMs ?? -1,
    retentionRisk: table.retentionRisk ?? -1,
    retentionLeftMs: table.retentionLeftMs ?? -1,
  }
}
