/**
 * Decides whether to use a *shared* sync (one `syncfs` for all waiting files) or *separate* syncs (one `fdatasync` per
 * file). The decision is based on the number of waiting requests and the measured duration of both kinds. It affects
 * only speed; `SyncQueue` decides which requests can safely share a sync.
 */

export interface SharedSyncPolicyOptions {
  /** Limit on concurrent separate syncs. */
  readonly separateCountMax: number
  /** Minimum number of waiting requests for a shared sync. */
  readonly sharedCountMin: number
}

/** `gather` is like `share`, but first waits for the other requests of the current event loop turn. */
export type SyncDecision = 'share' | 'gather' | 'separate'

/**
 * After a shared sync with at least `sharedCountMin` requests, all requests use shared syncs for this long. Requests
 * come in bursts, and the first ones of each burst would otherwise be synced separately.
 */
const BUSY_MS = 500
/** Weight of the newest separate sync in the moving average of their durations. */
const NEWEST_WEIGHT = 1 / 16
/**
 * A shared sync may take this many times as long as the separate syncs that it replaces, plus TOLERATED_NOISE_MS. This
 * is tolerated because a shared sync saves CPU time, although it needs two system calls in sequence.
 */
const TOLERATED_FACTOR = 2
const TOLERATED_NOISE_MS = 5
/**
 * The time by which shared syncs exceed their tolerated duration is summed, and faster shared syncs reduce the sum.
 * Once the sum is above this limit, shared syncs count as slower than separate ones.
 */
const EXCESS_MS_MAX = 250
/**
 * After slow or failed shared syncs, sharing is paused for a time in this range. Consecutive pauses double in length,
 * because each new attempt may delay acknowledgements again.
 */
export const PAUSE_MS_MIN = 2000
export const PAUSE_MS_MAX = 300_000
/** The pause length is reset to the minimum if the previous pause ended at least this long ago. */
const PAUSE_RESET_MS = 60_000

/** All `nowMs` arguments are from the monotonic clock. */
export class SharedSyncPolicy {
  readonly #options: SharedSyncPolicyOptions
  /** The moving average of the duration of separate syncs; null before the first one. */
  #averageSeparateMs: number | null = null
  #excessMs = 0
  #busyUntilMs = Number.NEGATIVE_INFINITY
  #pausedUntilMs = Number.NEGATIVE_INFINITY
  #pauseMs = PAUSE_MS_MIN

  constructor(options: SharedSyncPolicyOptions) {
    this.#options = options
  }

  decide(waitingCount: number, nowMs: number): SyncDecision {
    if (nowMs < this.#pausedUntilMs) return 'separate'
    if (waitingCount >= this.#options.sharedCountMin) return 'share'
    return nowMs < this.#busyUntilMs ? 'gather' : 'separate'
  }

  /** Records a successful separate sync. */
  recordSeparate(durationMs: number): void {
    const averageMs = this.#averageSeparateMs ?? durationMs
    this.#averageSeparateMs = averageMs + (durationMs - averageMs) * NEWEST_WEIGHT
  }

  /**
   * Records a successful shared sync.
   * @returns false if shared syncs have become slower than separate ones.
   */
  recordShared(requestCount: number, durationMs: number, nowMs: number): boolean {
    const { separateCountMax, sharedCountMin } = this.#options
    if (requestCount >= sharedCountMin) this.#busyUntilMs = nowMs + BUSY_MS
    if (this.#averageSeparateMs === null) return true
    const separateMs = Math.ceil(requestCount / separateCountMax) * this.#averageSeparateMs
    const toleratedMs = TOLERATED_FACTOR * separateMs + TOLERATED_NOISE_MS
    this.#excessMs = Math.max(0, this.#excessMs + durationMs - toleratedMs)
    return this.#excessMs <= EXCESS_MS_MAX
  }

  /**
   * Stops sharing for a while.
   * @returns the length of the pause, ms.
   */
  pause(nowMs: number): number {
    const isConsecutive = nowMs < this.#pausedUntilMs + PAUSE_RESET_MS
    this.#pauseMs = isConsecutive ? Math.min(2 * this.#pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN
    this.#pausedUntilMs = nowMs + this.#pauseMs
    this.#excessMs = 0
    return this.#pauseMs
  }
}
