/**
 * Fetch: whole batches as they lie in the logs, in pieces that are never joined.
 *
 * There are no sessions: every answer has session 0, so that clients name all partitions each time.
 */
import { type Draft, Fetch, type FetchRequest, type FetchResponse, KAFKA_ERRORS } from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { BatchQuery, PartitionBatches } from '../../../service/partition-fetch.ts'
import { revocationOf } from '../../../service/request-context.ts'
import { kafkaErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { isolationOf } from '../isolation.ts'
import { ANY_TOPIC_ID, NamedLeaders, topicNamed } from '../named-topic.ts'

export type FetchServices = Pick<ClientServices, 'fetch' | 'topicNames' | 'addresses'>

type PartitionAnswer = Draft<FetchResponse['responses'][number]['partitions'][number]>
type AskedPartition = FetchRequest['topics'][number]['partitions'][number]

/** In versions below, these fields do not exist. */
const LEADERS_SINCE = 12
const ENDPOINTS_SINCE = 16

/** Consumers stop at any other. */
const KNOWN_TO_CONSUMERS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.OFFSET_OUT_OF_RANGE,
  KAFKA_ERRORS.CORRUPT_MESSAGE,
  KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
  KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERRORS.REPLICA_NOT_AVAILABLE,
  KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED,
  KAFKA_ERRORS.KAFKA_STORAGE_ERROR,
  KAFKA_ERRORS.FENCED_LEADER_EPOCH,
  KAFKA_ERRORS.UNKNOWN_LEADER_EPOCH,
  KAFKA_ERRORS.OFFSET_NOT_AVAILABLE,
  KAFKA_ERRORS.UNKNOWN_TOPIC_ID,
  KAFKA_ERRORS.INCONSISTENT_TOPIC_ID,
])

export function fetchHandlers(services: FetchServices): readonly KafkaHandler[] {
  return [kafkaHandler(Fetch, [4, 18], (context, request) => fetch(services, context, request), { waits: true })]
}

async function fetch(
  { fetch: api, topicNames, addresses }: FetchServices,
  context: KafkaContext,
  request: FetchRequest,
): Promise<Draft<FetchResponse>> {
  // 0 and -1 begin a session or do without one; anything else continues one that this broker never gave out.
  if (request.sessionEpoch > 0) return { errorCode: KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND }
  const isolation = isolationOf(request)
  const unknown = new Map<string, StratalogError>()
  const queries = request.topics.flatMap((asked) => {
    const topic = topicNamed(topicNames, context, 'read', { name: asked.topic, topicId: asked.topicId })
    if (!isStratalogError(topic)) return asked.partitions.map((partition) => queryOf(topic, partition, isolation))
    unknown.set(asked.topicId, topic)
    return []
  })
  const { maxWaitMs, minBytes, maxBytes, replicaId, replicaState } = request
  const limits = { maxWaitMs: unknown.size > 0 ? 0 : maxWaitMs, minBytes, maxBytes }
  const isFollower = replicaId >= 0 || replicaState.replicaId >= 0
  const { partitions, release } = await api.fetchBatches(context, { queries, ...limits, isFollower })
  context.onSent(release)
  const leaders = new NamedLeaders(addresses, context)
  // After an expiry the client may re-authenticate on this connection, so it gets no error, but no records either.
  const hasSessionEnded = revocationOf(context) !== null
  let place = 0
  const responses = request.topics.map(({ topic, topicId, partitions: asked }) => ({
    topic,
    topicId,
    partitions: asked.map(({ partition }) => {
      const error = unknown.get(topicId)
      if (error !== undefined) return refusalOf(partition, error, context, leaders)
      const found = partitions[place++]!
      if (found.error !== null) return refusalOf(partition, found.error, context, leaders)
      return batchesOf(
        partition,
        hasSessionEnded ? { ...found, chunks: [], aborted: [] } : found,
        isolation === 'committed',
      )
    }),
  }))
  return { responses, nodeEndpoints: context.apiVersion >= ENDPOINTS_SINCE ? leaders.nodeEndpoints : [] }
}

function queryOf(topic: string, asked: AskedPartition, isolation: BatchQuery['isolation']): BatchQuery {
  return {
    topic,
    topicId: ANY_TOPIC_ID,
    partition: asked.partition,
    offset: asked.fetchOffset,
    leaderEpoch: asked.currentLeaderEpoch,
    lastEpoch: asked.lastFetchedEpoch,
    maxBytes: asked.partitionMaxBytes,
    isolation,
  }
}

function batchesOf(
  partitionIndex: number,
  { range, chunks, aborted, divergence }: PartitionBatches,
  isReadCommitted: boolean,
): PartitionAnswer {
  const { start, end, stableEnd } = range!
  return {
    partitionIndex,
    highWatermark: end,
    lastStableOffset: stableEnd,
    logStartOffset: start,
    // Some clients show records of a transaction that is out of order, or crash without a list.
    abortedTransactions: isReadCommitted
      ? aborted.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))
      : null,
    records: chunks,
    ...(divergence === null ? {} : { divergingEpoch: divergence }),
  }
}

function refusalOf(
  partitionIndex: number,
  error: StratalogError,
  { apiVersion }: KafkaContext,
  leaders: NamedLeaders,
): PartitionAnswer {
  return {
    partitionIndex,
    errorCode: errorCodeOf(error),
    highWatermark: -1,
    abortedTransactions: null,
    ...(apiVersion >= LEADERS_SINCE ? leaders.fieldsOf(error) : {}),
  }
}

function errorCodeOf(error: StratalogError): number {
  if (error.code === 'LEADER_NOT_AVAILABLE') return KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER
  const code = kafkaErrorCode(error)
  return KNOWN_TO_CONSUMERS.has(code) ? code : KAFKA_ERRORS.UNKNOWN_SERVER_ERROR
}
