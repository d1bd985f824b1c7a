/** Computes a histogram of a partition's records over time from the time indexes, without scanning records. */
import { mapConcurrently } from '@stratalog/proto'
import { iterateBatches } from '@stratalog/proto/records'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { TargetPartition } from './leader-queries.ts'
import type { PartitionSearchOptions } from './partition-search.ts'

export interface ActivityQuery extends TargetPartition {
  /** Ascending timestamps, ms since 1970. */
  readonly times: readonly number[]
}

export interface PartitionActivity {
  readonly logStartOffset: number
  /** The end offset that consumers can read up to. */
  readonly visibleEnd: number
  /** The timestamp of the first batch. Reported only for a query without `times`; null if there are no records. */
  readonly firstMs: number | null
  /** For each of the query's `times`, the offset of the first record at or after that time. */
  readonly offsets: readonly number[]
}

/** Maximum concurrent lookups, because each may read from disk. */
const CONCURRENT_LOOKUPS = 4

/** Finds the offset for each of the query's timestamps. Throws the partition's error if it cannot be read. */
export async function partitionActivity(
  { topic, topicId, partition, times }: ActivityQuery,
  { find, registry }: PartitionSearchOptions,
): Promise<PartitionActivity> {
  const id = Buffer.from(topicId, 'hex')
  const replica = orThrow(registry.get(topic, partition, id))
  const state = replica.state()
  if (state.kind === 'unavailable') throw state.error
  const { logStartOffset, visibleEnd } = replica.bounds()
  if (times.length === 0) {
    const start = { topic, partition, topicId: id, offset: logStartOffset, endOffset: 0, lastEpoch: 0 }
    const reader = orThrow(find({ ...start, anyReplica: false, isReplay: false }))
    const bytes = reader.hasMore ? await reader.read(1) : null
    const [first] = bytes === null ? [] : iterateBatches(bytes)
    const timestamp = first?.header.baseTimestamp ?? -1
    return { logStartOffset, visibleEnd, firstMs: timestamp < 0 ? null : timestamp, offsets: [] }
  }
  const offsets = await mapConcurrently(times, CONCURRENT_LOOKUPS, async (timeMs) => {
    return (await replica.offsetForTimestamp(timeMs))?.offset ?? visibleEnd
  })
  return { logStartOffset, visibleEnd, firstMs: null, offsets }
}
