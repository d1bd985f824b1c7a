/** Jobs that are due for redelivery and whose contents are in memory, in the order in which they became due. */
import type { OpenJobs } from './open-jobs.ts'
import { type Claim, includesPartition, type TrackedJob } from './waiting-workers.ts'

export class Redeliveries {
  readonly #openJobs: OpenJobs
  #jobs: TrackedJob[] = []

  constructor(open: OpenJobs) {
    this.#openJobs = open
  }

  /** The number of queued jobs in these partitions. It may include jobs that were finished after they were queued. */
  countOf(partitions: Claim['partitions']): number {
    if (partitions === null) return this.#jobs.length
    return this.#jobs.filter(({ partition }) => partitions.has(partition)).length
  }

  add(tracked: TrackedJob): void {
    if (!tracked.isQueuedForRedelivery) this.#jobs.push(tracked)
    tracked.isQueuedForRedelivery = true
  }

  has(partitions: Claim['partitions']): boolean {
    return this.#positionOfFirst(partitions) >= 0
  }

  take(partitions: Claim['partitions']): TrackedJob | null {
    const position = this.#positionOfFirst(partitions)
    if (position < 0) return null
    const tracked = this.#jobs.splice(position, 1)[0]!
    tracked.isQueuedForRedelivery = false
    return tracked
  }

  /** Drops the jobs that were taken or finished after they were queued. */
  prune(): void {
    this.#jobs = this.#jobs.filter((tracked) => this.#openJobs.isWaiting(tracked))
  }

  #positionOfFirst(partitions: Claim['partitions']): number {
    for (let position = 0; position < this.#jobs.length;) {
      const tracked = this.#jobs[position]!
      if (!this.#openJobs.isWaiting(tracked)) this.#jobs.splice(position, 1)
      else if (includesPartition(partitions, tracked.partition)) return position
      else position++
    }
    return -1
  }
}
