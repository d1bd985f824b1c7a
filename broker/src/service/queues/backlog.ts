/** The backlog of a group on a queue: its unfinished jobs, for operators. */
import type { OutcomeCounts } from '../../coordinator/queues/queue-types.ts'

export interface JobCounts {
  /** Jobs that wait for a worker, or for an earlier job with the same key. */
  readonly ready: number
  /** Jobs that a worker is processing. */
  readonly taken: number
  /** Jobs that wait for their retry backoff. */
  readonly delayed: number
  /** When the oldest unfinished job was enqueued, ms since 1970; null if there is none, or its time is unknown. */
  readonly oldestAtMs: number | null
}

export interface Backlog {
  readonly queue: string
  /** The group. A queue's default group, which has the queue's name, is reported even before a worker creates it. */
  readonly groupId: string
  readonly isPaused: boolean
  /** The number of workers: open worker streams, plus requests that wait for a job. */
  readonly workerCount: number
  /** The number of workers that are waiting for jobs. */
  readonly waitingWorkerCount: number
  /** Null while the leader of a partition is unavailable. */
  readonly counts: JobCounts | null
}

export interface PartitionBacklog extends JobCounts {
  /** The group has finished all jobs below this offset. */
  readonly firstUnfinishedOffset: number
  readonly logStartOffset: number
  readonly endOffset: number
  /** Whether the next record to dispatch is excluded by the group's bindings (filters) or is for another group. */
  readonly hasForeignJobNext: boolean
}

export interface DetailedBacklog extends Backlog {
  readonly topicId: string
  /** The numbers of jobs completed, retried and dead-lettered since the queue was opened on this broker. */
  readonly outcomes: OutcomeCounts
  /** By partition; null where the leader is unavailable. */
  readonly partitions: readonly (PartitionBacklog | null)[]
}

export function unfinishedCount({ ready, taken, delayed }: JobCounts): number {
  return ready + taken + delayed
}

/** The age of the oldest unfinished job; 0 if there is none, null if the age is unknown. */
export function oldestAgeMs(counts: JobCounts, nowMs: number): number | null {
  if (unfinishedCount(counts) === 0) return 0
  return counts.oldestAtMs === null ? null : Math.max(0, nowMs - counts.oldestAtMs)
}

export function totalCounts(all: readonly JobCounts[]): JobCounts {
  const total = { ready: 0, taken: 0, delayed: 0, oldestAtMs: null as number | null }
  for (const { ready, taken, delayed, oldestAtMs } of all) {
    total.ready += ready
    total.taken += taken
    total.delayed += delayed
    if (oldestAtMs !== null) total.oldestAtMs = Math.min(total.oldestAtMs ?? oldestAtMs, oldestAtMs)
  }
  return total
}
