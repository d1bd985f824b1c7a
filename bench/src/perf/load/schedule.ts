/**
 * Schedules records for an open-loop load: at a fixed rate, whether or not earlier records have been acknowledged.
 *
 * Records are due in groups, at most GROUPS_PER_SECOND_MAX times per second, because more frequent wakeups would occupy
 * a whole core. For example, at 6,000 records per second a group has three records. Latency counts from the moment a
 * record was due, so a pause of the sender, client or broker affects every record that was due during the pause. This
 * avoids coordinated omission.
 */

export const GROUPS_PER_SECOND_MAX = 2000
const NS_PER_SECOND = 1e9

/** Computes when each record is due, in ns from the schedule's start. */
export class Schedule {
  readonly #ratePerSecond: number
  readonly #groupsPerSecond: number

  constructor(ratePerSecond: number) {
    this.#ratePerSecond = ratePerSecond
    this.#groupsPerSecond = Math.min(ratePerSecond, GROUPS_PER_SECOND_MAX)
  }

  get groupIntervalNs(): number {
    return NS_PER_SECOND / this.#groupsPerSecond
  }

  dueNs(sequence: number): number {
    const group = Math.floor((sequence * this.#groupsPerSecond) / this.#ratePerSecond + ROUNDING_EPSILON)
    return group * this.groupIntervalNs
  }
}

/** Keeps rounding errors from moving the first record of a group into the group before. */
const ROUNDING_EPSILON = 1e-9
