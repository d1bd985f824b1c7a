/**
 * One timer for all partitions of a broker. A member of the loop is ticked until it reports that it has nothing to do,
 * so idle partitions cost nothing. The timer stops when the loop has no members.
 */

import type { Clock } from './clock.ts'

export interface Tickable {
  /**
   * @param nowMs as `Clock.monotonicMs`.
   * @returns whether to keep ticking. Must not throw.
   */
  tick(nowMs: number): boolean
}

export class TickLoop {
  readonly intervalMs: number
  readonly clock: Clock
  readonly #members = new Set<Tickable>()
  #cancelTimer: (() => void) | null = null
  /** Time of the next tick, in `Clock.monotonicMs`. */
  #nextTickAtMs = 0

  /** @param intervalMs > 0. */
  constructor(clock: Clock, intervalMs: number) {
    this.clock = clock
    this.intervalMs = intervalMs
  }

  get memberCount(): number {
    return this.#members.size
  }

  /** Ticks `member` from the next interval on until its `tick` returns false. Adding it twice has no effect. */
  add(member: Tickable): void {
    this.#members.add(member)
    if (this.#cancelTimer === null) this.#start()
  }

  /** Schedules the next tick within `ms`. Later ticks follow at the usual interval. */
  tickWithin(ms: number): void {
    if (this.#cancelTimer === null || this.#nextTickAtMs <= this.clock.monotonicMs() + ms) return
    this.#cancelTimer()
    this.#nextTickAtMs = this.clock.monotonicMs() + ms
    this.#cancelTimer = this.clock.schedule(ms, () => {
      this.#start()
      this.#tick()
    })
  }

  remove(member: Tickable): void {
    this.#members.delete(member)
  }

  stop(): void {
    this.#members.clear()
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  #start(): void {
    this.#nextTickAtMs = this.clock.monotonicMs() + this.intervalMs
    this.#cancelTimer = this.clock.every(this.intervalMs, () => this.#tick())
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs()
    this.#nextTickAtMs = nowMs + this.intervalMs
    for (const member of this.#members) {
      if (!member.tick(nowMs)) this.#members.delete(member)
    }
    if (this.#members.size === 0) this.stop()
  }
}
