/** OffsetCommit, OffsetFetch, OffsetDelete: committed offsets, which clients of all protocols share. */

import type { OffsetFetchRequest } from '@stratalog/kafka'
import {
  type Draft,
  KAFKA_ERRORS,
  NO_UUID,
  OffsetCommit,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
  OffsetDelete,
  OffsetFetch,
  type OffsetFetchResponse,
} from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import { withoutExcessRepetitions } from '../../../runtime/repeated-entries.ts'
import type {
  ClassicGroupApi,
  ClassicIdentity,
  NamedOffset,
  OffsetResult,
} from '../../../service/groups/classic-group-api.ts'
import type { GroupApi } from '../../../service/groups/group-api.ts'
import { coordinatorErrorCode } from '../error-codes.ts'
import { coordinatorHandler, type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { mapDistinct } from '../item-results.ts'
import { instanceIdOf } from './group-members.ts'

/** From this version on a request can query several groups, each with its own result. */
const MULTIPLE_GROUPS_SINCE = 8
/** From this version on a commit to an unknown group fails with GROUP_ID_NOT_FOUND. */
const GROUP_ID_NOT_FOUND_SINCE = 9
const COORDINATOR_LOOKUP_ERRORS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.NOT_COORDINATOR,
  KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE,
])

export function groupOffsetHandlers(groups: GroupApi): readonly KafkaHandler[] {
  return [commitHandler(groups.classic), fetchHandler(groups.classic), deleteHandler(groups)]
}

function commitHandler(groups: ClassicGroupApi): KafkaHandler {
  return kafkaHandler(OffsetCommit, [2, 10], (context, request) =>
    commitOffsets(
      request,
      (identity, offsets) => groups.commitOffsets(context, request.groupId, identity, offsets),
      coordinatorErrorCode,
      context.apiVersion >= GROUP_ID_NOT_FOUND_SINCE,
    ),
  )
}

/** The fields that OffsetCommit and TxnOffsetCommit share. */
type CommitRequest = Pick<OffsetCommitRequest, 'memberId' | 'groupInstanceId' | 'generationIdOrMemberEpoch' | 'topics'>

/**
 * Handles OffsetCommit and TxnOffsetCommit.
 * @param commit returns one result per offset, in the same order.
 * @param expectsGroupIdNotFound whether the client understands GROUP_ID_NOT_FOUND. If not, it gets ILLEGAL_GENERATION.
 * @returns the response to either request.
 */
export async function commitOffsets(
  request: CommitRequest,
  commit: (identity: ClassicIdentity | null, offsets: readonly NamedOffset[]) => Promise<readonly OffsetResult[]>,
  errorCodeOf: (error: unknown) => number,
  expectsGroupIdNotFound = false,
): Promise<Draft<OffsetCommitResponse>> {
  const codeOf = (error: unknown): number =>
    isStratalogError(error, 'GROUP_ID_NOT_FOUND') && !expectsGroupIdNotFound
      ? KAFKA_ERRORS.ILLEGAL_GENERATION
      : errorCodeOf(error)
  const offsets = request.topics.flatMap(({ name, topicId, partitions }) =>
    partitions.map((each): NamedOffset => {
      return {
        ...topicOf(name, topicId),
        partition: each.partitionIndex,
        offset: each.committedOffset,
        leaderEpoch: each.committedLeaderEpoch,
        metadata: each.committedMetadata ?? '',
      }
    }),
  )
  const codes = await commit(committerOf(request), offsets).then(
    (results) => results.map(({ error }) => (error === null ? 0 : codeOf(error))),
    (error: unknown) => offsets.map(() => codeOf(error)),
  )
  const codeIterator = codes.values()
  return {
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: codeIterator.next().value ?? 0,
      })),
    })),
  }
}

/** Returns null for a non-member, such as a consumer with manual assignment or an admin tool. */
function committerOf(request: CommitRequest): ClassicIdentity | null {
  const { memberId, generationIdOrMemberEpoch } = request
  const instanceId = instanceIdOf(request)
  if (generationIdOrMemberEpoch < 0 && memberId === '' && instanceId === null) return null
  return { memberId, instanceId, generation: generationIdOrMemberEpoch }
}

type RequestedGroup = OffsetFetchRequest['groups'][number]
type RequestedTopic = NonNullable<RequestedGroup['topics']>[number]

type FetchedGroup = Draft<OffsetFetchResponse['groups'][number]>

function fetchHandler(groups: ClassicGroupApi): KafkaHandler {
  return kafkaHandler(OffsetFetch, [1, 10], async (context, request) => {
    const { requireStable } = request
    if (context.apiVersion >= MULTIPLE_GROUPS_SINCE) {
      const fetch = (group: RequestedGroup) => fetchGroup(groups, context, group, requireStable)
      return { groups: await mapDistinct(context, request.groups, fetch) }
    }
    const topics = request.topics?.map((topic) => ({ ...topic, topicId: NO_UUID })) ?? null
    const requested = { groupId: request.groupId, memberId: null, memberEpoch: -1, topics }
    const { topics: fetched = [], errorCode = 0 } = await fetchGroup(groups, context, requested, requireStable)
    return { topics: fetched.map(({ name = '', partitions = [] }) => ({ name, partitions })), errorCode }
  })
}

