/**
 * Rate-limits warnings that unauthenticated clients can trigger. Each message is logged at most once a minute, with a
 * count of the occurrences that were suppressed.
 */
import type { Clock } from './clock.ts'
import type { EventLog } from './event-log.ts'

const PERIOD_MS = 60_000

export class RateLimitedWarnings {
  readonly #logger: Pick<EventLog, 'warn'>
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #lastLoggedByMessage = new Map<string, { readonly atMs: number; leftOutCount: number }>()

  constructor(logger: Pick<EventLog, 'warn'>, clock: Pick<Clock, 'monotonicMs'>) {
    this.#logger = logger
    this.#clock = clock
  }

  /** @param message one of a small fixed set; put variable data in `fields`. */
  warn(fields: object, message: string): void {
    const nowMs = this.#clock.monotonicMs()
    const last = this.#lastLoggedByMessage.get(message)
    if (last !== undefined && nowMs - last.atMs < PERIOD_MS) {
      last.leftOutCount++
      return
    }
    const leftOutCount = last?.leftOutCount ?? 0
    this.#lastLoggedByMessage.set(message, { atMs: nowMs, leftOutCount: 0 })
    this.#logger.warn(leftOutCount === 0 ? fields : { ...fields, leftOutCount }, message)
  }
}
