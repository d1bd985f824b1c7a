/**
 * A queue's clock, and the timer for its next deadline.
 *
 * Job locks do not expire while the broker's event loop is blocked, because the workers' renewals cannot be read during
 * that time. They also do not expire when a test advances the clock with `passTime`.
 */
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import { type Clock, MonotonicTime, NO_DATE_OFFSETS } from '../../runtime/clock.ts'

const TICK_MS = 100
/** A tick that is this late shows that the process was paused or blocked. */
const STALL_MS = 200
/** After a stall, workers have at most this long to renew the locks that would have expired. */
const GRACE_MS = 1000
const TIMER_MS_MAX = 24 * 3_600_000

type TimedDispatch = Pick<JobDispatch, 'postponeLockExpiry' | 'setExpiryOffset' | 'nextDeadlineMs'>

export class QueueTimer {
  readonly #clock: Clock
  readonly #time: MonotonicTime
  readonly #dispatch: TimedDispatch
  readonly #onDue: () => void
  readonly #unsubscribes: readonly ((() => void) | undefined)[]
  #cancelTimer: (() => void) | null = null
  #timerAtMs = Number.POSITIVE_INFINITY
  #lastActiveMs: number
  #offsets = NO_DATE_OFFSETS

  constructor(clock: Clock, dispatch: TimedDispatch, onDue: () => void) {
    this.#clock = clock
    this.#time = new MonotonicTime(clock)
    this.#dispatch = dispatch
    this.#onDue = onDue
    this.#lastActiveMs = this.#time.nowMs()
    this.#followExpiryTime()
    this.#unsubscribes = [
      clock.every(TICK_MS, () => this.#tick()),
      clock.onTimePassed?.((ms) => this.#onTimePassed(ms)),
    ]
  }

  /** The time in ms since 1970, which never decreases. If the broker has stalled, first extends the job locks. */
  nowMs(): number {
    const nowMs = this.#time.nowMs()
    this.#detectStall(nowMs)
    return nowMs
  }

  /** Sets the timer so that `onDue` is called no later than the job dispatcher's next deadline. */
  arm(): void {
    const atMs = this.#dispatch.nextDeadlineMs ?? Number.POSITIVE_INFINITY
    if (atMs >= this.#timerAtMs) return
    this.#cancelTimer?.()
    this.#timerAtMs = atMs
    const delayMs = Math.min(TIMER_MS_MAX, Math.max(1, atMs - this.#time.nowMs()))
    this.#cancelTimer = this.#clock.schedule(delayMs, () => this.#fire())
  }

  close(): void {
    this.#cancelTimer?.()
    for (const stop of this.#unsubscribes) stop?.()
  }

  #tick(): void {
    this.#detectStall(this.#time.nowMs())
    if (this.#followExpiryTime()) this.arm()
  }

  /** @returns whether the expiry time has moved relative to the queue's time. */
  #followExpiryTime(): boolean {
    const offsets = this.#time.offsets()
    if (offsets === this.#offsets) return false
    this.#offsets = offsets
    this.#dispatch.setExpiryOffset(offsets.expiryMs)
    return true
  }

  /** Extends the job locks if the broker has stalled since the last call. */
  #detectStall(nowMs: number): void {
    const lateMs = nowMs - this.#lastActiveMs - TICK_MS
    this.#lastActiveMs = nowMs
    if (lateMs >= STALL_MS) this.#dispatch.postponeLockExpiry(lateMs + TICK_MS, nowMs + GRACE_MS)
  }

  #fire(): void {
    this.#timerAtMs = Number.POSITIVE_INFINITY
    this.#cancelTimer = null
    this.#onDue()
  }

  #onTimePassed(ms: number): void {
    this.#time.advance(ms)
    this.#lastActiveMs += ms
    this.#dispatch.postponeLockExpiry(ms, Number.POSITIVE_INFINITY)
    this.#cancelTimer?.()
    this.#fire()
  }
}
