/**
 * Logs why peer connections are rejected or fail. The log is rate-limited, because peers redial several times per
 * second.
 */
import type { Logger } from '../../runtime/logger.ts'

/** Maximum number of distinct reasons counted. Beyond it, all counts are reset. */
const REASONS_MAX = 1_000

export class RejectionLog {
  readonly #logger: Logger
  readonly #counts = new Map<string, number>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /**
   * Logs the 1st, 2nd, 4th, 8th ... occurrence of an event.
   *
   * @param details logged, but not used to distinguish events.
   */
  warn(message: string, reason: string, details: Readonly<Record<string, unknown>>): void {
    const key = `${message}: ${reason}`
    if (this.#counts.size >= REASONS_MAX && !this.#counts.has(key)) this.#counts.clear()
    const count = (this.#counts.get(key) ?? 0) + 1
    this.#counts.set(key, count)
    if (Number.isInteger(Math.log2(count))) this.#logger.warn({ ...details, reason, count }, message)
  }

  /** Resets the counts, so that the next occurrence of each reason is logged. */
  clear(): void {
    this.#counts.clear()
  }
}
