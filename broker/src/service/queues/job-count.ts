/** Counts a queue's delayed jobs: scans the store once, then tracks changes. */
export class JobCount {
  readonly #storedIds: () => AsyncIterable<string>
  #count: number | null = null
  /** Jobs that changed during the scan, and whether each now exists. */
  #changes: Map<string, boolean> | null = null
  /** Ids of jobs that are enqueued but not yet removed from the store. */
  readonly #putIds = new Set<string>()
  #counting: Promise<void> | null = null

  /** @param storedIds yields the ids of all jobs that were stored before the call. */
  constructor(storedIds: () => AsyncIterable<string>) {
    this.#storedIds = storedIds
  }

  /**
   * Starts counting immediately, but gives up if there are many jobs. A queue that starts small is tracked from then
   * on, so its queries never wait for a large scan.
   */
  begin(): void {
    // The error surfaces when the count is requested.
    this.#countUpTo(EAGER_COUNT_MAX).catch(() => undefined)
  }

  async get(): Promise<number> {
    while (this.#count === null) await (this.#counting ?? this.#countUpTo(Number.POSITIVE_INFINITY))
    return this.#count - this.#putIds.size
  }

  /** Must be called for each job that is enqueued for the last time, before it is removed. */
  put(jobId: string): void {
    this.#putIds.add(jobId)
  }

  /** Must be called for each added or removed job, in the order of the changes. */
  changed(jobId: string, exists: boolean): void {
    if (!exists) this.#putIds.delete(jobId)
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
