/** The queries with which a writer finds what its table lacks. */
import type { Client } from '@stratalog/client'
import type { TopicIdentity } from '@stratalog/iceberg'
import type { StratalogError } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import { hasKeySchemaVersions, hasMovedKeys } from '../../moved-keys.ts'
import type { ComparedLog } from '../../replay/ancestry/compare-log.ts'
import { sourceLog } from '../../replay/ancestry/source-log.ts'
import { clusterSource } from '../../replay/cluster/cluster-source.ts'
import type { OffsetRange } from '../../replay/gap.ts'
import { schemasOf } from '../../replay/schemas/source-schemas.ts'

export interface PartitionEnd {
  readonly logStartOffset: number
  /** The end of the last committed record. */
  readonly visibleEnd: number
  /** At least `visibleEnd`. The offsets between them will never have a committed record. */
  readonly stableEnd: number
  readonly highWatermark: number
  readonly leaderEpoch: number
}

export interface PartitionRange extends OffsetRange {
  readonly partition: number
}

export interface RangeInfo {
  readonly bytes: number
  /** Of the batch at the range's start; 0 for an empty range. */
  readonly firstEpoch: number
}

/** Each result is an error if its partition cannot be queried. */
export interface TopicLog {
  /** Returns a result for each partition. The topic's id is not verified. */
  ends(): Promise<(PartitionEnd | StratalogError)[]>
  /** Verifies the topic's id. A range must lie between the log start and the high watermark. */
  measure(ranges: readonly PartitionRange[]): Promise<(RangeInfo | StratalogError)[]>
  /** Gives access to the batches up to the stable end. Its reads verify the topic's id, and throw their errors. */
  content(partition: number, end: PartitionEnd): ComparedLog
  /** Whether partitions were added, or the key schema has changed. Absent if that is unknown. */
  readonly hasMovedKeys?: () => Promise<boolean>
}

/** A partition without a leader delays the others by this much. */
const TIMEOUT_MS = 3000

/** @param currentTopic returns the topic, whose partition count can grow. */
export function clusterLog(
  client: Client,
  currentTopic: () => TopicIdentity & { readonly partitionCount: number },
  signal: AbortSignal | undefined,
  schemaRegistry?: string | SchemaRegistryOptions,
): TopicLog {
  const { admin } = client
  const source = clusterSource(client, { readFrom: 'leader', retryTimeoutMs: TIMEOUT_MS })
  const options = { signal, timeoutMs: TIMEOUT_MS }
  return {
    async ends() {
      const { topic, partitionCount } = currentTopic()
      const queries = Array.from({ length: partitionCount }, (_, partition) => {
        return { topic, partition, position: 'latest' as const }
      })
      return (await admin.listOffsets(queries, options)).map((result) => {
        const { error, logStartOffset, visibleEnd, lastStableOffset = 0, highWatermark, leaderEpoch } = result
        const stableEnd = Math.max(visibleEnd, lastStableOffset)
        return error ?? { logStartOffset, visibleEnd, stableEnd, highWatermark, leaderEpoch }
      })
    },
    async measure(ranges) {
      if (ranges.length === 0) return []
      const { topic, topicId } = currentTopic()
      const queries = ranges.map(({ partition, startOffset, endOffset }) => {
        return { topic, topicId, partition, startOffset, endOffset }
      })
      return (await admin.planSplits(queries, options)).map(({ error, splits }) => {
        const bytes = splits.reduce((sum, split) => sum + split.bytes, 0)
        return error ?? { bytes, firstEpoch: splits[0]?.leaderEpoch ?? 0 }
      })
    },
    async hasMovedKeys() {
      const { topic } = currentTopic()
      if (await hasMovedKeys(client, topic, signal)) return true
      return await hasKeySchemaVersions(await schemasOf(source, schemaRegistry, signal), topic, signal)
    },
    content(partition, { logStartOffset: startOffset, stableEnd: endOffset }) {
      const { topic, topicId } = currentTopic()
      return sourceLog(source, { topic, topicId, partition, startOffset, endOffset }, signal)
    },
  }
}
