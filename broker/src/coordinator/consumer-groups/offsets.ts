/**
 * Committed offsets: commit, fetch, reset, delete, expire. A *staged* offset was committed in a transaction that has
 * not ended yet.
 *
 * Invariant: only a reset moves a committed offset back. A lower commit, from a slow handler or a delayed message,
 * writes nothing and returns the current offset. The exception is a commit with a higher leader epoch: the log was
 * truncated and rewritten, so the previous offset is no longer valid.
 */
import { StratalogError } from '@stratalog/proto'
import { isReadByClassicGroup } from '../classic-groups/consumer-protocol.ts'
import type { Assignment } from './assignment.ts'
import type { Group } from './group.ts'
import { checkCommit } from './group-limits.ts'
import type { CrashRange, OffsetValue } from './group-records.ts'
import type { CommittedOffset, MemberIdentity, OffsetCommit } from './group-types.ts'
import type { Member } from './member.ts'
import { unknownMember } from './membership.ts'
import type { GroupContext, PendingRecords } from './pending-records.ts'
import { isSubscribed } from './subscriptions.ts'
import { checkPartition, type TopicCatalog } from './topic-catalog.ts'

export type CommitCheck = (commit: OffsetCommit) => StratalogError | null

/**
 * Checks the member's epoch.
 * @param caller null for a caller outside the group, which is always accepted.
 */
export function checkCallerEpoch(group: Group, caller: MemberIdentity | null): Member | null | StratalogError {
  if (caller === null) return null
  const member = group.members.get(caller.memberId)
  if (member === undefined) return unknownMember(group.groupId, caller.memberId)
  // `away` is set for a static member that has left temporarily.
  const { memberEpoch, away } = member.current
  if (caller.memberEpoch === memberEpoch && !away) return member
  const isStaleEpoch = caller.memberEpoch > 0 && caller.memberEpoch < memberEpoch && !away
  const text = `member ${caller.memberId} sent epoch ${caller.memberEpoch}; its epoch is ${memberEpoch}`
  return new StratalogError(isStaleEpoch ? 'STALE_MEMBER_EPOCH' : 'FENCED_MEMBER_EPOCH', text, {
    metadata: { memberId: caller.memberId, memberEpoch: String(memberEpoch) },
  })
}

/** Returns GROUP_NOT_EMPTY if the group has members, else null. */
export function checkEmpty(group: Group): StratalogError | null {
  const count = group.memberCount
  if (count === 0) return null
  const text = `group ${group.groupId} has ${count} ${count === 1 ? 'member' : 'members'}`
  return new StratalogError('GROUP_NOT_EMPTY', text, { metadata: { memberCount: String(count) } })
}

/**
 * Commits offsets. Returns one result per commit, in request order.
 * @param member null = a caller outside the group.
 */
export function commit(
  pending: PendingRecords,
  member: Member | null,
  commits: readonly OffsetCommit[],
): readonly CommittedOffset[] {
  const { group } = pending
  return commits.map((each) => {
    const { topicId, partition } = each
    const error = checkMemberCommit(pending, member, each)
    const former = group.offsets.get(topicId, partition)
    if (error !== null) return committedOffsetResult(topicId, partition, former, error)
    if (former !== undefined && !shouldWriteCommit(former, each, member))
      return committedOffsetResult(topicId, partition, former)
    return committedOffsetResult(topicId, partition, write(pending, each))
  })
}

/**
 * Checks whether the member may commit this offset, directly or in a transaction.
 * @param member null = a caller outside the group.
 */
export function checkMemberCommit(
  { group, context }: PendingRecords,
  member: Member | null,
  each: OffsetCommit,
  check: CommitCheck = checkCommit,
): StratalogError | null {
  return check(each) ?? checkPartitionExists(context.topics, each) ?? checkOwner(group, member, each)
}

