/** What a queue is asked for, and what it says of itself. */
import type { PartitionPosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { OutcomeCounts } from '../../coordinator/queues/queue-types.ts'

export interface QueueSnapshot {
  readonly partitions: readonly PartitionPosition[]
  readonly workerCount: number
  readonly waitingWorkerCount: number
  readonly outcomes: OutcomeCounts
}

export interface QueueStats {
  readonly ready: number
  readonly taken: number
  readonly delayed: number
  readonly oldestAtMs: number | null
  readonly waitingWorkers: number
  readonly partitions: readonly {
    readonly partition: number
    readonly firstOpenOffset: number
    readonly endOffset: number
  }[]
}

/** Of a worker that asks for each job. */
export interface JobsWanted {
  readonly count: number
  readonly waitMs: number
  /** Null = any. */
  readonly partitions?: ReadonlySet<number> | null
}

export interface PartitionProgress {
  /** Everything below it is done; -1 for a partition that the group has not begun with. */
  readonly startOffset: number
  /** Records from there on that are not done, or -1. */
  readonly openCount: number
  readonly endOffset: number
}
