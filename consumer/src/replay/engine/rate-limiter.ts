/**
 * A rate limit in bytes per second, shared by all threads of a replay. The threads share one value: the earliest time
 * at which more bytes may be read. Each read advances that time.
 *
 * Invariant: the shared time never moves backward. The burst after a pause is at most 100 ms worth of bytes.
 */
import { delay } from '@stratalog/client'

export interface RateLimit {
  readonly bytesPerSecond: number
  /** One int64: the earliest time of the next read, in ns of the monotonic clock. */
  readonly shared: SharedArrayBuffer
}

const BURST_NS = 100_000_000n
/** Shorter waits are skipped, and their time is added to the next wait. */
const WAIT_MS_MIN = 5

/** @param bytesPerSecond 1..2^53-1. */
export function createRateLimit(bytesPerSecond: number): RateLimit {
  return { bytesPerSecond, shared: new SharedArrayBuffer(8) }
}

export class RateLimiter {
  readonly #bytesPerSecond: number
  readonly #nextNs: BigInt64Array
  readonly #nowNs: () => bigint

  /** @param nowNs a monotonic clock that is the same in all threads of the process. */
  constructor(limit: RateLimit, nowNs: () => bigint = process.hrtime.bigint) {
    this.#bytesPerSecond = limit.bytesPerSecond
    this.#nextNs = new BigInt64Array(limit.shared)
    this.#nowNs = nowNs
  }

  /**
   * Counts bytes that were read.
   * @returns how long to wait before reading more, in ms.
   */
  take(bytes: number): number {
    const costNs = BigInt(Math.ceil((bytes * 1e9) / this.#bytesPerSecond))
    for (;;) {
      const previousNs = Atomics.load(this.#nextNs, 0)
      const nowNs = this.#nowNs()
      const fromNs = previousNs > nowNs - BURST_NS ? previousNs : nowNs - BURST_NS
      const nextNs = fromNs + costNs
      if (Atomics.compareExchange(this.#nextNs, 0, previousNs, nextNs) !== previousNs) continue
      return nextNs > nowNs ? Number(nextNs - nowNs) / 1e6 : 0
    }
  }

  /** Counts bytes that were read, and waits as long as the limit requires. Errors: CANCELLED. */
  async pace(bytes: number, signal: AbortSignal | undefined): Promise<void> {
    const waitMs = this.take(bytes)
    if (waitMs >= WAIT_MS_MIN) await delay(waitMs, signal)
  }
}