async function fetchGroup(
  groups: ClassicGroupApi,
  context: KafkaContext,
  { groupId, memberId, memberEpoch, topics }: RequestedGroup,
  requireStable: boolean,
): Promise<FetchedGroup> {
  const member = memberId === null && memberEpoch < 0 ? null : { memberId: memberId ?? '', memberEpoch }
  try {
    const partitions = topics?.map(({ name, topicId, partitionIndexes }) => {
      return { ...topicOf(name, topicId), partitions: [...partitionIndexes] }
    })
    const results = await groups.fetchOffsets(context, groupId, member, partitions ?? null, requireStable)
    return { groupId, topics: topicsOf(results, topics) }
  } catch (error) {
    const errorCode = coordinatorErrorCode(error)
    const partitionCode = partitionErrorCode(errorCode, context.apiVersion, requireStable)
    const failed = partitionCode === null ? [] : (topics ?? [])
    return { groupId, errorCode, topics: failed.map((topic) => failedTopic(topic, partitionCode!)) }
  }
}

/**
 * Groups the results by topic.
 * @param requested the requested topics; null for all.
 */
function topicsOf(
  results: readonly OffsetResult[],
  requested: readonly RequestedTopic[] | null,
): NonNullable<FetchedGroup['topics']> {
  const byTopic = new Map<string, { name: string; topicId: string; results: Map<number, OffsetResult> }>()
  for (const result of results) {
    const topicId = Buffer.from(result.topicId).toString('hex')
    // Skip offsets of a deleted topic, which cannot be read.
    if (requested === null && result.topic === '') continue
    const topic = byTopic.getOrInsertComputed(topicId, () => ({ name: result.topic, topicId, results: new Map() }))
    topic.results.set(result.partition, result)
  }
  if (requested === null) {
    return [...byTopic.values()].map((topic) => ({
      name: topic.name,
      topicId: topic.topicId,
      partitions: [...topic.results.values()].map((result) => fetchedPartition(result.partition, result)),
    }))
  }
  const byName = new Map([...byTopic.values()].map((topic) => [topic.name, topic]))
  return requested.map(({ name, topicId, partitionIndexes }) => {
    const topic = topicId === NO_UUID ? byName.get(name) : byTopic.get(topicId)
    const partitions = withoutExcessRepetitions(partitionIndexes).map(({ entry }) =>
      fetchedPartition(entry, topic?.results.get(entry)),
    )
    return { name, topicId, partitions }
  })
}

/**
 * The errors that OffsetFetch reports per partition. A missing topic is an error only if it was requested by id;
 * otherwise its partitions are reported without an offset.
 */
const FETCH_ERRORS = ['UNKNOWN_TOPIC_ID', 'TOPIC_AUTHORIZATION_FAILED', 'UNSTABLE_OFFSET_COMMIT'] as const

function fetchedPartition(partitionIndex: number, result: OffsetResult | undefined) {
  const error = FETCH_ERRORS.find((name) => isStratalogError(result?.error, name))
  return {
    partitionIndex,
    committedOffset: result?.offset ?? -1,
    committedLeaderEpoch: result?.leaderEpoch ?? -1,
    metadata: result?.metadata ?? '',
    errorCode: error === undefined ? 0 : KAFKA_ERRORS[error],
  }
}

/**
 * Returns the error to repeat on each partition of a failed group; null omits the partitions. Version 1 always repeats
 * the error, because its response has no top-level error field.
 *
 * For a coordinator error, the partitions get UNSTABLE_OFFSET_COMMIT as a workaround for librdkafka. That client looks
 * up the new coordinator, but retries the request only if an offset was unstable. Without the retry, it would never
 * read the partitions. A client that has not requested stable offsets does not expect that error.
 */
function partitionErrorCode(errorCode: number, apiVersion: number, requireStable: boolean): number | null {
  if (apiVersion === 1) return errorCode
  const triggersRetry = requireStable && COORDINATOR_LOOKUP_ERRORS.has(errorCode)
  return triggersRetry ? KAFKA_ERRORS.UNSTABLE_OFFSET_COMMIT : null
}

function failedTopic({ name, topicId, partitionIndexes }: RequestedTopic, errorCode: number) {
  const partitions = partitionIndexes.map((partitionIndex) => ({ partitionIndex, committedOffset: -1, errorCode }))
  return { name, topicId, partitions }
}

function deleteHandler(groups: GroupApi): KafkaHandler {
  return coordinatorHandler(OffsetDelete, [0, 0], async (context, { groupId, topics }) => {
    const requestedTopics = topics.map(({ name, partitions }) => {
      return { ...topicOf(name, NO_UUID), partitions: partitions.map(({ partitionIndex }) => partitionIndex) }
    })
    const results = await groups.deleteOffsets(context, groupId, requestedTopics, true)
    const errorsByPartition = new Map(results.map(({ topic, partition, error }) => [`${topic}/${partition}`, error]))
    return {
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => {
          const error = errorsByPartition.get(`${name}/${partitionIndex}`) ?? null
          return { partitionIndex, errorCode: error === null ? 0 : coordinatorErrorCode(error) }
        }),
      })),
    }
  })
}

function topicOf(topic: string, topicId: string): Pick<NamedOffset, 'topic' | 'topicId'> {
  return { topic, topicId: topicId === NO_UUID ? new Uint8Array() : Buffer.from(topicId, 'hex') }
}
