/**
 * Throttles a client that exceeds its quota: the response carries the throttle time, and the connection is not read for
 * that long.
 *
 * If the connection carries a group member's heartbeats, reading resumes after at most a third of the session timeout,
 * so that the member keeps its partitions. The rest of the throttle time is applied after the next response.
 */
import type { Clock } from '../../runtime/clock.ts'

const MAX_PAUSE_FRACTION = 1 / 3
/** The session timeout to assume if it is unknown. It is the shortest that Kafka group members commonly use. */
const ASSUMED_SESSION_TIMEOUT_MS = 6_000

export class QuotaPause {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #onEnd: () => void
  /** End of the total throttle time; 0 = not throttled. */
  #throttleEndMs = 0
  /** When the current pause began; null while the connection may be read. */
  #pauseStartMs: number | null = null
  /** When the current pause ends, which can be before the total throttle time ends; 0 = no pause. */
  #pauseEndMs = 0
  #cancelTimer: () => void = () => {}
  #sessionTimeoutMs = Number.POSITIVE_INFINITY

  /** @param onEnd called when reading can resume. */
  constructor(clock: Pick<Clock, 'monotonicMs' | 'schedule'>, onEnd: () => void) {
    this.#clock = clock
    this.#onEnd = onEnd
  }

  /** Whether reading is paused. */
  get isPaused(): boolean {
    return this.#pauseStartMs !== null
  }

  /** Records the session timeout of the group member whose heartbeats use this connection; 0 = unknown. */
  setSessionTimeout(sessionTimeoutMs: number): void {
    if (sessionTimeoutMs > 0) this.#sessionTimeoutMs = sessionTimeoutMs
    else if (this.#sessionTimeoutMs === Number.POSITIVE_INFINITY) this.#sessionTimeoutMs = ASSUMED_SESSION_TIMEOUT_MS
  }

  /**
   * Starts or extends the pause if the client is throttled. Must be called for every response.
   * @param throttleMs the throttle time caused by the request.
   * @returns the throttle time to report to the client.
   */
  begin(throttleMs: number): number {
    if (throttleMs === 0 && this.#throttleEndMs === 0) return 0
    const nowMs = this.#clock.monotonicMs()
    this.#throttleEndMs = Math.max(this.#throttleEndMs, nowMs + throttleMs)
    if (this.#throttleEndMs <= nowMs) {
      this.#throttleEndMs = 0
      return 0
    }
    this.#pauseStartMs ??= nowMs
    const endMs = Math.min(this.#throttleEndMs, this.#pauseStartMs + this.#sessionTimeoutMs * MAX_PAUSE_FRACTION)
    const reportedMs = Math.max(0, Math.ceil(endMs - nowMs))
    if (endMs !== this.#pauseEndMs) {
      this.#pauseEndMs = endMs
      this.#cancelTimer()
      this.#cancelTimer = this.#clock.schedule(reportedMs, () => {
        this.#pauseStartMs = null
        this.#pauseEndMs = 0
        this.#onEnd()
      })
    }
    return reportedMs
  }

  /** Called when the connection has closed. */
  close(): void {
    this.#cancelTimer()
  }
}
