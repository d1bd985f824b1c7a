/**
 * Detects watched items, such as fetch sessions, that have shown no activity for too long.
 *
 * Time is counted in ticks, each capped at twice the normal interval, so that a pause of this process does not count as
 * a broker's silence.
 */

export class Watchdog<T> {
  readonly #timeoutMs: number
  /** How often `tick` must be called, ms. */
  readonly tickMs: number
  readonly #silentMs = new Map<T, number>()
  #lastTickMs: number | null = null

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
    this.tickMs = Math.max(10, Math.min(1_000, Math.floor(timeoutMs / 8)))
  }

  /** Restarts the timeout of `item`, which has shown activity. */
  restart(item: T): void {
    this.#silentMs.set(item, 0)
  }

  watch(item: T): void {
    if (!this.#silentMs.has(item)) this.#silentMs.set(item, 0)
  }

  unwatch(item: T): void {
    this.#silentMs.delete(item)
  }

  /** @returns the items that have timed out. Their timeouts restart. */
  tick(nowMs: number): T[] {
    const elapsedMs = this.#lastTickMs === null ? 0 : Math.max(0, nowMs - this.#lastTickMs)
    this.#lastTickMs = nowMs
    const stepMs = Math.min(elapsedMs, this.tickMs * 2)
    const stalled: T[] = []
    for (const [item, silentMs] of this.#silentMs) {
      const total = silentMs + stepMs
      this.#silentMs.set(item, total >= this.#timeoutMs ? 0 : total)
      if (total >= this.#timeoutMs) stalled.push(item)
    }
    return stalled
  }
}
