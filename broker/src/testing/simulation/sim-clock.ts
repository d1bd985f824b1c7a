/** The clock of a simulated host: it may run fast or slow, and be set forward or back. */
import type { Clock } from '../../runtime/clock.ts'
import type { SimProcess } from './sim-process.ts'
import type { World } from './world.ts'

/** The time of all clocks when a simulation begins. */
export const START_MS = 1_700_000_000_000

/** A host's clock, which outlives its processes. */
export class HostClock {
  readonly #world: World
  #rate = 1
  /** This clock's monotonic time at the last change of rate, which happened at virtual time `#rateChangedAtMs`. */
  #monotonicAtRateChangeMs = 0
  /** The total by which `shift` has moved the date. Negative if the date was moved back. */
  #dateShiftMs = 0
  #rateChangedAtMs = 0

  constructor(world: World) {
    this.#world = world
  }

  nowMs(): number {
    return START_MS + Math.floor(this.#dateShiftMs + this.monotonicMs())
  }

  /** The time since the start, by this clock. */
  monotonicMs(): number {
    return this.#monotonicAtRateChangeMs + (this.#world.now - this.#rateChangedAtMs) * this.#rate
  }

  /** Sets the clock's speed relative to virtual time. */
  setRate(rate: number): void {
    this.#monotonicAtRateChangeMs += (this.#world.now - this.#rateChangedAtMs) * this.#rate
    this.#rateChangedAtMs = this.#world.now
    this.#rate = rate
  }

  /** Moves the date forward or back. Timers are unaffected, because they use the monotonic clock. */
  shift(byMs: number): void {
    this.#dateShiftMs += byMs
  }

  /** Returns a Clock for one process on this host. Its timers are cancelled when the process exits. */
  forProcess(process: SimProcess): Clock {
    const toVirtualMs = (ms: number): number => Math.max(1, Math.round(ms / this.#rate))
    return {
      nowMs: () => this.nowMs(),
      monotonicMs: () => this.monotonicMs(),
      schedule: (delayMs, task) => process.after(toVirtualMs(delayMs), task),
      every: (intervalMs, task) => {
        let cancel = (): void => undefined
        const scheduleNext = (): void => {
          cancel = process.after(toVirtualMs(intervalMs), () => {
            scheduleNext()
            task()
          })
        }
        scheduleNext()
        return () => cancel()
      },
    }
  }
}
