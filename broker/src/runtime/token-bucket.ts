/**
 * A shared rate limit: a token bucket that may be overdrawn.
 *
 * Callers first wait for {@link delayMs} and then spend the bytes actually used, because the size of a read is known
 * only afterwards. The overdraft delays the next caller, so the average rate is maintained.
 */
import { type Clock, sleepOn } from './clock.ts'
import { current, type Live } from './live.ts'
import { SerialQueue } from './semaphore.ts'

const DEFAULT_BURST_MS = 100
/** A waiting transfer reads the limit again after this time, because it may have been raised. */
const WAIT_STEP_MS = 1000

export class TokenBucket {
  /** Tokens per second, usually bytes; 0 for no limit. A change applies at once, also to the overdraft. */
  rate: Live<number>
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #burstMs: number
  #tokens: number
  #refilledAtMs: number

  /** @param burstMs the capacity, as the time that the bucket takes to fill. It limits the burst after an idle period. */
  constructor(clock: Pick<Clock, 'nowMs'>, rate: Live<number>, burstMs: number = DEFAULT_BURST_MS) {
    this.rate = rate
    this.#clock = clock
    this.#burstMs = burstMs
    this.#tokens = this.capacity
    this.#refilledAtMs = clock.nowMs()
  }

  get capacity(): number {
    return (this.#perSecond * this.#burstMs) / 1000
  }

  /** Whether the bucket is in the same state as a new one. */
  get isFull(): boolean {
    return this.#refill() >= this.capacity
  }

  /** ms until the overdraft is repaid; 0 if there is none. */
  get overdraftMs(): number {
    const tokens = this.#refill()
    return tokens >= 0 ? 0 : Math.ceil((-tokens * 1000) / this.#perSecond)
  }

  /** ms to wait before spending; 0 if tokens are left. */
  get delayMs(): number {
    return this.#refill() > 0 ? 0 : Math.max(1, this.overdraftMs)
  }

  /** Takes tokens from the bucket, even if fewer remain. A negative count is a refund. */
  spend(count: number): void {
    if (this.#refill() !== Number.POSITIVE_INFINITY) this.#tokens -= count
  }

  get #perSecond(): number {
    return current(this.rate) || Number.POSITIVE_INFINITY
  }

  /** Returns the number of tokens, which is infinite without a limit. */
  #refill(): number {
    const perSecond = this.#perSecond
    if (perSecond === Number.POSITIVE_INFINITY) return perSecond
    const nowMs = this.#clock.nowMs()
    // Setting the clock back must not remove tokens.
    const elapsedMs = Math.max(0, nowMs - this.#refilledAtMs)
    this.#refilledAtMs = nowMs
    this.#tokens = Math.min((perSecond * this.#burstMs) / 1000, this.#tokens + (elapsedMs * perSecond) / 1000)
    return this.#tokens
  }
}

/** Resolves when a transfer of this size may start. Transfers start in the order of their calls. */
export type Pace = (bytes: number) => Promise<void>

/**
 * Limits the rate of transfers whose size is known in advance.
 * @param signal ends all waits when it aborts.
 */
export function createPace(clock: Clock, bytesPerSecond: Live<number>, signal: AbortSignal): Pace {
  const bucket = new TokenBucket(clock, bytesPerSecond)
  const waiters = new SerialQueue()
  return (bytes) =>
    waiters.run(async () => {
      while (bucket.delayMs > 0 && !signal.aborted) await sleepOn(clock, Math.min(bucket.delayMs, WAIT_STEP_MS))
      bucket.spend(bytes)
    })
}
