/**
 * A coordinator's leadership lease. A coordinator that was paused or partitioned may have been replaced without knowing
 * it, and would then deliver jobs that are already complete.
 *
 * The lease is safe because a majority that has just confirmed the leader cannot have elected another one since.
 */
import type { Clock } from '../../runtime/clock.ts'

/** Lease duration. Much shorter than the time needed to elect a new leader and load its groups. */
const CERTAIN_MS = 100
/**
 * A confirmation that arrives within this time lets the coordinator act once, even if a slow network has used up the
 * lease. The election timeout is longer than this.
 */
const FRESH_MS = 700
/** Retry interval, because confirmation requests can be dropped. */
const RETRY_MS = 500

export class LeadershipLease {
  readonly #ask: (confirmed: () => void) => void
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #onCertain: () => void
  #untilMs = Number.NEGATIVE_INFINITY
  #isAsking = false
  #isWanted = false
  /** True while {@link #onCertain} runs after a confirmation. */
  #isFresh = false

  /**
   * @param ask see ReplicatedLog.confirmLeadership.
   * @param onCertain called when leadership is confirmed after {@link isCertain} was false.
   */
  constructor(
    ask: (confirmed: () => void) => void,
    clock: Pick<Clock, 'monotonicMs' | 'schedule'>,
    onCertain: () => void,
  ) {
    this.#ask = ask
    this.#clock = clock
    this.#onCertain = onCertain
  }

  isCertain(): boolean {
    if (this.#isFresh) return true
    const nowMs = this.#clock.monotonicMs()
    // Renew the lease before it expires, so that frequent callers never wait.
    if (!this.#isAsking && nowMs >= this.#untilMs - CERTAIN_MS / 2) this.#confirm(nowMs)
    const isCertain = nowMs < this.#untilMs
    if (!isCertain) this.#isWanted = true
    return isCertain
  }

  #confirm(askedMs: number): void {
    this.#isAsking = true
    let isOver = false
    const end = (): void => {
      if (isOver) return
      isOver = true
      cancel()
      this.#isAsking = false
      if (!this.#isWanted) return
      this.#isWanted = false
      this.#onCertain()
    }
    const cancel = this.#clock.schedule(RETRY_MS, end)
    this.#ask(() => {
      this.#untilMs = Math.max(this.#untilMs, askedMs + CERTAIN_MS)
      this.#isFresh = this.#clock.monotonicMs() < askedMs + FRESH_MS
      end()
      this.#isFresh = false
    })
  }
}
