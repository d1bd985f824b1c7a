/** A clock whose date can be moved ahead, to test what happens hours later. Timers are unaffected. */
import { StratalogError } from '@stratalog/proto'
import type { Clock } from '../runtime/clock.ts'

export class ShiftedClock implements Clock {
  readonly #clock: Clock
  readonly #listeners = new Set<(passedMs: number) => void>()
  #aheadMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Moves the date ahead. Throws INVALID_CONFIG unless `ms` is finite and not negative. */
  passTime(ms: number): void {
    if (!(ms >= 0 && Number.isFinite(ms))) {
      throw new StratalogError('INVALID_CONFIG', `passTime got ${ms}; it must be a non-negative number of milliseconds`)
    }
    // Round up, because timestamps are stored as whole milliseconds.
    const passedMs = Math.ceil(ms)
    this.#aheadMs += passedMs
    for (const listener of [...this.#listeners]) listener(passedMs)
  }

  get aheadMs(): number {
    return this.#aheadMs
  }

  onTimePassed(listener: (passedMs: number) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  nowMs(): number {
    return this.#clock.nowMs() + this.#aheadMs
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs()
  }

  every(intervalMs: number, task: () => void): () => void {
    return this.#clock.every(intervalMs, task)
  }

  schedule(delayMs: number, task: () => void): () => void {
    return this.#clock.schedule(delayMs, task)
  }
}
