/**
 * Handles the heartbeats with which members join, stay in and leave a group.
 *
 * A member sends its current epoch, its previous epoch if it missed the last response, or 0 if it missed the join
 * response. In the last two cases the response is repeated and nothing changes.
 *
 * A heartbeat with nothing to report is a long poll: its response is delayed until something changes for the member.
 *
 * When a member's heartbeats stop, the committed offsets of its partitions are marked with an *interruption*. The mark
 * tells the next owners that a record may have crashed the member (interruptions.ts).
 *
 * The functions add their changes to `pending`, which collects the records to append. A member's *target* is the
 * assignment that it is moving towards. A static member is *away* while it has left temporarily.
 */

import { StratalogError } from '@stratalog/proto'
import { groupTiming } from '../../config/group-settings.ts'
import { fencedInstance } from '../classic-groups/classic-checks.ts'
import { checkConvertible, convertToServerAssignment, maybeConvertToClassic } from '../classic-groups/conversions.ts'
import { EMPTY_ASSIGNMENT } from './assignment.ts'
import type { Group } from './group.ts'
import { checkMemberIds, checkSubscription, groupFullError } from './group-limits.ts'
import type { MemberValue } from './group-records.ts'
import { type HeartbeatRequest, type HeartbeatResponse, JOIN_EPOCH, TEMPORARY_LEAVE_EPOCH } from './group-types.ts'
import { recordInterruptions, withdrawInterruptions } from './interruptions.ts'
import { type Member, sameAssignorInput, sameMemberValue, subscriptionOf } from './member.ts'
import type { PendingRecords } from './pending-records.ts'
import { reconcile } from './reconciliation.ts'
import { sortedNames } from './subscriptions.ts'
import { assignPartitions } from './targets.ts'

/** The number of missed heartbeats after which a static member can be replaced without having left. */
const MISSED_HEARTBEATS_MAX = 3
/** The factor by which heartbeats speed up during a rebalance. */
const REBALANCE_HEARTBEAT_FACTOR = 10

/**
 * The maximum fraction of the session timeout for which a heartbeat response may be delayed. The rest of the timeout is
 * left for delivering the response and the next heartbeat.
 */
const MAX_DELAY_FRACTION = 0.5
/** The minimum number of heartbeats per session timeout. Several are needed because some may be lost or late. */
const HEARTBEATS_PER_SESSION = 3

/**
 * Limit on the interrupted partitions that a group remembers, so that it can withdraw the interruptions if a removed
 * member rejoins. The partitions of the most recently removed member are always remembered.
 */
const INTERRUPTED_PARTITIONS_MAX = 10_000

/** The epoch of a member that has not received a response yet. */
const NO_EPOCH = -1

/**
 * Handles the heartbeat of a joining or existing member. An error means that nothing changed.
 * @param arrivedMs the heartbeat's arrival time, which is earlier than `nowMs` if its response was delayed.
 */
export function handleHeartbeat(
  pending: PendingRecords,
  request: HeartbeatRequest,
  arrivedMs: number,
): HeartbeatResponse | StratalogError {
  const member = pending.group.members.get(request.memberId)
  if (member === undefined) {
    if (request.memberEpoch !== JOIN_EPOCH) return unknownMember(request.groupId, request.memberId)
    return join(pending, request)
  }
  const error = checkEpoch(member, request.memberEpoch)
  if (error !== null) return error
  const { memberEpoch, away } = member.current
  if (away && request.memberEpoch === JOIN_EPOCH) return readmitMember(pending, member, request)
  if (request.memberEpoch !== memberEpoch) {
    member.recordHeartbeat(arrivedMs)
    return responseTo(pending, request, member)
  }
  return handleCurrentMember(pending, member, request, arrivedMs)
}

