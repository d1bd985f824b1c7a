/**
 * Due jobs whose contents did not fit into memory. They are read again a few at a time, once the workers have taken the
 * jobs that did fit.
 */
import type { OpenJobs } from './open-jobs.ts'
import type { TrackedJob } from './waiting-workers.ts'

const LOAD_BYTES_MAX = 4 * 1024 * 1024

export class DeferredContents {
  readonly #open: OpenJobs
  /** With the size of each content, in the order in which they became due. */
  readonly #waiting = new Map<TrackedJob, number>()
  readonly #loading = new Set<TrackedJob>()

  constructor(open: OpenJobs) {
    this.#open = open
  }

  add(tracked: TrackedJob, bytes: number): void {
    this.#waiting.set(tracked, bytes)
  }

  /** Returns whether {@link loadNext} has requested the job's content, which must then be kept. */
  onLoaded(tracked: TrackedJob): boolean {
    return this.#loading.delete(tracked)
  }

  loadNext(): void {
    for (const tracked of this.#loading) if (!this.#open.isOpen(tracked)) this.#loading.delete(tracked)
    if (this.#loading.size > 0) return
    let totalBytes = 0
    for (const [tracked, bytes] of this.#waiting) {
      if (totalBytes >= LOAD_BYTES_MAX) return
      this.#waiting.delete(tracked)
      if (!this.#open.isWaiting(tracked)) continue
      totalBytes += bytes
      this.#loading.add(tracked)
      this.#open.load(tracked)
    }
  }
}
