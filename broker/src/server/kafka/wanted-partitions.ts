/** Extracts from a Kafka Fetch request the partitions to read, and those to remove from its fetch session. */
import type { FetchRequest } from '@stratalog/kafka'
import type { RequestedPartition, SessionRequest } from '../../service/fetch-sessions/session-fetcher.ts'
import { ANY_TOPIC_ID } from '../../service/plain-records/record-types.ts'

const TOPIC_IDS_SINCE_VERSION = 13

/**
 * Returns the partitions to fetch and those to remove from the fetch session. As in Kafka, a partition that is listed
 * twice keeps the list position of its first entry and the values of its last entry.
 */
export function wantedPartitions(
  request: FetchRequest,
  apiVersion: number,
): Pick<SessionRequest, 'usesTopicIds' | 'wanted' | 'forgotten'> {
  const usesTopicIds = apiVersion >= TOPIC_IDS_SINCE_VERSION
  const wanted: RequestedPartition[] = []
  const indexesByTopic = new Map<string, Map<number, number>>()
  for (const { topic: name, topicId, partitions } of request.topics) {
    const topicKey = usesTopicIds ? topicId : name
    const topic = usesTopicIds ? { name: null, id: idBytesOf(topicId) } : { name, id: ANY_TOPIC_ID }
    const indexes = indexesByTopic.getOrInsert(topicKey, new Map())
    for (const { partition, fetchOffset, currentLeaderEpoch, lastFetchedEpoch, partitionMaxBytes } of partitions) {
      wanted[indexes.getOrInsert(partition, wanted.length)] = {
        topicKey,
        topic,
        partition,
        offset: fetchOffset,
        // Unlike other requests, Fetch treats any negative epoch as unknown.
        leaderEpoch: Math.max(-1, currentLeaderEpoch),
        lastEpoch: lastFetchedEpoch,
        maxBytes: partitionMaxBytes,
      }
    }
  }
  const forgotten = request.forgottenTopicsData.flatMap(({ topic, topicId, partitions }) =>
    partitions.map((partition) => ({ topicKey: usesTopicIds ? topicId : topic, partition })),
  )
  return { usesTopicIds, wanted, forgotten }
}

/** Decodes a topic id into its own buffer, so that a fetch session does not keep Node's shared buffer pool alive. */
function idBytesOf(topicId: string): Uint8Array {
  return new Uint8Array(Buffer.from(topicId, 'hex'))
}
