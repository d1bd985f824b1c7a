/**
 * Shows a workload's progress on standard error: the current turn, contender and case, the elapsed time and the
 * estimated time left. A terminal gets one line that is updated; other outputs get a line for each step.
 */
import ora, { type Ora } from 'ora'
import type { TurnName, TurnRecord } from '../results/turn-record.ts'
import { minutesAndSeconds, secondsLeft } from './time-left.ts'

/** The interval is long because drawing disturbs the measurement. */
const REDRAW_INTERVAL_MS = 1000
const FRAMES = ['◐', '◓', '◑', '◒']
const MS_PER_SECOND = 1000

export class RunProgress implements Disposable {
  readonly #workload: string
  readonly #startedAtMs = performance.now()
  readonly #finished: TurnRecord[] = []
  #planned: readonly string[] = []
  #turnStartedAtMs = 0
  #turn = ''
  #line: Ora | null = null

  constructor(workload: string) {
    this.#workload = workload
  }

  /** @param planned contender of every turn, in order */
  begin(planned: readonly string[]): void {
    this.#planned = planned
    if (!process.stderr.isTTY) return
    const spinner = { interval: REDRAW_INTERVAL_MS, frames: FRAMES }
    this.#line = ora({ spinner, discardStdin: false, suffixText: () => this.#times() }).start(this.#workload)
  }

  startTurn({ contender, durabilityClass, round }: TurnName): void {
    this.#turnStartedAtMs = performance.now()
    const position = `turn ${this.#finished.length + 1} of ${this.#planned.length}`
    this.#turn = `${this.#workload}, ${position}: ${contender} ${durabilityClass}, round ${round}`
    if (this.#line === null) console.error(`${this.#turn} ${this.#times()}`)
    else this.#line.text = this.#turn
  }

  step(name: string): void {
    if (this.#line === null) console.error(name)
    else this.#line.text = `${this.#turn}, ${name.trim()}`
  }

  endTurn(turn: TurnRecord): void {
    this.#finished.push(turn)
  }

  [Symbol.dispose](): void {
    this.#line?.stop()
  }

  #times(): string {
    const now = performance.now()
    const elapsed = minutesAndSeconds((now - this.#startedAtMs) / MS_PER_SECOND)
    const remaining = this.#planned.slice(this.#finished.length)
    const left = secondsLeft(this.#finished, remaining, (now - this.#turnStartedAtMs) / MS_PER_SECOND)
    return left === null ? `(${elapsed})` : `(${elapsed}, about ${minutesAndSeconds(left)} left)`
  }
}
