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

export function toGroupState(state: stratalog.v1.GroupState | null | undefined): GroupState {
  return STATES.get(state ?? State.GROUP_STATE_UNSPECIFIED) ?? 'unknown'
}

export function fromGroupStates(states: readonly GroupState[]): stratalog.v1.GroupState[] {
  return [...STATES].filter(([, name]) => states.includes(name)).map(([state]) => state)
}

export function toListing(listing: stratalog.v1.GroupListing.$Properties): GroupListing {
  return {
    groupId: listing.groupId ?? '',
    state: toGroupState(listing.state),
    memberCount: listing.memberCount ?? 0,
    coordinatorId: listing.coordinatorId ?? 0,
    protocolType: listing.protocolType || 'consumer',
    isClassic: Boolean(listing.classicState),
    ...(listing.progress ? { progress: toProgress(listing.progress) } : {}),
  }
}

function toProgress(progress: stratalog.v1.GroupProgress.$Properties): GroupProgress {
  return {
    ...toLag(progress),
    topics: (progress.topics ?? []).map((each) => ({ topic: each.topic ?? '', ...toLag(each) })),
    stalls: (progress.stalls ?? []).map((stall) => ({
      memberId: stall.memberId ?? '',
      topic: stall.topic ?? '',
      partition: stall.partition ?? 0,
      offset: stall.offset ?? 0,
      sinceAtMs: stall.sinceAtMs ?? 0,
    })),
    emptySinceMs: nullIfNegative(progress.emptySinceMs ?? 0),
  }
}

function toLag({ lagRecords, lagMs }: stratalog.v1.GroupTopicLag.$Properties): Omit<GroupTopicLag, 'topic'> {
  return { lagRecords: nullIfNegative(lagRecords ?? 0), lagMs: nullIfNegative(lagMs ?? 0) }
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
    reasons: [...response.reasons],
    ...(Object.keys(response.settings).length > 0 && { settings: { ...response.settings } }),
  }
}

function toMember(member: stratalog.v1.GroupMember.$Properties): GroupMemberDescription {
  const { subscription } = member
  return {
    memberId: member.memberId ?? '',
    instanceId: member.instanceId ?? '',
    clientId: member.clientId ?? '',
    address: member.address ?? '',
    rack: member.rack ?? '',
    memberEpoch: member.memberEpoch ?? 0,
    targetEpoch: member.targetEpoch ?? 0,
    subscription: {
      topics: [...(subscription?.topics ?? [])],
      topicPattern: subscription?.topicPattern ?? '',
      rebalanceTimeoutMs: subscription?.rebalanceTimeoutMs ?? 0,
      sessionTimeoutMs: subscription?.sessionTimeoutMs ?? 0,
      assignor: subscription?.assignor ?? '',
    },
    assigned: toTopicPartitions(member.assigned),
    target: toTopicPartitions(member.target),
    revoking: toTopicPartitions(member.revoking),
    silentMs: member.silentMs ?? 0,
    isClassic: member.isClassic ?? false,
  }
}

function toTopicPartitions(assignment: stratalog.v1.GroupAssignment.$Properties | null | undefined): TopicPartition[] {
  return (assignment?.partitions ?? []).flatMap(({ topic, partitions }) =>
    (partitions ?? []).map((partition) => ({ topic: topic ?? '', partition })),
  )
}

function toGroupPartition(entry: stratalog.v1.GroupPartition.$Properties): GroupPartitionDescription {
  return {
    topic: entry.topic ?? '',
    partition: entry.partition ?? 0,
    ownerMemberId: entry.ownerMemberId || null,
    committedOffset: nullIfNegative(entry.committedOffset ?? 0),
    leaderEpoch: nullIfNegative(entry.leaderEpoch ?? 0),
    metadata: entry.metadata ?? '',
    committedAtMs: nullIfNegative(entry.committedAtMs || -1),
    logStartOffset: nullIfNegative(entry.logStartOffset ?? 0),
    visibleEnd: nullIfNegative(entry.visibleEnd ?? 0),
    lagRecords: nullIfNegative(entry.lagRecords ?? 0),
    lagMs: nullIfNegative(entry.lagMs ?? 0),
  }
}

export function fromOffset(toCommit: OffsetToCommit): stratalog.v1.CommittedOffset.$Properties {
  const { topic, partition, offset, leaderEpoch = -1, metadata = '', topicId = null, interruption } = toCommit
  const message = interruption && { ...interruption, endOffset: interruption.endOffset ?? 0 }
  return { topic, partition, offset, leaderEpoch, metadata, topicId, interruption: message ?? null }
}

/** An interruption records how often processing at an offset was cut short, which marks a possible poison record. */
function toInterruption({ count, endOffset, underWay }: stratalog.v1.Interruption.$Properties): Interruption | null {
  if (!count) return null
  return { count, endOffset: endOffset || null, underWay: underWay ?? false }
}

export function toCommitted(entry: stratalog.v1.CommittedOffset.$Properties): CommittedOffset {
  const topicPartition = { topic: entry.topic ?? '', partition: entry.partition ?? 0 }
  return {
    ...topicPartition,
    topicId: Buffer.from(entry.topicId ?? []),
    offset: nullIfNegative(entry.offset ?? 0),
    leaderEpoch: nullIfNegative(entry.leaderEpoch ?? 0),
    metadata: entry.metadata ?? '',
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

export function toReset(entry: stratalog.v1.OffsetReset.$Properties): OffsetResetResult {
  const topicPartition = { topic: entry.topic ?? '', partition: entry.partition ?? 0 }
  const error = entry.error ? fromErrorDetail(entry.error, topicPartition) : null
  return {
    ...topicPartition,
    fromOffset: nullIfNegative(entry.fromOffset ?? 0),
    toOffset: error === null ? nullIfNegative(entry.toOffset ?? 0) : null,
    error,
  }
}
