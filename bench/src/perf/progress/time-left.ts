/**
 * Estimates the remaining time of a benchmark. A turn is the run of one contender (a system under test) in one round.
 * All turns of a contender are assumed to take about equally long.
 */

export interface FinishedTurn {
  readonly contender: string
  readonly seconds: number
}

/**
 * @param remaining contenders of the remaining turns, starting with the current turn
 * @param elapsedTurnSeconds time since the current turn began
 * @returns seconds, or null before any turn is over
 */
export function secondsLeft(
  finished: readonly FinishedTurn[],
  remaining: readonly string[],
  elapsedTurnSeconds: number,
): number | null {
  if (finished.length === 0) return null
  const secondsOf = (contender: string): number => {
    const contenderTurns = finished.filter((turn) => turn.contender === contender)
    return meanSeconds(contenderTurns.length === 0 ? finished : contenderTurns)
  }
  const [currentTurnSeconds = 0, ...laterTurnSeconds] = remaining.map(secondsOf)
  return laterTurnSeconds.reduce((sum, each) => sum + each, Math.max(0, currentTurnSeconds - elapsedTurnSeconds))
}

const SECONDS_PER_MINUTE = 60

/** Formats a duration, like `12:05`. */
export function minutesAndSeconds(seconds: number): string {
  const whole = Math.round(seconds)
  return `${Math.floor(whole / SECONDS_PER_MINUTE)}:${String(whole % SECONDS_PER_MINUTE).padStart(2, '0')}`
}

function meanSeconds(turns: readonly FinishedTurn[]): number {
  return turns.reduce((sum, { seconds }) => sum + seconds, 0) / turns.length
}
