/** Types for queue requests and queue statistics. */
import type { PartitionPosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { KeyBacklog, OutcomeCounts } from '../../coordinator/queues/queue-types.ts'

export interface QueueSnapshot {
  readonly partitions: readonly PartitionPosition[]
  readonly workerCount: number
  readonly waitingWorkerCount: number
  readonly outcomes: OutcomeCounts
}

/** `ready`, `taken` and `delayed` are the numbers of jobs in each state. */
export interface QueueStats {
  readonly ready: number
  readonly taken: number
  readonly delayed: number
  /** When the oldest unfinished job was enqueued, in ms since 1970; null if there is none or its time is unknown. */
  readonly oldestAtMs: number | null
  readonly waitingWorkers: number
  /** With fair order. `unread` counts the ready jobs whose keys are not known yet. */
  readonly largestKeys?: { readonly keys: readonly KeyBacklog[]; readonly unread: number } | undefined
  readonly partitions: readonly {
    readonly partition: number
    /** The offset of the first unfinished job. */
    readonly firstOpenOffset: number
    readonly endOffset: number
  }[]
}

/** The request of a worker that polls for jobs. */
export interface PollRequest {
  readonly count: number
  readonly waitMs: number
  /** The partitions to take jobs from; null = any. */
  readonly partitions?: ReadonlySet<number> | null
}

export interface PartitionProgress {
  /** All jobs below this offset are finished; -1 if the group has not started on the partition. */
  readonly startOffset: number
  /** The number of unfinished jobs from `startOffset` on; -1 if the group has not started on the partition. */
  readonly openCount: number
  readonly endOffset: number
}
