/**
 * A monotonic clock for deadlines, pauses and ages: ms since 1970, unaffected by changes of the system time. Reading it
 * normally costs one `Date.now()` call.
 */

/** After a comparison with the monotonic clock, the system time is trusted for this long. */
const COMPARE_INTERVAL_MS = 50
/**
 * Smaller differences between the clocks are ignored. They result from reading one clock after the other, and from
 * clock slewing.
 */
const TOLERANCE_MS = 25

export class MonotonicClock {
  /** Total amount by which the system time was set forward. */
  #systemClockOffsetMs = 0
  /** The readings of this clock and of the monotonic clock at their last comparison. */
  #comparedMs = Date.now()
  #comparedMonotonicMs = performance.now()

  now(): number {
    const nowMs = Date.now() - this.#systemClockOffsetMs
    const sinceComparisonMs = nowMs - this.#comparedMs
    return sinceComparisonMs >= 0 && sinceComparisonMs < COMPARE_INTERVAL_MS ? nowMs : this.#correctForClockJump(nowMs)
  }

  /** Converts a value that `now` has just returned to system time. */
  toSystemTime(nowMs: number): number {
    return nowMs + this.#systemClockOffsetMs
  }

  #correctForClockJump(nowMs: number): number {
    const monotonicMs = performance.now()
    const jumpMs = Math.round(nowMs - this.#comparedMs - (monotonicMs - this.#comparedMonotonicMs))
    const hasJumped = Math.abs(jumpMs) > TOLERANCE_MS
    if (hasJumped) this.#systemClockOffsetMs += jumpMs
    this.#comparedMs = hasJumped ? nowMs - jumpMs : nowMs
    this.#comparedMonotonicMs = monotonicMs
    return this.#comparedMs
  }
}
