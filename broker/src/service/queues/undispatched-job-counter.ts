/**
 * Counts the jobs that were never dispatched to a group. Offsets alone do not give that number, because
 * control batches, aborted transactions and jobs for other groups have offsets too.
 *
 * A scan reads the first records of a range and counts their jobs exactly; each remaining offset counts as one job. A
 * scan is reused until the group's position changes, so a queue that is empty or stalled needs no reads.
 */

import { isStratalogError, mapConcurrently } from '@stratalog/proto'
import { compileBindings } from '../../coordinator/queues/bindings.ts'
import { optionsOf } from '../../coordinator/queues/job-options.ts'
import type { GroupControls, JobContent } from '../../coordinator/queues/queue-types.ts'
import type { ServiceContext } from '../service-context.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { JobReader, type QueueTopic, type ReadRecords } from './job-reader.ts'

export interface UndispatchedRange {
  readonly groupId: string
  readonly topic: QueueTopic
  readonly partition: number
  /** The group's filters, which select the jobs that it receives; empty = all jobs. */
  readonly bindings: GroupControls['bindings']
  /** Offsets of jobs that were finished before they were dispatched. They are not counted. */
  readonly finishedEarly: ReadonlySet<number>
  readonly startOffset: number
  readonly endOffset: number
}

export interface UndispatchedCount {
  /** An upper bound if the range was not read to its end. */
  readonly count: number
  /** The group's first undispatched job; null if no job of the group was read. */
  readonly first: { readonly offset: number; readonly timestampMs: number } | null
  /** Whether the range starts with a job that is not for the group. */
  readonly startsWithForeignJob: boolean
}

interface Scan {
  readonly startOffset: number
  readonly bindings: GroupControls['bindings']
  readonly finishedBeforeDispatchCount: number
  /** Monotonic time of its last read. */
  readAtMs: number
  usedAtMs: number
  endOffset: number
  jobCount: number
  first: UndispatchedCount['first']
  startsWithForeignJob: boolean
}

export interface UndispatchedJobCounterOptions extends ServiceContext {
  readonly read: ReadRecords
}

/** The maximum number of jobs per read. The scan of a group without bindings also stops after finding this many. */
const JOB_COUNT_MAX = 1000
/** Limits for one call of `count`. Ranges that one call does not reach are read first in the next. */
const READS_MAX = 256
const READS_PER_RANGE_MAX = 16
const READ_MS_MAX = 1000
const CONCURRENT_READS = 4
const SCAN_IDLE_MS_MAX = 10 * 60_000

export class UndispatchedJobCounter {
  readonly #options: UndispatchedJobCounterOptions
  /** Cached scans, keyed by topic id, partition and group. */
  readonly #scans = new Map<string, Scan>()

  constructor(options: UndispatchedJobCounterOptions) {
    this.#options = options
  }

  /** One count for each range, in their order. */
  async count(ranges: readonly UndispatchedRange[]): Promise<readonly UndispatchedCount[]> {
    const scans = ranges.map((range) => ({ range, scan: this.#scanOf(range) }))
    const pending = scans.filter(needsRead).sort((a, b) => a.scan.readAtMs - b.scan.readAtMs)
    if (pending.length > 0) await this.#readAll(pending)
    return scans.map(({ range, scan: { jobCount, endOffset, first, startsWithForeignJob } }) => {
      let unreadCount = Math.max(0, range.endOffset - endOffset)
      for (const offset of range.finishedEarly) if (offset >= endOffset && offset < range.endOffset) unreadCount--
      return { count: jobCount + unreadCount, first, startsWithForeignJob }
    })
  }

  /** Drops scans that have long been unused, such as those of deleted groups. To be called periodically. */
  prune(): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [key, { usedAtMs }] of this.#scans) if (nowMs - usedAtMs > SCAN_IDLE_MS_MAX) this.#scans.delete(key)
  }

  #scanOf({ groupId, topic, partition, bindings, finishedEarly, startOffset }: UndispatchedRange): Scan {
    const key = `${topic.topicId}/${partition}/${groupId}`
    const usedAtMs = this.#options.clock.monotonicMs()
    const cached = this.#scans.get(key)
    const isSame = cached?.startOffset === startOffset && cached.bindings === bindings
    if (isSame && cached.finishedBeforeDispatchCount === finishedEarly.size) return Object.assign(cached, { usedAtMs })
    const scan = {
      startOffset,
      bindings,
      finishedBeforeDispatchCount: finishedEarly.size,
      readAtMs: cached?.readAtMs ?? 0,
      usedAtMs,
      endOffset: startOffset,
      jobCount: 0,
      first: null,
      startsWithForeignJob: false,
    }
    this.#scans.set(key, scan)
    return scan
  }

  async #readAll(pending: readonly RangeScan[]): Promise<void> {
    const deadline = new AbortController()
    const cancel = this.#options.clock.schedule(READ_MS_MAX, () => deadline.abort())
    let readCount = 0
    try {
      await mapConcurrently(pending, CONCURRENT_READS, async (each) => {
        for (let i = 0; i < READS_PER_RANGE_MAX && needsRead(each); i++) {
          if (deadline.signal.aborted || ++readCount > READS_MAX || !(await this.#read(each, deadline.signal))) return
        }
      })
    } finally {
      cancel()
    }
  }

  /** @returns whether the scan has advanced. */
  async #read({ range, scan }: RangeScan, signal: AbortSignal): Promise<boolean> {
    const { read, clock } = this.#options
    const { topic, partition, finishedEarly } = range
    const fromOffset = scan.endOffset
    const positions = new Array<number>(topic.partitionCount).fill(fromOffset)
    scan.readAtMs = clock.monotonicMs()
    const [result] = await new JobReader({ topic, read, clock }, signal)
      .read([partition], positions, { count: JOB_COUNT_MAX, waitMs: 0 })
      .catch((error: unknown) => {
        if (!isStratalogError(error) && !signal.aborted) throw error
        return []
      })
    // A concurrent call has counted these jobs.
    if (scan.endOffset !== fromOffset) return true
    if (result === undefined || result.error !== null || result.nextOffset <= fromOffset) return false
    const isForGroup = matcherOf(range)
    for (const { offset, content } of result.jobs) {
      if (offset < fromOffset || finishedEarly.has(offset)) continue
      if (isForGroup(content)) {
        scan.jobCount++
        scan.first ??= { offset, timestampMs: content.timestampMs }
      } else if (scan.first === null) scan.startsWithForeignJob = true
    }
    scan.endOffset = result.nextOffset
    return true
  }
}

interface RangeScan {
  readonly range: UndispatchedRange
  readonly scan: Scan
}

/**
 * Whether a scan must read more records. For a group without bindings it stops at JOB_COUNT_MAX jobs, because the
 * number of remaining offsets is then a good estimate.
 */
function needsRead({ range, scan }: RangeScan): boolean {
  return scan.endOffset < range.endOffset && (scan.jobCount < JOB_COUNT_MAX || range.bindings.length > 0)
}

/**
 * Returns a function that tests whether a job is for the group, as JobPolicy.accepts does. The options in a dead
 * letter's headers are ignored, because they belong to the original job.
 */
function matcherOf({ groupId, topic, bindings }: UndispatchedRange): (content: JobContent) => boolean {
  const matchesBindings = compileBindings(bindings)
  if (isDeadLetterQueue(topic.name)) return matchesBindings
  return (content) => {
    const onlyGroup = optionsOf(content, topic.name)?.onlyGroup ?? null
    return onlyGroup === null ? matchesBindings(content) : onlyGroup === groupId
  }
}
