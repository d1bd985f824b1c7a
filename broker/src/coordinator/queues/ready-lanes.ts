/**
 * Selects the next job to deliver from a queue that is ordered by key. A job is *ready* if it is undelivered and no
 * earlier job has the same key. A *lane* is a heap of the ready jobs of one priority and partition, in the order in
 * which they were added to KeyedJobs.
 */
import { Heap } from '../consumer-groups/heap.ts'
import type { KeyedJob } from './key-order.ts'
import { HIGHEST_FIRST, PRIORITY_COUNT, PriorityScheduler } from './priorities.ts'
import { type Claim, includesPartition } from './waiting-workers.ts'

/**
 * A removed job stays in its lane as a *stale* entry until it reaches the front. All lanes are compacted when stale
 * entries outnumber ready jobs by more than this.
 */
const STALE_COUNT_MAX = 10_000

export class ReadyLanes {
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
