/**
 * Describes a group on its coordinator: members, partition owners, committed offsets, lag, and reasons for a lack of
 * progress. Lag is computed from the partition leaders' end offsets, so it is available even without members.
 */
import type { StratalogError } from '@stratalog/proto'
import type { LogPosition, LogPositions } from '../../cluster/log-positions.ts'
import { union } from '../../coordinator/consumer-groups/assignment.ts'
import { diagnoseGroup, type PartitionIssue } from '../../coordinator/consumer-groups/diagnosis.ts'
import type {
  CommittedOffset,
  GroupDescription,
  GroupSummary,
  MemberDescription,
  Subscription,
} from '../../coordinator/consumer-groups/group-types.ts'
import type { TopicCatalog } from '../../coordinator/consumer-groups/topic-catalog.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { LeaderEndpoint } from '../cluster/broker-addresses.ts'
import { type ClientAssignment, type TopicRef, toClientAssignment } from './group-topics.ts'

export interface GroupList {
  /** Sorted by group id. */
  readonly groups: ReadonlyArray<GroupSummary & { readonly coordinatorId: number }>
  /** One error per coordinator that did not respond; its groups are missing. */
  readonly errors: readonly StratalogError[]
}

export interface GroupDetails extends Omit<GroupDescription, 'members' | 'offsets'> {
  readonly coordinator?: LeaderEndpoint
  readonly members: GroupMember[]
  /** The number of connected workers, if this is a queue group. Such a group has workers instead of members. */
  readonly workerCount: number
  /** Partitions with an owner or a committed offset, sorted by topic name, then partition. */
  readonly partitions: GroupPartition[]
  /** Sentences that explain why the group or one of its partitions makes no progress. */
  readonly reasons: string[]
}

type AssignmentField = 'assigned' | 'target' | 'revoking'

export interface GroupMember
  extends Omit<MemberDescription, AssignmentField | 'subscription' | 'away' | 'revokingForMs' | 'stalls'>,
    Readonly<Record<AssignmentField, ClientAssignment>> {
  readonly subscription: Omit<Subscription, 'topics'> & { readonly topics: string[] }
}

/** A partition of a group. Numbers are -1 when they are unknown. */
export interface GroupPartition extends TopicRef {
  readonly partition: number
  /** Empty = unassigned. */
  readonly ownerMemberId: string
  readonly committedOffset: number
  readonly leaderEpoch: number
  readonly metadata: string
  readonly committedAtMs: number
  readonly logStartOffset: number
  /** The offset after the last record that consumers can read. */
  readonly visibleEnd: number
  readonly lagRecords: number
  /** Age of the next record to be read; 0 when there is none. */
  readonly lagMs: number
}

interface OwnedPartition {
  readonly topicId: string
  readonly partition: number
  /** Member id; empty = unassigned. */
  readonly owner: string
  readonly committed: CommittedOffset | null
}

/** Errors: GROUP_ID_NOT_FOUND, INVALID_GROUP_ID; any error from the coordinator, such as NOT_COORDINATOR. */
export async function describeGroup(
  groupId: string,
  coordinator: GroupCoordinator,
  logPositions: Pick<LogPositions, 'query'>,
  clock: Clock,
): Promise<GroupDetails> {
  const group = await coordinator.read(groupId, (shard, nowMs) => shard.describe(groupId, nowMs))
  const { topics } = coordinator
  const heartbeatIntervalMs = group.heartbeatIntervalMs ?? coordinator.heartbeatIntervalMs
  const nameOf = (topicId: string): string => topics.byId.get(topicId)?.name ?? topicId
  const partitions = partitionsOf(group, nameOf)
  const found = await logPositions.query(
    partitions.map(({ topicId, partition, committed }) => {
      const offset = committed === null || committed.offset < 0 ? null : committed.offset
      return { topicId, partition, offset, timestampMs: null }
    }),
  )
  const positions = partitions.map(({ committed }, i) => extendEndToCommitted(found[i] ?? null, committed))
  const issues = partitions.flatMap((each, i) => issueOf(each, positions[i] ?? null))
  const nowMs = clock.nowMs()
  const details = partitions.map((each, i) => partitionDetails(each, nameOf, positions[i] ?? null, nowMs))
  const isCaughtUp = details.length > 0 && details.every(({ lagRecords }) => lagRecords === 0)
  return {
    groupId,
    state: group.state,
    groupEpoch: group.groupEpoch,
    assignor: group.assignor,
    protocolType: group.protocolType,
    isClassic: group.isClassic,
    members: group.members.map((member) => memberDetails(member, topics)),
    workerCount: 0,
    partitions: details,
    reasons: diagnoseGroup(group, issues, nameOf, heartbeatIntervalMs, isCaughtUp),
  }
}

