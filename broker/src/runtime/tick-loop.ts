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
  #cancel: (() => void) | null = null
  /** Time of the next tick, in `Clock.monotonicMs`. */
  #nextMs = 0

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
    if (this.#cancel === null) this.#start()
  }

  /** Schedules the next tick within `ms`. Later ticks follow at the usual interval. */
  tickWithin(ms: number): void {
    if (this.#cancel === null || this.#nextMs <= this.clock.monotonicMs() + ms) return
    this.#cancel()
    this.#nextMs = this.clock.monotonicMs() + ms
    this.#cancel = this.clock.schedule(ms, () => {
      this.#start()
      this.#tick()
    })
  }

  remove(member: Tickable): void {
    this.#members.delete(member)
  }

  stop(): void {
    this.#members.clear()
    this.#cancel?.()
    this.#cancel = null
  }

  #start(): void {
    this.#nextMs = this.clock.monotonicMs() + this.intervalMs
    this.#cancel = this.clock.every(this.intervalMs, () => this.#tick())
  }

  #tick(): void {
    const nowMs = this.clock.monotonicMs()
    this.#nextMs = nowMs + this.intervalMs
    for (const member of this.#members) {
      if (!member.tick(nowMs)) this.#members.delete(member)
    }
    if (this.#members.size === 0) this.stop()
  }
}