/** Handles a permanent or temporary leave. Idempotent, because the first response may have been lost. */
export function leave(pending: PendingRecords, request: HeartbeatRequest): HeartbeatResponse | StratalogError {
  const { groupId, memberId, memberEpoch } = request
  const member = pending.group.members.get(memberId)
  if (memberEpoch === TEMPORARY_LEAVE_EPOCH) {
    if (member !== undefined && member.value.instanceId === null) return notStaticError(memberId)
    if (member !== undefined && !member.current.away) suspendMember(pending, member)
  } else if (member !== undefined) {
    pending.removeMember(member)
    pending.events.push(`member ${memberId} of group ${groupId} left`)
    if (!maybeConvertToClassic(pending)) assignPartitions(pending, true)
  }
  return { memberEpoch, heartbeatIntervalMs: heartbeatIntervalOf(pending), assignment: null, holdMs: 0 }
}

/** Validates a non-join heartbeat as Kafka does. Errors: GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
export function checkKafkaMember(
  group: Group,
  { memberId, memberEpoch, instanceId }: HeartbeatRequest,
): StratalogError | null {
  const { groupId } = group
  // A member that has outlived its cluster must rejoin, but librdkafka treats Kafka's GROUP_ID_NOT_FOUND as fatal.
  if (!group.usesServerAssignment && memberEpoch > JOIN_EPOCH) return unknownMember(groupId, memberId)
  if (!group.usesServerAssignment)
    return new StratalogError('GROUP_ID_NOT_FOUND', `there is no consumer group ${groupId}`)
  const instanceOwnerId = group.instances.get(instanceId) ?? memberId
  if (instanceOwnerId !== memberId) return fencedInstance(groupId, memberId, instanceId)
  return group.members.has(memberId) ? null : unknownMember(groupId, memberId)
}

/** Removes the given members whose deadline has passed. */
export function removeOverdueMembers(pending: PendingRecords, members: readonly Member[]): void {
  const { nowMs } = pending
  let hasRemoved = false
  for (const member of members) {
    if (pending.group.members.get(member.memberId) !== member || member.deadlineMs > nowMs) continue
    const { sessionTimeoutMs, rebalanceTimeoutMs } = member.value
    const reason =
      member.sessionDeadlineMs <= nowMs
        ? `it sent no heartbeat for ${sessionTimeoutMs} ms`
        : `it did not release its partitions within ${rebalanceTimeoutMs} ms`
    pending.events.push(`member ${member.memberId} of group ${pending.group.groupId} was removed: ${reason}`)
    // Only a session timeout suggests a crash. A slow member is alive, and a temporary leave is a clean shutdown.
    if (member.sessionDeadlineMs <= nowMs && !member.current.away) recordLostMember(pending, member)
    pending.removeMember(member)
    hasRemoved = true
  }
  if (hasRemoved && !maybeConvertToClassic(pending)) assignPartitions(pending, true)
}

/** Removes the members that joined from the address of an exited process, as if their sessions had timed out. */
export function removeMembersAtAddress(pending: PendingRecords, address: string): void {
  const dead = [...pending.group.members.values()].filter(({ value }) => value.address === address)
  for (const member of dead) {
    pending.events.push(`member ${member.memberId} of group ${pending.group.groupId} was removed: its process exited`)
    if (!member.current.away) recordLostMember(pending, member)
    pending.removeMember(member)
  }
  if (dead.length > 0 && !maybeConvertToClassic(pending)) assignPartitions(pending, true)
}

/** Removes members that are alive. They learn of it with their next request, and rejoin. */
export function removeMembers(pending: PendingRecords, members: readonly Member[], reason: string): void {
  for (const member of members) {
    pending.events.push(`member ${member.memberId} of group ${pending.group.groupId} was removed: ${reason}`)
    pending.removeMember(member)
  }
  if (members.length > 0 && !maybeConvertToClassic(pending)) assignPartitions(pending, true)
}

/**
 * Removes members whose join never completed because its records were lost with the previous leader.
 * @returns whether there were any.
 */
