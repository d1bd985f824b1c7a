/**
 * A shared byte-rate limit: a token bucket that may be overdrawn.
 *
 * Callers first wait for {@link delayMs} and then spend the bytes actually used, because the size of a read is known
 * only afterwards. The overdraft delays the next caller, so the average rate is maintained.
 */
import type { Clock } from './clock.ts'
import { current, type Live } from './live.ts'

/** The bucket's capacity, expressed as the time that it takes to fill. It limits the burst after an idle period. */
const BURST_MS = 100

export class TokenBucket {
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #bytesPerSecond: Live<number>
  #tokens: number
  #refilledAtMs: number

  /** @param bytesPerSecond 0 for no limit. */
  constructor(clock: Pick<Clock, 'nowMs'>, bytesPerSecond: Live<number>) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
    this.#tokens = this.#bytesPerMs * BURST_MS
    this.#refilledAtMs = clock.nowMs()
  }

  /** ms to wait before spending; 0 if tokens are left. */
  get delayMs(): number {
    const bytesPerMs = this.#bytesPerMs
    if (bytesPerMs === Number.POSITIVE_INFINITY) return 0
    this.#refill(bytesPerMs)
    return this.#tokens > 0 ? 0 : Math.max(1, Math.ceil(-this.#tokens / bytesPerMs))
  }

  /** Takes `bytes` tokens from the bucket, even if fewer remain. */
  spend(bytes: number): void {
    const bytesPerMs = this.#bytesPerMs
    if (bytesPerMs === Number.POSITIVE_INFINITY) return
    this.#refill(bytesPerMs)
    this.#tokens -= bytes
  }

  get #bytesPerMs(): number {
    const bytesPerSecond = current(this.#bytesPerSecond)
    return bytesPerSecond === 0 ? Number.POSITIVE_INFINITY : bytesPerSecond / 1000
  }

  #refill(bytesPerMs: number): void {
    const nowMs = this.#clock.nowMs()
    // Setting the clock back must not remove tokens.
    const elapsedMs = Math.max(0, nowMs - this.#refilledAtMs)
    this.#refilledAtMs = nowMs
    this.#tokens = Math.min(bytesPerMs * BURST_MS, this.#tokens + elapsedMs * bytesPerMs)
  }
}
