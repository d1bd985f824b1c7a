/** Handles JoinGroup for new members, returning members and rebalances. */

import { StratalogError } from '@stratalog/proto'
import { groupFullError } from '../consumer-groups/group-limits.ts'
import { checkMember, fencedInstance, rebalanceInProgress } from './classic-checks.ts'
import { ClassicMember } from './classic-group.ts'
import { checkGroupBytes } from './classic-limits.ts'
import type { ClassicJoin } from './classic-types.ts'
import type { ClassicProtocol } from './classic-value.ts'
import { beginOrContinueRebalance, type ClassicOperation, removeClassicMember, storeGeneration } from './rebalance.ts'
import { hasUnassignedPartitions } from './unassigned-partitions.ts'

/**
 * Handles JoinGroup. The response carries `requestId` and may be deferred. A returned error means that nothing changed.
 */
export function join(operation: ClassicOperation, request: ClassicJoin, requestId: number): StratalogError | null {
  const { classic, effects } = operation
  const { groupId, memberId, protocolType, protocols } = request
  const error = checkGroupSize(operation, memberId) ?? checkGroupBytes(classic, request)
  if (error !== null) return error
  if (!classic.accepts(protocolType, protocols)) return noCommonProtocol(operation, request)
  if (memberId === '') {
    joinNewMember(operation, request, requestId)
    return null
  }
  if (classic.pendingMembers.delete(memberId)) {
    joinNewMember(operation, { ...request, newMemberId: memberId, requiresMemberId: false }, requestId)
    return null
  }
  const existingMember = checkMember(classic, groupId, request)
  if (existingMember instanceof StratalogError) return existingMember
  if (classic.state === 'preparing' || mustRebalance(operation, existingMember, request)) {
    existingMember.value = { ...memberMetadata(request), instanceId: existingMember.value.instanceId }
    deferJoinResponse(operation, existingMember, requestId)
    beginOrContinueRebalance(operation, `member ${memberId} rejoined`)
    return null
  }
  existingMember.lastHeartbeatMs = effects.nowMs
  effects.classicResponses.push({ requestId, response: classic.joinResponse(existingMember) })
  return null
}

function joinNewMember(operation: ClassicOperation, request: ClassicJoin, requestId: number): void {
  const { classic, effects } = operation
  const { instanceId, newMemberId, requiresMemberId, sessionTimeoutMs, groupId } = request
  const previousMemberId = instanceId === null ? undefined : classic.instances.get(instanceId)
  if (previousMemberId !== undefined) {
    replaceStaticMember(operation, classic.members.get(previousMemberId)!, request, requestId)
  } else if (instanceId === null && requiresMemberId) {
    classic.pendingMembers.set(newMemberId, effects.nowMs + sessionTimeoutMs)
    const text = `member ${newMemberId} of group ${groupId} must rejoin with this member id`
    const response = StratalogError.withoutStack('MEMBER_ID_REQUIRED', text, { metadata: { memberId: newMemberId } })
    effects.classicResponses.push({ requestId, response })
  } else addMember(operation, request, requestId)
}

function addMember(operation: ClassicOperation, request: ClassicJoin, requestId: number): void {
  const { classic, effects } = operation
  const { newMemberId: memberId } = request
  const member = new ClassicMember(memberId, memberMetadata(request), effects.nowMs)
  member.isNew = true
  if (classic.members.size === 0) classic.protocolType = request.protocolType
  classic.add(member)
  classic.hasNewMember = true
  deferJoinResponse(operation, member, requestId)
  effects.events.push(`member ${memberId} of group ${request.groupId} joined`)
  beginOrContinueRebalance(operation, `member ${memberId} joined`)
}

/**
 * Replaces a static member with its restarted process. In a stable group it keeps its partitions without a rebalance.
 */
