/**
 * DescribeShareGroupOffsets, AlterShareGroupOffsets, DeleteShareGroupOffsets: admin requests for the progress of a
 * share group.
 */
import {
  AlterShareGroupOffsets,
  DeleteShareGroupOffsets,
  DescribeShareGroupOffsets,
  KAFKA_ERRORS,
  NO_UUID,
} from '@stratalog/kafka'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { OffsetChange, ShareApi } from '../../../service/share-groups/share-api.ts'
import { coordinatorErrorCode, errorMessageOf } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { NO_ERROR } from '../item-results.ts'

/** From this version on the response includes the lag. */
const LAG_VERSION = 1
/** The progress of an unknown partition. `openCount` is the number of unfinished records, which is reported as lag. */
const NO_PROGRESS = { startOffset: -1, openCount: -1 }
/** Errors that apply to the whole group instead of one topic. */
const GROUP_ERRORS: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.NOT_COORDINATOR,
  KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE,
  KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS,
  KAFKA_ERRORS.GROUP_ID_NOT_FOUND,
  KAFKA_ERRORS.NON_EMPTY_GROUP,
])

export function shareOffsetHandlers(shares: ShareApi): readonly KafkaHandler[] {
  return [describeHandler(shares), alterHandler(shares), deleteHandler(shares)]
}

interface RequestedGroup {
  readonly groupId: string
  readonly topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[] | null
}

function describeHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(DescribeShareGroupOffsets, [0, 1], async (context, { groups }) => ({
    groups: await Promise.all(groups.map((group) => describeGroup(shares, context, group))),
  }))
}

async function describeGroup(shares: ShareApi, context: KafkaContext, { groupId, topics }: RequestedGroup) {
  try {
    const progressByTopic = await shares.offsets(context, groupId, topics?.map(({ topicName }) => topicName) ?? null)
    const reportedTopics = topics ?? [...progressByTopic].map(([topicName]) => ({ topicName, partitions: null }))
    return {
      groupId,
      topics: reportedTopics.map(({ topicName, partitions }) => {
        const topic = progressByTopic.get(topicName) ?? { topicId: NO_UUID, partitions: [] }
        if (isStratalogError(topic)) {
          const error = { errorCode: coordinatorErrorCode(topic), errorMessage: errorMessageOf(topic) }
          const failed = (partitions ?? []).map((partitionIndex) => ({ partitionIndex, startOffset: -1, ...error }))
          return { topicName, partitions: failed }
        }
        const requested = partitions ?? [...topic.partitions.keys()]
        return {
          topicName,
          topicId: topic.topicId,
          partitions: requested.map((partitionIndex) => {
            const progress = topic.partitions[partitionIndex] ?? NO_PROGRESS
            const lag = context.apiVersion >= LAG_VERSION ? { lag: progress.openCount } : {}
            return { partitionIndex, startOffset: progress.startOffset, ...lag }
          }),
        }
      }),
    }
  } catch (error) {
    return { groupId, errorCode: coordinatorErrorCode(error), errorMessage: errorMessageOf(error) }
  }
}

function alterHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(AlterShareGroupOffsets, [0, 0], async (context, { groupId, topics }) => {
    const nonEmptyTopics = topics.filter(({ partitions }) => partitions.length > 0)
    const wanted = nonEmptyTopics.map(({ topicName, partitions }) => ({
      name: topicName,
      starts: new Map(partitions.map(({ partitionIndex, startOffset }) => [partitionIndex, startOffset])),
    }))
    return await buildResponse(shares.alterOffsets(context, groupId, wanted), (change, index) => ({
      topicName: nonEmptyTopics[index]!.topicName,
      ...topicIdFieldOf(change),
      partitions: nonEmptyTopics[index]!.partitions.map(({ partitionIndex }) => {
        const isUnknown = !isStratalogError(change) && (partitionIndex < 0 || partitionIndex >= change.partitionCount)
        return { partitionIndex, ...errorOf(isUnknown ? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION') : change) }
      }),
    }))
  })
}

function deleteHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(DeleteShareGroupOffsets, [0, 0], async (context, { groupId, topics }) => {
    const wanted = topics.map(({ topicName }) => ({ name: topicName }))
    return await buildResponse(shares.deleteOffsets(context, groupId, wanted), (change, index) => {
      return { topicName: topics[index]!.topicName, ...topicIdFieldOf(change), ...errorOf(change) }
    })
  })
}

interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Builds the response to an offset change: either one error for the whole group, or a result for each topic. */
async function buildResponse<Result>(
  pendingChanges: Promise<readonly OffsetChange[]>,
  resultOf: (change: OffsetChange, index: number) => Result,
): Promise<ErrorFields | { readonly responses: readonly Result[] }> {
  try {
    const changes = await pendingChanges
    const groupError = changes.map(errorOf).find(({ errorCode }) => GROUP_ERRORS.has(errorCode))
    return groupError ?? { responses: changes.map(resultOf) }
  } catch (error) {
    return { errorCode: coordinatorErrorCode(error), errorMessage: errorMessageOf(error) }
  }
}

function errorOf(change: OffsetChange): ErrorFields {
  return isStratalogError(change)
    ? { errorCode: coordinatorErrorCode(change), errorMessage: errorMessageOf(change) }
    : NO_ERROR
}

function topicIdFieldOf(change: OffsetChange): { readonly topicId?: string } {
  return isStratalogError(change) ? {} : { topicId: change.topicId }
}