/** Every partition with an owner or a committed offset, by topic name, then partition. */
function partitionsOf({ members, offsets }: GroupDescription, nameOf: (topicId: string) => string): OwnedPartition[] {
  const found = new Map<string, OwnedPartition>()
  for (const { memberId, assigned, revoking } of members) {
    for (const [topicId, partitions] of union(assigned, revoking)) {
      for (const partition of partitions) {
        found.set(`${topicId}-${partition}`, { topicId, partition, owner: memberId, committed: null })
      }
    }
  }
  for (const committed of offsets) {
    const { topicId, partition } = committed
    const key = `${topicId}-${partition}`
    found.set(key, { topicId, partition, owner: found.get(key)?.owner ?? '', committed })
  }
  return [...found.values()].sort((a, b) => {
    const [left, right] = [nameOf(a.topicId), nameOf(b.topicId)]
    return left === right ? a.partition - b.partition : left < right ? -1 : 1
  })
}

/**
 * Raises the visible end to the committed offset if only control batches lie between them. A member that has read
 * everything may commit such an offset, and it must not appear to be out of range.
 */
function extendEndToCommitted(position: LogPosition | null, committed: CommittedOffset | null): LogPosition | null {
  if (position === null || committed === null) return position
  const { visibleEnd, highWatermark } = position
  const isPastControlBatches = committed.offset > visibleEnd && committed.offset <= (highWatermark ?? visibleEnd)
  return isPastControlBatches ? { ...position, visibleEnd: committed.offset } : position
}

function issueOf({ topicId, partition, committed }: OwnedPartition, position: LogPosition | null): PartitionIssue[] {
  if (position === null) return [{ kind: 'no-leader', topicId, partition }]
  if (committed === null || committed.offset < 0) return []
  const { logStartOffset, visibleEnd } = position
  const { offset } = committed
  if (offset >= logStartOffset && offset <= visibleEnd) return []
  return [{ kind: 'offset-out-of-range', topicId, partition, offset, logStartOffset, visibleEnd }]
}

function memberDetails(member: MemberDescription, topics: TopicCatalog): GroupMember {
  const { subscription, assigned, target, revoking } = member
  return {
    ...member,
    subscription: { ...subscription, topics: [...subscription.topics] },
    assigned: toClientAssignment(assigned, topics),
    target: toClientAssignment(target, topics),
    revoking: toClientAssignment(revoking, topics),
  }
}

function partitionDetails(
  { topicId, partition, owner, committed }: OwnedPartition,
  nameOf: (topicId: string) => string,
  position: LogPosition | null,
  nowMs: number,
): GroupPartition {
  return {
    topic: nameOf(topicId),
    topicId: Buffer.from(topicId, 'hex'),
    partition,
    ownerMemberId: owner,
    committedOffset: committed?.offset ?? -1,
    leaderEpoch: committed?.leaderEpoch ?? -1,
    metadata: committed?.metadata ?? '',
    committedAtMs: committed?.committedAtMs ?? -1,
    logStartOffset: position?.logStartOffset ?? -1,
    visibleEnd: position?.visibleEnd ?? -1,
    ...lagOf(committed, position, nowMs),
  }
}

/** A partition's lag. It counts only readable records, not those removed by retention or DeleteRecords. */
function lagOf(
  committed: CommittedOffset | null,
  position: LogPosition | null,
  nowMs: number,
): Pick<GroupPartition, 'lagRecords' | 'lagMs'> {
  if (committed === null || committed.offset < 0 || position === null) return { lagRecords: -1, lagMs: -1 }
  const lagRecords = Math.max(0, position.visibleEnd - Math.max(position.logStartOffset, committed.offset))
  if (lagRecords === 0) return { lagRecords, lagMs: 0 }
  const { recordTimestampMs } = position
  return { lagRecords, lagMs: recordTimestampMs === null ? -1 : Math.max(0, nowMs - recordTimestampMs) }
}
