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
  readonly #chargedUntilMs = new Map<string, number>()

  /** @param delayMs the base delay, for an address that rarely fails. */
  constructor(delayMs: number) {
    this.#delayMs = delayMs
  }

  /** Records a failure. @returns the delay of its response, in ms. */
  failed(address: string, nowMs: number): number {
    const chargedMs = Math.max(0, (this.#chargedUntilMs.get(address) ?? 0) - nowMs) + FAILURE_MS
    const waitMs = Math.min(DELAY_MS_MAX, Math.max(0, chargedMs - FREE_MS))
    this.#chargedUntilMs.delete(address)
    this.#chargedUntilMs.set(address, nowMs + Math.min(chargedMs, FREE_MS + DELAY_MS_MAX))
    if (this.#chargedUntilMs.size > ADDRESSES_MAX) this.#evictOldest()
    return this.#delayMs + waitMs
  }

  #evictOldest(): void {
    const [oldest] = this.#chargedUntilMs.keys()
    if (oldest !== undefined) this.#chargedUntilMs.delete(oldest)
  }
}
