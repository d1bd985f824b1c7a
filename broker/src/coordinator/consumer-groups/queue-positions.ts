/** The position of a group in the partitions of a queue, from which its backlog is computed. */
import type { GroupControls } from '../queues/queue-types.ts'
import { isFinishedEarly, restoredJob } from '../queues/stored-job.ts'
import type { Group } from './group.ts'
import type { QueueProgress } from './group-queues.ts'
import type { TopicCatalog, TopicSummary } from './topic-catalog.ts'

/** A group's position in one partition, with counts of its open jobs: the unfinished ones below `nextOffset`. */
export interface PartitionPosition {
  /** The first offset that was never dispatched. */
  readonly nextOffset: number
  /** Null without open jobs. */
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
  readonly controls: GroupControls
  /** The position in each partition, indexed by partition number. */
  readonly partitions: readonly PartitionPosition[]
  /** The offsets of jobs that were removed or expired before the group reached them, indexed by partition number. */
  readonly finishedEarly: readonly ReadonlySet<number>[]
}

interface OpenJobState {
  readonly offset: number
  readonly isTaken: boolean
  /** The earliest delivery time of a job that is not taken; Infinity while it waits for another job. */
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
export function partitionPosition(nextOffset: number, open: Iterable<OpenJobState>, nowMs: number): PartitionPosition {
  const counts = { ready: 0, taken: 0, delayed: 0 }
  let firstOpenOffset: number | null = null
  for (const { offset, isTaken, deadlineMs } of open) {
    firstOpenOffset = Math.min(firstOpenOffset ?? offset, offset)
    if (isTaken) counts.taken++
    else if (deadlineMs > nowMs && Number.isFinite(deadlineMs)) counts.delayed++
    else counts.ready++
  }
  return { nextOffset, firstOpenOffset, ...counts }
}

/** The positions according to the stored records, which do not include deliveries in flight. */
export function storedPositions({ groupId, queues }: Group, topics: TopicCatalog, nowMs: number): QueuePosition[] {
  return [...new Set(queues.topicIds())].flatMap((topicId) => {
    const topic = topics.byId.get(topicId)
    if (topic === undefined) return []
    const progress = Array.from({ length: topic.partitionCount }, (_, partition) => queues.get(topicId, partition))
    const partitions = progress.map((each) => storedPosition(each, nowMs))
    const finishedEarly = progress.map((each) => {
      return new Set(
        [...(each?.pages.values() ?? [])].flatMap((jobs) => jobs.filter(isFinishedEarly).map(({ offset }) => offset)),
      )
    })
    return [{ groupId, topic, controls: queues.controls(topicId), partitions, finishedEarly }]
  })
}

function storedPosition(progress: QueueProgress | null, nowMs: number): PartitionPosition {
  if (progress === null || progress.endOffset === null) return START_POSITION
  const { endOffset, pages } = progress
  const open = [...pages.values()].flat().filter((job) => job.offset < endOffset && !isFinishedEarly(job))
  return partitionPosition(endOffset, open.map(restoredJob), nowMs)
}
