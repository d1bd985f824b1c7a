/**
 * Chooses the replica to scrub (check for corruption) next: the least recently checked one, once the scrub interval has
 * passed. Replicas that this process has not checked come first; opening an empty replica counts as a check. No I/O.
 */

import { current, type Live } from '../runtime/live.ts'

/**
 * Maximum number of planned checks. The list is limited because it keeps closed replicas from being garbage-collected.
 */
const PLANNED_MAX = 1000

export interface ScheduledReplica {
  readonly inspection: {
    /** When the replica was opened with an empty log, ms since 1970; null if it had batches. */
    readonly openedEmptyAtMs: number | null
  }
}

export class ScrubSchedule<Replica extends ScheduledReplica> {
  readonly #intervalMs: Live<number>
  /** When each replica's last check ended. */
  readonly #checkEndedAtMs = new WeakMap<Replica, number>()
  /** The next replicas to check, in reverse order. */
  #planned: Replica[] = []

  /** @param intervalMs the time from the end of a check to the start of the next one, ms > 0. */
  constructor(intervalMs: Live<number>) {
    this.#intervalMs = intervalMs
  }

  /**
   * Returns the next due replica, or null.
   * @param replicas all replicas; scanned only when no planned check is left.
   */
  next(replicas: Iterable<Replica>, nowMs: number): Replica | null {
    const intervalMs = current(this.#intervalMs)
    for (let next = this.#planned.pop(); next !== undefined; next = this.#planned.pop()) {
      if (this.#isDue(next, nowMs, intervalMs)) return next
    }
    const due: Replica[] = []
    for (const replica of replicas) if (this.#isDue(replica, nowMs, intervalMs)) due.push(replica)
    due.sort((a, b) =>
      this.#lastCheckedAtMs(a) === this.#lastCheckedAtMs(b) ? 0 : this.#lastCheckedAtMs(a) - this.#lastCheckedAtMs(b),
    )
    this.#planned = due.slice(0, PLANNED_MAX).reverse()
    return this.#planned.pop() ?? null
  }

  #isDue(replica: Replica, nowMs: number, intervalMs: number): boolean {
    const endedMs = this.#lastCheckedAtMs(replica)
    // An end time in the future means that the clock was set back.
    return nowMs - endedMs >= intervalMs || endedMs > nowMs
  }

  #lastCheckedAtMs(replica: Replica): number {
    return this.#checkEndedAtMs.get(replica) ?? replica.inspection.openedEmptyAtMs ?? Number.NEGATIVE_INFINITY
  }

  recordCheck(replica: Replica, nowMs: number): void {
    this.#checkEndedAtMs.set(replica, nowMs)
  }
}
