/** Coalesces calls to an async task. A limited number of runs are in flight; further callers share one queued run. */
export class CoalescedTask {
  readonly #work: () => Promise<void>
  readonly #inFlightMax: number
  /** Runs in flight, in start order. */
  readonly #inFlight = new Set<Promise<void>>()
  #queuedRun: Promise<void> | null = null

  constructor(work: () => Promise<void>, inFlightMax = 1) {
    this.#work = work
    this.#inFlightMax = inFlightMax
  }

  get isRunning(): boolean {
    return this.#inFlight.size > 0
  }

  /** Settles with the result of a run that starts after this call. */
  run(): Promise<void> {
    // A queued run starts a few microtasks after its predecessor has ended, and its slot stays reserved until then.
    if (this.#queuedRun === null && this.#inFlight.size < this.#inFlightMax) return this.#begin()
    const begin = (): Promise<void> => this.#begin()
    this.#queuedRun ??= Promise.race(this.#inFlight).then(begin, begin)
    return this.#queuedRun
  }

  #begin(): Promise<void> {
    const done = this.#work()
    this.#inFlight.add(done)
    this.#queuedRun = null
    const end = (): void => {
      this.#inFlight.delete(done)
    }
    done.then(end, end)
    return done
  }
}
