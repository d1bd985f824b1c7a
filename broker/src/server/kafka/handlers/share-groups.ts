/**
 * Share groups (KIP-932): ShareGroupHeartbeat and ShareGroupDescribe for their membership, and
 * DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets for their progress.
 */

import type { DescribeShareGroupOffsetsRequest } from '@stratalog/kafka'
import {
  AlterShareGroupOffsets,
  DeleteShareGroupOffsets,
  DescribeShareGroupOffsets,
  KAFKA_ERRORS,
  NO_UUID,
  ShareGroupDescribe,
  ShareGroupHeartbeat,
} from '@stratalog/kafka'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import { hostOf } from '../../../service/offsets-topic/kafka-records.ts'
import type { OffsetChange, ShareApi, ShareMember } from '../../../service/share-groups/share-api.ts'
import { authorizedOperations } from '../authorized-operations.ts'
import { coordinatorHandler, type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { coordinatorErrorFields, mapGroupResults, NO_ERROR } from '../item-results.ts'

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

type RequestedGroup = DescribeShareGroupOffsetsRequest['groups'][number]

interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string | null
}

const LEAVE_EPOCH = -1
/** The name of Kafka's only share assignor. As in Stratalog, several members can share a partition. */
const ASSIGNOR = 'simple'

export function shareGroupHandlers(services: ClientServices): readonly KafkaHandler[] {
  const { shares } = services
  return [
    heartbeatHandler(shares),
    describeHandler(services),
    describeOffsetsHandler(shares),
    alterOffsetsHandler(shares),
    deleteOffsetsHandler(shares),
  ]
}

function heartbeatHandler(shares: ShareApi): KafkaHandler {
  return coordinatorHandler(ShareGroupHeartbeat, [1, 1], async (context, request) => {
    const { groupId, memberId, memberEpoch, rackId: rack, subscribedTopicNames: topics } = request
    const heartbeat = { groupId, memberId, memberEpoch, rack, topics }
    const { member, heartbeatIntervalMs, sessionTimeoutMs } = await shares.heartbeat(context, heartbeat)
    if (member === null) return { memberId, memberEpoch: LEAVE_EPOCH, heartbeatIntervalMs }
    context.setSessionTimeout(sessionTimeoutMs)
    const { epoch, assigned } = member
    const topicPartitions = assigned.map(({ topicId, partitionCount }) => {
      return { topicId, partitions: partitionsOf(partitionCount) }
    })
    // Omit the assignment if the member has the current epoch, unless it resends its subscription after an error.
    const assignment = epoch === memberEpoch && topics === null ? null : { topicPartitions }
    return { memberId, memberEpoch: epoch, heartbeatIntervalMs, assignment }
  })
}

function describeHandler({ shares, access }: ClientServices): KafkaHandler {
  return kafkaHandler(ShareGroupDescribe, [1, 1], async (context, { groupIds, includeAuthorizedOperations }) => {
    const describe = async (groupId: string) => {
      const { epoch, members } = await shares.describe(context, groupId)
      return {
        groupId,
        groupState: members.length > 0 ? 'Stable' : 'Empty',
        assignorName: ASSIGNOR,
        groupEpoch: epoch,
        assignmentEpoch: epoch,
        members: members.map(describedMember),
        ...(includeAuthorizedOperations
          ? { authorizedOperations: authorizedOperations(access, context, 'group', groupId) }
          : {}),
      }
    }
    return { groups: await mapGroupResults(context, groupIds, describe) }
  })
}

function describedMember({ memberId, rack, epoch, clientId, address, topics, assigned }: ShareMember) {
  return {
    memberId,
    rackId: rack,
    memberEpoch: epoch,
    clientId,
    clientHost: hostOf(address),
    subscribedTopicNames: topics,
    assignment: {
      topicPartitions: assigned.map(({ name, topicId, partitionCount }) => {
        return { topicId, topicName: name, partitions: partitionsOf(partitionCount) }
      }),
    },
  }
}

function partitionsOf(count: number): number[] {
  return Array.from({ length: count }, (_, partition) => partition)
}

function describeOffsetsHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(DescribeShareGroupOffsets, [0, 1], async (context, { groups }) => {
    return { groups: await mapGroupResults(context, groups, (group) => describeOffsets(shares, context, group)) }
  })
}

async function describeOffsets(shares: ShareApi, context: KafkaContext, { groupId, topics }: RequestedGroup) {
  const progressByTopic = await shares.offsets(context, groupId, topics?.map(({ topicName }) => topicName) ?? null)
  const reportedTopics = topics ?? [...progressByTopic].map(([topicName]) => ({ topicName, partitions: null }))
  return {
    groupId,
    topics: reportedTopics.map(({ topicName, partitions }) => {
      const topic = progressByTopic.get(topicName) ?? { topicId: NO_UUID, partitions: [] }
      if (isStratalogError(topic)) {
        const error = coordinatorErrorFields(topic)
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
}

function alterOffsetsHandler(shares: ShareApi): KafkaHandler {
  return coordinatorHandler(AlterShareGroupOffsets, [0, 0], async (context, { groupId, topics }) => {
    const nonEmptyTopics = topics.filter(({ partitions }) => partitions.length > 0)
    const wanted = nonEmptyTopics.map(({ topicName, partitions }) => ({
      name: topicName,
      starts: new Map(partitions.map(({ partitionIndex, startOffset }) => [partitionIndex, startOffset])),
    }))
    return buildResponse(await shares.alterOffsets(context, groupId, wanted), (change, index) => ({
      topicName: nonEmptyTopics[index]!.topicName,
      ...topicIdFieldOf(change),
      partitions: nonEmptyTopics[index]!.partitions.map(({ partitionIndex }) => {
        const isUnknown = !isStratalogError(change) && (partitionIndex < 0 || partitionIndex >= change.partitionCount)
        return { partitionIndex, ...errorOf(isUnknown ? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION') : change) }
      }),
    }))
  })
}

function deleteOffsetsHandler(shares: ShareApi): KafkaHandler {
  return coordinatorHandler(DeleteShareGroupOffsets, [0, 0], async (context, { groupId, topics }) => {
    const wanted = topics.map(({ topicName }) => ({ name: topicName }))
    return buildResponse(await shares.deleteOffsets(context, groupId, wanted), (change, index) => {
      return { topicName: topics[index]!.topicName, ...topicIdFieldOf(change), ...errorOf(change) }
    })
  })
}

/** Builds the response to an offset change: either one error for the whole group, or a result for each topic. */
function buildResponse<Result>(
  changes: readonly OffsetChange[],
  resultOf: (change: OffsetChange, index: number) => Result,
): ErrorFields | { readonly responses: readonly Result[] } {
  const groupError = changes.map(errorOf).find(({ errorCode }) => GROUP_ERRORS.has(errorCode))
  return groupError ?? { responses: changes.map(resultOf) }
}

function errorOf(change: OffsetChange): ErrorFields {
  return isStratalogError(change) ? coordinatorErrorFields(change) : NO_ERROR
}

function topicIdFieldOf(change: OffsetChange): { readonly topicId?: string } {
  return isStratalogError(change) ? {} : { topicId: change.topicId }
}
