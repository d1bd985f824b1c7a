/** A consumer group's position in each partition of a queue. The group's backlog is computed from these positions. */
import type { ParkedJobs } from '../queues/parked-jobs.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import { isFinishedAheadOfCursor, isSurplus, jobCountOf, restoredJob } from '../queues/stored-job.ts'
import type { SurplusJobs } from '../queues/surplus-jobs.ts'
import type { Group } from './group.ts'
import type { QueueProgress } from './group-queues.ts'
import type { TopicCatalog, TopicSummary } from './topic-catalog.ts'

/** A group's position in one partition, with counts of its open jobs: the unfinished ones below `nextOffset`. */
export interface PartitionPosition {
  /** The first offset that was never dispatched. */
  readonly nextOffset: number
  /** The lowest offset of an open job; null if there is none. */
  readonly firstOpenOffset: number | null
  /** The number of open jobs that no worker holds and that are not in a retry backoff. */
  readonly ready: number
  /** The number of jobs that workers hold. */
  readonly taken: number
  /** The number of jobs that are waiting for their retry backoff. */
  readonly delayed: number
}

export interface QueuePosition {
  readonly groupId: string
  readonly topic: TopicSummary
  /** The group's pause state, rate limit and job filters. */
  readonly controls: GroupControls
  /** The position in each partition, indexed by partition number. */
  readonly partitions: readonly PartitionPosition[]
  /** The offsets of jobs that were removed or expired before the group reached them, indexed by partition number. */
  readonly finishedEarly: readonly ReadonlySet<number>[]
}

interface OpenJobState {
  readonly offset: number
  readonly isTaken: boolean
  /** For a job that no worker holds: the earliest time of its delivery, or Infinity while it waits for another job. */
  readonly deadlineMs: number
}

/** The position in a partition that a group has not started. */
export const START_POSITION: PartitionPosition = {
  nextOffset: 0,
  firstOpenOffset: null,
  ready: 0,
  taken: 0,
  delayed: 0,
}

/** Builds a partition's position by counting its open jobs. O(open jobs). */
export function partitionPosition(
  nextOffset: number,
  openJobs: Iterable<OpenJobState>,
  nowMs: number,
  surplus: Pick<SurplusJobs, 'count' | 'firstOffset'>,
  parked?: ParkedJobs,
): PartitionPosition {
  const dueCount = parked?.dueCount(nowMs) ?? 0
  const counts = { ready: dueCount + surplus.count, taken: 0, delayed: (parked?.count ?? 0) - dueCount }
  const firstOffset = Math.min(surplus.firstOffset, parked?.firstOffset ?? Number.POSITIVE_INFINITY)
  let firstOpenOffset = Number.isFinite(firstOffset) ? firstOffset : null
  for (const { offset, isTaken, deadlineMs } of openJobs) {
    firstOpenOffset = Math.min(firstOpenOffset ?? offset, offset)
    if (isTaken) counts.taken++
    else if (deadlineMs > nowMs && Number.isFinite(deadlineMs)) counts.delayed++
    else counts.ready++
  }
  return { nextOffset, firstOpenOffset, ...counts }
}

/** Computes a group's position in each of its queues from its stored state, which omits deliveries in flight. */
export function storedPositions({ groupId, queues }: Group, topics: TopicCatalog, nowMs: number): QueuePosition[] {
  return [...new Set(queues.topicIds())].flatMap((topicId) => {
    const topic = topics.byId.get(topicId)
    if (topic === undefined) return []
    const progress = Array.from({ length: topic.partitionCount }, (_, partition) => queues.get(topicId, partition))
    const partitions = progress.map((each) => storedPosition(each, nowMs))
    const finishedEarly = progress.map((each) => {
      return new Set(
        [...(each?.pages.values() ?? [])].flatMap((jobs) =>
          jobs.filter(isFinishedAheadOfCursor).map(({ offset }) => offset),
        ),
      )
    })
    return [{ groupId, topic, controls: queues.controls(topicId), partitions, finishedEarly }]
  })
}

function storedPosition(progress: QueueProgress | null, nowMs: number): PartitionPosition {
  if (progress === null || progress.endOffset === null) return START_POSITION
  const { endOffset, pages } = progress
  const entries = [...pages.values()].flat().filter((job) => job.offset < endOffset && !isFinishedAheadOfCursor(job))
  const surplus = { count: 0, firstOffset: Number.POSITIVE_INFINITY }
  for (const entry of entries.filter(isSurplus)) {
    surplus.count += jobCountOf(entry)
    surplus.firstOffset = Math.min(surplus.firstOffset, entry.offset)
  }
  return partitionPosition(endOffset, entries.filter((entry) => !isSurplus(entry)).map(restoredJob), nowMs, surplus)
}
