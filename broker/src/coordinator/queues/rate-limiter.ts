/**
 * A sliding-window rate limit on deliveries.
 *
 * Invariant: if every {@link RateLimiter.recordDelivery} waits for {@link RateLimiter.nextAllowedMs}, no interval of
 * `periodMs` has more than `max` deliveries.
 *
 * Deliveries that are close together share one entry, which expires with the latest of them.
 * Sharing bounds the memory, and can only make the limit stricter.
 */

export interface RateLimit {
  /** Deliveries per period; at least 1. */
  readonly max: number
  readonly periodMs: number
}

interface Entry {
  readonly firstMs: number
  lastMs: number
  count: number
}

export class RateLimiter {
  /** The limit, which may be replaced. Deliveries still in the window then count against the new limit. */
  limit: RateLimit
  /** The deliveries in the window, oldest first. */
  readonly #entries: Entry[] = []
  readonly #entryCountMax: number
  #count = 0

  /** @param entryCountMax the number of entries per period. */
  constructor(limit: RateLimit, entryCountMax = 1000) {
    this.limit = limit
    this.#entryCountMax = entryCountMax
  }

  /** The time from which no delivery is counted any more. */
  get idleFromMs(): number {
    return (this.#entries.at(-1)?.lastMs ?? Number.NEGATIVE_INFINITY) + this.limit.periodMs
  }

  /** The number of entries in memory. */
  get size(): number {
    return this.#entries.length
  }

  /** Whether no delivery is counted any more, so that a new limiter would behave the same. */
  isIdle(nowMs: number): boolean {
    this.#expire(nowMs)
    return this.#count === 0
  }

  /** The earliest time of the next delivery: `nowMs` if it is allowed now. */
  nextAllowedMs(nowMs: number): number {
    this.#expire(nowMs)
    const { max, periodMs } = this.limit
    let allowedMs = nowMs
    for (let i = 0, count = this.#count; count >= max; i++) {
      const entry = this.#entries[i]!
      count -= entry.count
      allowedMs = entry.lastMs + periodMs
    }
    return allowedMs
  }

  /** Counts one delivery. */
  recordDelivery(nowMs: number): void {
    this.#expire(nowMs)
    this.#count++
    const last = this.#entries.at(-1)
    if (last === undefined || nowMs - last.firstMs >= this.limit.periodMs / this.#entryCountMax) {
      this.#entries.push({ firstMs: nowMs, lastMs: nowMs, count: 1 })
      return
    }
    last.lastMs = Math.max(last.lastMs, nowMs)
    last.count++
  }

  #expire(nowMs: number): void {
    const entries = this.#entries
    while (entries.length > 0 && entries[0]!.lastMs + this.limit.periodMs <= nowMs)
      this.#count -= entries.shift()!.count
  }
}
