/** ListOffsets, OffsetForLeaderEpoch and DeleteRecords: offset lookups, and advancing the log start offset. */
import {
  DeleteRecords,
  type DeleteRecordsRequest,
  type DeleteRecordsResponse,
  type Draft,
  KAFKA_ERRORS,
  ListOffsets,
  type ListOffsetsRequest,
  type ListOffsetsResponse,
  OffsetForLeaderEpoch,
  type OffsetForLeaderEpochRequest,
  type OffsetForLeaderEpochResponse,
} from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { FetchApi } from '../../../service/fetch/fetch-api.ts'
import type { RecordOffset, RecordOffsetQuery } from '../../../service/fetch/record-offsets.ts'
import { ANY_TOPIC_ID } from '../../../service/plain-records/record-types.ts'
import type { NamedPartition } from '../../../service/produce/batch-appender.ts'
import { kafkaErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { isolationOf } from '../isolation.ts'
import { mapDistinct, mapItemResults } from '../item-results.ts'

export type OffsetServices = Pick<ClientServices, 'fetch' | 'cluster'>

type Position = RecordOffsetQuery['position']

/** The special timestamps of ListOffsets. Each maps to a position and the first request version that supports it. */
const SPECIAL_TIMESTAMPS: ReadonlyMap<number, readonly [Position, number]> = new Map([
  [-1, ['latest', 1]],
  [-2, ['earliest', 1]],
  [-3, ['max-timestamp', 7]],
  [-4, ['earliest-local', 8]],
  [-5, ['latest-tiered', 9]],
  [-6, ['earliest-pending', 11]],
])
/** The first ListOffsets version whose clients know the error OFFSET_NOT_AVAILABLE. */
const OFFSET_NOT_AVAILABLE_VERSION_MIN = 5

export function offsetHandlers(services: OffsetServices): readonly KafkaHandler[] {
  const { fetch } = services
  return [
    kafkaHandler(ListOffsets, [1, 11], (context, request) => listOffsets(fetch, context, request)),
    kafkaHandler(OffsetForLeaderEpoch, [2, 4], (context, request) => epochEnds(fetch, context, request)),
    kafkaHandler(DeleteRecords, [0, 2], (context, request) => deleteRecords(services, context, request)),
  ]
}

async function listOffsets(
  fetch: FetchApi,
  context: KafkaContext,
  request: ListOffsetsRequest,
): Promise<Draft<ListOffsetsResponse>> {
  const isolation = isolationOf(request)
  const { apiVersion } = context
  const topics = await mapDistinct(context, request.topics, async ({ name, partitions }) => {
    const queries: RecordOffsetQuery[] = []
    const rejected = []
    for (const [partition, requested] of byPartition(partitions)) {
      const position = requested === null ? null : positionOf(requested.timestamp, apiVersion)
      if (requested === null) rejected.push({ partitionIndex: partition, errorCode: KAFKA_ERRORS.INVALID_REQUEST })
      else if (position === null)
        rejected.push({ partitionIndex: partition, errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION })
      else {
        const leaderEpoch = requested.currentLeaderEpoch
        queries.push({ topic: name, partition, topicId: ANY_TOPIC_ID, leaderEpoch, position, isolation })
      }
    }
    const offsets = await fetch.recordOffsets(context, queries)
    const found = queries.map(({ partition }, index) => offsetResponse(partition, offsets[index]!, apiVersion))
    return { name, partitions: [...found, ...rejected] }
  })
  return { topics }
}

/**
 * Maps each partition to its query. A repeated partition maps to null, because a client could not tell its results
 * apart.
 */
function byPartition<Query extends { readonly partitionIndex: number }>(
  queries: readonly Query[],
): Map<number, Query | null> {
  const distinct = new Map<number, Query | null>()
  for (const query of queries) distinct.set(query.partitionIndex, distinct.has(query.partitionIndex) ? null : query)
  return distinct
}

/** Returns null for a position that this request version does not support. */
function positionOf(timestamp: number, apiVersion: number): Position | null {
  if (timestamp >= 0) return timestamp
  const known = SPECIAL_TIMESTAMPS.get(timestamp)
  return known !== undefined && apiVersion >= known[1] ? known[0] : null
}

function offsetResponse(
  partitionIndex: number,
  result: RecordOffset | StratalogError,
  apiVersion: number,
): Draft<ListOffsetsResponse['topics'][number]['partitions'][number]> {
  if (!isStratalogError(result)) {
    const { offset, timestampMs: timestamp, leaderEpoch } = result
    return { partitionIndex, offset, timestamp, ...(apiVersion >= 4 ? { leaderEpoch } : {}) }
  }
  const isCodeUnknownToClient = result.code === 'OFFSET_NOT_AVAILABLE' && apiVersion < OFFSET_NOT_AVAILABLE_VERSION_MIN
  return {
    partitionIndex,
    errorCode: isCodeUnknownToClient ? KAFKA_ERRORS.LEADER_NOT_AVAILABLE : kafkaErrorCode(result),
  }
}

async function epochEnds(
  fetch: FetchApi,
  context: KafkaContext,
  request: OffsetForLeaderEpochRequest,
): Promise<Draft<OffsetForLeaderEpochResponse>> {
  const topics = []
  for (const { topic, partitions } of request.topics) {
    const ends = await fetch.epochEnds(
      context,
      partitions.map(({ partition, currentLeaderEpoch, leaderEpoch }) => ({
        topic,
        partition,
        topicId: ANY_TOPIC_ID,
        leaderEpoch: currentLeaderEpoch,
        epoch: leaderEpoch,
      })),
    )
    topics.push({
      topic,
      partitions: partitions.map(({ partition }, index) => {
        const end = ends[index]!
        if (isStratalogError(end)) return { partition, errorCode: kafkaErrorCode(end) }
        return end === null ? { partition } : { partition, leaderEpoch: end.epoch, endOffset: end.endOffset }
      }),
    })
  }
  return { topics }
}

async function deleteRecords(
  { fetch, cluster }: OffsetServices,
  context: KafkaContext,
  request: DeleteRecordsRequest,
): Promise<Draft<DeleteRecordsResponse>> {
  const topics = await mapDistinct(context, request.topics, async ({ name: topic, partitions }) => {
    const results = await mapItemResults(
      partitions,
      async ({ partitionIndex, offset }) => {
        const topicPartition = { topic, partition: partitionIndex, topicId: ANY_TOPIC_ID }
        await assertNotLedElsewhere(fetch, context, topicPartition)
        // -1 means the end of the log, and lower offsets are invalid. As in Kafka, a compacted topic keeps the latest
        // values of its keys. Partition errors take precedence.
        if (offset < -1 || cluster.isCompactedOnly(topic)) {
          await cluster.deleteRecords(context, { ...topicPartition, beforeOffset: 0, validateOnly: true })
          const errorCode = offset < -1 ? KAFKA_ERRORS.OFFSET_OUT_OF_RANGE : KAFKA_ERRORS.POLICY_VIOLATION
          return { partitionIndex, lowWatermark: -1, errorCode }
        }
        const deletion = { ...topicPartition, beforeOffset: offset }
        const { logStartOffset } = await cluster.deleteRecords(context, { ...deletion, validateOnly: false })
        return { partitionIndex, lowWatermark: logStartOffset }
      },
      ({ partitionIndex }, error) => ({ partitionIndex, lowWatermark: -1, errorCode: kafkaErrorCode(error) }),
    )
    return { name: topic, partitions: results }
  })
  return { topics }
}

/**
 * Throws NOT_LEADER_OR_FOLLOWER if another broker leads the partition. The request is not forwarded, because Kafka
 * clients find the leader themselves.
 */
async function assertNotLedElsewhere(
  fetch: FetchApi,
  context: KafkaContext,
  topicPartition: NamedPartition,
): Promise<void> {
  const query: RecordOffsetQuery = {
    ...topicPartition,
    leaderEpoch: -1,
    position: 'earliest',
    isolation: 'uncommitted',
  }
  const [start] = await fetch.recordOffsets(context, [query])
  if (isStratalogError(start, 'NOT_LEADER_OR_FOLLOWER')) throw start
}