function replaceStaticMember(
  operation: ClassicOperation,
  previousMember: ClassicMember,
  request: ClassicJoin,
  requestId: number,
): void {
  const { classic, effects } = operation
  const { groupId, newMemberId, canSkipAssignment } = request
  const formerLeaderId = classic.leaderId
  const fenced = (): StratalogError => fencedInstance(groupId, previousMember.memberId, request.instanceId)
  removeClassicMember(operation, previousMember, fenced)
  const member = new ClassicMember(newMemberId, memberMetadata(request), effects.nowMs)
  member.assignment = previousMember.assignment
  classic.add(member)
  if (formerLeaderId === previousMember.memberId) classic.leaderId = newMemberId
  effects.events.push(`member ${newMemberId} of group ${groupId} joined, replacing ${previousMember.memberId}`)
  const isLeader = classic.leaderId === newMemberId
  const isAssignmentCurrent =
    classic.state === 'stable' &&
    classic.votedProtocol() === classic.protocol &&
    !(isLeader && hasUnassignedPartitions(operation))
  if (!isAssignmentCurrent) {
    deferJoinResponse(operation, member, requestId)
    // In the state `completing`, start a new rebalance, because the leader may assign partitions to the old member id.
    beginOrContinueRebalance(operation, `static member ${newMemberId} joined`)
    return
  }
  storeGeneration(operation)
  const response = classic.joinResponse(member, isLeader && canSkipAssignment)
  // An older client would recompute the assignment if the response named it as leader.
  const adjusted =
    isLeader && !canSkipAssignment ? { ...response, leaderId: previousMember.memberId, members: [] } : response
  effects.classicResponses.push({ requestId, response: adjusted })
}

/** Whether a rejoin starts a rebalance: the member's protocols changed, or it is the leader of a stable group. */
function mustRebalance(
  { classic }: ClassicOperation,
  { memberId, value }: ClassicMember,
  request: ClassicJoin,
): boolean {
  if (!sameProtocols(value.protocols, request.protocols)) return true
  return classic.state === 'stable' && classic.leaderId === memberId
}

function deferJoinResponse({ classic, effects }: ClassicOperation, member: ClassicMember, requestId: number): void {
  const earlierRequestId = classic.joining.get(member)
  // The client no longer waits for its earlier JoinGroup.
  if (earlierRequestId !== undefined) {
    effects.classicResponses.push({ requestId: earlierRequestId, response: rebalanceInProgress(effects.group.groupId) })
  }
  classic.joining.set(member, requestId)
}

function memberMetadata(request: ClassicJoin): ClassicMember['value'] {
  const { instanceId, clientId, address, sessionTimeoutMs, rebalanceTimeoutMs, protocols } = request
  return { instanceId, clientId, address, sessionTimeoutMs, rebalanceTimeoutMs, protocols }
}

/** Checks the group size limit. During a rebalance, only members that have rejoined count. */
function checkGroupSize({ classic, effects }: ClassicOperation, memberId: string): StratalogError | null {
  const { groupSizeMax } = effects.context.config
  const isPreparing = classic.state === 'preparing'
  const existingMember = classic.members.get(memberId)
  if (existingMember !== undefined && (!isPreparing || classic.joining.has(existingMember))) return null
  const count = isPreparing ? classic.joining.size : classic.members.size
  if (count < groupSizeMax && (memberId !== '' || classic.pendingMembers.size < groupSizeMax)) return null
  const text = `group ${effects.group.groupId} has ${count} members; the limit is ${groupSizeMax}`
  return groupFullError(text, groupSizeMax)
}

function noCommonProtocol({ classic, effects }: ClassicOperation, request: ClassicJoin): StratalogError {
  const names = request.protocols.map(({ name }) => name).join(', ')
  const text = `a member of type ${request.protocolType} with the protocols ${names} cannot join group ${effects.group.groupId}, which is of type ${classic.protocolType}; all members must share the type and at least one protocol`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text)
}

function sameProtocols(left: readonly ClassicProtocol[], right: readonly ClassicProtocol[]): boolean {
  if (left.length !== right.length) return false
  return left.every(({ name, metadata }, i) => right[i]!.name === name && right[i]!.metadata.equals(metadata))
}
