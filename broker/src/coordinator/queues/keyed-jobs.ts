/**
 * Tracks the open (unfinished) jobs of a queue that is ordered by key, and which job of each key may be delivered next.
 *
 * ```
 *  admitted ─► waits for its key ─► ready ─► begun ─► finished and saved: the key's next job is ready
 * ```
 * A job is admitted when it moves from the buffer of new jobs into this class. It is ready once it is the first open
 * job of its key, and it has begun once it has been delivered.
 *
 * After a failover the keys of the open jobs are unknown, so no job is delivered until {@link KeyedJobs.endRestore}.
 */

import { Heap } from '../consumer-groups/heap.ts'
import type { AfterSave } from './after-save.ts'
import { orderingKeyOf } from './job-content.ts'
import type { KeyedJob } from './key-order.ts'
import { KeyOrder } from './key-order.ts'
import { KeyWindows, type KeyWindowsOptions } from './key-windows.ts'
import type { NewJob } from './new-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import { HIGHEST_FIRST, PRIORITIES, PRIORITY_COUNT, PriorityScheduler } from './priorities.ts'
import type { JobContent } from './queue-types.ts'
import type { StagedJobs } from './staged-jobs.ts'
import { awaitsDeadLetter } from './stored-job.ts'
import type { TrackedJob } from './waiting-workers.ts'
import { type Claim, includesPartition } from './waiting-workers.ts'

/**
 * A removed job stays in its lane as a *stale* entry until it reaches the front. All lanes are compacted when stale
 * entries outnumber ready jobs by more than this.
 */
const STALE_COUNT_MAX = 10_000

/**
 * Selects the next job to deliver from a queue that is ordered by key. A job is *ready* if it is undelivered and no
 * earlier job has the same key. A *lane* is a heap of the ready jobs of one priority and partition, in the order in
 * which they were added to KeyedJobs.
 */
class ReadyLanes {
  /** The lanes, by priority and then by partition. */
  readonly #lanes: Map<number, Heap<KeyedJob>>[] = Array.from({ length: PRIORITY_COUNT }, () => new Map())
  readonly #priorities = new PriorityScheduler()
  #count = 0
  #staleCount = 0

  get count(): number {
    return this.#count
  }

  add(keyedJob: KeyedJob): void {
    if (keyedJob.isReady) return
    keyedJob.isReady = true
    this.#count++
    if (keyedJob.isInReadyHeap) this.#staleCount--
    else this.#laneOf(keyedJob).push(keyedJob)
    keyedJob.isInReadyHeap = true
  }

  remove(keyedJob: KeyedJob): void {
    if (!keyedJob.isReady) return
    keyedJob.isReady = false
    this.#count--
    if (++this.#staleCount <= STALE_COUNT_MAX + this.#count) return
    for (const lanes of this.#lanes) for (const lane of lanes.values()) this.#firstJobs(lane, Number.POSITIVE_INFINITY)
  }

  /** Returns the next job to deliver from the given partitions, without removing it. */
  first(partitions: Claim['partitions']): KeyedJob | null {
    const priority = this.#priorities.next(this.#readyPriorities(partitions))
    return priority === undefined ? null : this.#firstOf(priority, partitions)
  }

  /** Removes the job that {@link first} returned, and advances the priority scheduler. */
  take(keyedJob: KeyedJob, partitions: Claim['partitions']): void {
    this.#priorities.recordServed(this.#readyPriorities(partitions), keyedJob.priority)
    this.remove(keyedJob)
  }

  /** The first `count` jobs of the given job's lane. */
  firstInLaneOf(keyedJob: KeyedJob, count: number): readonly KeyedJob[] {
    return this.#firstJobs(this.#laneOf(keyedJob), count)
  }

  /** Returns the first `count` ready jobs of a lane, and drops the removed jobs that it passes. */
  #firstJobs(lane: Heap<KeyedJob>, count: number): readonly KeyedJob[] {
    const keyedJobs: KeyedJob[] = []
    while (keyedJobs.length < count && this.#front(lane) !== undefined) keyedJobs.push(lane.pop()!)
    for (const keyedJob of keyedJobs) lane.push(keyedJob)
    return keyedJobs
  }

  #readyPriorities(partitions: Claim['partitions']): readonly number[] {
    return HIGHEST_FIRST.filter((priority) => this.#firstOf(priority, partitions) !== null)
  }

  #firstOf(priority: number, partitions: Claim['partitions']): KeyedJob | null {
    let first: KeyedJob | null = null
    for (const [partition, lane] of this.#lanes[priority]!) {
      const front = includesPartition(partitions, partition) ? this.#front(lane) : undefined
      if (front !== undefined && (first === null || front.sequence < first.sequence)) first = front
    }
    return first
  }

  /** Drops stale entries from the front of a lane, and returns its first ready job. */
  #front(lane: Heap<KeyedJob>): KeyedJob | undefined {
    while (lane.top?.isReady === false) {
      lane.pop()!.isInReadyHeap = false
      this.#staleCount--
    }
    return lane.top
  }

