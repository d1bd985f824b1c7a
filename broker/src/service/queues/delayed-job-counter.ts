/** Counts a queue's delayed jobs: scans the store once, then tracks changes. */
export class DelayedJobCounter {
  readonly #storedIds: () => AsyncIterable<string>
  #count: number | null = null
  /** Jobs that changed during the scan, and whether each now exists. */
  #changes: Map<string, boolean> | null = null
  /** Ids of jobs that were written to the queue but are not yet removed from the store. */
  readonly #enqueuedIds = new Set<string>()
  #counting: Promise<void> | null = null

  /** @param storedIds yields the ids of all jobs that were stored before the call. */
  constructor(storedIds: () => AsyncIterable<string>) {
    this.#storedIds = storedIds
  }

  /**
   * Starts the scan immediately, but abandons it if there are more than EAGER_COUNT_MAX jobs. If it completes, the
   * count is kept up to date from then on, so queries never wait for a scan, however large the queue grows.
   */
  startEagerCount(): void {
    // Errors are ignored here, because `get` repeats the scan and reports them.
    this.#countUpTo(EAGER_COUNT_MAX).catch(() => undefined)
  }

  async get(): Promise<number> {
    while (this.#count === null) await (this.#counting ?? this.#countUpTo(Number.POSITIVE_INFINITY))
    return this.#count - this.#enqueuedIds.size
  }

  /** Excludes a job from the count. Must be called when its last run is enqueued, before it leaves the store. */
  markEnqueued(jobId: string): void {
    this.#enqueuedIds.add(jobId)
  }

  /** Must be called for each added or removed job, in the order of the changes. */
  recordChange(jobId: string, exists: boolean): void {
    if (!exists) this.#enqueuedIds.delete(jobId)
    this.#changes?.set(jobId, exists)
    if (this.#count !== null) this.#count += exists ? 1 : -1
  }

  #countUpTo(countMax: number): Promise<void> {
    this.#counting = this.#countStored(countMax).finally(() => {
      this.#counting = null
      this.#changes = null
    })
    return this.#counting
  }

  async #countStored(countMax: number): Promise<void> {
    const changes = new Map<string, boolean>()
    this.#changes = changes
    let count = 0
    for await (const jobId of this.#storedIds()) {
      if (changes.has(jobId)) continue
      if (++count > countMax) return
    }
    for (const exists of changes.values()) if (exists) count++
    this.#count = count
  }
}

const EAGER_COUNT_MAX = 1000
