/** Supplies a start time for problems that have none: the time at which they were first observed. */
import type { RankedProblem } from './problem.ts'

/** After a longer time without a health check, all start times are unknown: a problem may have ended and returned. */
const CHECK_GAP_MS_MAX = 60_000

export class ProblemTimes {
  #startTimesByKey = new Map<string, number | null>()
  #checkedAtMs = Number.NEGATIVE_INFINITY

  /** Adds start times. Must be called with the complete list of problems. */
  addStartTimes(problems: readonly RankedProblem[], nowMs: number): readonly RankedProblem[] {
    const isContinuous = nowMs - this.#checkedAtMs <= CHECK_GAP_MS_MAX
    const previousTimes = isContinuous ? this.#startTimesByKey : null
    this.#checkedAtMs = nowMs
    this.#startTimesByKey = new Map()
    return problems.map((problem) => {
      if (problem.sinceAtMs !== null) return problem
      const key = keyOf(problem)
      const sinceAtMs = previousTimes?.has(key) ? previousTimes.get(key)! : isContinuous ? nowMs : null
      this.#startTimesByKey.set(key, sinceAtMs)
      return { ...problem, sinceAtMs }
    })
  }
}

/** Returns a key that identifies a problem across checks. It omits the details and counts, which may change. */
function keyOf({ kind, place, title }: RankedProblem): string {
  return JSON.stringify([kind, place, kind === 'broker' ? title.replace(/[\d,]+/g, '#') : ''])
}
