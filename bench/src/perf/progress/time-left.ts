/** Estimates the remaining time of a run, assuming that all turns of a contender take about equally long. */

export interface FinishedTurn {
  readonly contender: string
  readonly seconds: number
}

/**
 * @param remaining contenders of the remaining turns, the present one first
 * @param sinceTurnSeconds time since the present turn began
 * @returns seconds, or null before any turn is over
 */
export function secondsLeft(
  finished: readonly FinishedTurn[],
  remaining: readonly string[],
  sinceTurnSeconds: number,
): number | null {
  if (finished.length === 0) return null
  const secondsOf = (contender: string): number => {
    const contenderTurns = finished.filter((turn) => turn.contender === contender)
    return meanSeconds(contenderTurns.length === 0 ? finished : contenderTurns)
  }
  const [present = 0, ...later] = remaining.map(secondsOf)
  return later.reduce((sum, each) => sum + each, Math.max(0, present - sinceTurnSeconds))
}

const MINUTE = 60

/** Like `12:05`. */
export function minutesAndSeconds(seconds: number): string {
  const whole = Math.round(seconds)
  return `${Math.floor(whole / MINUTE)}:${String(whole % MINUTE).padStart(2, '0')}`
}

function meanSeconds(turns: readonly FinishedTurn[]): number {
  return turns.reduce((sum, { seconds }) => sum + seconds, 0) / turns.length
}
