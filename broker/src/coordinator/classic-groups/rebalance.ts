/**
 * The rebalance of a classic group: members join, the leader assigns partitions, and members fetch their assignments.
 */
import type { PendingRecords } from '../consumer-groups/pending-records.ts'
import { rebalanceInProgress, unknownClassicMember } from './classic-checks.ts'
import type { ClassicGroup, ClassicMember } from './classic-group.ts'
import { NO_BYTES } from './classic-value.ts'

/** The context for handling one request or deadline of a classic group. */
export interface ClassicChange {
  /** Collects the records, responses and log events that the change produces. */
  readonly effects: PendingRecords
  readonly classic: ClassicGroup
}

/**
 * Starts or advances a rebalance after a member has joined or changed.
 * @param reason the reason to log.
 */
export function beginOrContinueRebalance(change: ClassicChange, reason: string): void {
  if (change.classic.state === 'preparing') continueRebalance(change)
  else beginRebalance(change, reason)
}

/** Starts or advances a rebalance after members were removed. */
export function rebalanceAfterRemoval(change: ClassicChange, reason: string): void {
  const { classic } = change
  // The only member of a new group has left, so there is no need to wait for others.
  if (classic.state === 'preparing' && classic.isUnused) completeJoins(change)
  else if (classic.state !== 'empty') beginOrContinueRebalance(change, reason)
}

/** Starts a rebalance. All members must rejoin, which they learn from their next heartbeat. */
export function beginRebalance(change: ClassicChange, reason: string): void {
  const { classic, effects } = change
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
  } else if (classic.haveAllJoined) completeJoins(change)
  else classic.joinDeadlineMs = nowMs + classic.rebalanceTimeoutMs
}

/** Completes the join phase of the current rebalance if all members have joined and no initial delay is running. */
export function continueRebalance(change: ClassicChange): void {
  const { classic } = change
  if (classic.remainingInitialDelayMs === null && classic.haveAllJoined) completeJoins(change)
}

/** Handles the join deadline. If the group was empty, the deadline is extended while new members keep joining. */
export function onJoinDeadline(change: ClassicChange): void {
  const { classic, effects } = change
  const { remainingInitialDelayMs } = classic
  if (!classic.hasNewMember || remainingInitialDelayMs === null || remainingInitialDelayMs === 0) {
    completeJoins(change)
    return
  }
  const delayMs = Math.min(effects.context.config.initialRebalanceDelayMs, remainingInitialDelayMs)
  classic.hasNewMember = false
  classic.joinDeadlineMs = effects.nowMs + delayMs
  classic.remainingInitialDelayMs = remainingInitialDelayMs - delayMs
}

/** Starts the next generation. Dynamic members that did not rejoin are removed; static members are kept. */
function completeJoins(change: ClassicChange): void {
  const { classic, effects } = change
  const { nowMs, events, group } = effects
  for (const member of [...classic.members.values()]) {
    if (classic.joining.has(member) || member.value.instanceId !== null) continue
    classic.remove(member)
    events.push(`member ${member.memberId} of group ${group.groupId} was removed: it did not rejoin in time`)
  }
  classic.remainingInitialDelayMs = null
  classic.joinDeadlineMs = Number.POSITIVE_INFINITY
  if (classic.members.size === 0) {
    becomeEmpty(change)
    return
  }
  const [firstJoined] = classic.joining.keys()
  if (firstJoined === undefined) {
    classic.joinDeadlineMs = nowMs + classic.rebalanceTimeoutMs
    return
  }
  const leader = classic.leaderId === null ? undefined : classic.members.get(classic.leaderId)
  if (leader === undefined || !classic.joining.has(leader)) classic.leaderId = firstJoined.memberId
  classic.generation = nextGeneration(change)
  reserveGeneration(change)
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
export function completeSyncs(change: ClassicChange, assignments: ReadonlyMap<string, Buffer>): void {
  const { classic, effects } = change
  for (const member of classic.members.values()) member.assignment = assignments.get(member.memberId) ?? NO_BYTES
  classic.state = 'stable'
  storeGeneration(change)
  for (const [member, requestId] of classic.syncing) {
    member.lastHeartbeatMs = effects.nowMs
    effects.classicResponses.push({ requestId, response: classic.syncResponse(member) })
  }
  classic.syncing.clear()
}

/** Stores the current generation for the next coordinator. */
export function storeGeneration({ classic, effects }: ClassicChange): void {
  const { group, nowMs } = effects
  const { targetEpoch, topicsVersion } = group.value
  effects.put({
    type: 'group',
    groupId: group.groupId,
    value: {
      epoch: Math.max(group.epoch, classic.generation),
      targetEpoch,
      assignor: '',
      topicsVersion,
      emptySinceMs: classic.members.size === 0 ? nowMs : null,
      classic: classic.toValue(),
    },
  })
}

export function removeClassicMember({ classic, effects }: ClassicChange, member: ClassicMember): void {
  const { groupId } = effects.group
  for (const requestId of [classic.joining.get(member), classic.syncing.get(member)]) {
    if (requestId === undefined) continue
    effects.classicResponses.push({ requestId, response: unknownClassicMember(groupId, member.memberId) })
  }
  classic.remove(member)
}

function becomeEmpty(change: ClassicChange): void {
  const { classic, effects } = change
  classic.state = 'empty'
  classic.protocol = null
  classic.leaderId = null
  classic.generation = nextGeneration(change)
  // A group that never completed a generation is not stored.
  if (effects.group.hasRecord) storeGeneration(change)
}

/**
 * Stores the generation number, so that the next coordinator never reuses it, even if this coordinator fails before the
 * group is stable. Otherwise two different generations could have the same number.
 */
function reserveGeneration({ classic, effects }: ClassicChange): void {
  const { groupId, value } = effects.group
  effects.put({ type: 'group', groupId, value: { ...value, epoch: classic.generation } })
}

function nextGeneration({ classic, effects }: ClassicChange): number {
  return Math.max(classic.generation, effects.group.epoch) + 1
}
