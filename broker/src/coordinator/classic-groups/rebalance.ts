/**
 * The rebalance of a classic group: members join, the leader assigns partitions, and members fetch their assignments.
 */
import type { StratalogError } from '@stratalog/proto'
import type { PendingRecords } from '../consumer-groups/pending-records.ts'
import { rebalanceInProgress, unknownClassicMember } from './classic-checks.ts'
import type { ClassicGroup, ClassicMember } from './classic-group.ts'
import { NO_BYTES } from './classic-value.ts'

/** The context for handling one request or deadline of a classic group. */
export interface ClassicOperation {
  /** Collects the records, responses and log events that the change produces. */
  readonly effects: PendingRecords
  readonly classic: ClassicGroup
}

/**
 * Starts or advances a rebalance after a member has joined or changed.
 * @param reason the reason to log.
 */
export function beginOrContinueRebalance(operation: ClassicOperation, reason: string): void {
  const { classic } = operation
  if (classic.state !== 'preparing') beginRebalance(operation, reason)
  else if (classic.remainingInitialDelayMs === null && classic.haveAllJoined) completeJoins(operation)
}

/** Starts or advances a rebalance after members were removed. */
export function rebalanceAfterRemoval(operation: ClassicOperation, reason: string): void {
  const { classic } = operation
  // The only member of a new group has left, so there is no need to wait for others.
  if (classic.state === 'preparing' && classic.isUnused) completeJoins(operation)
  else if (classic.state !== 'empty') beginOrContinueRebalance(operation, reason)
}

/** Starts a rebalance. All members must rejoin, which they learn from their next heartbeat. */
export function beginRebalance(operation: ClassicOperation, reason: string): void {
  const { classic, effects } = operation
  const { nowMs, context, events, group } = effects
  for (const [member, requestId] of classic.syncing) {
    member.lastHeartbeatMs = nowMs
    effects.classicResponses.push({ requestId, response: rebalanceInProgress(group.groupId) })
  }
  classic.syncing.clear()
  classic.unsynced.clear()
  classic.syncDeadlineMs = Number.POSITIVE_INFINITY
  const isInitialRebalance = classic.state === 'empty'
  classic.state = 'preparing'
  events.push(`group ${group.groupId} is rebalancing after generation ${classic.generation}: ${reason}`)
  const { initialRebalanceDelayMs } = context.config
  if (isInitialRebalance && initialRebalanceDelayMs > 0) {
    classic.hasNewMember = false
    classic.joinDeadlineMs = nowMs + initialRebalanceDelayMs
    classic.remainingInitialDelayMs = Math.max(0, classic.rebalanceTimeoutMs - initialRebalanceDelayMs)
  } else if (classic.haveAllJoined) completeJoins(operation)
  else classic.joinDeadlineMs = nowMs + classic.rebalanceTimeoutMs
}

/** Handles the join deadline. If the group was empty, the deadline is extended while new members keep joining. */
export function onJoinDeadline(operation: ClassicOperation): void {
  const { classic, effects } = operation
  const { remainingInitialDelayMs } = classic
  if (!classic.hasNewMember || remainingInitialDelayMs === null || remainingInitialDelayMs === 0) {
    completeJoins(operation)
    return
  }
  const delayMs = Math.min(effects.context.config.initialRebalanceDelayMs, remainingInitialDelayMs)
  classic.hasNewMember = false
  classic.joinDeadlineMs = effects.nowMs + delayMs
  classic.remainingInitialDelayMs = remainingInitialDelayMs - delayMs
}

