/** The rules for the fields of ConsumerGroupHeartbeat, which depend on the member's epoch. */
import type { ConsumerGroupHeartbeatRequest } from '@stratalog/kafka'
import { StratalogError } from '@stratalog/proto'
import { trimValue } from '../../../config/kafka-values.ts'
import { invalidField } from '../../../service/invalid-field.ts'

export const JOIN_EPOCH = 0
const STATIC_LEAVE_EPOCH = -2
/** The first API version in which members generate their own id. */
const OWN_MEMBER_ID_VERSION = 1

/** Returns null for a valid request, and otherwise an INVALID_REQUEST or UNSUPPORTED_ASSIGNOR error. */
export function checkHeartbeat(request: ConsumerGroupHeartbeatRequest, apiVersion: number): StratalogError | null {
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
