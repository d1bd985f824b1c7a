/** The broker's source of time; injected, so that simulations can control it. */
import { startTimer } from '@stratalog/proto/waiting'
import { CLOCK_TOLERANCE_MS } from './clock-agreement.ts'

export interface Clock {
  /** Milliseconds since 1970. Data is dated with it, but expires by {@link expiryTimeMs}. */
  nowMs(): number
  /** Only the cluster's clock has this method; see {@link expiryTimeMs}. */
  expiryTimeMs?(): number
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
  schedule: (delayMs, task) => startTimer(delayMs, task, false),
}

/**
 * The time by which data expires and delayed jobs become due, in ms since 1970. It is earlier than `clock.nowMs()`
 * while the brokers' clocks leave the time in doubt.
 */
export function expiryTimeMs(clock: Pick<Clock, 'nowMs' | 'expiryTimeMs'>): number {
  return clock.expiryTimeMs?.() ?? clock.nowMs()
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

/** How far the date and the expiry time are ahead of a {@link MonotonicTime}; negative if they are behind. */
export interface DateOffsets {
  readonly dateMs: number
  readonly expiryMs: number
}

export const NO_DATE_OFFSETS: DateOffsets = { dateMs: 0, expiryMs: 0 }

/**
 * Wall-clock time that ignores changes of the system clock: the date at construction plus the monotonic time since
 * then. It is used for sessions and locks. What is stored or expires by the date needs {@link offsets}.
 */
export class MonotonicTime {
  readonly #clock: Clock
  #anchorMs: number
  /** The part of the clock's `aheadMs` that the anchor includes. */
  #aheadMs: number
  #offsets = NO_DATE_OFFSETS

  constructor(clock: Clock) {
    this.#clock = clock
    this.#anchorMs = clock.nowMs() - clock.monotonicMs()
    this.#aheadMs = clock.aheadMs ?? 0
  }

  /** ms since 1970, integer; never decreases. */
  nowMs(): number {
    return Math.floor(this.#anchorMs + this.#clock.monotonicMs())
  }

  /** Returns the same object until the clock is set, or has drifted noticeably. */
  offsets(): DateOffsets {
    const clock = this.#clock
    const ownMs = this.nowMs() + (clock.aheadMs ?? 0) - this.#aheadMs
    const [dateMs, expiryMs] = [clock.nowMs() - ownMs, expiryTimeMs(clock) - ownMs]
    const changeMs = Math.max(Math.abs(dateMs - this.#offsets.dateMs), Math.abs(expiryMs - this.#offsets.expiryMs))
    if (changeMs > CLOCK_TOLERANCE_MS) this.#offsets = { dateMs: Math.round(dateMs), expiryMs: Math.round(expiryMs) }
    return this.#offsets
  }

  /** Skips ahead; see {@link Clock.onTimePassed}. */
  advance(ms: number): void {
    this.#anchorMs += ms
    this.#aheadMs += ms
  }
}
