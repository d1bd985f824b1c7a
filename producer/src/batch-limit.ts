/**
 * Limits the number of batches in flight to one broker. Pure: time is a parameter.
 *
 * Each batch pending at a broker keeps a Raft group awake, and the heartbeats of thousands of groups take most of the
 * broker's time. Batches count only in the round in which they were sent, so unresponsive partitions cannot block the
 * others indefinitely.
 */

const ROUND_COUNT_MAX = 400
/** Maximum duration of a full round. */
const ROUND_MS = 3_000

export class BatchLimit {
  #round = 0
  #roundEndMs = 0
  /** Unacknowledged batches of this round. */
  #count = 0

  hasCapacity(nowMs: number): boolean {
    return this.#count < ROUND_COUNT_MAX || nowMs >= this.#roundEndMs
  }

  /** @returns the batch's round, for {@link settled}. */
  sent(nowMs: number): number {
    if (this.#count >= ROUND_COUNT_MAX) this.clear()
    if (this.#count++ === 0) this.#roundEndMs = nowMs + ROUND_MS
    return this.#round
  }

  settled(round: number): void {
    if (round === this.#round) this.#count--
  }

  /** Resets the count. */
  clear(): void {
    this.#round++
    this.#count = 0
  }
}
