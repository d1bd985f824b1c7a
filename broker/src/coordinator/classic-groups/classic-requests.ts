/**
 * Handles requests of members that use Kafka's classic group protocol, and admin requests about their groups, while
 * this broker is the coordinator. A *mixed* group uses server-side assignment and also has classic members.
 *
 * JoinGroup and SyncGroup responses are returned in `Outcome.classicResponses` with their request's id, either
 * immediately or once the other members have joined or synced. A returned error means that nothing changed.
 */

import { StratalogError } from '@stratalog/proto'
import type { Assignment } from '../consumer-groups/assignment.ts'
import type { Group } from '../consumer-groups/group.ts'
import { checkOffsetCount } from '../consumer-groups/group-limits.ts'
import { type GroupTable, groupNotFound } from '../consumer-groups/group-table.ts'
import type { CommittedOffset, MemberIdentity, OffsetCommit, Result } from '../consumer-groups/group-types.ts'
import { fetchKafkaOffsets, setKafkaOffsets, stageKafkaOffsets } from '../consumer-groups/kafka-offsets.ts'
import { unknownMember } from '../consumer-groups/membership.ts'
import type { PendingRecords } from '../consumer-groups/pending-records.ts'
import { withoutRetained } from '../consumer-groups/retained-state.ts'
import type { TransactionId } from '../transactions/transaction-types.ts'
import { unknownClassicMember } from './classic-checks.ts'
import { type ClassicDescription, describeClassic } from './classic-description.ts'
import { ClassicGroup } from './classic-group.ts'
import { checkJoin } from './classic-limits.ts'
import { checkCommitter, heartbeat, leaveClassic, sync } from './classic-membership.ts'
import type { ClassicIdentity, ClassicJoin, ClassicLeave, ClassicSync } from './classic-types.ts'
import { join } from './joins.ts'
import { checkMixedMember, heartbeatMixed, joinMixed, leaveMixed, syncMixed } from './mixed-members.ts'
import { type ClassicOperation, rebalanceAfterRemoval, removeClassicMember } from './rebalance.ts'

const EMPTY_OUTCOME = { records: [], response: null, wakes: [], events: [] } as const

type LeaveResults = readonly (StratalogError | null)[]

export class ClassicRequests {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  join(request: ClassicJoin, requestId: number, nowMs: number): Result<null> {
    const { groupId, memberId } = request
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const error = checkJoin(request, this.#table.context.config)
    if (error !== null) return error
    const pending = this.#table.createPendingRecords(group, nowMs)
    if (group.members.size > 0) return this.#table.finish(pending, joinMixed(pending, request, requestId))
    if (memberId !== '' && group.classic === null) return unknownClassicMember(groupId, memberId)
    group.classic ??= new ClassicGroup(group.epoch)
    return this.#table.finish(pending, join({ effects: pending, classic: group.classic }, request, requestId))
  }

  sync(request: ClassicSync, requestId: number, nowMs: number): Result<null> {
    const mixed = this.#pendingIfServerAssigned(request.groupId, nowMs)
    if (mixed !== null) return this.#table.finish(mixed, syncMixed(mixed, request, requestId))
    const change = this.#beginChange(request.groupId, request.memberId, nowMs)
    if (change instanceof StratalogError) return change
    return this.#table.finish(change.effects, sync(change, request, requestId))
  }

  heartbeat(groupId: string, identity: ClassicIdentity, nowMs: number): Result<null> {
    const mixed = this.#pendingIfServerAssigned(groupId, nowMs)
    if (mixed !== null) return this.#heartbeatMixed(mixed, identity)
    const change = this.#beginChange(groupId, identity.memberId, nowMs)
    if (change instanceof StratalogError) return change
    return heartbeat(change, identity) ?? EMPTY_OUTCOME
  }

  /** Handles LeaveGroup. Returns one result per member, in request order. */
  leave(groupId: string, leaves: readonly ClassicLeave[], nowMs: number): Result<LeaveResults> {
    const mixed = this.#pendingIfServerAssigned(groupId, nowMs)
    if (mixed !== null) return this.#table.finish(mixed, leaveMixed(mixed, leaves))
    const change = this.#beginChange(groupId, '', nowMs)
    if (change instanceof StratalogError) {
      if (change.code !== 'UNKNOWN_MEMBER_ID') return change
      return { ...EMPTY_OUTCOME, response: leaves.map(({ memberId }) => unknownClassicMember(groupId, memberId)) }
    }
    return this.#table.finish(change.effects, leaveClassic(change, leaves))
  }

  /**
   * Called when a client disconnects while its JoinGroup is waiting. A new dynamic member is removed, because no client
   * has received its member id.
   */
  abandonJoin(groupId: string, requestId: number, nowMs: number): Result<null> {
    const change = this.#beginChange(groupId, '', nowMs)
    if (change instanceof StratalogError) return change
    const { classic, effects } = change
    for (const [member, joinId] of classic.joining) {
      if (joinId !== requestId || !member.isNew || member.value.instanceId !== null) continue
      removeClassicMember(change, member)
      effects.events.push(`member ${member.memberId} of group ${groupId} was removed: its connection was closed`)
      rebalanceAfterRemoval(change, `${member.memberId} disconnected`)
      break
    }
    return this.#table.finish(effects, null)
  }