export function removeIncompleteJoins(pending: PendingRecords): boolean {
  const incomplete = [...pending.group.members.values()].filter(({ current }) => current.memberEpoch === 0)
  for (const member of incomplete) pending.removeMember(member)
  return incomplete.length > 0
}

export function unknownMember(groupId: string, memberId: string): StratalogError {
  const text = `group ${groupId} has no member ${memberId}: it has left, or its session timed out`
  return new StratalogError('UNKNOWN_MEMBER_ID', text, { metadata: { memberId } })
}

function join(pending: PendingRecords, request: HeartbeatRequest): HeartbeatResponse | StratalogError {
  const { group } = pending
  const { memberId } = request
  const value = validatedMemberMetadata(pending, request)
  if (value instanceof StratalogError) return value
  const former = staticMember(group, value.instanceId)
  const error =
    checkConvertible(pending) ?? (former === null ? checkGroupCapacity(pending) : checkReplaceable(pending, former))
  if (error !== null) return error
  convertToServerAssignment(pending)
  addMember(pending, memberId, value, former ?? staticMember(group, value.instanceId))
  return responseTo(pending, request, group.members.get(memberId)!)
}

/**
 * Adds a member.
 * @param former the static member that it replaces; null for none.
 */
export function addMember(pending: PendingRecords, memberId: string, value: MemberValue, former: Member | null): void {
  const { group } = pending
  const { groupId } = group
  const target = former?.target ?? EMPTY_ASSIGNMENT
  if (former !== null) {
    if (!former.current.away) recordLostMember(pending, former)
    pending.removeMember(former)
  }
  const interrupted = group.interruptionsByMember.get(memberId)
  if (interrupted !== undefined) {
    group.interruptionsByMember.delete(memberId)
    withdrawInterruptions(pending, interrupted)
  }
  pending.put({ type: 'member', groupId, memberId, value })
  if (target.size > 0) pending.put({ type: 'target', groupId, memberId, value: { partitions: target } })
  assignPartitions(pending, true)
  const member = group.members.get(memberId)!
  member.lastHeartbeatMs = pending.nowMs
  reconcile(pending, member, NO_EPOCH, null)
  const replacementSuffix = former === null ? '' : `, replacing ${former.memberId}`
  pending.events.push(`member ${memberId} of group ${groupId} joined${replacementSuffix}`)
}

/** Readmits a static member that had left temporarily. */
function readmitMember(
  pending: PendingRecords,
  member: Member,
  request: HeartbeatRequest,
): HeartbeatResponse | StratalogError {
  const value = validatedMemberMetadata(pending, request)
  if (value instanceof StratalogError) return value
  const { groupId, memberId } = request
  const previous = member.value
  pending.put({ type: 'member', groupId, memberId, value })
  const epochs = { memberEpoch: pending.group.nextEpoch(), previousEpoch: NO_EPOCH }
  pending.putCurrentAssignment(memberId, { ...member.current, ...epochs, away: false })
  if (!sameAssignorInput(previous, value)) assignPartitions(pending, false)
  member.lastHeartbeatMs = pending.nowMs
  reconcile(pending, member, NO_EPOCH, null)
  pending.events.push(`member ${memberId} of group ${groupId} rejoined`)
  return responseTo(pending, request, member)
}

function handleCurrentMember(
  pending: PendingRecords,
  member: Member,
  request: HeartbeatRequest,
  arrivedMs: number,
): HeartbeatResponse | StratalogError {
  const { changes } = request
  const isChanged = request.subscription !== null || (changes !== undefined && Object.keys(changes).length > 0)
  if (isChanged) {
    const subscription = request.subscription ?? { ...subscriptionOf(member.value), ...changes }
    const error = resubscribe(pending, member, { ...request, subscription })
    if (error !== null) return error
  }
  if (request.isKafka) applyConfiguredSessionTimeout(pending, member)
  member.recordHeartbeat(arrivedMs)
  member.stalls = request.stalls
  if (pending.group.reconcilingMembers.has(member)) reconcile(pending, member, request.memberEpoch, request.owned)
  return responseTo(pending, request, member)
}

