/** Priorities of jobs: each is a partition of a queue that has them. */
export const PRIORITIES = { normal: 0, high: 1, low: 2 } as const

export type Priority = keyof typeof PRIORITIES

export const PRIORITY_COUNT = 3

export const HIGHEST_FIRST: readonly number[] = [PRIORITIES.high, PRIORITIES.normal, PRIORITIES.low]

/** Jobs of other priorities after which one of a lower priority comes first. */
const PASSED_COUNT_MAX = 10

/** Prefers higher priorities without starving lower ones. */
export class PriorityTurns {
  /** By priority: jobs of others that were taken since its last turn, although it had some. */
  readonly #passedCounts: number[] = []

  /** @param ready the priorities that have jobs, highest first. */
  next(ready: readonly number[]): number | undefined {
    return ready.find((each) => (this.#passedCounts[each] ?? 0) >= PASSED_COUNT_MAX) ?? ready[0]
  }

  /** A job of `priority` was taken. */
  advance(ready: readonly number[], priority: number): void {
    for (const each of ready) this.#passedCounts[each] = each === priority ? 0 : (this.#passedCounts[each] ?? 0) + 1
  }
}