/**
 * Sets offsets forward or back. A call from outside the group also overrides offsets that transactions have staged for
 * these partitions.
 *
 * @param isMember whether the caller is a member. An unchanged offset is then not rewritten, because offsets do not
 * expire while the group has members.
 * @param check validates the fields of a commit.
 */
export function setOffsets(
  pending: PendingRecords,
  commits: readonly OffsetCommit[],
  isMember = false,
  check: CommitCheck = checkCommit,
): readonly CommittedOffset[] {
  const { topics } = pending.context
  return commits.map((each) => {
    const { topicId, partition } = each
    const former = pending.group.offsets.get(topicId, partition)
    const error = check(each) ?? checkPartitionExists(topics, each)
    if (error !== null) return committedOffsetResult(topicId, partition, former, error)
    if (isMember && former !== undefined && isSameCommit(former, each))
      return committedOffsetResult(topicId, partition, former)
    if (!isMember) unstage(pending, topicId, partition)
    return committedOffsetResult(topicId, partition, write(pending, each))
  })
}

/**
 * Returns committed offsets.
 * @param partitions null = all that have a committed offset, sorted by topic id and partition.
 */
export function fetch(group: Group, partitions: Assignment | null): readonly CommittedOffset[] {
  if (partitions === null) return allOffsets(group)
  return [...partitions].flatMap(([topicId, list]) =>
    list.map((partition) => committedOffsetResult(topicId, partition, group.offsets.get(topicId, partition))),
  )
}

/** All committed offsets, sorted by topic id and partition. */
export function allOffsets(group: Group): readonly CommittedOffset[] {
  const all = [...group.offsets].map(([topicId, partition, value]) => committedOffsetResult(topicId, partition, value))
  return all.sort((left, right) =>
    left.topicId === right.topicId ? left.partition - right.partition : left.topicId < right.topicId ? -1 : 1,
  )
}

/** Deletes the offsets of topics that no member subscribes to. */
export function deleteOffsets(pending: PendingRecords, partitions: Assignment): readonly CommittedOffset[] {
  const { group, context } = pending
  const results: CommittedOffset[] = []
  for (const [topicId, list] of partitions) {
    const name = context.topics.byId.get(topicId)?.name
    const isInUse = name !== undefined && isTopicSubscribed(pending, name)
    for (const partition of list) {
      const former = group.offsets.get(topicId, partition)
      if (isInUse) {
        const text = `a member of group ${group.groupId} subscribes to topic ${name}`
        const error = new StratalogError('GROUP_SUBSCRIBED_TO_TOPIC', text, { topic: name, partition })
        results.push(committedOffsetResult(topicId, partition, former, error))
        continue
      }
      if (former !== undefined) pending.putOffset(topicId, partition, null)
      unstage(pending, topicId, partition)
      results.push(committedOffsetResult(topicId, partition, undefined))
    }
  }
  return results
}

function isTopicSubscribed({ group, context }: PendingRecords, topic: string): boolean {
  const { classic, members } = group
  if (classic !== null && isReadByClassicGroup(classic, topic, context.topics)) return true
  return isSubscribed(members.values(), topic, context.patterns)
}

/**
 * Commits offset 0 for the partitions that were added since the group's last commit, so that it reads all their records
 * and has them as lag. A classic group keeps Kafka's behaviour.
 * @param before has the partition counts for offsets that lack theirs.
 */
export function commitAddedPartitions(pending: PendingRecords, before: TopicCatalog): void {
  const { group, context } = pending
  if (group.classic !== null) return
  for (const topicId of [...group.offsets.topicIds()]) {
    let knownCount = 0
    let committedAtMs = 0
    for (const [, value] of group.offsets.entriesOfTopic(topicId)) {
      const count = value.partitionCount ?? before.byId.get(topicId)?.partitionCount ?? Number.POSITIVE_INFINITY
      knownCount = Math.max(knownCount, count)
      committedAtMs = Math.max(committedAtMs, value.committedAtMs)
    }
    const start = { offset: 0, leaderEpoch: -1, metadata: '', committedAtMs }
    for (let partition = knownCount; partition < (context.topics.byId.get(topicId)?.partitionCount ?? 0); partition++)
      if (group.offsets.get(topicId, partition) === undefined) pending.putOffset(topicId, partition, start)
  }
}

