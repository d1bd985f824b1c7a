/**
 * The adaptive ping timeout after which a peer is considered dead. It is needed because a hung process or a broken link
 * does not close its connections.
 *
 * A peer that always responds immediately gets a short timeout. A peer that is sometimes slow, for example on an
 * overloaded machine, gets a longer timeout, because the elections after declaring it dead would only add load. If a
 * peer announces a pause, the timeout is extended by that pause. This class reads no clock: callers pass in the time.
 */

/** The length of a measurement period. The timeout depends on the slowest response in the last two periods. */
const PERIOD_MS = 15_000
/** Until it has sent this many responses, a peer gets the maximum timeout. */
const WARM_UP_RESPONSES = 10
/**
 * The minimum timeout, as a fraction of the maximum. Garbage collection and busy disks rarely stall a peer for longer
 * than this minimum.
 */
const MIN_FRACTION = 0.5
/** The timeout is this multiple of the slowest response time. */
const SLOWEST_FACTOR = 4
/** Upper bound on announced pauses. */
const PAUSE_MS_MAX = 5_000

export class AdaptivePingTimeout {
  readonly #maxTimeoutMs: number
  #responseCount = 0
  #slowestMs = 0
  #previousPeriodSlowestMs = 0
  #periodStartMs = 0
  /** The pause that the peer has announced; 0 once it has responded to a later ping. */
  #pauseMs = 0
  #pauseEndMs = 0

  /** @param maxTimeoutMs the timeout for a peer that is slow or not measured yet. */
  constructor(maxTimeoutMs: number) {
    this.#maxTimeoutMs = maxTimeoutMs
  }

  get timeoutMs(): number {
    return this.#pauseMs + this.#baseTimeoutMs
  }

  /** Records that the peer will pause for up to `forMs` from now. */
  recordPause(forMs: number, nowMs: number): void {
    this.#pauseMs = Math.min(forMs, PAUSE_MS_MAX)
    this.#pauseEndMs = nowMs + this.#pauseMs
  }

  recordResponse(roundTripMs: number, nowMs: number): void {
    if (this.#pauseMs > 0) {
      if (nowMs - roundTripMs < this.#pauseEndMs) return
      this.#pauseMs = 0
    }
    this.#responseCount++
    if (nowMs - this.#periodStartMs >= PERIOD_MS) {
      this.#previousPeriodSlowestMs = this.#slowestMs
      this.#slowestMs = 0
      this.#periodStartMs = nowMs
    }
    this.#slowestMs = Math.max(this.#slowestMs, roundTripMs)
  }

  get #baseTimeoutMs(): number {
    const maxTimeoutMs = this.#maxTimeoutMs
    if (this.#responseCount < WARM_UP_RESPONSES) return maxTimeoutMs
    const slowestMs = Math.max(this.#slowestMs, this.#previousPeriodSlowestMs)
    return Math.min(maxTimeoutMs, Math.max(maxTimeoutMs * MIN_FRACTION, slowestMs * SLOWEST_FACTOR))
  }
}