/**
 * Updates the member's session timeout if the setting has changed. Unlike a subscription change, this needs no new
 * epoch, because the value does not come from a heartbeat and so a late heartbeat cannot revert it.
 */
function applyConfiguredSessionTimeout(pending: PendingRecords, { groupId, memberId, value }: Member): void {
  const sessionTimeoutMs = sessionTimeoutOf(pending)
  if (value.sessionTimeoutMs === sessionTimeoutMs) return
  pending.put({ type: 'member', groupId, memberId, value: { ...value, sessionTimeoutMs } })
}

/** The session timeout for members that do not specify one. */
function sessionTimeoutOf({ group, context: { config } }: PendingRecords): number {
  const { sessionTimeoutMs } = groupTiming(group.settings, 'consumer')
  if (sessionTimeoutMs === null) return config.sessionTimeoutMs
  return Math.min(Math.max(sessionTimeoutMs, config.sessionTimeoutMinMs), config.sessionTimeoutMaxMs)
}

function heartbeatIntervalOf({ group, context }: PendingRecords): number {
  return groupTiming(group.settings, 'consumer').heartbeatIntervalMs ?? context.config.heartbeatIntervalMs
}

function resubscribe(pending: PendingRecords, member: Member, request: HeartbeatRequest): StratalogError | null {
  const value = validatedMemberMetadata(pending, request, member.value.instanceId)
  if (value instanceof StratalogError) return value
  updateMemberMetadata(pending, member, value)
  return null
}

/**
 * Stores a changed subscription and bumps the member's epoch, so that a delayed earlier heartbeat cannot undo the
 * change.
 */
export function updateMemberMetadata(pending: PendingRecords, member: Member, value: MemberValue): void {
  const previous = member.value
  if (sameMemberValue(previous, value)) return
  const { memberId, current } = member
  pending.put({ type: 'member', groupId: pending.group.groupId, memberId, value })
  const epochs = { memberEpoch: pending.group.nextEpoch(), previousEpoch: current.memberEpoch }
  pending.putCurrentAssignment(memberId, { ...current, ...epochs })
  if (!sameAssignorInput(previous, value)) assignPartitions(pending, false)
}

function validatedMemberMetadata(
  pending: PendingRecords,
  request: HeartbeatRequest,
  instanceId: string | null = request.instanceId === '' ? null : request.instanceId,
): MemberValue | StratalogError {
  const { subscription } = request
  if (subscription === null) {
    return new StratalogError('INVALID_REQUEST', 'a joining member must specify its subscription', {
      metadata: { field: 'subscription' },
    })
  }
  const { config, patterns } = pending.context
  const { topicPattern } = subscription
  const error =
    checkMemberIds(request) ??
    checkSubscription(subscription, config, request.isKafka) ??
    (topicPattern === '' ? null : patterns.check(topicPattern))
  if (error !== null) return error
  return {
    instanceId,
    clientId: subscription.clientId,
    address: request.address,
    rack: subscription.rack === '' ? null : subscription.rack,
    topics: sortedNames(subscription.topics),
    topicPattern: topicPattern === '' ? null : topicPattern,
    rebalanceTimeoutMs: subscription.rebalanceTimeoutMs || config.rebalanceTimeoutMs,
    sessionTimeoutMs: subscription.sessionTimeoutMs || sessionTimeoutOf(pending),
    assignor: subscription.assignor === '' ? null : subscription.assignor,
  }
}

function checkEpoch(member: Member, epoch: number): StratalogError | null {
  const { memberEpoch, previousEpoch, away } = member.current
  if (epoch === JOIN_EPOCH) return null
  if (!away && (epoch === memberEpoch || epoch === previousEpoch)) return null
  const text = away ? 'it has left temporarily' : `its epoch is ${memberEpoch}`
  return new StratalogError('FENCED_MEMBER_EPOCH', `member ${member.memberId} sent epoch ${epoch}; ${text}`, {
    metadata: { memberId: member.memberId, memberEpoch: String(memberEpoch) },
  })
}

