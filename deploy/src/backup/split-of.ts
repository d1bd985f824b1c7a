/**
 * Builds a `ReplaySplit`, the replay API's description of an offset range in one partition. Backup and restore need it
 * because they read records through that API.
 */
import { type ReplaySplit, splitId } from '@stratalog/consumer'

/** @param endOffset exclusive. */
export function replaySplitOf(
  { topic, topicId, partition }: Pick<ReplaySplit, 'topic' | 'topicId' | 'partition'>,
  startOffset: number,
  endOffset: number,
): ReplaySplit {
  const id = splitId(topic, partition, startOffset, endOffset)
  return { id, topic, topicId, partition, startOffset, endOffset, bytes: 0, leaderEpoch: null, hosts: [] }
}
