/**
 * Handles classic-protocol members in a mixed group: a group that uses server-side assignment (KIP-848) but also has
 * classic members.
 *
 * ```
 *   JoinGroup  reports the owned partitions; the response has the member epoch as the generation
 *   SyncGroup  returns the assignment
 *   Heartbeat  REBALANCE_IN_PROGRESS if the member must release or take partitions, so that it rejoins
 * ```
 * None of these requests waits for other members, because a joining member has already released every partition that
 * it does not report as owned.
 */

import { StratalogError } from '@stratalog/proto'
import { type Assignment, filterAssignment, intersection, union } from '../consumer-groups/assignment.ts'
import type { Group } from '../consumer-groups/group.ts'
import { checkSubscription } from '../consumer-groups/group-limits.ts'
import { EMPTY_SUBSCRIPTION } from '../consumer-groups/group-types.ts'
import type { Member } from '../consumer-groups/member.ts'
import { addMember, checkGroupCapacity, updateMemberMetadata } from '../consumer-groups/membership.ts'
import type { PendingRecords } from '../consumer-groups/pending-records.ts'
import { hasAssignmentChange, reconcile } from '../consumer-groups/reconciliation.ts'
import { assignPartitions } from '../consumer-groups/targets.ts'
import { fencedInstance, instanceMismatch, rebalanceInProgress, unknownClassicMember } from './classic-checks.ts'
import type { ClassicIdentity, ClassicJoin, ClassicLeave, ClassicSync } from './classic-types.ts'
import { CONSUMER_PROTOCOL, type ConsumerSubscription, subscriptionIn, writeAssignment } from './consumer-protocol.ts'
import { maybeConvertToClassic, memberValueOf } from './conversions.ts'

/** Handles JoinGroup, and responds immediately. If an error is returned, the group is unchanged. */
export function joinMixed(pending: PendingRecords, request: ClassicJoin, requestId: number): StratalogError | null {
  const { group, context, nowMs, classicResponses } = pending
  const { groupId, instanceId, protocols, protocolType } = request
  const subscription = protocolType === CONSUMER_PROTOCOL ? subscriptionIn(protocols, context.topics) : null
  if (subscription === null || !hasCommonProtocol(group, request)) return noCommonProtocol(request)
  const { topics, rack } = subscription
  const subscriptionToCheck = { ...EMPTY_SUBSCRIPTION, topics, rack }
  const instanceOwner = instanceId === null ? undefined : group.members.get(group.instances.get(instanceId) ?? '')
  const existingMember = group.members.get(request.memberId)
  const error =
    checkSubscription(subscriptionToCheck, context.config, true) ??
    checkIdentity(pending, request, existingMember, instanceOwner) ??
    checkExpiredMember(request, existingMember, subscription)
  if (error !== null) return error
  const memberId = request.memberId === '' ? request.newMemberId : request.memberId
  if (request.memberId === '' && instanceId === null && request.requiresMemberId) {
    const text = `member ${memberId} of group ${groupId} must rejoin with this member id`
    classicResponses.push({
      requestId,
      response: StratalogError.withoutStack('MEMBER_ID_REQUIRED', text, { metadata: { memberId } }),
    })
    return null
  }
  const value = memberValueOf(request, subscription)
  if (existingMember === undefined) addMember(pending, memberId, value, instanceOwner ?? null)
  else {
    updateMemberMetadata(pending, existingMember, value)
    releaseUnowned(pending, existingMember, ownedBy(pending, existingMember, subscription.owned))
    existingMember.revokingSinceMs = null
    reconcile(pending, existingMember, -1, null)
  }
  const member = group.members.get(memberId)!
  member.lastHeartbeatMs = nowMs
  classicResponses.push({
    requestId,
    response: {
      memberId,
      generation: member.current.memberEpoch,
      protocolType,
      protocol: protocols[0]!.name,
      leaderId: '',
      skipsAssignment: false,
      members: [],
    },
  })
  // The new member may have replaced the last non-classic member.
  if (instanceOwner !== undefined) maybeConvertToClassic(pending)
  return null
}

export function syncMixed(pending: PendingRecords, request: ClassicSync, requestId: number): StratalogError | null {
  const { group, context, nowMs, classicResponses } = pending
  const member = checkMixedMember(group, request)
  if (member instanceof StratalogError) return member
  member.recordHeartbeat(nowMs)
  const { protocols, version } = member.value.classic!
  const assignment = writeAssignment(member.current.assigned, version, context.topics)
  classicResponses.push({
    requestId,
    response: { protocolType: CONSUMER_PROTOCOL, protocol: protocols[0] ?? '', assignment },
  })
  return null
}

/** Handles a heartbeat. REBALANCE_IN_PROGRESS means that the member must rejoin within its rebalance timeout. */
export function heartbeatMixed({ group, nowMs }: PendingRecords, identity: ClassicIdentity): StratalogError | null {
  const member = checkMixedMember(group, identity)
  if (member instanceof StratalogError) return member
  member.recordHeartbeat(nowMs)
  if (member.current.revoking.size === 0 && !hasAssignmentChange(group, member)) return null
  member.revokingSinceMs ??= nowMs
  return rebalanceInProgress(group.groupId)
}

