/** Virtual time for simulations. Callbacks run in order of due time, and in scheduling order if due together. */

interface Timer {
  readonly atMs: number
  readonly order: number
  readonly callback: () => void
}

export class VirtualTime {
  #nowMs = 1_000_000
  #order = 0
  #timers: Timer[] = []

  get nowMs(): number {
    return this.#nowMs
  }

  /** Calls back once after `ms`. Returns a function that cancels the timer. */
  after(ms: number, callback: () => void): () => void {
    const timer = { atMs: this.#nowMs + ms, order: this.#order++, callback }
    this.#timers.push(timer)
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer)
    }
  }

  /** Advances to the next timer and runs it, then the promise callbacks it triggers. Returns false without timers. */
  async step(): Promise<boolean> {
    if (this.#timers.length === 0) return false
    const next = this.#timers.reduce((a, b) => (b.atMs < a.atMs || (b.atMs === a.atMs && b.order < a.order) ? b : a))
    this.#timers = this.#timers.filter((other) => other !== next)
    this.#nowMs = Math.max(this.#nowMs, next.atMs)
    next.callback()
    for (let turn = 0; turn < 4; turn++) await Promise.resolve()
    return true
  }
}
