/** ShareGroupHeartbeat, ShareGroupDescribe: membership of share groups (KIP-932). */
import { ShareGroupDescribe, ShareGroupHeartbeat } from '@stratalog/kafka'
import { hostOf } from '../../../service/offsets-topic/kafka-records.ts'
import type { ShareApi, ShareMember } from '../../../service/share-groups/share-api.ts'
import { type Access, authorizedOperations } from '../authorized-operations.ts'
import { coordinatorErrorCode, errorMessageOf } from '../error-codes.ts'
import { type KafkaHandler, kafkaHandler } from '../handler.ts'

const LEAVE_EPOCH = -1
/** The name of Kafka's only share assignor. As in Stratalog, several members can share a partition. */
const ASSIGNOR = 'simple'

interface Services {
  readonly shares: ShareApi
  readonly access: Access
}

export function shareGroupHandlers(services: Services): readonly KafkaHandler[] {
  return [heartbeatHandler(services.shares), describeHandler(services)]
}

function heartbeatHandler(shares: ShareApi): KafkaHandler {
  return kafkaHandler(ShareGroupHeartbeat, [1, 1], async (context, request) => {
    const { groupId, memberId, memberEpoch, rackId: rack, subscribedTopicNames: topics } = request
    try {
      const { member, heartbeatIntervalMs, sessionTimeoutMs } = await shares.heartbeat(context, {
        groupId,
        memberId,
        memberEpoch,
        rack,
        topics,
      })
      if (member === null) return { memberId, memberEpoch: LEAVE_EPOCH, heartbeatIntervalMs }
      context.setSessionTimeout(sessionTimeoutMs)
      const { epoch, assigned } = member
      const topicPartitions = assigned.map(({ topicId, partitionCount }) => {
        return { topicId, partitions: partitionsOf(partitionCount) }
      })
      // Omit the assignment if the member has the current epoch, unless it resends its subscription after an error.
      const assignment = epoch === memberEpoch && topics === null ? null : { topicPartitions }
      return { memberId, memberEpoch: epoch, heartbeatIntervalMs, assignment }
    } catch (error) {
      return { errorCode: coordinatorErrorCode(error), errorMessage: errorMessageOf(error) }
    }
  })
}

function describeHandler({ shares, access }: Services): KafkaHandler {
  return kafkaHandler(ShareGroupDescribe, [1, 1], async (context, { groupIds, includeAuthorizedOperations }) => {
    const describe = async (groupId: string) => {
      try {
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
      } catch (error) {
        return { groupId, errorCode: coordinatorErrorCode(error), errorMessage: errorMessageOf(error) }
      }
    }
    return { groups: await Promise.all(groupIds.map(describe)) }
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
