/**
 * The groups of one offsets-topic partition, with their members and timers. OffsetRequests handles offsets.
 *
 * On a follower, only committed records are applied. The leader validates each request, applies its records
 * immediately, and returns them with the response, which is sent once they commit. If the commit fails or leadership is
 * lost, the caller discards the shard and rebuilds it from the committed log.
 */

import { invariant, StratalogError } from '@stratalog/proto'
import { type DateOffsets, NO_DATE_OFFSETS } from '../../runtime/clock.ts'
import { expireClassic, removeReadersOfReplacedTopics } from '../classic-groups/classic-membership.ts'
import { ClassicRequests } from '../classic-groups/classic-requests.ts'
import { maybeConvertToClassic } from '../classic-groups/conversions.ts'
import { rebalanceForNewPartitions } from '../classic-groups/unassigned-partitions.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import { ControlRequests } from './control-requests.ts'
import { descriptionOf, summaryOf } from './description.ts'
import type { Group } from './group.ts'
import { GroupBackup } from './group-backup.ts'
import { checkMemberIds } from './group-limits.ts'
import { type GroupPosition, progressOf } from './group-progress.ts'
import type { FinishedRange } from './group-queues.ts'
import type { GroupRecord } from './group-records.ts'
import { GroupTable, groupNotFound } from './group-table.ts'
import {
  type GroupChange,
  type GroupConfig,
  type GroupDescription,
  type GroupSummary,
  type HeartbeatRequest,
  type HeartbeatResponse,
  JOIN_EPOCH,
  LEAVE_EPOCH,
  type Result,
  TEMPORARY_LEAVE_EPOCH,
} from './group-types.ts'
import { Member } from './member.ts'
import {
  checkKafkaMember,
  handleHeartbeat,
  leave,
  removeIncompleteJoins,
  removeMembersAtAddress,
  removeOverdueMembers,
} from './membership.ts'
import { OffsetRequests } from './offset-requests.ts'
import {
  checkEmpty,
  commitAddedPartitions,
  dropGroup,
  dropTopic,
  effectiveRetentionMs,
  expire,
  nextExpiryMs,
  renewAfterDowntime,
} from './offsets.ts'
import type { PendingRecords } from './pending-records.ts'
import { type QueuePosition, storedPositions } from './queue-positions.ts'
import { QueueRequests } from './queue-requests.ts'
import { hasOnlyRetainedState, retentionChanges, rewriteOffsets } from './retained-state.ts'
import { isSubscribed } from './subscriptions.ts'
import { assignPartitions } from './targets.ts'
import { isPurged, type TopicCatalog, type TopicsDelta, topicsDelta } from './topic-catalog.ts'
import { TopicPatterns } from './topic-patterns.ts'
import { TruncationRequests } from './truncation-requests.ts'

export class GroupShard {
  readonly offsets: OffsetRequests
  readonly classic: ClassicRequests
  readonly queues: QueueRequests
  readonly controls: ControlRequests
  readonly backup: GroupBackup
  readonly truncations: TruncationRequests
  readonly #config: GroupConfig
  readonly #table = new GroupTable()
  /** The retention that the offset expiry deadlines were computed with. */
  #retentionMs: number

