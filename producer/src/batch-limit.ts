/**
 * Limits the number of batches in flight to one broker. Pure: time is a parameter.
 *
 * Each batch that is pending at a broker keeps a Raft group active, and the heartbeats of thousands of active groups
 * would take most of the broker's time.
 *
 * Batches are counted in rounds. If the limit is reached and the round is at least ROUND_MS old, a new round starts
 * with a count of zero. Unresponsive partitions therefore cannot block the others indefinitely.
 */

const BATCHES_PER_ROUND_MAX = 400
/** Age at which a round that has reached the limit is replaced. */
const ROUND_MS = 3_000

export class BatchLimit {
  #round = 0
  #roundEndMs = 0
  /** Unacknowledged batches of this round. */
  #count = 0

  hasCapacity(nowMs: number): boolean {
    return this.#count < BATCHES_PER_ROUND_MAX || nowMs >= this.#roundEndMs
  }

  /**
   * Counts a batch as in flight.
   * @returns the batch's round, to be passed to {@link onCompleted}.
   */
  onSent(nowMs: number): number {
    if (this.#count >= BATCHES_PER_ROUND_MAX) this.startRound()
    if (this.#count++ === 0) this.#roundEndMs = nowMs + ROUND_MS
    return this.#round
  }

  /** Stops counting a batch as in flight. Has no effect if the batch belongs to an earlier round. */
  onCompleted(round: number): void {
    if (round === this.#round) this.#count--
  }

  /** Starts a new round with a count of zero. */
  startRound(): void {
    this.#round++
    this.#count = 0
  }
}
