/**
 * Computes the delay of the response to a failed authentication. Pure.
 *
 * An address with more than ten failures per second gets increasing delays. Users are never locked out, because an
 * attacker could then lock out any user, and a correct password is never delayed.
 */

/** Time charged to an address for each failure. */
const FAILURE_MS = 100
/** Time that an address can accumulate before it adds to the delay. */
const FREE_MS = 1_000
const DELAY_MS_MAX = 5_000
const ADDRESSES_MAX = 10_000

export class FailureDelays {
  readonly #delayMs: number
  /** End of the time charged to each address, ordered by most recent failure. */
  readonly #takenUntilMs = new Map<string, number>()

  /** @param delayMs the base delay, for an address that rarely fails. */
  constructor(delayMs: number) {
    this.#delayMs = delayMs
  }

  /** Records a failure. @returns the delay of its response, in ms. */
  failed(address: string, nowMs: number): number {
    const takenMs = Math.max(0, (this.#takenUntilMs.get(address) ?? 0) - nowMs) + FAILURE_MS
    const waitMs = Math.min(DELAY_MS_MAX, Math.max(0, takenMs - FREE_MS))
    this.#takenUntilMs.delete(address)
    this.#takenUntilMs.set(address, nowMs + Math.min(takenMs, FREE_MS + DELAY_MS_MAX))
    if (this.#takenUntilMs.size > ADDRESSES_MAX) this.#forgetOldest()
    return this.#delayMs + waitMs
  }

  #forgetOldest(): void {
    const [oldest] = this.#takenUntilMs.keys()
    if (oldest !== undefined) this.#takenUntilMs.delete(oldest)
  }
}
