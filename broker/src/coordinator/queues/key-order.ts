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
  /** The size of the job's content. */
  readonly bytes: number
  /** A number that increases with each job that this coordinator adds to KeyedJobs. */
  sequence: number
  /** Whether the job has been delivered at least once. */
  wasDelivered: boolean
  /** Whether the job may be delivered now. */
  isReady: boolean
  /** Whether the job is in a heap of ready jobs (ready-lanes.ts). It may remain there after `isReady` is cleared. */
  isInReadyHeap: boolean
}

export class KeyOrder {
  readonly #jobsByKey = new Map<string, KeyedJob[]>()

  /** The first job with the same key. For a job without a key, that is the job itself. */
  firstOf(job: KeyedJob): KeyedJob {
    return (job.key === null ? undefined : this.#jobsByKey.get(job.key)?.[0]) ?? job
  }

  /** Inserts a job among the jobs of its key. The jobs of a partition must be added in the order of their offsets. */
  add(job: KeyedJob, partitionCount: number): void {
    if (job.key === null) return
    const jobs = this.#jobsByKey.get(job.key)
    if (jobs === undefined) {
      this.#jobsByKey.set(job.key, [job])
      return
    }
    let position = jobs.length
    while (position > 0 && overtakes(job, jobs[position - 1]!, partitionCount)) position--
    jobs.splice(position, 0, job)
  }

  /**
   * Removes a finished job.
   * @returns the job that has become the first for its key; null if no job has.
   */
  remove(job: KeyedJob): KeyedJob | null {
    const jobs = job.key === null ? undefined : this.#jobsByKey.get(job.key)
    const position = jobs?.indexOf(job) ?? -1
    if (jobs === undefined || position < 0) return null
    jobs.splice(position, 1)
    if (jobs.length === 0) this.#jobsByKey.delete(job.key!)
    return position === 0 ? (jobs[0] ?? null) : null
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
