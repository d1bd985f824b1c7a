/** Job priorities. In a queue with priorities, each priority is one partition. */
export const PRIORITIES = { normal: 0, high: 1, low: 2 } as const

export type Priority = keyof typeof PRIORITIES

export const PRIORITY_COUNT = 3

export const HIGHEST_FIRST: readonly number[] = [PRIORITIES.high, PRIORITIES.normal, PRIORITIES.low]

/** A lower priority is served after this many jobs of other priorities have overtaken it. */
const OVERTAKEN_COUNT_MAX = 10

/** Prefers higher priorities without starving lower ones. */
export class PriorityScheduler {
  /** The number of jobs that have overtaken each priority since it was last served, indexed by priority. */
  readonly #overtakenCounts: number[] = []

  /**
   * Returns the priority to serve next.
   * @param ready the priorities that have jobs, highest first.
   */
  next(ready: readonly number[]): number | undefined {
    return ready.find((each) => (this.#overtakenCounts[each] ?? 0) >= OVERTAKEN_COUNT_MAX) ?? ready[0]
  }

  /** Records that a job of `priority` was taken. */
  recordServed(ready: readonly number[], priority: number): void {
    for (const each of ready)
      this.#overtakenCounts[each] = each === priority ? 0 : (this.#overtakenCounts[each] ?? 0) + 1
  }
}
