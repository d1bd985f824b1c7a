/**
 * Per-key ordering in a work queue: among the unfinished jobs with the same key, only the first may be delivered.
 *
 * Within a partition, log order applies. Jobs with one key can be in different partitions if partitions were added or
 * the producer chose the partition; those are ordered by timestamp. A job that has been delivered is never overtaken.
 */
import { partitionForKey } from '@stratalog/proto'
import type { TrackedJob } from './waiting-workers.ts'

export interface KeyedJob {
  readonly tracked: TrackedJob
  /** The key's bytes as latin1; null for a job without a key, which waits for no other job. */
  readonly key: string | null
  readonly timestampMs: number
  readonly priority: number
  /** A number that increases with each job that this coordinator adds to KeyedJobs. */
  sequence: number
  /** Whether the job has been delivered at least once. */
  wasDelivered: boolean
  /** Whether the job may be delivered now. */
  isReady: boolean
  /** Whether the job is in a heap of ready jobs (keyed-jobs.ts). It may remain there after `isReady` is cleared. */
  isInReadyHeap: boolean
  /** Its neighbours in the circular list of its key's jobs; null while it is not in that list. */
  previous: KeyedJob | null
  next: KeyedJob | null
}

export class KeyOrder {
  readonly #firstByKey = new Map<string, KeyedJob>()

  /** The first job with the same key. For a job without a key, that is the job itself. */
  firstOf(job: KeyedJob): KeyedJob {
    return (job.key === null ? undefined : this.#firstByKey.get(job.key)) ?? job
  }

  /** Inserts a job among the jobs of its key. The jobs of a partition must be added in the order of their offsets. */
  add(job: KeyedJob, partitionCount: number): void {
    if (job.key === null) return
    const first = this.#firstByKey.get(job.key)
    if (first === undefined) {
      job.previous = job.next = job
      this.#firstByKey.set(job.key, job)
      return
    }
    let [next, isFirst] = [first, false]
    while (!isFirst && overtakes(job, next.previous!, partitionCount)) {
      next = next.previous!
      isFirst = next === first
    }
    job.previous = next.previous
    job.next = next
    next.previous!.next = job
    next.previous = job
    if (isFirst) this.#firstByKey.set(job.key, job)
  }

  /**
   * Removes a finished job.
   * @returns the job that has become the first for its key; null if no job has.
   */
  remove(job: KeyedJob): KeyedJob | null {
    const { key, previous, next } = job
    if (key === null || previous === null || next === null) return null
    previous.next = next
    next.previous = previous
    job.previous = job.next = null
    if (this.#firstByKey.get(key) !== job) return null
    if (next === job) this.#firstByKey.delete(key)
    else this.#firstByKey.set(key, next)
    return next === job ? null : next
  }
}

function overtakes(added: KeyedJob, other: KeyedJob, partitionCount: number): boolean {
  if (added.tracked.partition === other.tracked.partition) return false
  if (added.wasDelivered !== other.wasDelivered) return added.wasDelivered
  if (added.timestampMs !== other.timestampMs) return added.timestampMs < other.timestampMs
  // On a timestamp tie, the job in the key's current partition is the later job. Producers switch to that partition
  // when they learn of added partitions, and never switch back.
  const currentPartition = partitionForKey(Buffer.from(added.key!, 'latin1'), partitionCount)
  if (added.tracked.partition === currentPartition) return false
  return other.tracked.partition === currentPartition || added.tracked.partition < other.tracked.partition
}
