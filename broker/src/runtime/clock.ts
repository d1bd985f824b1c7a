/** The broker's source of time; injected, so that simulations can control it. */
export interface Clock {
  /** Milliseconds since 1970. */
  nowMs(): number
  /** Milliseconds since an arbitrary moment; not affected by changes of the system time. */
  monotonicMs(): number
  /** Runs `task` every `intervalMs`, without keeping the process alive. Returns a function that cancels the timer. */
  every(intervalMs: number, task: () => void): () => void
  /** Runs `task` once after `delayMs`, without keeping the process alive. Returns a function that cancels the timer. */
  schedule(delayMs: number, task: () => void): () => void
  /**
   * Only test clocks have this method. It calls `listener` whenever a test moves the date forward with `passTime`,
   * which affects neither monotonic time nor timers.
   *
   * @returns a function that removes the listener.
   */
  onTimePassed?(listener: (passedMs: number) => void): () => void
  /** Test clocks only: how far `passTime` has moved the date ahead of the clients' clocks. */
  readonly aheadMs?: number
}

export const SYSTEM_CLOCK: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  every: (intervalMs, task) => {
    const timer = setInterval(task, intervalMs)
    timer.unref()
    return () => clearInterval(timer)
  },
  schedule: (delayMs, task) => {
    const timer = setTimeout(task, delayMs)
    timer.unref()
    return () => clearTimeout(timer)
  },
}

/** Resolves after `ms`. */
export function sleepOn(clock: { schedule(delayMs: number, task: () => void): unknown }, ms: number): Promise<void> {
  return new Promise((resolve) => clock.schedule(ms, resolve))
}

/** Resolves when `work` has settled, or after `ms`. The work then continues. Never rejects. */
export function waitAtMost(clock: Pick<Clock, 'schedule'>, ms: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const cancel = clock.schedule(ms, resolve)
    const finish = (): void => {
      cancel()
      resolve()
    }
    work.then(finish, finish)
  })
}

/**
 * Wall-clock time that ignores changes of the system clock: the date at construction plus the monotonic time since
 * then. It is used for deadlines that are stored as dates.
 */
export class MonotonicTime {
  readonly #clock: Clock
  #anchorMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#anchorMs = clock.nowMs() - clock.monotonicMs()
  }

  /** ms since 1970, integer; never decreases. */
  nowMs(): number {
    return Math.floor(this.#anchorMs + this.#clock.monotonicMs())
  }

  /** Skips ahead; see {@link Clock.onTimePassed}. */
  advance(ms: number): void {
    this.#anchorMs += ms
  }
}