/** Removes the group's committed offsets, staged offsets and queue progress for a topic. */
export function dropTopic(pending: PendingRecords, topicId: string): void {
  const { offsets, queues, staged } = pending.group
  for (const [partition] of [...offsets.entriesOfTopic(topicId)]) pending.putOffset(topicId, partition, null)
  for (const record of staged?.removals((id) => id === topicId) ?? []) pending.put(record)
  for (const record of queues.removals(topicId)) pending.put(record)
}

/**
 * Removes the group with its committed offsets, staged offsets and queue progress.
 * @param keepsSettings whether the group's settings are kept, as in Kafka.
 */
export function dropGroup(pending: PendingRecords, keepsSettings: boolean): void {
  const { group } = pending
  group.retainedUntilMs = null
  for (const [topicId, partition] of [...group.offsets]) pending.putOffset(topicId, partition, null)
  for (const record of group.staged?.removals(() => true) ?? []) pending.put(record)
  for (const record of group.queues.removals(null)) pending.put(record)
  const { groupId, settings, hasRecord } = group
  if (settings !== null && !keepsSettings) pending.put({ type: 'group-settings', groupId, value: null })
  if (!hasRecord) return
  // Removing the group record also removes the settings, so they are written again if they must be kept.
  pending.put({ type: 'group', groupId, value: null })
  if (settings !== null && keepsSettings) pending.put({ type: 'group-settings', groupId, value: { settings } })
}

/**
 * Deletes offsets whose retention has elapsed since the group became empty, and deletes the group with its last offset.
 * A group with staged offsets counts as in use. Queue progress never expires, because the group's finished jobs would
 * then be redelivered.
 */
export function expire(pending: PendingRecords): void {
  const { group, context, nowMs } = pending
  const retentionMs = effectiveRetentionMs(context)
  if (group.memberCount > 0 || group.staged !== null) return
  for (const [topicId, partition, value] of [...group.offsets]) {
    if (expiryMs(group, retentionMs, value.committedAtMs) <= nowMs) pending.putOffset(topicId, partition, null)
  }
  if (hasOnlyGroupRecord(group) && expiryMs(group, retentionMs) <= nowMs) dropGroup(pending, true)
}

/** The time that consumers have to return after a downtime; at most this share of the retention. */
const RETURN_MS_MAX = 600_000
const RETURN_SHARE_MAX = 0.1

/** Begins the retention again if it ends during or just after a downtime, before the group's consumers can return. */
export function renewAfterDowntime(pending: PendingRecords): void {
  const { group, context, dateMs } = pending
  if (group.offsets.size === 0) return
  const { offsetsRetentionMs } = context.config
  const returnMs = Math.min(RETURN_MS_MAX, RETURN_SHARE_MAX * offsetsRetentionMs)
  if (nextExpiryMs(group, offsetsRetentionMs) > dateMs + returnMs) return
  pending.put({ type: 'group', groupId: group.groupId, value: { ...group.value, emptySinceMs: dateMs } })
}

/** What to add to a stored date to get the time of requests at which the retention ends. */
export function effectiveRetentionMs({ config, dateOffsets }: GroupContext): number {
  return config.offsetsRetentionMs - dateOffsets.expiryMs
}

/** Whether the group record is stored, but the group has no committed offsets or queue progress. */
function hasOnlyGroupRecord({ hasRecord, offsets, queues }: Group): boolean {
  return hasRecord && offsets.size === 0 && queues.size === 0
}

/**
 * Returns the time at which the next offset expires or, if there are no offsets, at which the group expires. Infinity
 * while the group has members or staged offsets.
 */
