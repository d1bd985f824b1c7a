/** Describes a range of one partition as a replay split, because backup and restore read through the replay source. */
import { type ReplaySplit, splitId } from '@stratalog/consumer'

/** @param endOffset exclusive. */
export function splitOf(
  { topic, topicId, partition }: Pick<ReplaySplit, 'topic' | 'topicId' | 'partition'>,
  startOffset: number,
  endOffset: number,
): ReplaySplit {
  const id = splitId(topic, partition, startOffset, endOffset)
  return { id, topic, topicId, partition, startOffset, endOffset, bytes: 0, leaderEpoch: null, hosts: [] }
}