  constructor(config: GroupConfig) {
    this.#config = config
    this.#retentionMs = config.offsetsRetentionMs
    this.offsets = new OffsetRequests(this.#table)
    this.classic = new ClassicRequests(this.#table)
    this.queues = new QueueRequests(this.#table)
    this.controls = new ControlRequests(this.#table)
    this.backup = new GroupBackup(this.#table)
    this.truncations = new TruncationRequests(this.#table)
  }

  /** Estimated size of all live records in bytes. */
  get stateBytes(): number {
    return this.#table.stateBytes
  }

  get groupCount(): number {
    return this.#table.groups.size
  }

  /** Applies a committed record on a follower. A leader applies its records when it creates them instead. */
  apply(record: GroupRecord): void {
    invariant(
      !this.#table.isLeading,
      'apply() must not be called on a leader, which applies its records when it creates them',
    )
    this.#table.apply(record)
  }

  groupIds(): string[] {
    return [...this.#table.groups.keys()]
  }

  /** The live records of a group, in replay order; empty if the group was removed. */
  recordsOf(groupId: string): readonly GroupRecord[] {
    return [...(this.#table.groups.get(groupId)?.records() ?? [])]
  }

  stateBytesOf(groupId: string): number {
    return this.#table.groups.get(groupId)?.stateBytes ?? 0
  }

  /** All live records, in replay order. */
  *checkpoint(): Generator<GroupRecord> {
    for (const group of this.#table.groups.values()) yield* group.records()
  }

  /** Starts serving requests, after all committed records are applied. Restarts every member's session timeout. */
  becomeLeader(topics: TopicCatalog, nowMs: number, dateOffsets: DateOffsets = NO_DATE_OFFSETS): GroupChange[] {
    invariant(!this.#table.isLeading, 'the shard is already the leader')
    const patterns = new TopicPatterns(topics)
    this.#table.context = { topics, patterns, config: this.#config, dateOffsets }
    this.#retentionMs = effectiveRetentionMs(this.#table.context)
    return this.#changeAll(nowMs, (pending) => {
      const { group } = pending
      group.becomeLeader(nowMs)
      for (const member of group.members.values()) {
        member.lastHeartbeatMs = nowMs
        member.revokingSinceMs = member.current.revoking.size === 0 ? null : nowMs
        this.#table.deadlines.schedule(member)
      }
      if (group.classic === null) {
        const isIncomplete = removeIncompleteJoins(pending) || lacksEmptySince(group)
        if (!maybeConvertToClassic(pending)) assignPartitions(pending, isIncomplete)
      }
      commitAddedPartitions(pending, pending.context.topics)
      renewAfterDowntime(pending)
      group.expiryDeadlineMs = nextExpiryMs(group, effectiveRetentionMs(pending.context))
      this.#table.deadlines.schedule(group)
    })
  }

  /**
   * Handles a heartbeat, with which a member joins, stays or leaves.
   *
   * @param arrivedMs the arrival time of the heartbeat. A delayed (long-poll) heartbeat is handled a second time with
   * its original arrival time, because it only proves that the member was alive when it arrived.
   */
  heartbeat(request: HeartbeatRequest, nowMs: number, arrivedMs: number = nowMs): Result<HeartbeatResponse> {
    const { groupId, memberId, memberEpoch } = request
    if (!Number.isInteger(memberEpoch) || memberEpoch < TEMPORARY_LEAVE_EPOCH) return invalidEpoch(memberEpoch)
    const group = this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const error =
      (group.hasNoState ? checkMemberIds(request) : null) ??
      (request.isKafka && memberEpoch !== JOIN_EPOCH ? checkKafkaMember(group, request) : null)
    if (error !== null) return error
    const pending = this.#table.createPendingRecords(group, nowMs)
    const isLeave = memberEpoch <= LEAVE_EPOCH
    const response = isLeave ? leave(pending, request) : handleHeartbeat(pending, request, arrivedMs)
    const member = pending.group.members.get(memberId)
    if (member !== undefined) this.#table.deadlines.schedule(member)
    return this.#table.finish(pending, response, memberId)
  }

  /**
   * Removes the members that joined from `address`, without waiting for their session timeout. Called when the process
   * at that address is known to have exited.
   */
  removeMembersAt(address: string, nowMs: number): GroupChange[] {
    return this.#changeAll(nowMs, (pending) => removeMembersAtAddress(pending, address))
  }

  /**
   * Removes an empty group and its offsets.
   * @param keepsSettings whether its settings outlive it, as in Kafka.
   */
  deleteGroup(groupId: string, nowMs: number, keepsSettings = false): Result<null> {
    const group = this.#table.find(groupId)
    if (group instanceof StratalogError) return group
    if (keepsSettings && !group.isUsed && group.staged === null) return groupNotFound(groupId)
    const error = checkEmpty(group)
    if (error !== null) return error
    const pending = this.#table.createPendingRecords(group, nowMs)
    dropGroup(pending, keepsSettings)
    return this.#table.finish(pending, null)
  }

  /**
   * Extends all deadlines after this process was paused for `pauseMs`, because heartbeats sent during the pause have
   * not been read yet. O(members).
   */
  onClockGap(pauseMs: number, nowMs: number): void {
    for (const { members, classic } of this.#table.groups.values()) {
      for (const member of members.values()) member.extendDeadlines(pauseMs, nowMs)
      classic?.extendDeadlines(pauseMs, nowMs)
    }
  }

  /** Leader only. Sessions are not affected. */
  setDateOffsets(dateOffsets: DateOffsets): void {
    const { context } = this.#table
    if (dateOffsets !== context.dateOffsets) this.#table.context = { ...context, dateOffsets }
  }

  /** A lower bound on the next deadline; null if there is none. */
  nextDeadlineMs(): number | null {
    const retentionMs = this.#table.isLeading ? effectiveRetentionMs(this.#table.context) : this.#retentionMs
    if (retentionMs !== this.#retentionMs) this.#applyRetention(retentionMs)
    return this.#table.deadlines.nextMs
  }

  /** Removes expired offsets, and members that send no heartbeat or do not release revoked partitions in time. */
  tick(nowMs: number): GroupChange[] {
    const { groups, deadlines } = this.#table
    const due = new Map<Group, Member[]>()
    for (const item of deadlines.takeDue(nowMs)) {
      const group = item instanceof Member ? groups.get(item.groupId) : item
      if (group === undefined || groups.get(group.groupId) !== group) continue
      const members = due.getOrInsert(group, [])
      if (item instanceof Member) members.push(item)
    }
    return this.#table.changeEach(due.keys(), nowMs, (pending) => {
      removeOverdueMembers(pending, due.get(pending.group)!)
      const { classic } = pending.group
      if (classic !== null) expireClassic({ effects: pending, classic })
      this.#expireOffsets(pending)
    })
  }

  /** Applies a topic change to the groups that subscribe to a changed topic or have state for a deleted topic. */
  topicsChanged(delta: TopicsDelta, nowMs: number): GroupChange[] {
    const { context } = this.#table
    const before = context.topics
    // Recompute the delta if this shard missed a catalog version, such as one from before it became the leader.
    const effectiveDelta = delta.before === before ? delta : topicsDelta(before, delta.after)
    const { after, changed, deleted, purgedIds } = effectiveDelta
    this.#table.context = { ...context, topics: after }
    context.patterns.topicsChanged(effectiveDelta)
    const retainedOrUndeletedIds = retentionChanges(effectiveDelta)
    return this.#changeAll(nowMs, (pending) => {
      const { group } = pending
      for (const topicId of purgedIds) dropTopic(pending, topicId)
      if (changed.some(({ topicId }) => group.offsets.hasTopic(topicId))) commitAddedPartitions(pending, before)
      for (const topicId of retainedOrUndeletedIds) rewriteOffsets(pending, topicId)
      if (group.classic !== null) {
        const operation = { effects: pending, classic: group.classic }
        removeReadersOfReplacedTopics(operation, effectiveDelta)
        rebalanceForNewPartitions(operation, effectiveDelta)
      }
      const isAffected =
        group.needsTargetUpdate ||
        changed.some(({ name }) => isSubscribed(group.members.values(), name, context.patterns)) ||
        deleted.some(({ topicId }) => hasTarget(group, topicId))
      if (isAffected) assignPartitions(pending, false)
    })
  }

  /**
   * Whether a group has offsets or jobs of a topic that is not in the catalog, because the topic was deleted or the
   * catalog is stale. Leader only.
   */
  hasUnknownTopics(): boolean {
    const { groups, context } = this.#table
    return [...groups.values()].some((group) => topicIdsOf(group).some((topicId) => isPurged(context.topics, topicId)))
  }

  /**
   * Removes the state of topics that were deleted before this shard became the leader. The catalog must be at least as
   * recent as the call to {@link becomeLeader}.
   */
  dropUnknownTopics(nowMs: number): GroupChange[] {
    return this.#changeAll(nowMs, (pending) => {
      const { group, context } = pending
      for (const topicId of topicIdsOf(group)) if (isPurged(context.topics, topicId)) dropTopic(pending, topicId)
    })
  }

  describe(groupId: string, nowMs: number): GroupDescription | StratalogError {
    const group = this.#table.find(groupId)
    return group instanceof StratalogError ? group : descriptionOf(group, this.#table.context.topics, nowMs)
  }

  /** Lists the groups, sorted by id. Omits groups that have nothing but settings or uncommitted transaction state. */
  list(): GroupSummary[] {
    const { groups, context } = this.#table
    const all = [...groups.values()]
      .filter((group) => group.isUsed && !hasOnlyRetainedState(group, context.topics))
      .map(summaryOf)
    return all.sort((left, right) => (left.groupId < right.groupId ? -1 : 1))
  }

  /** The positions of all groups that read topics. Leader only. */
  positions(): GroupPosition[] {
    return [...this.#table.groups.values()].flatMap((group) => progressOf(group, this.#table.context.topics) ?? [])
  }

  /**
   * The positions of queue groups. Leader only.
   * @param groupId null = all groups.
   */
  queuePositions(groupId: string | null, nowMs: number): QueuePosition[] {
    const { groups, context } = this.#table
    const chosen = groupId === null ? [...groups.values()] : [groups.get(groupId) ?? []].flat()
    return chosen.flatMap((group) => storedPositions(group, context.topics, nowMs))
  }

  /** Yields each pair of a queue group and a topic that it has started consuming. Leader only. */
  *queueGroups(): Generator<{ readonly groupId: string; readonly topicId: string }> {
    for (const { groupId, queues } of this.#table.groups.values()) {
      for (const topicId of queues.topicIds()) yield { groupId, topicId }
    }
  }

  /** Whether a queue group has started consuming a topic. Leader only. */
  hasStartedOn(groupId: string, topicId: string): boolean {
    return this.#table.groups.get(groupId)?.queues.hasTopic(topicId) ?? false
  }

  /** A topic's groups that have, or had, bindings. Leader only. */
  routes(topicId: string): readonly { readonly groupId: string; readonly controls: GroupControls }[] {
    return [...this.#table.groups.values()]
      .map(({ groupId, queues }) => ({ groupId, controls: queues.controls(topicId) }))
      .filter(({ controls }) => controls.bindings.length > 0 || controls.formerBindings !== undefined)
  }

  /** For each queue group of a topic, what it has finished in each partition. Leader only. */
  finishedRanges(topicId: string, partitionCount: number): readonly (readonly FinishedRange[])[] {
    const started = [...this.#table.groups.values()].filter(({ queues }) => queues.hasTopic(topicId))
    return started.map(({ queues }) =>
      Array.from({ length: partitionCount }, (_, partition) => queues.finishedRange(topicId, partition)),
    )
  }

  /**
   * For each queue group of a topic, the offset of its first unfinished job in each partition; null where the group has
   * not started consuming. Leader only.
   */
  firstOpenOffsets(topicId: string, partitionCount: number): readonly (readonly (number | null)[])[] {
    const started = [...this.#table.groups.values()].filter(({ queues }) => queues.hasTopic(topicId))
    return started.map(({ queues }) =>
      Array.from({ length: partitionCount }, (_, partition) => queues.firstOpenOffset(topicId, partition)),
    )
  }

  /** Throws InvariantError if the state is malformed. For tests. */
  checkInvariants(): void {
    this.#table.checkInvariants()
  }

  #changeAll(nowMs: number, change: (pending: PendingRecords) => void): GroupChange[] {
    return this.#table.changeEach(this.#table.groups.values(), nowMs, change)
  }

  /** Applies a change of the offset retention setting or of the expiry time. */
  #applyRetention(retentionMs: number): void {
    this.#retentionMs = retentionMs
    for (const group of this.#table.groups.values()) {
      group.expiryDeadlineMs = nextExpiryMs(group, retentionMs)
      this.#table.deadlines.schedule(group)
    }
  }

  #expireOffsets(pending: PendingRecords): void {
    const { group, nowMs } = pending
    if (group.retainedUntilMs !== null && group.retainedUntilMs <= nowMs) group.retainedUntilMs = null
    if (group.expiryDeadlineMs <= nowMs) {
      expire(pending)
      group.expiryDeadlineMs = nextExpiryMs(group, effectiveRetentionMs(pending.context))
    }
    this.#table.deadlines.schedule(group)
  }
}

/** Whether the group is empty, but the record that marked it as empty was lost with the previous leader. */
function lacksEmptySince({ hasRecord, members, value }: Group): boolean {
  return hasRecord && members.size === 0 && value.emptySinceMs === null
}

/** Topics in which the group has offsets or queue progress. May contain duplicates. */
function topicIdsOf({ offsets, staged, queues }: Group): readonly string[] {
  return [...offsets.topicIds(), ...(staged?.topicIds() ?? []), ...queues.topicIds()]
}

function hasTarget({ members }: Group, topicId: string): boolean {
  return [...members.values()].some(({ target }) => target.has(topicId))
}

function invalidEpoch(memberEpoch: number): StratalogError {
  const text = `member_epoch is ${memberEpoch}; it must be -2, -1, 0 or the last epoch received`
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field: 'member_epoch' } })
}