/**
 * Handles LeaveGroup.
 * @returns an error or null for each member.
 */
export function leaveMixed(
  pending: PendingRecords,
  leaves: readonly ClassicLeave[],
): readonly (StratalogError | null)[] {
  const { group, events } = pending
  const { groupId } = group
  let hasAnyMemberLeft = false
  const results = leaves.map(({ memberId, instanceId }) => {
    const currentMemberId = instanceId === null ? memberId : group.instances.get(instanceId)
    const member = group.members.get(currentMemberId ?? '')
    if (member === undefined) return unknownClassicMember(groupId, memberId)
    if (memberId !== '' && member.memberId !== memberId) return fencedInstance(groupId, memberId, instanceId)
    pending.removeMember(member)
    events.push(`member ${member.memberId} of group ${groupId} left`)
    hasAnyMemberLeft = true
    return null
  })
  if (hasAnyMemberLeft && !maybeConvertToClassic(pending)) assignPartitions(pending, true)
  return results
}

/** Returns the classic member with this identity. Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION. */
export function checkMixedMember(group: Group, identity: ClassicIdentity): Member | StratalogError {
  const { groupId } = group
  const { memberId, instanceId, generation } = identity
  const currentMemberId = instanceId === null ? memberId : group.instances.get(instanceId)
  if (currentMemberId !== undefined && currentMemberId !== memberId)
    return instanceMismatch(groupId, memberId, instanceId)
  const member = currentMemberId === undefined ? undefined : group.members.get(currentMemberId)
  if (member?.value.classic === undefined) return unknownClassicMember(groupId, memberId)
  const { memberEpoch } = member.current
  if (generation === memberEpoch) return member
  const text = `member ${memberId} sent generation ${generation}; its generation is ${memberEpoch}`
  return new StratalogError('ILLEGAL_GENERATION', text, { metadata: { generation: String(memberEpoch) } })
}

function checkIdentity(
  pending: PendingRecords,
  { groupId, memberId, instanceId }: ClassicJoin,
  existingMember: Member | undefined,
  instanceOwner: Member | undefined,
): StratalogError | null {
  if (instanceOwner !== undefined && memberId !== '' && instanceOwner.memberId !== memberId) {
    return fencedInstance(groupId, memberId, instanceId)
  }
  if (existingMember !== undefined && existingMember.value.classic === undefined)
    return unknownClassicMember(groupId, memberId)
  return existingMember === undefined && instanceOwner === undefined ? checkGroupCapacity(pending) : null
}

/**
 * Rejects an expired member that still reports owned partitions. The member must release those partitions before it
 * rejoins, because other members own them now.
 */
function checkExpiredMember(
  { groupId, memberId }: ClassicJoin,
  existingMember: Member | undefined,
  { owned }: ConsumerSubscription,
): StratalogError | null {
  return existingMember === undefined && memberId !== '' && owned.size > 0
    ? unknownClassicMember(groupId, memberId)
    : null
}

/**
 * Returns the partitions that the member still owns. `owned` lacks the topics that are missing from this coordinator's
 * topic catalog, because decoding drops them. So while the catalog is stale, the member's partitions of those topics
 * are added back.
 */
function ownedBy({ group, context }: PendingRecords, { current }: Member, owned: Assignment): Assignment {
  if (!group.needsTargetUpdate) return owned
  const held = union(current.assigned, current.revoking)
  return union(
    owned,
    filterAssignment(held, (topicId) => !context.topics.byId.has(topicId)),
  )
}

/** Releases the partitions that the member no longer owns, so that any member can take them, including this one. */
function releaseUnowned(pending: PendingRecords, member: Member, owned: Assignment): void {
  const { assigned, revoking } = member.current
  const kept = { assigned: intersection(assigned, owned), revoking: intersection(revoking, owned) }
  if (kept.assigned === assigned && kept.revoking === revoking) return
  pending.putCurrentAssignment(member.memberId, { ...member.current, ...kept })
}

/**
 * Whether the joining member and all other classic members have a protocol in common. They need one if the group
 * converts back to client-side assignment.
 */
function hasCommonProtocol({ members }: Group, { memberId, protocols }: ClassicJoin): boolean {
  const others = [...members.values()].filter(
    ({ value, memberId: id }) => value.classic !== undefined && id !== memberId,
  )
  return protocols.some(({ name }) => others.every(({ value }) => value.classic!.protocols.includes(name)))
}

function noCommonProtocol({ groupId, protocolType, protocols }: ClassicJoin): StratalogError {
  const names = protocols.map(({ name }) => name).join(', ')
  const text = `a member of type ${protocolType} with the protocols ${names} cannot join group ${groupId}; it must be a consumer and share a protocol with the other members`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text)
}
