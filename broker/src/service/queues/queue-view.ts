/**
 * Counts a queue's jobs for one group, excluding those that have expired, were deleted or are for another group.
 * Read-only.
 */

import { partitionPosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobState } from '../../coordinator/queues/queue-types.ts'
import { stateOf } from './job-listing.ts'
import { type JobReader, READ_COUNT_MAX } from './job-reader.ts'
import type { PartitionProgress, QueueStats } from './queue-stats.ts'

interface BacklogCount {
  readonly count: number
  /** The offset of the first job, if one was read. Otherwise the first offset that was not read, or the end offset. */
  readonly firstOffset: number
  /** Timestamp of the first job; null if none was read. */
  readonly firstAtMs: number | null
}

interface OffsetRange {
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
}

interface Chunk extends OffsetRange, BacklogCount {
  /** The earliest expiry time of the counted jobs. */
  readonly validUntilMs: number
  /** Whether the chunk has a record that is excluded from the count or can expire. */
  readonly needsScan: boolean
}

/** Maximum reads per call, in addition to the first read of each partition. */
const READS_MAX = 100
const LARGEST_KEY_COUNT = 10

/**
 * Counts the jobs that a group has yet to receive for the first time, with a bounded number of reads.
 *
 * The first records of each partition are always read. The rest are read only if some records may not count: the group
 * has bindings (filters on keys and headers), or jobs can expire or be addressed to another group. Every offset that
 * was not read counts as a job. Counts are cached in chunks, so repeated calls cover more of the log and become exact.
 */
class BacklogCounter {
  readonly #dispatch: JobDispatch
  readonly #reader: JobReader
  /** The cached chunks of each partition, in offset order. */
  #chunks = new Map<number, readonly Chunk[]>()

  constructor(dispatch: JobDispatch, reader: JobReader) {
    this.#dispatch = dispatch
    this.#reader = reader
  }

  /** To be called when bindings or rules have changed, or a job was removed. */
  invalidate(): void {
    this.#chunks = new Map()
  }

  /**
   * Counts the jobs in each range. Errors: any error from reading a partition.
   * @param ranges one per partition.
   */
  async count(ranges: readonly OffsetRange[], nowMs: number): Promise<readonly BacklogCount[]> {
    const budget = { readCount: READS_MAX }
    const counts: BacklogCount[] = []
    for (const [partition, range] of ranges.entries()) counts.push(await this.#countOf(partition, range, nowMs, budget))
    return counts
  }

  async #countOf(
    partition: number,
    { startOffset, endOffset }: OffsetRange,
    nowMs: number,
    budget: { readCount: number },
  ): Promise<BacklogCount> {
    const cache = this.#chunks
    const cached = (cache.get(partition) ?? []).filter((chunk) => {
      return chunk.startOffset >= startOffset && chunk.endOffset <= endOffset && nowMs < chunk.validUntilMs
    })
    const chunks: Chunk[] = []
    let needsScan = this.#dispatch.policy.hasBindings
    let count = 0
    let first: Omit<BacklogCount, 'count'> | null = null
    for (let position = startOffset, next = 0; position < endOffset;) {
      const limit = cached[next]?.startOffset ?? endOffset
      let chunk: Chunk | null = limit === position ? cached[next++]! : null
      if (chunk === null && (position === startOffset || (needsScan && budget.readCount-- > 0))) {
        chunk = await this.#read(partition, { startOffset: position, endOffset: limit }, nowMs)
      }
      if (chunk === null) {
        count += limit - position - this.#dispatch.ledgers[partition]!.finishedAheadOfCursorCount(position, limit)
        first ??= { firstOffset: position, firstAtMs: null }
      } else {
        count += chunk.count
        needsScan ||= chunk.needsScan
        if (chunk.count > 0) first ??= chunk
        // The last chunk is not cached: it may be short, and polling would accumulate short chunks.
        if (chunk.endOffset < endOffset) chunks.push(chunk)
      }
      position = chunk?.endOffset ?? limit
    }
    cache.set(partition, needsScan ? chunks : [])
    return { count, firstOffset: first?.firstOffset ?? endOffset, firstAtMs: first?.firstAtMs ?? null }
  }

  /** Returns null if the partition's leader has no records in the range yet. */
  async #read(partition: number, { startOffset, endOffset }: OffsetRange, nowMs: number): Promise<Chunk | null> {
    const { policy, ledgers } = this.#dispatch
    const read = await this.#reader.readFrom(partition, startOffset, Math.min(READ_COUNT_MAX, endOffset - startOffset))
    if (read.nextOffset <= startOffset) return null
    const jobs = read.jobs.filter(({ offset }) => offset < endOffset)
    let validUntilMs = Number.POSITIVE_INFINITY
    const counted = jobs.filter(({ offset, content }) => {
      const options = policy.optionsOf(content)
      const expiryMs = policy.expiryMs(content.timestampMs, options)
      if (nowMs >= expiryMs || ledgers[partition]!.isFinishedAheadOfCursor(offset) || !policy.accepts(content, options))
        return false
      validUntilMs = Math.min(validUntilMs, expiryMs)
      return true
    })
    return {
      startOffset,
      endOffset: Math.min(endOffset, read.nextOffset),
      count: counted.length,
      firstOffset: counted[0]?.offset ?? endOffset,
      firstAtMs: counted[0]?.content.timestampMs ?? null,
      validUntilMs,
      needsScan: counted.length < jobs.length || validUntilMs < Number.POSITIVE_INFINITY,
    }
  }
}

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
    const { dispatch } = this.#options
    const largest = dispatch.policy.rules.perKey && dispatch.largestKeys(LARGEST_KEY_COUNT)
    return {
      ...(largest && {
        largestKeys: { keys: largest.keys, unread: largest.unreadCount + sum(({ newJobs }) => newJobs.count) },
      }),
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
    const { surplus, parked } = dispatch.ledgers[partition]!
    const { ready, delayed, firstOpenOffset } = partitionPosition(0, [], nowMs, surplus, parked)
    const count: OpenCount = { ready, taken: 0, delayed, firstOffset: firstOpenOffset }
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
