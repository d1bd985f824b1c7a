/**
 * Describes groups of queue workers as if they were consumer groups: workers appear as members, and unfinished jobs
 * as lag.
 */
import type { GroupStateName, GroupSummary } from '../../coordinator/consumer-groups/group-types.ts'
import type { GroupDetails, GroupPartition } from '../groups/group-descriptions.ts'
import type { GroupProgress, TopicLag } from '../groups/group-progress.ts'
import {
  type Backlog,
  type DetailedBacklog,
  type JobCounts,
  oldestAgeMs,
  totalCounts,
  unfinishedCount,
} from './backlog.ts'

/** The queue groups that this broker coordinates: see QueueBacklogs. */
export interface QueueGroups {
  allBacklogs(): Promise<readonly Backlog[]>
  backlogsOf(groupId: string): Promise<readonly DetailedBacklog[]>
  workerCounts(): ReadonlyMap<string, number>
}

export const QUEUE_PROTOCOL = 'queue'

export function queueGroupSummary(group: GroupSummary, workerCount: number): GroupSummary {
  return {
    ...group,
    state: stateOf(workerCount),
    memberCount: workerCount,
    protocolType: QUEUE_PROTOCOL,
    classicState: null,
  }
}

export function queueGroupProgress(backlogs: readonly Backlog[], nowMs: number): GroupProgress[] {
  const byGroup = Map.groupBy(backlogs.toSorted(byQueue), ({ groupId }) => groupId)
  return Array.from(byGroup, ([groupId, groupBacklogs]) => {
    const knownCounts = groupBacklogs.flatMap(({ counts }) => counts ?? [])
    return {
      groupId,
      isForQueues: true,
      state: stateOf(workerCountOf(groupBacklogs)),
      memberCount: workerCountOf(groupBacklogs),
      ...lagOf(knownCounts.length === 0 ? null : totalCounts(knownCounts), nowMs),
      topics: groupBacklogs.map(({ queue, counts }) => ({ topic: queue, ...lagOf(counts, nowMs) })),
      stalls: [],
      stop: null,
      emptySinceMs: null,
    }
  })
}

/** @param backlogs the backlogs of one group. */
export function queueGroupDetails(groupId: string, backlogs: readonly DetailedBacklog[], nowMs: number): GroupDetails {
  const sorted = [...backlogs].sort(byQueue)
  const workerCount = workerCountOf(sorted)
  return {
    groupId,
    state: stateOf(workerCount),
    groupEpoch: 0,
    assignor: '',
    protocolType: QUEUE_PROTOCOL,
    isClassic: false,
    members: [],
    workerCount,
    partitions: sorted.flatMap((backlog) => partitionsOf(backlog, nowMs)),
    reasons: [...(workerCount === 0 ? ['The group has no connected workers.'] : []), ...sorted.flatMap(stallReasonsOf)],
  }
}

function partitionsOf({ queue, topicId, partitions }: DetailedBacklog, nowMs: number): GroupPartition[] {
  return partitions.map((backlog, partition) => {
    const { lagRecords, lagMs } = lagOf(backlog, nowMs)
    return {
      topic: queue,
      topicId: Buffer.from(topicId, 'hex'),
      partition,
      ownerMemberId: '',
      committedOffset: backlog?.firstUnfinishedOffset ?? -1,
      leaderEpoch: -1,
      metadata: '',
      committedAtMs: -1,
      logStartOffset: backlog?.logStartOffset ?? -1,
      visibleEnd: backlog?.endOffset ?? -1,
      lagRecords: lagRecords ?? -1,
      lagMs: lagMs ?? -1,
    }
  })
}

function stallReasonsOf({ queue, isPaused, partitions }: DetailedBacklog): string[] {
  return [
    ...(isPaused ? [`The group is paused on queue ${queue}.`] : []),
    ...partitions.flatMap((each, partition) =>
      each === null ? [`Partition ${queue}-${partition} has no leader.`] : [],
    ),
  ]
}

function lagOf(counts: JobCounts | null, nowMs: number): Pick<TopicLag, 'lagRecords' | 'lagMs'> {
  if (counts === null) return { lagRecords: null, lagMs: null }
  return { lagRecords: unfinishedCount(counts), lagMs: oldestAgeMs(counts, nowMs) }
}

function workerCountOf(backlogs: readonly Backlog[]): number {
  return backlogs.reduce((sum, { workerCount }) => sum + workerCount, 0)
}

function stateOf(workerCount: number): GroupStateName {
  return workerCount === 0 ? 'empty' : 'stable'
}

function byQueue(left: Backlog, right: Backlog): number {
  return left.queue < right.queue ? -1 : 1
}
