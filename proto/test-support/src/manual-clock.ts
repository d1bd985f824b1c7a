/** `@stratalog/test-support/manual-clock`: a clock that advances only when a test moves it. */

interface Timer {
  dueMs: number
  readonly intervalMs: number | null
  readonly task: () => void
}

/** Timers fire in order of due time, and in the order of their creation if they are due together. */
export class ManualClock {
  #nowMs: number
  readonly #timers = new Set<Timer>()

  constructor(startMs = 1_700_000_000_000) {
    this.#nowMs = startMs
  }

  nowMs(): number {
    return this.#nowMs
  }

  monotonicMs(): number {
    return this.#nowMs
  }

  get timerCount(): number {
    return this.#timers.size
  }

  every(intervalMs: number, task: () => void): () => void {
    return this.#addTimer({ dueMs: this.#nowMs + intervalMs, intervalMs, task })
  }

  schedule(delayMs: number, task: () => void): () => void {
    return this.#addTimer({ dueMs: this.#nowMs + delayMs, intervalMs: null, task })
  }

  /** Advances time, firing the timers that become due one by one. Awaits `afterEachTimer` after each. */
  async advance(byMs: number, afterEachTimer: () => Promise<void> = settled): Promise<void> {
    const endMs = this.#nowMs + byMs
    for (let next = this.#earliestTimerDueBy(endMs); next !== null; next = this.#earliestTimerDueBy(endMs)) {
      this.#fire(next)
      await afterEachTimer()
    }
    this.#nowMs = endMs
  }

  /** Advances to the next timer and fires it, then the promise callbacks that it triggers. False without timers. */
  async step(): Promise<boolean> {
    const next = this.#earliestTimerDueBy(Number.POSITIVE_INFINITY)
    if (next === null) return false
    this.#fire(next)
    for (let turn = 0; turn < 4; turn++) await Promise.resolve()
    return true
  }

  /**
   * Advances time without firing timers, as for a suspended process. Overdue timers fire once, at the next `advance`.
   */
  suspend(forMs: number): void {
    this.#nowMs += forMs
    for (const timer of this.#timers) timer.dueMs = Math.max(timer.dueMs, this.#nowMs)
  }

  #fire(timer: Timer): void {
    this.#nowMs = Math.max(this.#nowMs, timer.dueMs)
    if (timer.intervalMs === null) this.#timers.delete(timer)
    else timer.dueMs += timer.intervalMs
    timer.task()
  }

  #earliestTimerDueBy(endMs: number): Timer | null {
    let earliest: Timer | null = null
    for (const timer of this.#timers) {
      if (timer.dueMs <= endMs && (earliest === null || timer.dueMs < earliest.dueMs)) earliest = timer
    }
    return earliest
  }

  #addTimer(timer: Timer): () => void {
    this.#timers.add(timer)
    return () => this.#timers.delete(timer)
  }
}

/** Waits 20 turns of the event loop, so that promises without external dependencies can settle. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise<void>((resolve) => setImmediate(resolve))
}

/** Waits one turn of the event loop. If all I/O is fake, that lets every promise settle that does not need a timer. */
export function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
