/**
 * Limits the number of concurrent elections on a broker.
 *
 * When a broker fails, thousands of groups lose their leader together. If all of them held elections concurrently, the
 * elections would time out and repeat indefinitely. With a few at a time, each is decided within milliseconds. Waiting
 * groups start as soon as a slot is free, without waiting for their timers. While this broker cannot store votes, none
 * of its groups starts an election.
 */
import { NEVER_STALLED, type WriteStall } from '../storage/recovering-store.ts'

/** A group that campaigns. */
export interface Candidate {
  /**
   * Called when a slot is free for the deferred election.
   * @returns whether the election starts.
   */
  startDeferredElection(): boolean
}

/** Maximum number of concurrent elections: enough to keep the disks busy, and few enough to finish in a tick or two. */
const ELECTION_COUNT_MAX = 128

export class ElectionLimiter {
  /** Groups with an election in progress. */
  readonly #candidates = new Set<Candidate>()
  /** Groups waiting for a slot, in order. */
  readonly #waiting = new Set<Candidate>()
  readonly #stall: WriteStall

  /** @param stall reports whether writes to the store that holds the votes are stalled. */
  constructor(stall: WriteStall = NEVER_STALLED) {
    this.#stall = stall
  }

  /**
   * Whether the group may start an election. If so, it holds a slot until {@link release}. When all slots are taken, a
   * group that calls again after a failed election loses its slot and goes to the end of the queue.
   */
  tryAcquire(group: Candidate): boolean {
    if (this.#stall.stalledBy !== null) return false
    if (this.#candidates.size < ELECTION_COUNT_MAX) {
      this.#waiting.delete(group)
      this.#candidates.add(group)
      return true
    }
    const hadFailedElection = this.#candidates.delete(group)
    if (hadFailedElection) this.#startWaitingElections()
    this.#waiting.add(group)
    return false
  }

  /** Frees the group's slot once its election is decided or abandoned. */
  release(group: Candidate): void {
    this.#waiting.delete(group)
    if (this.#candidates.delete(group)) this.#startWaitingElections()
  }

  #startWaitingElections(): void {
    for (const next of this.#waiting) {
      if (this.#candidates.size >= ELECTION_COUNT_MAX || this.#stall.stalledBy !== null) return
      this.#waiting.delete(next)
      if (next.startDeferredElection()) this.#candidates.add(next)
    }
  }
}
