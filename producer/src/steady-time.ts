/**
 * A clock for deadlines, pauses and ages: ms since 1970, unaffected by changes of the system time. A reading costs one
 * system time call.
 */

/** A system time within that time of the last comparison with the monotonic clock is taken as it is. */
const COMPARED_FOR_MS = 50
/** Smaller differences come from reading one clock after the other, and from system time that is adjusted slowly. */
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

  /** The system time at a moment that `now` has just returned. */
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
