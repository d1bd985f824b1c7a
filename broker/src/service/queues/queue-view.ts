/**
 * Counts a queue's jobs for one group, excluding those that have expired, were deleted or are for another group.
 * Read-only.
 */
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobState } from '../../coordinator/queues/queue-types.ts'
import { type BacklogCount, BacklogCounter } from './backlog-counter.ts'
import { stateOf } from './job-listing.ts'
import type { JobReader } from './job-reader.ts'
import type { PartitionProgress, QueueStats } from './queue-stats.ts'

export interface QueueViewOptions {
  readonly dispatch: JobDispatch
  readonly reader: JobReader
  readonly nowMs: () => number
  /** Called with the first offset of each partition's log. */
  readonly onLogStart: (partition: number, offset: number) => void
}

interface OpenCount extends Record<JobState, number> {
  /** The offset of the first open (dispatched but unfinished) job; null if there is none. */
  firstOffset: number | null
}

interface PartitionCount {
  readonly open: OpenCount
  /** The jobs that have not been dispatched yet. */
  readonly newJobs: BacklogCount
  readonly endOffset: number
}

export class QueueView {
  readonly #options: QueueViewOptions
  readonly #backlog: BacklogCounter

  constructor(options: QueueViewOptions) {
    this.#options = options
    this.#backlog = new BacklogCounter(options.dispatch, options.reader)
  }

  /** Discards the cached counts; see {@link BacklogCounter.invalidate}. */
  invalidate(): void {
    this.#backlog.invalidate()
  }

  /** The group's progress, indexed by partition. */
  async progress(): Promise<readonly PartitionProgress[]> {
    return (await this.#count()).map(({ open, newJobs, endOffset }, partition) => {
      const { isNew, firstOpenOffset } = this.#options.dispatch.ledgers[partition]!
      if (isNew) return { startOffset: -1, openCount: -1, endOffset }
      return {
        startOffset: firstOpenOffset,
        openCount: newJobs.count + open.ready + open.taken + open.delayed,
        endOffset,
      }
    })
  }

  async describe(): Promise<QueueStats> {
    const counts = await this.#count()
    const sum = (of: (count: PartitionCount) => number): number => counts.reduce((total, each) => total + of(each), 0)
    const times = await Promise.all(counts.map((count, partition) => this.#firstUnfinishedJobTimeMs(partition, count)))
    const knownTimes = times.filter((atMs) => atMs !== null)
    return {
      ready: sum(({ open, newJobs }) => open.ready + newJobs.count),
      taken: sum(({ open }) => open.taken),
      delayed: sum(({ open }) => open.delayed),
      oldestAtMs: knownTimes.length === 0 ? null : Math.min(...knownTimes),
      waitingWorkers: this.#options.dispatch.waitingWorkerCount,
      partitions: counts.map(({ open, newJobs, endOffset }, partition) => {
        return { partition, firstOpenOffset: open.firstOffset ?? newJobs.firstOffset, endOffset }
      }),
    }
  }

  async #count(): Promise<readonly PartitionCount[]> {
    const { dispatch, reader, onLogStart } = this.#options
    const bounds = await reader.bounds()
    for (const [partition, { startOffset }] of bounds.entries()) onLogStart(partition, startOffset)
    // Split the jobs into dispatched (open) and new ones synchronously, so that no job is counted twice.
    const nowMs = this.#options.nowMs()
    const open = bounds.map(({ startOffset }, partition) => this.#countOpen(partition, startOffset, nowMs))
    const ranges = bounds.map(({ startOffset, endOffset }, partition) => {
      const { nextOffset } = dispatch.ledgers[partition]!
      return { startOffset: Math.max(startOffset, nextOffset), endOffset: Math.max(endOffset, nextOffset) }
    })
    const newJobs = await this.#backlog.count(ranges, nowMs)
    return ranges.map(({ endOffset }, partition) => ({
      open: open[partition]!,
      newJobs: newJobs[partition]!,
      endOffset,
    }))
  }

  #countOpen(partition: number, logStartOffset: number, nowMs: number): OpenCount {
    const { dispatch } = this.#options
    const { parked } = dispatch.ledgers[partition]!
    const ready = parked.dueCount(nowMs)
    const firstOffset = parked.count === 0 ? null : parked.firstOffset
    const count: OpenCount = { ready, taken: 0, delayed: parked.count - ready, firstOffset }
    for (const job of dispatch.ledgers[partition]!.openJobs()) {
      const { offset, isTaken } = job
      const { timestampMs, options } = dispatch.openJob({ partition, offset })!
      const isExpired = timestampMs !== null && nowMs >= dispatch.policy.expiryMs(timestampMs, options)
      if (!isTaken && (offset < logStartOffset || isExpired)) continue
      count[stateOf(job, nowMs)]++
      count.firstOffset = Math.min(offset, count.firstOffset ?? offset)
    }
    return count
  }

  async #firstUnfinishedJobTimeMs(partition: number, { open, newJobs }: PartitionCount): Promise<number | null> {
    const { dispatch, reader } = this.#options
    const offset = open.firstOffset
    if (offset === null) return newJobs.firstAtMs
    const atMs = dispatch.openJob({ partition, offset })?.timestampMs
    return atMs ?? (await reader.readFrom(partition, offset, 1)).jobs[0]?.content.timestampMs ?? newJobs.firstAtMs
  }
}
