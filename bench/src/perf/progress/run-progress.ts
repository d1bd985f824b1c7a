/**
 * Shows a workload's progress on standard error: the current turn, contender and case, the elapsed time and the
 * estimated time left. A contender is a system being benchmarked, and a turn is one contender's run in one round.
 *
 * On a terminal, a single line is updated in place. Otherwise each step is printed on a new line.
 */
import ora, { type Ora } from 'ora'
import type { TurnId, TurnRecord } from '../results/turn-record.ts'
import { minutesAndSeconds, secondsLeft } from './time-left.ts'

/** The interval is long because drawing disturbs the measurement. */
const REDRAW_INTERVAL_MS = 1000
const FRAMES = ['◐', '◓', '◑', '◒']
const MS_PER_SECOND = 1000

export class RunProgress implements Disposable {
  readonly #workload: string
  readonly #startedAtMs = performance.now()
  readonly #finishedTurns: TurnRecord[] = []
  #plannedContenders: readonly string[] = []
  #turnStartedAtMs = 0
  #turnLabel = ''
  #spinner: Ora | null = null

  constructor(workload: string) {
    this.#workload = workload
  }

  /** @param planned the contender's name for each planned turn, in order */
  begin(planned: readonly string[]): void {
    this.#plannedContenders = planned
    if (!process.stderr.isTTY || this.#spinner !== null) return
    const spinner = { interval: REDRAW_INTERVAL_MS, frames: FRAMES }
    this.#spinner = ora({ spinner, discardStdin: false, suffixText: () => this.#formatTimes() }).start(this.#workload)
  }

  startTurn({ contender, durabilityClass, round }: TurnId): void {
    this.#turnStartedAtMs = performance.now()
    const position = `turn ${this.#finishedTurns.length + 1} of ${this.#plannedContenders.length}`
    this.#turnLabel = `${this.#workload}, ${position}: ${contender} ${durabilityClass}, round ${round}`
    if (this.#spinner === null) console.error(`${this.#turnLabel} ${this.#formatTimes()}`)
    else this.#spinner.text = this.#turnLabel
  }

  step(name: string): void {
    if (this.#spinner === null) console.error(name)
    else this.#spinner.text = `${this.#turnLabel}, ${name.trim()}`
  }

  endTurn(turn: TurnRecord): void {
    this.#finishedTurns.push(turn)
  }

  repeat(contenders: readonly string[]): void {
    this.step('  CPU steal has disturbed this round, so it is repeated')
    this.#plannedContenders = this.#plannedContenders.toSpliced(this.#finishedTurns.length, 0, ...contenders)
  }

  [Symbol.dispose](): void {
    this.#spinner?.stop()
  }

  #formatTimes(): string {
    const now = performance.now()
    const elapsed = minutesAndSeconds((now - this.#startedAtMs) / MS_PER_SECOND)
    const remaining = this.#plannedContenders.slice(this.#finishedTurns.length)
    const left = secondsLeft(this.#finishedTurns, remaining, (now - this.#turnStartedAtMs) / MS_PER_SECOND)
    return left === null ? `(${elapsed})` : `(${elapsed}, about ${minutesAndSeconds(left)} left)`
  }
}
