/**
 * Handles SyncGroup, heartbeats, leaving and session expiry for members that use Kafka's classic group protocol.
 *
 * In a `ClassicOperation`, `classic` is the group's state, and `effects` collects the resulting records, responses and
 * log events.
 */

import { StratalogError } from '@stratalog/proto'
import { isPurged, type TopicsDelta } from '../consumer-groups/topic-catalog.ts'
import { checkGeneration, checkMember, rebalanceInProgress, unknownClassicMember } from './classic-checks.ts'
import type { ClassicMember } from './classic-group.ts'
import { checkAssignmentBytes } from './classic-limits.ts'
import type { ClassicIdentity, ClassicLeave, ClassicSync } from './classic-types.ts'
import { CONSUMER_PROTOCOL, readAssignment, subscriptionIn } from './consumer-protocol.ts'
import {
  beginRebalance,
  type ClassicOperation,
  completeSyncs,
  onJoinDeadline,
  rebalanceAfterRemoval,
  removeClassicMember,
} from './rebalance.ts'

/**
 * Handles SyncGroup, which completes once the leader has sent the assignment. A returned error means that nothing
 * changed.
 */
export function sync(operation: ClassicOperation, request: ClassicSync, requestId: number): StratalogError | null {
  const { classic, effects } = operation
  const { groupId } = request
  const member = checkGeneration(classic, groupId, request)
  if (member instanceof StratalogError) return member
  const error = checkProtocol(operation, request) ?? checkAssignmentBytes(request)
  if (error !== null) return error
  if (classic.state === 'preparing') return rebalanceInProgress(groupId)
  member.lastHeartbeatMs = effects.nowMs
  classic.unsynced.delete(member)
  if (classic.unsynced.size === 0) classic.syncDeadlineMs = Number.POSITIVE_INFINITY
  if (classic.state === 'stable') {
    effects.classicResponses.push({ requestId, response: classic.syncResponse(member) })
    return null
  }
  const earlierRequestId = classic.syncing.get(member)
  if (earlierRequestId !== undefined)
    effects.classicResponses.push({ requestId: earlierRequestId, response: rebalanceInProgress(groupId) })
  classic.syncing.set(member, requestId)
  if (classic.leaderId === member.memberId) completeSyncs(operation, request.assignments)
  return null
}

/**
 * Handles a heartbeat. Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION; REBALANCE_IN_PROGRESS if the
 * member must rejoin.
 */
export function heartbeat({ classic, effects }: ClassicOperation, identity: ClassicIdentity): StratalogError | null {
  const { groupId } = effects.group
  const member = checkGeneration(classic, groupId, identity)
  if (member instanceof StratalogError) return member
  member.lastHeartbeatMs = effects.nowMs
  return classic.state === 'preparing' ? rebalanceInProgress(groupId) : null
}

/**
 * Checks whether a member may commit offsets. All commits are allowed in the `stable` and `preparing` states. In
 * `completing`, only transactional commits are allowed, because producers do not retry after REBALANCE_IN_PROGRESS.
 * A commit counts as a heartbeat.
 */
export function checkCommitter(
  { classic, effects }: ClassicOperation,
  identity: ClassicIdentity,
  isTransactional: boolean,
): StratalogError | null {
  const { groupId } = effects.group
  const member = checkGeneration(classic, groupId, identity)
  if (member instanceof StratalogError) return member
  if (classic.state === 'completing' && !isTransactional) return rebalanceInProgress(groupId)
  member.lastHeartbeatMs = effects.nowMs
  return null
}

/**
 * Handles LeaveGroup.
 * @returns an error or null for each member.
 */
export function leaveClassic(
  operation: ClassicOperation,
  leaves: readonly ClassicLeave[],
): readonly (StratalogError | null)[] {
  const departedMemberIds: string[] = []
  const results = leaves.map((each) => {
    const result = leaveOne(operation, each)
    if (result instanceof StratalogError) return result
    departedMemberIds.push(result)
    return null
  })
  if (departedMemberIds.length > 0) rebalanceAfterRemoval(operation, `${departedMemberIds.join(', ')} left`)
  return results
}

