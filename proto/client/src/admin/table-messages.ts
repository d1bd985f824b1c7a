/** Converts the messages of the Tables service to the client's types. */

import {
  fromErrorDetail,
  type RejectedTable,
  type stratalog,
  type TableAssignment,
  type TableContents,
  type TableInfo,
  type TableSettings,
  type TableState,
} from '@stratalog/proto'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import { nullIfNegative } from '../connection/address.ts'

export function toAssignment(table: stratalog.v1.TableAssignment): TableAssignment {
  const { topicId, settings, ...fields } = table
  return { ...fields, topicId: Buffer.from(topicId).toString('hex'), ...(settings as TableSettings) }
}

export function toRejection({ topic, error }: stratalog.v1.RejectedTable): RejectedTable {
  return { topic, error: fromErrorDetail(error ?? {}) }
}

export function toTableInfo(table: stratalog.v1.TableInfo): TableInfo {
  const { topicId, settings, error, contents, ...fields } = table
  return {
    ...fields,
    ...((settings ?? DEFAULT_TABLE_SETTINGS) as TableSettings),
    topicId: Buffer.from(topicId).toString('hex'),
    location: table.location || null,
    fields: table.location ? table.fields : null,
    state: (table.state || 'unknown') as TableState,
    error: error && fromErrorDetail(error),
    writerName: table.writerName || null,
    contents: contents && toContents(contents, table.catalog !== ''),
    partitions: table.partitions.map(({ partition, nextOffset, logStartOffset, endOffset, lagRecords }) => ({
      partition,
      nextOffset: nullIfNegative(nextOffset),
      logStartOffset: nullIfNegative(logStartOffset),
      endOffset: nullIfNegative(endOffset),
      lagRecords: nullIfNegative(lagRecords),
    })),
    lagRecords: nullIfNegative(table.lagRecords),
    stalenessMs: nullIfNegative(table.stalenessMs),
    retentionRisk: nullIfNegative(table.retentionRisk),
    retentionLeftMs: nullIfNegative(table.retentionLeftMs),
  }
}

function toContents(contents: stratalog.v1.TableContents, hasCatalog: boolean): TableContents {
  return {
    ...contents,
    completeAtMs: nullIfNegative(contents.completeAtMs),
    gaps: contents.gaps.map((gap) => ({
      ...gap,
      cause: gap.cause === 'truncated' || gap.cause === 'compacted' ? gap.cause : 'deleted',
    })),
    catalogLag: hasCatalog ? contents.catalogLag : null,
  }
}
