/**
 * Schedules the records of an open loop at a fixed rate, regardless of earlier ones.
 *
 * Records are due at most GROUPS_PER_SECOND_MAX times per second, because a process that is woken more often needs a
 * core for that: at 6,000 per second three are due together. Latency counts from the moment a record was due, so a
 * pause of sender, client or broker is charged to everything that was due meanwhile (no coordinated omission).
 */

export const GROUPS_PER_SECOND_MAX = 2000
const NS_PER_SECOND = 1e9

/** Times are ns from the schedule's start. */
export class Schedule {
  readonly #ratePerSecond: number
  readonly #groupsPerSecond: number

  constructor(ratePerSecond: number) {
    this.#ratePerSecond = ratePerSecond
    this.#groupsPerSecond = Math.min(ratePerSecond, GROUPS_PER_SECOND_MAX)
  }

  get groupNs(): number {
    return NS_PER_SECOND / this.#groupsPerSecond
  }

  dueNs(sequence: number): number {
    const group = Math.floor((sequence * this.#groupsPerSecond) / this.#ratePerSecond + ROUNDING)
    return group * this.groupNs
  }
}

/** Keeps rounding errors from moving the first record of a group into the group before. */
const ROUNDING = 1e-9