export function checkGroupCapacity({ group, context }: PendingRecords): StratalogError | null {
  const { groupSizeMax } = context.config
  if (group.memberCount < groupSizeMax) return null
  const text = `group ${group.groupId} has ${group.memberCount} members; the limit is ${groupSizeMax}`
  return groupFullError(text, groupSizeMax)
}

function staticMember(group: Group, instanceId: string | null): Member | null {
  const memberId = instanceId === null ? undefined : group.instances.get(instanceId)
  return memberId === undefined ? null : group.members.get(memberId)!
}

/** Returns an error unless the static member can be replaced: it has left temporarily or missed several heartbeats. */
function checkReplaceable(pending: PendingRecords, former: Member): StratalogError | null {
  const silentMs = pending.nowMs - former.lastHeartbeatMs
  if (former.current.away || silentMs >= MISSED_HEARTBEATS_MAX * heartbeatIntervalOf(pending)) return null
  const text = `instance id ${former.value.instanceId} is in use by member ${former.memberId}, whose last heartbeat arrived ${silentMs} ms ago`
  return new StratalogError('UNRELEASED_INSTANCE_ID', text, { metadata: { memberId: former.memberId } })
}

function notStaticError(memberId: string): StratalogError {
  const text = `member ${memberId} has no instance id; only a static member may leave temporarily (epoch -2)`
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'member_epoch' } })
}

/** Handles a temporary leave. The member releases its partitions but keeps its target until its session expires. */
function suspendMember(pending: PendingRecords, member: Member): void {
  const { memberId } = member
  pending.putCurrentAssignment(memberId, {
    memberEpoch: pending.group.nextEpoch(),
    previousEpoch: NO_EPOCH,
    assigned: EMPTY_ASSIGNMENT,
    revoking: EMPTY_ASSIGNMENT,
    away: true,
  })
  member.lastHeartbeatMs = pending.nowMs
  member.revokingSinceMs = null
  pending.events.push(`member ${memberId} of group ${pending.group.groupId} left temporarily`)
}

/** Records interruptions for a member whose heartbeats stopped. Must be called before the member is removed. */
function recordLostMember(pending: PendingRecords, member: Member): void {
  const { interruptionsByMember } = pending.group
  const interrupted = recordInterruptions(pending, member)
  if (interrupted.length === 0) return
  interruptionsByMember.set(member.memberId, interrupted)
  let count = [...interruptionsByMember.values()].reduce((sum, { length }) => sum + length, 0)
  for (const [memberId, { length }] of interruptionsByMember) {
    if (count <= INTERRUPTED_PARTITIONS_MAX || interruptionsByMember.size === 1) break
    interruptionsByMember.delete(memberId)
    count -= length
  }
}

function responseTo(pending: PendingRecords, request: HeartbeatRequest, member: Member): HeartbeatResponse {
  const { memberEpoch, assigned } = member.current
  const { sessionTimeoutMs } = member.value
  // A member with a short session timeout must send heartbeats more often.
  const stableIntervalMs = Math.min(heartbeatIntervalOf(pending), Math.floor(sessionTimeoutMs / HEARTBEATS_PER_SESSION))
  const heartbeatIntervalMs = member.isReconciled()
    ? stableIntervalMs
    : Math.ceil(stableIntervalMs / REBALANCE_HEARTBEAT_FACTOR)
  if (request.memberEpoch !== memberEpoch) return { memberEpoch, heartbeatIntervalMs, assignment: assigned, holdMs: 0 }
  const holdMs = Math.min(heartbeatIntervalMs, Math.floor(sessionTimeoutMs * MAX_DELAY_FRACTION))
  return { memberEpoch, heartbeatIntervalMs, assignment: null, holdMs }
}
