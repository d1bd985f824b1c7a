/**
 * Computes the throttle time of a client that exceeds its quota.
 *
 * As in Kafka, unused quota from the last ten seconds is available as a burst. Usage beyond that is a debt, repaid at
 * the quota's rate. A client that honors the throttle time stays exactly at the limit, for any request sizes and number
 * of connections.
 */

/** The period over which unused quota accumulates. A consumer can use all of that quota in one response. */
const BURST_WINDOW_MS = 10_000

export class RateQuota {
  /** The allowed rate, which may change at any time. */
  limitPerSecond: number
  /** Usage that has not been repaid yet. Negative while burst allowance remains. */
  #debt: number
  #lastRepaidAtMs = Number.NEGATIVE_INFINITY

  constructor(limitPerSecond: number) {
    this.limitPerSecond = limitPerSecond
    this.#debt = -this.burstMax
  }

  /** The burst that is available after being idle. */
  get burstMax(): number {
    return (this.limitPerSecond * BURST_WINDOW_MS) / 1000
  }

  /**
   * Records an amount, which is always admitted; a negative amount is a refund.
   * @returns the throttle time, in ms.
   */
  spend(amount: number, nowMs: number): number {
    this.#repayDebt(nowMs)
    this.#debt += amount
    return this.waitMs(nowMs)
  }

  /** Returns the throttle time, in ms. */
  waitMs(nowMs: number): number {
    this.#repayDebt(nowMs)
    return this.#debt <= 0 ? 0 : Math.ceil((this.#debt / this.limitPerSecond) * 1000)
  }

  /** Whether the state equals that of a new quota. */
  isUnused(nowMs: number): boolean {
    this.#repayDebt(nowMs)
    return this.#debt <= -this.burstMax
  }

  #repayDebt(nowMs: number): void {
    const elapsedMs = Math.max(0, nowMs - this.#lastRepaidAtMs)
    this.#lastRepaidAtMs = nowMs
    this.#debt = Math.max(-this.burstMax, this.#debt - (elapsedMs * this.limitPerSecond) / 1000)
  }
}
