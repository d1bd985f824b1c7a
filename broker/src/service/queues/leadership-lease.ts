/**
 * A coordinator's leadership lease. A coordinator that was paused or partitioned may have been replaced without knowing
 * it. Without the lease, it would deliver jobs that are already complete.
 *
 * The lease is safe because a majority that has just confirmed the leader cannot have elected another one since.
 */
import type { Clock } from '../../runtime/clock.ts'

/** Lease duration. Much shorter than the time needed to elect a new leader and load its groups. */
const LEASE_MS = 100
/**
 * On a slow network the lease may expire before its confirmation arrives. A confirmation that arrives within this time
 * still lets the coordinator act once. That is safe because the election timeout is longer.
 */
const CONFIRMATION_AGE_MS_MAX = 700
/** Retry interval, because confirmation requests can be dropped. */
const RETRY_INTERVAL_MS = 500

export class LeadershipLease {
  readonly #requestConfirmation: (confirmed: () => void) => void
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #onConfirmed: () => void
  #expiresAtMs = Number.NEGATIVE_INFINITY
  #isConfirming = false
  #hasWaitingCaller = false
  /** True while {@link #onConfirmed} runs after a timely confirmation. The lease counts as valid during that call. */
  #isJustConfirmed = false

  /**
   * @param requestConfirmation see ReplicatedLog.confirmLeadership.
   * @param onConfirmed called after {@link isValid} has returned false, once the confirmation arrives or its request
   * times out. The caller must then call {@link isValid} again.
   */
  constructor(
    requestConfirmation: (confirmed: () => void) => void,
    clock: Pick<Clock, 'monotonicMs' | 'schedule'>,
    onConfirmed: () => void,
  ) {
    this.#requestConfirmation = requestConfirmation
    this.#clock = clock
    this.#onConfirmed = onConfirmed
  }

  isValid(): boolean {
    if (this.#isJustConfirmed) return true
    const nowMs = this.#clock.monotonicMs()
    // Renew the lease before it expires, so that frequent callers never wait.
    if (!this.#isConfirming && nowMs >= this.#expiresAtMs - LEASE_MS / 2) this.#confirm(nowMs)
    const isValid = nowMs < this.#expiresAtMs
    if (!isValid) this.#hasWaitingCaller = true
    return isValid
  }

  #confirm(requestedMs: number): void {
    this.#isConfirming = true
    let isFinished = false
    const end = (): void => {
      if (isFinished) return
      isFinished = true
      cancel()
      this.#isConfirming = false
      if (!this.#hasWaitingCaller) return
      this.#hasWaitingCaller = false
      this.#onConfirmed()
    }
    const cancel = this.#clock.schedule(RETRY_INTERVAL_MS, end)
    this.#requestConfirmation(() => {
      this.#expiresAtMs = Math.max(this.#expiresAtMs, requestedMs + LEASE_MS)
      this.#isJustConfirmed = this.#clock.monotonicMs() < requestedMs + CONFIRMATION_AGE_MS_MAX
      end()
      this.#isJustConfirmed = false
    })
  }
}
