/** The in-memory buffer of jobs that were never delivered, per partition and in log order. */

import { sizeOf } from './job-content.ts'
import type { JobOptions } from './job-options.ts'
import { HIGHEST_FIRST, PriorityScheduler } from './priorities.ts'
import type { JobPosition, LoadedJob } from './queue-types.ts'

export interface NewJob extends LoadedJob {
  readonly options: JobOptions | null
}

/** More jobs are read for a partition that has fewer than this many jobs in memory. */
const REFILL_BELOW_COUNT = 250
/** Above this total size, only partitions with no jobs in memory are read. */
const BYTES_MAX = 8 * 1024 * 1024

export class NewJobs {
  readonly #partitions: NewJob[][] = []
  readonly #priorities = new PriorityScheduler()
  #nextPartition = 0
  #bytes = 0

  get partitionCount(): number {
    return this.#partitions.length
  }

  addPartition(): void {
    this.#partitions.push([])
  }

  /**
   * Whether more jobs of a partition should be read. Always true if none of its jobs is in memory, so that no partition
   * starves another.
   */
  needsMore(partition: number): boolean {
    const { length } = this.#partitions[partition]!
    return length === 0 || (length < REFILL_BELOW_COUNT && this.#bytes < BYTES_MAX)
  }

  add(job: NewJob): void {
    this.#bytes += sizeOf(job.content)
    this.#partitions[job.partition]!.push(job)
  }

  jobsOf(partition: number): readonly NewJob[] {
    return this.#partitions[partition]!
  }

  find({ partition, offset }: JobPosition): NewJob | undefined {
    return this.#partitions[partition]!.find((job) => job.offset === offset)
  }

  /** Counts the jobs of the selected partitions. */
  countOf(isWanted: (partition: number) => boolean): number {
    return this.#partitions.reduce((sum, { length }, partition) => sum + (isWanted(partition) ? length : 0), 0)
  }

  /** Takes the next job, round-robin across partitions, or by priority if the queue has priorities. */
  take(isWanted: (partition: number) => boolean, hasPriorities: boolean): NewJob | null {
    const isReady = (partition: number): boolean => this.#partitions[partition]!.length > 0 && isWanted(partition)
    const partition = hasPriorities ? this.#nextByPriority(isReady) : this.#nextRoundRobin(isReady)
    return partition === undefined ? null : this.shift(partition)
  }

  /** Removes the first job of a partition, which must have one. */
  shift(partition: number): NewJob {
    const job = this.#partitions[partition]!.shift()!
    this.#bytes -= sizeOf(job.content)
    return job
  }

  #nextRoundRobin(isReady: (partition: number) => boolean): number | undefined {
    const count = this.#partitions.length
    for (let step = 0; step < count; step++) {
      const partition = (this.#nextPartition + step) % count
      if (!isReady(partition)) continue
      this.#nextPartition = partition + 1
      return partition
    }
    return undefined
  }

  #nextByPriority(isReady: (partition: number) => boolean): number | undefined {
    const { length } = this.#partitions
    const others = [...this.#partitions.keys()].slice(HIGHEST_FIRST.length)
    const ready = [...HIGHEST_FIRST, ...others].filter((partition) => partition < length && isReady(partition))
    const partition = this.#priorities.next(ready)
    if (partition !== undefined) this.#priorities.recordServed(ready, partition)
    return partition
  }

  /** Drops the jobs below `offset`. */
  skipTo(partition: number, offset: number): void {
    const jobs = this.#partitions[partition]!
    while (jobs[0] !== undefined && jobs[0].offset < offset) this.shift(partition)
  }
}
