/** Fetch: returns whole batches as stored in the logs, without concatenating their buffers. */
import { type Draft, Fetch, type FetchRequest, type FetchResponse, KAFKA_ERRORS } from '@stratalog/kafka'
import type { StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { PartitionBatches } from '../../../service/fetch/partition-fetch.ts'
import type {
  FetchedPartition,
  RequestedPartition,
  SessionRequest,
} from '../../../service/fetch-sessions/session-fetcher.ts'
import { revocationOf } from '../../../service/request-context.ts'
import { kafkaErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { hasValidIsolation, isolationOf } from '../isolation.ts'
import { LeaderHints } from '../named-topic.ts'
import { wantedPartitions } from '../wanted-partitions.ts'

export type FetchServices = Pick<ClientServices, 'fetchSessions' | 'addresses' | 'errors' | 'locator'>

type PartitionResponse = Draft<FetchResponse['responses'][number]['partitions'][number]>

/** First version with the current leader fields. */
const LEADERS_SINCE = 12
/** First version with the leaders' endpoints. */
const ENDPOINTS_SINCE = 16
/**
 * The Fetch version that librdkafka 2.0 uses. That client keeps fetching from a follower after NOT_LEADER_OR_FOLLOWER,
 * unless the response also names another replica.
 */
const LIBRDKAFKA_2_0_FETCH_VERSION = 11

/** The partition errors that consumers handle. Any other error is fatal to them. */
const ERRORS_KNOWN_TO_CONSUMERS: ReadonlySet<number> = new Set([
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
  return [kafkaHandler(Fetch, [4, 18], (context, request) => fetch(services, context, request), { mayWait: true })]
}

/** Not `async`, so that the decoded request, which can list a partition many times, is not kept during the wait. */
function fetch(
  services: FetchServices,
  context: KafkaContext,
  request: FetchRequest,
): Draft<FetchResponse> | Promise<Draft<FetchResponse>> {
  if (!hasValidIsolation(request)) return failedRequest(request, KAFKA_ERRORS.UNKNOWN_SERVER_ERROR)
  const { sessionId, sessionEpoch, maxWaitMs, minBytes, maxBytes, replicaId, replicaState, rackId } = request
  const { usesTopicIds, wanted, forgotten } = wantedPartitions(request, context.apiVersion)
  const isFollower = replicaId >= 0 || replicaState.replicaId >= 0
  const sessionRequest: SessionRequest = {
    sessionId,
    sessionEpoch,
    usesTopicIds,
    wanted,
    forgotten,
    isolation: isolationOf(request),
    maxWaitMs,
    minBytes,
    // Even with a limit of 0, the response must include the first batch.
    maxBytes: Math.max(1, maxBytes),
    isFollower,
    rack: isFollower ? '' : rackId,
  }
  return fetchFromSession(services, context, sessionRequest, rackId)
}

async function fetchFromSession(
  { fetchSessions, addresses, errors, locator }: FetchServices,
  context: KafkaContext,
  request: SessionRequest,
  rackId: string,
): Promise<Draft<FetchResponse>> {
  const { usesTopicIds, isolation } = request
  const fetched = await fetchSessions.fetch(context, request)
  if (typeof fetched === 'string') return { errorCode: KAFKA_ERRORS[fetched] }
  context.onSent(fetched.release)
  const leaders = new LeaderHints(addresses, context)
  // If the client's authentication has expired, return neither records nor an error, because the client may
  // re-authenticate on this connection.
  const hasAuthenticationExpired = revocationOf(context) !== null
  const ignoresFollowerErrors = context.apiVersion === LIBRDKAFKA_2_0_FETCH_VERSION && rackId !== ''
  const responseOf = ({ requested, batches }: FetchedPartition): PartitionResponse => {
    if (batches.error !== null) {
      const errorResponse = errorResponseOf(requested, batches.error, context, leaders)
      const needsRedirect = ignoresFollowerErrors && errorResponse.errorCode === KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER
      if (!needsRedirect) return errorResponse
      return {
        ...errorResponse,
        preferredReadReplica: errors.fallbackReplicaOf(requested.topicKey, requested.partition) ?? -1,
      }
    }
    if (typeof batches.readReplica === 'number')
      locator.standbyReaders.onRedirect(context.clientId, batches.readReplica)
    const returnedBatches = hasAuthenticationExpired ? { ...batches, chunks: [], aborted: [] } : batches
    return partitionResponseOf(requested.partition, returnedBatches, isolation === 'committed')
  }
  const responses = groupByTopic(fetched.partitions).map((partitions) => {
    const { topicKey } = partitions[0]!.requested
    return { ...(usesTopicIds ? { topicId: topicKey } : { topic: topicKey }), partitions: partitions.map(responseOf) }
  })
  const nodeEndpoints = context.apiVersion >= ENDPOINTS_SINCE ? leaders.nodeEndpoints : []
  return { sessionId: fetched.sessionId, responses, nodeEndpoints }
}

/** Builds an error response. Each partition repeats the code, because versions below 7 have no top-level error code. */
function failedRequest({ topics }: FetchRequest, errorCode: number): Draft<FetchResponse> {
  const responses = topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, errorCode, highWatermark: -1 })),
  }))
  return { errorCode, responses }
}

/** Groups consecutive partitions of the same topic. */
function groupByTopic(partitions: readonly FetchedPartition[]): FetchedPartition[][] {
  const groups: FetchedPartition[][] = []
  for (const partition of partitions) {
    const last = groups.at(-1)
    if (last?.[0]?.requested.topicKey === partition.requested.topicKey) last.push(partition)
    else groups.push([partition])
  }
  return groups
}

function partitionResponseOf(
  partitionIndex: number,
  { range, chunks, aborted, divergence, readReplica }: PartitionBatches,
  isReadCommitted: boolean,
): PartitionResponse {
  const { start, end, stableEnd } = range!
  return {
    partitionIndex,
    highWatermark: end,
    lastStableOffset: stableEnd,
    logStartOffset: start,
    // Some clients expose aborted records if this list is unordered, or crash if it is missing.
    abortedTransactions: isReadCommitted
      ? aborted.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))
      : null,
    preferredReadReplica: readReplica ?? -1,
    records: chunks,
    ...(divergence === null ? {} : { divergingEpoch: divergence }),
  }
}

function errorResponseOf(
  { topic, partition }: RequestedPartition,
  error: StratalogError,
  { apiVersion }: KafkaContext,
  leaders: LeaderHints,
): PartitionResponse {
  const isRecreated = error.code === 'UNKNOWN_TOPIC_ID' && topic.name !== null
  return {
    partitionIndex: partition,
    errorCode: isRecreated ? KAFKA_ERRORS.INCONSISTENT_TOPIC_ID : errorCodeOf(error),
    highWatermark: -1,
    abortedTransactions: null,
    ...(apiVersion >= LEADERS_SINCE ? leaders.fieldsOf(error) : {}),
  }
}

function errorCodeOf(error: StratalogError): number {
  const code = kafkaErrorCode(error)
  if (ERRORS_KNOWN_TO_CONSUMERS.has(code)) return code
  return error.retriable ? KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER : KAFKA_ERRORS.UNKNOWN_SERVER_ERROR
}
