/**
 * Detects committed offsets that are below the log start offset even though the consumer group has not missed a record.
 *
 * When a partition is emptied, its log start offset also moves past any trailing control batches. The broker lets a
 * consumer resume from an offset just before those batches. A restored log does not have them, so the same offset would
 * be out of range there.
 */

import type { BackupOffset } from '@stratalog/bucket'
import { type Client, isStratalogError } from '@stratalog/client'
import { clusterSource } from '@stratalog/consumer'
import { replaySplitOf } from './split-of.ts'

/**
 * The largest gap between a committed offset and the log start offset that is checked. A larger gap means that
 * retention deleted records before the group read them.
 */
const GAP_OFFSETS_MAX = 1024

/**
 * Whether a read from the committed offset continues at the log start offset instead of failing as out of range.
 * Throws any other error of `ReplaySource.read`.
 */
export async function resumesAtLogStart(
  client: Client,
  { topic, topicId, partition, offset: startOffset }: Pick<BackupOffset, 'topic' | 'topicId' | 'partition' | 'offset'>,
  logStartOffset: number,
  signal?: AbortSignal,
): Promise<boolean> {
  if (startOffset < 0 || startOffset >= logStartOffset || logStartOffset - startOffset > GAP_OFFSETS_MAX) return false
  const split = replaySplitOf({ topic, topicId, partition }, startOffset, logStartOffset)
  const options = { fromOffset: startOffset, skipCorrupt: true, prefetchBytes: 1, signal }
  try {
    // The range has no records, so the first response is enough.
    for await (const _ of clusterSource(client, { readFrom: 'leader' }).read(split, options)) break
    return true
  } catch (error) {
    if (isStratalogError(error, 'OFFSET_OUT_OF_RANGE')) return false
    throw error
  }
}
