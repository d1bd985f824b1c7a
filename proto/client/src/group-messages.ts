/**
 * Converts between the client's consumer group types (group-types.ts) and the protobuf messages of the gRPC API. `toX`
 * converts a message to a client type, and `fromX` converts a client type to a message.
 */
import { fromErrorDetail, stratalog, type TopicPartition } from '@stratalog/proto'
import { fromEndpoint, nullIfNegative } from './connection/address.ts'
import type {
  CommittedOffset,
  GroupDescription,
  GroupListing,
  GroupMemberDescription,
  GroupPartitionDescription,
  GroupProgress,
  GroupState,
  GroupTopicLag,
  Interruption,
  OffsetResetResult,
  OffsetToCommit,
  ResetTarget,
  TopicPartitionsSelection,
} from './group-types.ts'

const { GroupState: State } = stratalog.v1

const STATES: ReadonlyMap<stratalog.v1.GroupState, GroupState> = new Map([
  [State.GROUP_STATE_EMPTY, 'empty'],
  [State.GROUP_STATE_ASSIGNING, 'assigning'],
  [State.GROUP_STATE_RECONCILING, 'reconciling'],
  [State.GROUP_STATE_STABLE, 'stable'],
] as const)

export function toGroupState(state: stratalog.v1.GroupState): GroupState {
  return STATES.get(state) ?? 'unknown'
}

export function fromGroupStates(states: readonly GroupState[]): stratalog.v1.GroupState[] {
  return [...STATES].filter(([, name]) => states.includes(name)).map(([state]) => state)
}

export function toListing(listing: stratalog.v1.GroupListing): GroupListing {
  return {
    groupId: listing.groupId,
    state: toGroupState(listing.state),
    memberCount: listing.memberCount,
    coordinatorId: listing.coordinatorId,
    protocolType: listing.protocolType || 'consumer',
    isClassic: Boolean(listing.classicState),
    ...(listing.progress ? { progress: toProgress(listing.progress) } : {}),
  }
}

function toProgress(progress: stratalog.v1.GroupProgress): GroupProgress {
  return {
    ...toLag(progress),
    topics: progress.topics.map((each) => ({ topic: each.topic, ...toLag(each) })),
    stalls: progress.stalls,
    emptySinceMs: nullIfNegative(progress.emptySinceMs),
  }
}

function toLag({ lagRecords, lagMs }: Omit<stratalog.v1.GroupTopicLag, 'topic'>): Omit<GroupTopicLag, 'topic'> {
  return { lagRecords: nullIfNegative(lagRecords), lagMs: nullIfNegative(lagMs) }
}

export function toDescription(response: stratalog.v1.DescribeGroupResponse): GroupDescription {
  return {
    groupId: response.groupId,
    state: toGroupState(response.state),
    groupEpoch: response.groupEpoch,
    assignor: response.assignor,
    protocolType: response.protocolType || 'consumer',
    isClassic: response.isClassic,
    coordinator: fromEndpoint(response.coordinator?.endpoint),
    members: response.members.map(toMember),
    ...(response.protocolType === 'queue' && { workerCount: response.workerCount }),
    partitions: response.partitions.map(toGroupPartition),
    reasons: response.reasons,
    ...(Object.keys(response.settings).length > 0 && { settings: { ...response.settings } }),
  }
}

function toMember(member: stratalog.v1.GroupMember): GroupMemberDescription {
  const { rack, clientId, ...subscription } = member.subscription ?? stratalog.v1.GroupSubscription.create()
  return {
    ...member,
    subscription,
    assigned: toTopicPartitions(member.assigned),
    target: toTopicPartitions(member.target),
    revoking: toTopicPartitions(member.revoking),
  }
}

function toTopicPartitions(assignment: stratalog.v1.GroupAssignment | null): TopicPartition[] {
  return (assignment?.partitions ?? []).flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}

function toGroupPartition({ topicId, ...entry }: stratalog.v1.GroupPartition): GroupPartitionDescription {
  return {
    ...entry,
    ownerMemberId: entry.ownerMemberId || null,
    committedOffset: nullIfNegative(entry.committedOffset),
    leaderEpoch: nullIfNegative(entry.leaderEpoch),
    committedAtMs: nullIfNegative(entry.committedAtMs || -1),
    logStartOffset: nullIfNegative(entry.logStartOffset),
    visibleEnd: nullIfNegative(entry.visibleEnd),
    lagRecords: nullIfNegative(entry.lagRecords),
    lagMs: nullIfNegative(entry.lagMs),
  }
}

export function fromOffset(toCommit: OffsetToCommit): stratalog.v1.CommittedOffset.$Properties {
  const { topic, partition, offset, leaderEpoch = -1, metadata = '', topicId = null, interruption } = toCommit
  const message = interruption && { ...interruption, endOffset: interruption.endOffset ?? 0 }
  return { topic, partition, offset, leaderEpoch, metadata, topicId, interruption: message ?? null }
}

/** An interruption records how often processing at an offset was cut short, which marks a possible poison record. */
function toInterruption({ count, endOffset, underWay }: stratalog.v1.Interruption): Interruption | null {
  if (!count) return null
  return { count, endOffset: endOffset || null, underWay }
}

export function toCommitted(entry: stratalog.v1.CommittedOffset): CommittedOffset {
  const topicPartition = { topic: entry.topic, partition: entry.partition }
  return {
    ...entry,
    topicId: Buffer.from(entry.topicId),
    offset: nullIfNegative(entry.offset),
    leaderEpoch: nullIfNegative(entry.leaderEpoch),
    committedAtMs: nullIfNegative(entry.committedAtMs || -1),
    interruption: entry.interruption ? toInterruption(entry.interruption) : null,
    error: entry.error ? fromErrorDetail(entry.error, topicPartition) : null,
  }
}

export function fromSelection(
  selection: readonly TopicPartitionsSelection[],
): stratalog.v1.TopicPartitions.$Properties[] {
  return selection.map(({ topic, partitions, topicId = null }) => ({ topic, partitions: [...partitions], topicId }))
}

export function fromResetTarget(to: ResetTarget): stratalog.v1.ResetOffsetsRequest.$Properties {
  if (to === 'earliest') return { earliest: true }
  if (to === 'latest') return { latest: true }
  if ('offset' in to) return { offset: to.offset }
  if ('timestamp' in to) return { timestampMs: to.timestamp }
  if ('group' in to) return { group: to.group }
  return { shift: to.shift }
}

export function toReset(entry: stratalog.v1.OffsetReset): OffsetResetResult {
  const topicPartition = { topic: entry.topic, partition: entry.partition }
  const error = entry.error ? fromErrorDetail(entry.error, topicPartition) : null
  return {
    ...topicPartition,
    fromOffset: nullIfNegative(entry.fromOffset),
    toOffset: error === null ? nullIfNegative(entry.toOffset) : null,
    error,
  }
}