/** Removes one member, and returns its id. */
function leaveOne(operation: ClassicOperation, { memberId, instanceId }: ClassicLeave): string | StratalogError {
  const { classic, effects } = operation
  const { groupId } = effects.group
  if (classic.pendingMembers.delete(memberId)) return memberId
  const leavingId = memberId === '' && instanceId !== null ? classic.instances.get(instanceId) : memberId
  if (leavingId === undefined) return unknownClassicMember(groupId, instanceId ?? '')
  const member = checkMember(classic, groupId, { memberId: leavingId, instanceId })
  if (member instanceof StratalogError) return member
  removeClassicMember(operation, member)
  effects.events.push(`member ${leavingId} of group ${groupId} left`)
  return leavingId
}

/** Handles the group's expired deadlines: for unused member ids, member sessions, the join phase and SyncGroup. */
export function expireClassic(operation: ClassicOperation): void {
  const { classic, effects } = operation
  const { nowMs } = effects
  const hadPendingMembers = classic.pendingMembers.size > 0
  for (const [memberId, deadlineMs] of classic.pendingMembers)
    if (deadlineMs <= nowMs) classic.pendingMembers.delete(memberId)
  const expired = [...classic.members.values()].filter((member) => classic.deadlineOf(member) <= nowMs)
  removeAll(operation, expired, ({ value }) => `it sent no heartbeat for ${value.sessionTimeoutMs} ms`)
  if (expired.length > 0 || (hadPendingMembers && classic.pendingMembers.size === 0))
    rebalanceAfterExpiry(operation, expired)
  if (classic.joinDeadlineMs <= nowMs) onJoinDeadline(operation)
  if (classic.syncDeadlineMs > nowMs) return
  classic.syncDeadlineMs = Number.POSITIVE_INFINITY
  const unsynced = [...classic.unsynced]
  removeAll(operation, unsynced, () => 'it did not send SyncGroup in time')
  if (unsynced.length > 0) beginRebalance(operation, 'members did not send SyncGroup in time')
}

/** Removes the consumers that subscribe to one of the topics. They learn of it with their next request, and rejoin. */
export function removeClassicReaders(operation: ClassicOperation, topics: readonly string[], reason: string): void {
  const { classic, effects } = operation
  if (classic.protocolType !== CONSUMER_PROTOCOL) return
  const readers = [...classic.members.values()].filter(({ value }) => {
    return subscriptionIn(value.protocols, effects.context.topics)?.topics.some((topic) => topics.includes(topic))
  })
  removeAndRebalance(operation, readers, reason)
}

/**
 * Removes the consumers that are assigned partitions of a topic that has only now been created, and so those of its
 * predecessor. They name topics without their ids, so they would commit their old positions, and skip its first records.
 */
export function removeReadersOfReplacedTopics(
  operation: ClassicOperation,
  { before, after, changed }: TopicsDelta,
): void {
  const { classic } = operation
  const created = changed.filter(({ topicId }) => isPurged(before, topicId))
  if (created.length === 0 || classic.protocolType !== CONSUMER_PROTOCOL) return
  const readers = [...classic.members.values()].filter(({ assignment }) => {
    const assigned = readAssignment(assignment, after)
    return created.some(({ topicId }) => assigned.has(topicId))
  })
  removeAndRebalance(operation, readers, 'a topic that it reads was created again')
}

function removeAndRebalance(operation: ClassicOperation, members: readonly ClassicMember[], reason: string): void {
  removeAll(operation, members, () => reason)
  if (members.length > 0) rebalanceAfterRemoval(operation, reason)
}

function rebalanceAfterExpiry(operation: ClassicOperation, expired: readonly ClassicMember[]): void {
  if (expired.length > 0)
    rebalanceAfterRemoval(operation, `${expired.map(({ memberId }) => memberId).join(', ')} timed out`)
  else if (operation.classic.state === 'preparing') rebalanceAfterRemoval(operation, '')
}

function removeAll(
  operation: ClassicOperation,
  members: readonly ClassicMember[],
  reason: (member: ClassicMember) => string,
): void {
  const { groupId } = operation.effects.group
  for (const member of members) {
    removeClassicMember(operation, member)
    operation.effects.events.push(`member ${member.memberId} of group ${groupId} was removed: ${reason(member)}`)
  }
}

function checkProtocol(
  { classic, effects }: ClassicOperation,
  { protocolType, protocol }: ClassicSync,
): StratalogError | null {
  const isSameType = (protocolType ?? classic.protocolType) === classic.protocolType
  if (isSameType && (protocol ?? classic.protocol) === classic.protocol) return null
  const text = `SyncGroup specifies protocol ${protocolType}/${protocol}, but group ${effects.group.groupId} uses ${classic.protocolType}/${classic.protocol}`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text)
}