  /**
   * Commits offsets, which may move forward or back.
   * @param identity null for a caller outside the group, which requires the group to be empty. An empty group ignores
   * an identity with a negative generation, because librdkafka sends its member id even with manual assignment.
   * @param transaction the transaction that stages the offsets until it ends; null = commit immediately.
   */
  commit(
    groupId: string,
    identity: ClassicIdentity | null,
    commits: readonly OffsetCommit[],
    nowMs: number,
    transaction: TransactionId | null = null,
  ): Result<readonly CommittedOffset[]> {
    const isTransactional = transaction !== null
    const group = this.#table.getOrCreateConsumerGroup(groupId, !isTransactional)
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    const member = identity !== null && identity.generation < 0 && group.memberCount === 0 ? null : identity
    // Older clients send no member identity with a transactional commit. Kafka accepts that, and so do we.
    const nonMemberError = isTransactional ? null : checkNonMemberCommit(group)
    const error =
      (member === null ? nonMemberError : checkCommittingMember(pending, member, isTransactional)) ??
      checkOffsetCount(groupId, group.offsets.size + commits.length)
    if (error !== null) return error
    const committed = isTransactional
      ? stageKafkaOffsets(pending, member?.memberId ?? '', transaction, commits)
      : setKafkaOffsets(pending, commits, member !== null)
    return this.#table.finish(pending, committed)
  }

  /**
   * Returns committed offsets; see `OffsetRequests.fetch`.
   * @param caller checked only if the group uses server-side assignment.
   * @param requireStable whether offsets that an open transaction may still change get the error
   * UNSTABLE_OFFSET_COMMIT.
   */
  fetch(
    groupId: string,
    caller: MemberIdentity | null,
    partitions: Assignment | null,
    requireStable: boolean,
  ): Result<readonly CommittedOffset[]> {
    const group = this.#table.getOrCreateConsumerGroup(groupId, true)
    if (group instanceof StratalogError) return group
    const error = caller !== null && group.usesServerAssignment ? checkMemberEpoch(group, caller) : null
    if (error !== null) return error
    const offsets = fetchKafkaOffsets(group, partitions, requireStable)
    const response = partitions === null ? withoutRetained(offsets, this.#table.context.topics) : offsets
    return { ...EMPTY_OUTCOME, response }
  }

  /** Describes a classic group. Errors: GROUP_ID_NOT_FOUND, also for a non-empty group with server-side assignment. */
  describe(groupId: string): ClassicDescription | StratalogError {
    const group = this.#table.find(groupId)
    if (group instanceof StratalogError) return group
    if (!group.isUsed) return groupNotFound(groupId)
    if (group.members.size === 0) return describeClassic(groupId, group.classic ?? new ClassicGroup(group.epoch))
    const text = `group ${groupId} is not a classic group`
    return StratalogError.withoutStack('GROUP_ID_NOT_FOUND', text)
  }

  #heartbeatMixed(pending: PendingRecords, identity: ClassicIdentity): Result<null> {
    const error = heartbeatMixed(pending, identity)
    const member = pending.group.members.get(identity.memberId)
    // The member now has a deadline for rejoining.
    if (member !== undefined) this.#table.deadlines.schedule(member)
    return error ?? EMPTY_OUTCOME
  }

  /**
   * Returns a collector for the request's records if the group has members and uses server-side assignment, else null.
   * Classic members of such a group are handled in mixed-members.ts.
   */
  #pendingIfServerAssigned(groupId: string, nowMs: number): PendingRecords | null {
    const group = this.#table.groups.get(groupId)
    return group === undefined || group.members.size === 0 ? null : this.#table.createPendingRecords(group, nowMs)
  }

  #beginChange(groupId: string, memberId: string, nowMs: number): ClassicOperation | StratalogError {
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const { classic } = group
    return classic === null
      ? unknownClassicMember(groupId, memberId)
      : { classic, effects: this.#table.createPendingRecords(group, nowMs) }
  }
}

function checkNonMemberCommit({ groupId, memberCount }: Group): StratalogError | null {
  if (memberCount === 0) return null
  const text = `group ${groupId} has ${memberCount} members, so only members may commit offsets`
  return new StratalogError('UNKNOWN_MEMBER_ID', text)
}

function checkCommittingMember(
  pending: PendingRecords,
  identity: ClassicIdentity,
  isTransactional: boolean,
): StratalogError | null {
  const { group } = pending
  const { classic, groupId } = group
  if (classic !== null) return checkCommitter({ classic, effects: pending }, identity, isTransactional)
  if (!group.isUsed) return groupNotFound(groupId)
  const { memberId, generation } = identity
  if (group.members.get(memberId)?.value.classic === undefined) {
    return checkMemberEpoch(group, { memberId, memberEpoch: generation })
  }
  const member = checkMixedMember(group, identity)
  return member instanceof StratalogError ? member : null
}

/** Checks a member's epoch. As in Kafka, every wrong epoch is reported as stale, so that the client retries. */
function checkMemberEpoch(
  { groupId, members }: Group,
  { memberId, memberEpoch }: MemberIdentity,
): StratalogError | null {
  const member = members.get(memberId)
  if (member === undefined) return unknownMember(groupId, memberId)
  const { current, value } = member
  if (memberEpoch === current.memberEpoch && !current.away) return null
  const text = `member ${memberId} sent epoch ${memberEpoch}; its epoch is ${current.memberEpoch}`
  return new StratalogError(value.classic === undefined ? 'STALE_MEMBER_EPOCH' : 'ILLEGAL_GENERATION', text)
}
