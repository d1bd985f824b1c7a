/**
 * Limits the batches in flight to one broker by their number. Pure: time comes in as a number.
 *
 * Each batch that waits at a broker keeps a Raft group awake. With thousands, their heartbeats take most of its time.
 * Batches count only in the round in which they were sent, so that partitions that do not answer cannot hold up the others for ever.
 */

const ROUND_COUNT_MAX = 400
/** A round that is full ends when it has lasted this long. */
const ROUND_MS = 3_000

export class BatchLimit {
  #round = 0
  #roundEndMs = 0
  /** Unanswered batches of this round. */
  #count = 0

  hasRoom(nowMs: number): boolean {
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

  /** No batch counts any more. */
  clear(): void {
    this.#round++
    this.#count = 0
  }
}
