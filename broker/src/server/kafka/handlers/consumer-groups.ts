/**
 * ConsumerGroupHeartbeat, ConsumerGroupDescribe: groups with coordinator-side assignment (KIP-848), which Stratalog's
 * consumers also use.
 */

import { randomUUID } from 'node:crypto'
import type { ConsumerGroupHeartbeatRequest } from '@stratalog/kafka'
import { ConsumerGroupDescribe, ConsumerGroupHeartbeat } from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import { trimValue } from '../../../config/kafka-values.ts'
import type { ClientServices } from '../../../service/client-services.ts'
import type { CoordinatedMember, TopicPartitions } from '../../../service/groups/classic-group-api.ts'
import type { GroupHeartbeat } from '../../../service/groups/group-api.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { hostOf } from '../../../service/offsets-topic/kafka-records.ts'
import { authorizedOperations } from '../authorized-operations.ts'
import { coordinatorHandler, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { mapGroupResults } from '../item-results.ts'

const JOIN_EPOCH = 0
const STATIC_LEAVE_EPOCH = -2
/** The first API version in which members generate their own id. */
const OWN_MEMBER_ID_VERSION = 1

/**
 * A session timeout spans at least this many heartbeat intervals. The timeout is estimated from the interval, because
 * the heartbeat result does not include it.
 */
const HEARTBEATS_PER_SESSION = 3

type GroupSubscription = NonNullable<GroupHeartbeat['subscription']>

const STATES = { empty: 'Empty', reconciling: 'Reconciling', stable: 'Stable' } as const
const CLASSIC_MEMBER = 0
const CONSUMER_MEMBER = 1

export function consumerGroupHandlers(services: ClientServices): readonly KafkaHandler[] {
  return [heartbeatHandler(services), describeHandler(services)]
}

function heartbeatHandler({ groups, access }: ClientServices): KafkaHandler {
  return coordinatorHandler(ConsumerGroupHeartbeat, [0, 1], async (context, request) => {
    // In version 0 the coordinator generates the member id.
    const memberId = request.memberId === '' && request.memberEpoch === JOIN_EPOCH ? randomUUID() : request.memberId
    const validationError = checkHeartbeat(request, context.apiVersion)
    if (validationError !== null) {
      access.assert(context, 'read', 'group', request.groupId)
      throw validationError
    }
    const result = await groups.heartbeat(context, heartbeatOf(request, memberId, context.clientId))
    const { memberEpoch, heartbeatIntervalMs, assignment } = result
    context.setSessionTimeout(heartbeatIntervalMs * HEARTBEATS_PER_SESSION)
    // Null if the assignment is unchanged.
    const assigned = assignment && { topicPartitions: assignment.partitions.map(withHexTopicId) }
    return { memberId, memberEpoch, heartbeatIntervalMs, assignment: assigned }
  })
}

/** Converts the request, in which unchanged fields are null. */
function heartbeatOf(request: ConsumerGroupHeartbeatRequest, memberId: string, clientId: string): GroupHeartbeat {
  const { groupId, memberEpoch, instanceId, topicPartitions } = request
  const changes = subscriptionChangesOf(request)
  const isJoin = memberEpoch === JOIN_EPOCH
  const emptySubscription = {
    topics: [],
    topicPattern: '',
    rack: '',
    assignor: '',
    rebalanceTimeoutMs: 0,
    sessionTimeoutMs: 0,
  }
  return {
    groupId,
    memberId,
    memberEpoch,
    instanceId: instanceId ?? '',
    subscription: isJoin ? { ...emptySubscription, clientId, ...changes } : null,
    ...(isJoin ? {} : { changes }),
    owned: topicPartitions && {
      partitions: topicPartitions.map(({ topicId, partitions }) => {
        return { topic: '', topicId: Buffer.from(topicId, 'hex'), partitions: [...partitions] }
      }),
    },
    stalls: [],
    isKafka: true,
    // No long polling, because the client's commits would queue behind the response on the same connection.
    maxWaitMs: 0,
  }
}

function subscriptionChangesOf(request: ConsumerGroupHeartbeatRequest): Partial<GroupSubscription> {
  const { subscribedTopicNames, subscribedTopicRegex, serverAssignor, rackId, rebalanceTimeoutMs } = request
  return {
    ...(subscribedTopicNames === null ? {} : { topics: subscribedTopicNames }),
    ...(subscribedTopicRegex === null ? {} : { topicPattern: subscribedTopicRegex }),
    ...(serverAssignor === null ? {} : { assignor: serverAssignor }),
    ...(rackId === null ? {} : { rack: rackId }),
    ...(rebalanceTimeoutMs < 0 ? {} : { rebalanceTimeoutMs }),
  }
}

interface AssignedTopic {
  readonly topicId: string
  readonly partitions: readonly number[]
}

function describeHandler({ groups, access }: ClientServices): KafkaHandler {
  return kafkaHandler(ConsumerGroupDescribe, [0, 1], async (context, { groupIds, includeAuthorizedOperations }) => {
    const describe = async (groupId: string) => {
      const { state, groupEpoch, assignor, members } = await groups.classic.describeServerAssigned(context, groupId)
      return {
        groupId,
        groupState: STATES[state],
        groupEpoch,
        assignorName: assignor,
        assignmentEpoch: members[0]?.targetEpoch ?? groupEpoch,
        members: members.map(describedMember),
        ...(includeAuthorizedOperations
          ? { authorizedOperations: authorizedOperations(access, context, 'group', groupId) }
          : {}),
      }
    }
    return { groups: await mapGroupResults(context, groupIds, describe) }
  })
}

function describedMember(member: CoordinatedMember) {
  const { memberId, instanceId, rack, memberEpoch, clientId, address, subscription, assigned, target, isClassic } =
    member
  const { topics, topicPattern } = subscription
  return {
    memberId,
    memberEpoch,
    clientId,
    clientHost: hostOf(address),
    instanceId: instanceId === '' ? null : instanceId,
    rackId: rack === '' ? null : rack,
    subscribedTopicNames: topics,
    subscribedTopicRegex: topicPattern === '' ? null : topicPattern,
    assignment: { topicPartitions: assigned.map(withTopicName) },
    targetAssignment: { topicPartitions: target.map(withTopicName) },
    memberType: isClassic ? CLASSIC_MEMBER : CONSUMER_MEMBER,
  }
}

function withTopicName({ topic, topicId, partitions }: TopicPartitions) {
  return { topicName: topic, ...withHexTopicId({ topicId, partitions }) }
}

function withHexTopicId({ topicId, partitions }: Pick<TopicPartitions, 'topicId' | 'partitions'>): AssignedTopic {
  return { topicId: Buffer.from(topicId).toString('hex'), partitions }
}

/**
 * The rules for the fields of ConsumerGroupHeartbeat, which depend on the member's epoch.
 *
 * Returns null for a valid request, and otherwise an INVALID_REQUEST or UNSUPPORTED_ASSIGNOR error.
 */
function checkHeartbeat(request: ConsumerGroupHeartbeatRequest, apiVersion: number): StratalogError | null {
  const { groupId, memberId, memberEpoch, instanceId, rackId, serverAssignor } = request
  const needsMemberId = apiVersion >= OWN_MEMBER_ID_VERSION || memberEpoch !== JOIN_EPOCH
  const error =
    checkNotBlank('member_id', needsMemberId ? memberId : null) ??
    checkNotBlank('group_id', groupId) ??
    checkNotBlank('instance_id', instanceId) ??
    checkNotBlank('rack_id', rackId) ??
    (memberEpoch === JOIN_EPOCH ? checkJoin(request) : null)
  if (error !== null) return error
  if (memberEpoch === STATIC_LEAVE_EPOCH && instanceId === null) {
    return invalidField('instance_id', 'instance_id is missing; only a static member may leave with epoch -2')
  }
  if (serverAssignor !== '') return null
  return new StratalogError('UNSUPPORTED_ASSIGNOR', 'server_assignor is empty; it must be uniform, range or null')
}

function checkJoin(request: ConsumerGroupHeartbeatRequest): StratalogError | null {
  const { rebalanceTimeoutMs, topicPartitions, subscribedTopicNames, subscribedTopicRegex } = request
  if (rebalanceTimeoutMs === -1) {
    return invalidField('rebalance_timeout_ms', 'a member that joins must set rebalance_timeout_ms')
  }
  if (topicPartitions?.length !== 0) {
    return invalidField('topic_partitions', 'a member that joins must send an empty list of topic_partitions')
  }
  if (subscribedTopicNames !== null || subscribedTopicRegex !== null) return null
  const text = 'a member that joins must set subscribed_topic_names or subscribed_topic_regex'
  return invalidField('subscribed_topic_names', text)
}

function checkNotBlank(field: string, value: string | null): StratalogError | null {
  return value !== null && trimValue(value) === '' ? invalidField(field, `${field} must not be blank`) : null
}
