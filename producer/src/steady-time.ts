/**
 * A monotonic clock for deadlines, pauses and ages: ms since 1970, unaffected by changes of the system time. Reading it
 * normally costs one `Date.now()` call.
 */

/** For this long after a comparison with the monotonic clock, the system time is trusted without another one. */
const COMPARED_FOR_MS = 50
/** Smaller differences are ignored. They result from reading the clocks one after the other, and from clock slewing. */
const TOLERANCE_MS = 25

export class SteadyTime {
  /** Total amount by which the system time was set forward. */
  #aheadMs = 0
  #comparedMs = Date.now()
  #comparedMonotonicMs = performance.now()

  now(): number {
    const nowMs = Date.now() - this.#aheadMs
    const sinceMs = nowMs - this.#comparedMs
    return sinceMs >= 0 && sinceMs < COMPARED_FOR_MS ? nowMs : this.#compare(nowMs)
  }

  /** Converts a value that `now` has just returned to system time. */
  dateOf(nowMs: number): number {
    return nowMs + this.#aheadMs
  }

  #compare(nowMs: number): number {
    const monotonicMs = performance.now()
    const setByMs = Math.round(nowMs - this.#comparedMs - (monotonicMs - this.#comparedMonotonicMs))
    const isSet = Math.abs(setByMs) > TOLERANCE_MS
    if (isSet) this.#aheadMs += setByMs
    this.#comparedMs = isSet ? nowMs - setByMs : nowMs
    this.#comparedMonotonicMs = monotonicMs
    return this.#comparedMs
  }
}
