/** Supplies a start time for problems that have none: the time at which they were first observed. */
import type { Problem } from './problem.ts'

/** After a longer gap between checks, the start time of a new problem is unknown. */
const CHECK_GAP_MS = 60_000

export class ProblemTimes {
  #sinceMs = new Map<string, number | null>()
  #checkedAtMs = Number.NEGATIVE_INFINITY

  /** Adds start times. Must be called with the complete list of problems. */
  addStartTimes(problems: readonly Problem[], nowMs: number): readonly Problem[] {
    const startedMs = nowMs - this.#checkedAtMs <= CHECK_GAP_MS ? nowMs : null
    const previousTimes = this.#sinceMs
    this.#checkedAtMs = nowMs
    this.#sinceMs = new Map()
    return problems.map((problem) => {
      if (problem.sinceAtMs !== null) return problem
      const key = keyOf(problem)
      const sinceAtMs = previousTimes.has(key) ? previousTimes.get(key)! : startedMs
      this.#sinceMs.set(key, sinceAtMs)
      return { ...problem, sinceAtMs }
    })
  }
}

/** Identifies a problem without its text and counts, which change while it lasts. */
function keyOf({ kind, place, title }: Problem): string {
  return JSON.stringify([kind, place, kind === 'broker' ? title.replace(/[\d,]+/g, '#') : ''])
}
