/** Limits the rate of transfers whose size is known in advance. */
import { type Clock, sleepOn } from '../runtime/clock.ts'
import type { Live } from '../runtime/live.ts'
import { SerialQueue } from '../runtime/semaphore.ts'
import { TokenBucket } from '../runtime/token-bucket.ts'

/** The limit is read again after this time, because it may have been raised. */
const WAIT_STEP_MS = 1000

export class RateLimit {
  readonly #clock: Clock
  readonly #tokens: TokenBucket
  readonly #waiters = new SerialQueue()
  readonly #signal: AbortSignal

  /** @param signal ends all waits when it aborts. */
  constructor(clock: Clock, bytesPerSecond: Live<number>, signal: AbortSignal) {
    this.#clock = clock
    this.#tokens = new TokenBucket(clock, bytesPerSecond)
    this.#signal = signal
  }

  /** Resolves when the transfer may start. Transfers start in the order of their calls. */
  pace(bytes: number): Promise<void> {
    return this.#waiters.run(async () => {
      while (this.#tokens.delayMs > 0 && !this.#signal.aborted) {
        await sleepOn(this.#clock, Math.min(this.#tokens.delayMs, WAIT_STEP_MS))
      }
      this.#tokens.spend(bytes)
    })
  }
}
