/** Coalesces calls to an async task. A limited number of runs are in flight; further callers share one queued run. */
export class CoalescedTask {
  readonly #work: () => Promise<void>
  readonly #underWayMax: number
  /** Runs in flight, in start order. */
  readonly #underWay = new Set<Promise<void>>()
  #next: Promise<void> | null = null

  constructor(work: () => Promise<void>, underWayMax = 1) {
    this.#work = work
    this.#underWayMax = underWayMax
  }

  get isRunning(): boolean {
    return this.#underWay.size > 0
  }

  /** Settles with the result of a run that starts after this call. */
  run(): Promise<void> {
    if (this.#underWay.size < this.#underWayMax) return this.#begin()
    const begin = (): Promise<void> => this.#begin()
    this.#next ??= Promise.race(this.#underWay).then(begin, begin)
    return this.#next
  }

  #begin(): Promise<void> {
    const done = this.#work()
    this.#underWay.add(done)
    this.#next = null
    const end = (): void => {
      this.#underWay.delete(done)
    }
    done.then(end, end)
    return done
  }
}