/** Starts the next generation. Dynamic members that did not rejoin are removed; static members are kept. */
function completeJoins(operation: ClassicOperation): void {
  const { classic, effects } = operation
  const { nowMs, events, group } = effects
  for (const member of [...classic.members.values()]) {
    if (classic.joining.has(member) || member.value.instanceId !== null) continue
    classic.remove(member)
    events.push(`member ${member.memberId} of group ${group.groupId} was removed: it did not rejoin in time`)
  }
  classic.remainingInitialDelayMs = null
  classic.joinDeadlineMs = Number.POSITIVE_INFINITY
  if (classic.members.size === 0) {
    becomeEmpty(operation)
    return
  }
  const [firstJoined] = classic.joining.keys()
  if (firstJoined === undefined) {
    classic.joinDeadlineMs = nowMs + classic.rebalanceTimeoutMs
    return
  }
  const leader = classic.leaderId === null ? undefined : classic.members.get(classic.leaderId)
  if (leader === undefined || !classic.joining.has(leader)) classic.leaderId = firstJoined.memberId
  classic.generation = nextGeneration(operation)
  reserveGeneration(operation)
  classic.protocol = classic.votedProtocol()
  classic.state = 'completing'
  classic.syncDeadlineMs = nowMs + classic.rebalanceTimeoutMs
  for (const member of classic.members.values()) {
    classic.unsynced.add(member)
    // This includes static members that did not rejoin, because their partitions may be reassigned.
    member.formerGeneration = null
  }
  for (const [member, requestId] of classic.joining) {
    member.isNew = false
    member.lastHeartbeatMs = nowMs
    effects.classicResponses.push({ requestId, response: classic.joinResponse(member) })
  }
  classic.joining.clear()
  events.push(`generation ${classic.generation} of group ${group.groupId} has ${classic.members.size} members`)
}

/** Completes the rebalance with the assignments that the leader sent. */
export function completeSyncs(operation: ClassicOperation, assignments: ReadonlyMap<string, Buffer>): void {
  const { classic, effects } = operation
  for (const member of classic.members.values()) member.assignment = assignments.get(member.memberId) ?? NO_BYTES
  classic.state = 'stable'
  storeGeneration(operation)
  for (const [member, requestId] of classic.syncing) {
    member.lastHeartbeatMs = effects.nowMs
    effects.classicResponses.push({ requestId, response: classic.syncResponse(member) })
  }
  classic.syncing.clear()
}

/** Stores the current generation for the next coordinator. */
export function storeGeneration({ classic, effects }: ClassicOperation): void {
  const { group, dateMs } = effects
  const { targetEpoch, topicsVersion } = group.value
  effects.put({
    type: 'group',
    groupId: group.groupId,
    value: {
      epoch: Math.max(group.epoch, classic.generation),
      targetEpoch,
      assignor: '',
      topicsVersion,
      emptySinceMs: classic.members.size === 0 ? dateMs : null,
      classic: classic.toValue(),
    },
  })
}

export function removeClassicMember(
  { classic, effects }: ClassicOperation,
  member: ClassicMember,
  error: () => StratalogError = () => unknownClassicMember(effects.group.groupId, member.memberId),
): void {
  for (const requestId of [classic.joining.get(member), classic.syncing.get(member)]) {
    if (requestId !== undefined) effects.classicResponses.push({ requestId, response: error() })
  }
  classic.remove(member)
}

function becomeEmpty(operation: ClassicOperation): void {
  const { classic, effects } = operation
  classic.state = 'empty'
  classic.protocol = null
  classic.leaderId = null
  classic.generation = nextGeneration(operation)
  // A group that never completed a generation is not stored.
  if (effects.group.hasRecord) storeGeneration(operation)
}

/**
 * Stores the generation number, so that the next coordinator never reuses it, even if this coordinator fails before the
 * group is stable. Otherwise two different generations could have the same number.
 */
function reserveGeneration({ classic, effects }: ClassicOperation): void {
  const { groupId, value } = effects.group
  effects.put({ type: 'group', groupId, value: { ...value, epoch: classic.generation } })
}

function nextGeneration({ classic, effects }: ClassicOperation): number {
  return Math.max(classic.generation, effects.group.epoch) + 1
}
