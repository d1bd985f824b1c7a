/** The open tumbling windows of one partition. A window is closed once the event time reaches its end plus the grace. */
import type { EventClock } from './event-clock.ts'
import type { Scope } from './state-store.ts'

export interface Window extends Scope {
  readonly start: number
}

/** In the state topic, the start of a key's window precedes the key, as in `2027-01-08T10:00:00.000Z/ann`. */
export const WINDOW_PREFIX_LENGTH = 25

export class OpenWindows {
  readonly clock: EventClock
  /** The windows that end by this time are closed. */
  closedEndMs: number
  readonly sizeMs: number
  readonly #graceMs: number
  /** By start. Closed windows stay until their keys are reported. */
  readonly #windows = new Map<number, Window>()

  constructor(
    { sizeMs, graceMs }: { readonly sizeMs: number; readonly graceMs: number },
    clock: EventClock,
    closedEndMs: number,
    restored: Iterable<Scope>,
  ) {
    this.sizeMs = sizeMs
    this.#graceMs = graceMs
    this.clock = clock
    this.closedEndMs = closedEndMs
    for (const scope of restored) {
      const start = Date.parse(scope.prefix.slice(0, -1))
      this.#windows.set(start, { ...scope, start })
    }
  }

  get all(): readonly Window[] {
    return [...this.#windows.values()].sort((a, b) => a.start - b.start)
  }

  /** The closed windows that have not been removed, oldest first. */
  get closed(): readonly Window[] {
    return this.all.filter(({ start }) => start + this.sizeMs <= this.closedEndMs)
  }

  /** The start of the oldest window that has keys; null if there is none. */
  get oldestStartMs(): number | null {
    let oldest: number | null = null
    for (const { start, entries } of this.#windows.values())
      if (entries.size > 0) oldest = Math.min(start, oldest ?? start)
    return oldest
  }

  /** The event times at which the windows close, in order. */
  get closingTimesMs(): readonly number[] {
    return this.all.map(({ start }) => start + this.sizeMs + this.#graceMs)
  }

  /** Returns null if the window is closed. */
  windowAt(timeMs: number): Window | null {
    const start = this.#startOf(timeMs)
    if (start + this.sizeMs <= this.closedEndMs) return null
    let window = this.#windows.get(start)
    if (window === undefined) {
      window = { start, prefix: `${new Date(start).toISOString()}/`, entries: new Map() }
      this.#windows.set(start, window)
    }
    return window
  }

  /** Accounts for a handled record. Returns whether windows may have closed. */
  observe(topic: string, path: string, timeMs: number, nowMs: number): boolean {
    const previousMs = this.clock.observe(topic, path, timeMs, nowMs)
    const dueMs = this.#startOf(this.closedEndMs) + this.sizeMs + this.#graceMs
    return timeMs >= dueMs && previousMs < dueMs && this.advance()
  }

  /** Follows the clock. Returns whether windows may have closed. */
  advance(): boolean {
    const endMs = this.#startOf(this.clock.timeMs - this.#graceMs)
    if (endMs <= this.closedEndMs) return false
    this.closedEndMs = endMs
    return true
  }

  remove({ start }: Window): void {
    this.#windows.delete(start)
  }

  #startOf(timeMs: number): number {
    return Math.floor(timeMs / this.sizeMs) * this.sizeMs
  }
}
