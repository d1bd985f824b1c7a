/** Continues an existing table with a topic that was re-created, restored or renamed. */
import type { Client } from '@stratalog/client'
import {
  type Checkpoint,
  checkLocation,
  checkMode,
  loadHead,
  NOT_STARTED,
  nextOffsetOf,
  parseTableLocation,
  type TableHead,
  type TableStorage,
  type TopicIdentity,
  withGaps,
} from '@stratalog/iceberg'
import { append, currentManifests, DATA_CONTENT, readLiveEntries, TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import { StratalogError } from '@stratalog/proto'
import { trailOf } from './round-trails.ts'
import { openTableContext } from './table-context.ts'
import { clusterLog, type PartitionEnd } from './topic-log.ts'

/**
 * Where the table continues:
 * - `start`: at the topic's first records, for a re-created topic;
 * - `checkpoint`: at the table's own offsets, for a restored topic that has kept them;
 * - `end`: at the records that are written from now on.
 */
export type AdoptionPoint = 'start' | 'checkpoint' | 'end'

export interface Adoption {
  readonly url: string
  readonly previous: TopicIdentity
  readonly checkpoint: Checkpoint
}

/**
 * The table keeps its rows. Errors: TABLE_NOT_FOUND; TABLE_MISMATCH; INVALID_REQUEST if the table already has this
 * topic's records, which would be duplicated or skipped; those of the cluster and the store.
 */
export async function adoptTable(client: Client, topic: string, from: AdoptionPoint): Promise<Adoption> {
  const { topicId, location, partitions, mode, envelope } = await client.admin.tables.describe(topic)
  if (location === null)
    throw new StratalogError('TOPIC_AUTHORIZATION_FAILED', `adopting a table needs Read on ${topic}`)
  await using table = openTableContext(parseTableLocation(location), () => Number.POSITIVE_INFINITY)
  const base = await loadHead(table.store)
  if (base === null) throw new StratalogError('TABLE_NOT_FOUND', `there is no table at ${table.url}`)
  const previous = checkLocation(table, base)
  checkMode(table, base, { mode, envelope })
  if (previous.topicId === topicId && from !== 'checkpoint') {
    throw new StratalogError('INVALID_REQUEST', `the table at ${table.url} already belongs to this topic ${topic}`, {
      hint: 'To build it again, set table.location to an empty location.',
    })
  }
  const log = clusterLog(client, () => ({ topic, topicId, partitionCount: partitions.length }), undefined)
  const ends = (await log.ends()).map((end) => {
    if (end instanceof StratalogError) throw end
    return end
  })
  const newStarts = from === 'checkpoint' ? await findNewRecords(client, topic, ends.length, table, base) : []
  const checkpoint = {
    ...continueAt(previous, ends, newStarts, from, table.nowMs()),
    topic,
    topicId,
    trails: [],
    completeAtMs: null,
  }
  if ((await append(table, base, async () => ({ files: [], checkpoint, schema: null }))) === null) {
    throw new StratalogError('OUTPUT_IN_USE', `another writer has just committed to the table at ${table.url}`, {
      hint: `If it writes the topic ${previous.topic}, unset that topic's table.location first. Then try again.`,
    })
  }
  return { url: table.url, previous: { topic: previous.topic, topicId: previous.topicId }, checkpoint }
}

/** @param newStarts for each partition, an offset from which the table is known to lack the records. */
function continueAt(
  previous: Checkpoint,
  ends: readonly PartitionEnd[],
  newStarts: readonly (number | null)[],
  from: AdoptionPoint,
  nowMs: number,
): Checkpoint {
  const leaderEpochs = ends.map(({ leaderEpoch }) => leaderEpoch)
  const offsets = ends.map(({ stableEnd }, partition) => {
    if (from !== 'checkpoint') return from === 'start' ? NOT_STARTED : stableEnd
    // The next records follow the restored log's last one, even if the table has rows at their offsets.
    return Math.min(nextOffsetOf(previous, partition), newStarts[partition] ?? stableEnd, stableEnd)
  })
  const gaps = offsets.flatMap((offset, partition) => {
    const startOffset = Math.max(offset, 0)
    // The last offsets may have had no records, as after an election. A restore omits those.
    const endOffset = trailOf(previous, partition)?.emptyFrom ?? nextOffsetOf(previous, partition)
    return startOffset < endOffset
      ? { cause: 'truncated' as const, partition, startOffset, endOffset, foundAtMs: nowMs }
      : []
  })
  return withGaps({ ...previous, leaderEpochs, offsets }, gaps)
}

/**
 * Finds records that were produced to a restored topic before it adopted its table. If the backup is older than the
 * table, they reuse offsets below the table's checkpoint. A timestamp after those of all rows identifies them.
 * Returns each partition's first offset whose record is later than all rows; null if there is none. The result is empty
 * if the rows' timestamps are unknown. Errors: those of the cluster and the store.
 */
async function findNewRecords(
  client: Client,
  topic: string,
  partitionCount: number,
  table: TableStorage,
  head: TableHead,
): Promise<(number | null)[]> {
  const lastMs = await lastTimestampMs(table, head)
  if (lastMs === null) return []
  const queries = Array.from({ length: partitionCount }, (_, partition) => {
    return { topic, partition, position: { timestamp: lastMs + 1 } }
  })
  return (await client.admin.listOffsets(queries)).map(({ error, offset }) => {
    if (error !== null) throw error
    return offset
  })
}

/** Returns null for an empty table, and if a file has no bound, as when another engine wrote it without metrics. */
async function lastTimestampMs(table: TableStorage, { metadata }: TableHead): Promise<number | null> {
  let lastMs: number | null = null
  for (const manifest of await currentManifests(table, metadata)) {
    if (manifest.content !== DATA_CONTENT) continue
    for (const { data_file: file } of await readLiveEntries(table, manifest)) {
      // These are the records without a timestamp.
      if (file.null_value_counts?.find(({ key }) => key === TIMESTAMP_FIELD_ID)?.value === file.record_count) continue
      const bound = file.upper_bounds?.find(({ key }) => key === TIMESTAMP_FIELD_ID)?.value
      if (bound === undefined) return null
      lastMs = Math.max(lastMs ?? 0, Number(bound.readBigInt64LE() / 1000n))
    }
  }
  return lastMs !== null && lastMs < Number.MAX_SAFE_INTEGER ? lastMs : null
}
