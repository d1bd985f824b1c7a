/** Jobs that are due for redelivery and whose contents are in memory, in the order in which they became due. */
import type { OpenJobs } from './open-jobs.ts'
import { type Claim, isIn, type TrackedJob } from './waiting-workers.ts'

export class Redeliveries {
  readonly #open: OpenJobs
  #jobs: TrackedJob[] = []

  constructor(open: OpenJobs) {
    this.#open = open
  }

  /** The number of queued jobs in these partitions. It may include jobs that were finished after they were queued. */
  countOf(partitions: Claim['partitions']): number {
    if (partitions === null) return this.#jobs.length
    return this.#jobs.filter(({ partition }) => partitions.has(partition)).length
  }

  add(known: TrackedJob): void {
    if (!known.isQueued) this.#jobs.push(known)
    known.isQueued = true
  }

  has(partitions: Claim['partitions']): boolean {
    return this.#positionOfFirst(partitions) >= 0
  }

  take(partitions: Claim['partitions']): TrackedJob | null {
    const position = this.#positionOfFirst(partitions)
    if (position < 0) return null
    const known = this.#jobs.splice(position, 1)[0]!
    known.isQueued = false
    return known
  }

  /** Drops the jobs that no longer wait. */
  prune(): void {
    this.#jobs = this.#jobs.filter((known) => this.#open.isWaiting(known))
  }

  #positionOfFirst(partitions: Claim['partitions']): number {
    for (let position = 0; position < this.#jobs.length; ) {
      const known = this.#jobs[position]!
      if (!this.#open.isWaiting(known)) this.#jobs.splice(position, 1)
      else if (isIn(partitions, known.partition)) return position
      else position++
    }
    return -1
  }
}
