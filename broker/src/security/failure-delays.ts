/**
 * Computes the delay of the response to a failed authentication.
 *
 * Each client address has a leaky bucket, whose level is called its debt. Each failure adds 100 ms of debt, and the
 * debt drains in real time. Debt above one second is added to the delay, so an address with more than ten failures per
 * second gets increasing delays.
 *
 * A correct password is never delayed. Users are never locked out, because an attacker could then lock out any user.
 */

/** The debt that each failure adds. */
const DEBT_PER_FAILURE_MS = 100
/** The debt that an address can accumulate before its responses are delayed further. */
const TOLERATED_DEBT_MS = 1_000
const EXTRA_DELAY_MS_MAX = 5_000
const ADDRESSES_MAX = 10_000

export class FailureDelays {
  readonly #baseDelayMs: number
  /** The time at which each address's debt will have drained. Ordered by the time of the last failure, oldest first. */
  readonly #debtDrainedAtMs = new Map<string, number>()

  /** @param delayMs the base delay, for an address that rarely fails. */
  constructor(delayMs: number) {
    this.#baseDelayMs = delayMs
  }

  /**
   * Records a failure.
   * @returns the delay of its response, in ms.
   */
  recordFailure(address: string, nowMs: number): number {
    const debtMs = Math.max(0, (this.#debtDrainedAtMs.get(address) ?? 0) - nowMs) + DEBT_PER_FAILURE_MS
    const extraDelayMs = Math.min(EXTRA_DELAY_MS_MAX, Math.max(0, debtMs - TOLERATED_DEBT_MS))
    this.#debtDrainedAtMs.delete(address)
    this.#debtDrainedAtMs.set(address, nowMs + Math.min(debtMs, TOLERATED_DEBT_MS + EXTRA_DELAY_MS_MAX))
    if (this.#debtDrainedAtMs.size > ADDRESSES_MAX)
      this.#debtDrainedAtMs.delete(this.#debtDrainedAtMs.keys().next().value!)
    return this.#baseDelayMs + extraDelayMs
  }
}