export function nextExpiryMs(group: Group, retentionMs: number): number {
  if (group.memberCount > 0 || group.staged !== null) return Number.POSITIVE_INFINITY
  if (hasOnlyGroupRecord(group)) return expiryMs(group, retentionMs)
  let next = Number.POSITIVE_INFINITY
  for (const [, , value] of group.offsets) next = Math.min(next, expiryMs(group, retentionMs, value.committedAtMs))
  return next
}

function expiryMs({ value }: Group, retentionMs: number, committedAtMs = 0): number {
  return Math.max(value.emptySinceMs ?? 0, committedAtMs) + retentionMs
}

function unstage(pending: PendingRecords, topicId: string, partition: number): void {
  const { staged } = pending.group
  if (!staged?.has(topicId, partition)) return
  for (const record of staged.removals((id, number) => id === topicId && number === partition)) pending.put(record)
}

/**
 * Whether a commit must be written. A repeated commit from outside the group is always written, because that postpones
 * the offset's expiry.
 * @param member null = a caller outside the group.
 */
export function shouldWriteCommit(
  former: OffsetValue,
  commit: Omit<OffsetValue, 'committedAtMs'>,
  member: Member | null,
): boolean {
  const { offset, leaderEpoch, metadata } = commit
  if (offset < former.offset) return leaderEpoch > former.leaderEpoch && former.leaderEpoch >= 0
  if (member === null || offset > former.offset || !sameCrashRange(former.interruption, commit.interruption))
    return true
  return leaderEpoch !== former.leaderEpoch || metadata !== former.metadata
}

function isSameCommit(
  former: OffsetValue,
  { offset, leaderEpoch, metadata, interruption, isClamped }: OffsetCommit,
): boolean {
  const isSamePosition = offset === former.offset && leaderEpoch === former.leaderEpoch && metadata === former.metadata
  return isSamePosition && isClamped === former.isClamped && sameCrashRange(former.interruption, interruption)
}

function sameCrashRange(left: CrashRange | undefined, right: CrashRange | undefined): boolean {
  if (left === undefined || right === undefined) return left === right
  return left.count === right.count && left.endOffset === right.endOffset && left.underWay === right.underWay
}

function write(pending: PendingRecords, { topicId, partition, ...rest }: OffsetCommit): OffsetValue {
  const value = { ...rest, committedAtMs: pending.dateMs }
  for (const record of pending.group.staged?.rewindCancellations(topicId, partition) ?? []) pending.put(record)
  pending.putOffset(topicId, partition, value)
  return value
}

/** Builds a partition's result. Negative offsets and leader epochs become -1, as Stratalog's own protocols require. */
export function committedOffsetResult(
  topicId: string,
  partition: number,
  value: OffsetValue | undefined,
  error: StratalogError | null = null,
): CommittedOffset {
  if (value === undefined) {
    return { topicId, partition, offset: -1, leaderEpoch: -1, metadata: '', committedAtMs: -1, error }
  }
  const { isClamped: _, partitionCount: _count, offset, leaderEpoch, ...rest } = value
  return { topicId, partition, offset: Math.max(-1, offset), leaderEpoch: Math.max(-1, leaderEpoch), ...rest, error }
}

function checkPartitionExists(topics: TopicCatalog, { topicId, partition }: OffsetCommit): StratalogError | null {
  const topic = topics.byId.get(topicId)
  if (topic !== undefined) return checkPartition(topic, partition)
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic with id ${topicId}`, { partition })
}

/** Checks that the member owns the partition. A revoked partition counts as owned until the member has released it. */
function checkOwner(group: Group, member: Member | null, { topicId, partition }: OffsetCommit): StratalogError | null {
  if (member === null || member.mayRead(topicId, partition)) return null
  const owner = group.ownerOf(topicId, partition)
  const text = `member ${member.memberId} does not own partition ${partition} of ${topicId}; ${owner?.memberId ?? 'no member'} does`
  return new StratalogError('PARTITION_NOT_OWNED', text, {
    partition,
    ...(owner === undefined ? {} : { metadata: { ownerMemberId: owner.memberId } }),
  })
}