  #laneOf({ priority, tracked }: KeyedJob): Heap<KeyedJob> {
    const lanes = this.#lanes[priority]!
    const lane = lanes.get(tracked.partition) ?? new Heap<KeyedJob>((left, right) => left.sequence < right.sequence)
    lanes.set(tracked.partition, lane)
    return lane
  }
}

export class KeyedJobs {
  /** The ready jobs, in one heap ("lane") for each priority and partition. */
  readonly readyJobs: ReadyLanes = new ReadyLanes()
  readonly windows: KeyWindows
  readonly #open: OpenJobs
  /** Jobs that were acknowledged in a transaction that is still open. */
  readonly #staged: StagedJobs
  readonly #hasPriorities: boolean
  readonly #order = new KeyOrder()
  readonly #jobs = new Map<TrackedJob, KeyedJob>()
  /** Restored jobs that are not ordered yet; null once the restore is complete. */
  #restored: KeyedJob[] | null = []
  #sequence = 0
  #unsavedFinishCount = 0

  constructor(options: KeyWindowsOptions, staged: StagedJobs, hasPriorities: boolean) {
    this.windows = new KeyWindows(options, (tracked, { content }) => this.#admitOpen(tracked, content))
    this.#open = options.open
    this.#staged = staged
    this.#hasPriorities = hasPriorities
  }

  /** The sequence number of the last admitted job. */
  get sequence(): number {
    return this.#sequence
  }

  get isRestored(): boolean {
    return this.#restored === null
  }

  /** Adds a job that was just taken from the new jobs. */
  admit(job: NewJob): void {
    const sequence = this.#sequence + 1
    this.windows.add(job)
    // A job that became surplus counts too.
    this.#sequence = sequence
  }

  #admitOpen(tracked: TrackedJob, content: JobContent): void {
    const keyedJob = this.#keyedJobOf(tracked, content, false)
    const previousFirst = this.#order.firstOf(keyedJob)
    this.#add(keyedJob)
    if (this.#order.firstOf(keyedJob) !== keyedJob) return
    this.readyJobs.remove(previousFirst)
    this.readyJobs.add(keyedJob)
  }

  /** Adds a job that the previous coordinator left open. */
  restore(tracked: TrackedJob, content: JobContent): void {
    const { attempts, crashCount } = tracked.job
    // It may have expired in the middle of its key's surplus.
    if (attempts === 0 && awaitsDeadLetter(tracked.job)) return
    const hasBegun = attempts > 0 || crashCount > 0 || this.#staged.has(tracked)
    this.#restored?.push(this.#keyedJobOf(tracked, content, hasBegun))
  }

  /**
   * Completes the restore once all restored jobs are added or finished.
   * @returns false, without completing it, while a finished job is not saved yet.
   */
  endRestore(): boolean {
    if (this.#unsavedFinishCount > 0) return false
    const keyedJobs = inEnqueueOrder((this.#restored ?? []).filter(({ tracked }) => this.#open.isOpen(tracked)))
    this.#restored = null
    for (const keyedJob of keyedJobs) this.#add(keyedJob)
    for (const keyedJob of keyedJobs) {
      const { tracked } = keyedJob
      if (!this.#open.isWaiting(tracked)) continue
      const isFirst = this.#order.firstOf(keyedJob) === keyedJob
      const mayRedeliver = isFirst && keyedJob.wasDelivered
      this.#open
        .ledgerOf(tracked)
        .setNotBefore(tracked.job, mayRedeliver ? tracked.job.deadlineMs : Number.POSITIVE_INFINITY)
      if (isFirst && !keyedJob.wasDelivered) this.readyJobs.add(keyedJob)
    }
    return true
  }

  /** Whether the job has been delivered before and is the first open job of its key. */
  mayRedeliver(tracked: TrackedJob): boolean {
    const keyedJob = this.#jobs.get(tracked)
    return keyedJob?.wasDelivered === true && this.#order.firstOf(keyedJob) === keyedJob
  }

  /** Withdraws the job from delivery. It blocks its key until it is finished. */
  withdraw(tracked: TrackedJob): void {
    const keyedJob = this.#jobs.get(tracked)
    if (keyedJob !== undefined) this.readyJobs.remove(keyedJob)
  }

  /** Unblocks the key once the job is saved as finished. Before that, a failover could redeliver it out of order. */
  finish(tracked: TrackedJob, afterSave: AfterSave): void {
    this.withdraw(tracked)
    this.#unsavedFinishCount++
    afterSave.add(() => {
      this.#unsavedFinishCount--
      const keyedJob = this.#jobs.get(tracked)
      this.#jobs.delete(tracked)
      if (keyedJob !== undefined) this.windows.onFinished(keyedJob, () => this.#unblockKey(keyedJob))
    })
  }

  #unblockKey(keyedJob: KeyedJob): void {
    const next = this.#order.remove(keyedJob)
    // The next job may already be finished, be about to be dead-lettered, or be acknowledged in an open transaction.
    if (next === null || !this.#open.isWaiting(next.tracked) || this.#staged.has(next.tracked)) return
    if (next.wasDelivered) this.#open.ledgerOf(next.tracked).setNotBefore(next.tracked.job, 0)
    else this.readyJobs.add(next)
  }

  #add(keyedJob: KeyedJob): void {
    keyedJob.sequence = ++this.#sequence
    this.#jobs.set(keyedJob.tracked, keyedJob)
    this.#order.add(keyedJob, this.#open.ledgers.length)
    this.windows.onAdded(keyedJob)
  }

  #keyedJobOf(tracked: TrackedJob, content: JobContent, hasBegun: boolean): KeyedJob {
    const partitionPriority = tracked.partition < PRIORITY_COUNT ? tracked.partition : PRIORITIES.low
    return {
      tracked,
      key: orderingKeyOf(content),
      timestampMs: content.timestampMs,
      priority: this.#hasPriorities ? (tracked.options?.priority ?? partitionPriority) : PRIORITIES.normal,
      sequence: 0,
      wasDelivered: hasBegun,
      isReady: false,
      isInReadyHeap: false,
      previous: null,
      next: null,
    }
  }
}

/** Sorts jobs by timestamp across partitions, but keeps the jobs of each partition in offset order. */
function inEnqueueOrder(keyedJobs: KeyedJob[]): readonly KeyedJob[] {
  keyedJobs.sort((a, b) => a.tracked.job.offset - b.tracked.job.offset)
  const latestMs = new Map<number, number>()
  const timed = keyedJobs.map((keyedJob) => {
    const atMs = Math.max(keyedJob.timestampMs, latestMs.get(keyedJob.tracked.partition) ?? keyedJob.timestampMs)
    latestMs.set(keyedJob.tracked.partition, atMs)
    return { member: keyedJob, atMs }
  })
  return timed.sort((a, b) => a.atMs - b.atMs).map(({ member: keyedJob }) => keyedJob)
}
