/** A table's location as the source of a query. It has one topic, and needs no broker. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isUrl, parsePathOrUrl } from '@stratalog/bucket'
import { checkLocation, tableModeOf } from '@stratalog/iceberg'
import { currentFiles } from './current-files.ts'
import { latestRows, withoutPruning } from './latest-rows.ts'
import type { ReadContext } from './read-context.ts'
import { divergenceWarnings, gapWarnings, rejectedWarnings, upsertGaps } from './read-warnings.ts'
import { findHead, TableSnapshot } from './table-snapshot.ts'
import type { TopicData, TopicSource } from './topic-data.ts'

const NO_LOG = { partitions: [], offsetCount: 0, totalOffsetCount: 0, bytes: 0, sampleOffsetCount: 0 }

/**
 * Returns null if there is no table at this path or URL.
 * Errors: TABLE_MISMATCH if it is not a topic's table; those of the store.
 */
export async function openTableSource(data: string, context: ReadContext): Promise<TopicSource | null> {
  if (!isUrl(data) && !existsSync(join(data, 'metadata'))) return null
  const bucket = parsePathOrUrl(data)
  const head = await findHead({ bucket }, context.signal)
  if (head === null) return null
  // Paths are resolved against the location that the metadata states, so that a copy of a table can be read.
  const location = { bucket, url: head.metadata.location }
  const { topic, gaps, misfitCount, rejectedCount } = checkLocation(location, head)
  const snapshot = new TableSnapshot(location, head)
  snapshot.checkRows(context)
  const isReduced = context.latest === true && !snapshot.isUpsert
  const upsertWarnings = snapshot.isUpsert
    ? [
        ...divergenceWarnings(topic, snapshot.sources, true),
        ...rejectedWarnings(topic, rejectedCount, tableModeOf(head.metadata).envelope),
      ]
    : []
  const reportedGaps = snapshot.isUpsert ? upsertGaps(gaps, [], head.metadata) : gaps
  return {
    names: async () => [topic],
    acceptsIds: false,
    async read(_, given) {
      const request = isReduced ? withoutPruning(given) : given
      const files = await snapshot.read(topic, request, context)
      const { columns, queries, misfitChange } = await currentFiles([files], snapshot.columns, context)
      const data: TopicData = {
        columns,
        query: queries[0]!,
        isCutShort: files.isCutShort,
        unseenOffsetCount: 0,
        restCount: Math.min(files.restCount, misfitCount + rejectedCount) + misfitChange,
        omitsRows: snapshot.isUpsert || files.deletes !== null,
        warnings: [
          ...gapWarnings(topic, reportedGaps, request.selection, isReduced || snapshot.isUpsert),
          ...upsertWarnings,
        ],
        report: { topic, table: files.report, log: NO_LOG },
      }
      if (!isReduced) return data
      const history = { gaps, cutPartitions: [], keyTypes: [], lacksTombstones: false, hasMovedKeys: false }
      return await latestRows(context.engine, data, queries, history)
    },
  }
}
