/**
 * Throttles replay (bulk historical) reads across all clients of the broker. Replay reads yield to live reads (those of
 * ordinary consumers), run a few at a time, and obey a rate limit. A lower limit applies while the broker has live
 * work, meaning writes or live reads that return data.
 *
 * ```
 *  client ─ tryBegin ─> true: reads, then `onReplayReadEnd`
 *                   └─> false: waits; is woken when a read ends, the limit allows one, or no live read is in flight
 * ```
 * Replay reads wait while any live read is in flight, as happens when live readers lag and read from files. After
 * {@link STARVATION_LIMIT_MS} of waiting, one replay read starts anyway, so that a replay does not starve.
 */
import type { Clock } from '../../runtime/clock.ts'
import type { TokenBucket } from '../../runtime/token-bucket.ts'

/** Concurrent replay reads: one reading from disk, one being sent. */
const CONCURRENT_READS_MAX = 2
/** Maximum bytes per read. The limit during live work is lower, so that one read barely delays the event loop. */
const READ_BYTES_MAX = 256 * 1024
const BUSY_READ_BYTES_MAX = 64 * 1024
const STARVATION_LIMIT_MS = 50
/** The time for which the broker counts as busy after its last live work. */
const BUSY_PERIOD_MS = 1000

export interface ReplayThrottleOptions {
  readonly rate: TokenBucket
  /** The limit while there is live work. */
  readonly rateUnderLoad: TokenBucket
  /** A counter that increases with every write, whether it comes from a client or from replication. */
  readonly writeCount: () => number
  readonly clock: Pick<Clock, 'nowMs' | 'schedule'>
}

export class ReplayThrottle {
  readonly #options: ReplayThrottleOptions
  /** Callbacks of waiting readers in arrival order, at most one per stream. */
  #waiting = new Set<() => void>()
  #liveReadsInFlight = 0
  #replayReadsInFlight = 0
  /** The time since which live reads have blocked replay reads; null if they do not. */
  #waitingSinceMs: number | null = null
  #cancelTimer: (() => void) | null = null
  #lastLiveWorkMs = Number.NEGATIVE_INFINITY
  /** The write count when live work was last detected. */
  #writeCount: number

  constructor(options: ReplayThrottleOptions) {
    this.#options = options
    this.#writeCount = options.writeCount()
  }

  /** The maximum size of one replay read. */
  get readBytesMax(): number {
    return this.#hasLiveWork() ? BUSY_READ_BYTES_MAX : READ_BYTES_MAX
  }

  /** Records the start of a live read. */
  onLiveReadStart(): void {
    this.#liveReadsInFlight++
    this.#lastLiveWorkMs = this.#options.clock.nowMs()
  }

  /** Records the end of a live read. */
  onLiveReadEnd(): void {
    this.#liveReadsInFlight--
    if (this.#liveReadsInFlight === 0) this.#wakeAll()
  }

  /** Starts a replay read if it is allowed now. Otherwise `wake` is called once, when it is time to retry. */
  tryBegin(wake: () => void): boolean {
    const delayMs = this.#delayMs()
    if (delayMs === 0) {
      this.#waitingSinceMs = null
      this.#replayReadsInFlight++
      return true
    }
    this.#waiting.add(wake)
    if (delayMs !== null) {
      this.#cancelTimer ??= this.#options.clock.schedule(delayMs, () => {
        this.#cancelTimer = null
        this.#wakeAll()
      })
    }
    return false
  }

  /** Records the end of a replay read. */
  onReplayReadEnd(bytes: number): void {
    const { rate, rateUnderLoad } = this.#options
    this.#replayReadsInFlight--
    rate.spend(bytes)
    if (this.#hasLiveWork()) rateUnderLoad.spend(bytes)
    this.#wakeAll()
  }

  /** The minimum time to wait; null = until another read ends. */
  #delayMs(): number | null {
    const { rate, rateUnderLoad, clock } = this.#options
    if (this.#replayReadsInFlight >= CONCURRENT_READS_MAX) return null
    const delayMs = Math.max(rate.delayMs, this.#hasLiveWork() ? rateUnderLoad.delayMs : 0)
    if (delayMs > 0) return delayMs
    if (this.#liveReadsInFlight === 0) return 0
    const nowMs = clock.nowMs()
    this.#waitingSinceMs ??= nowMs
    return Math.max(0, this.#waitingSinceMs + STARVATION_LIMIT_MS - nowMs)
  }

  #hasLiveWork(): boolean {
    const { writeCount, clock } = this.#options
    const count = writeCount()
    const nowMs = clock.nowMs()
    if (count !== this.#writeCount) {
      this.#writeCount = count
      this.#lastLiveWorkMs = nowMs
    }
    return nowMs - this.#lastLiveWorkMs < BUSY_PERIOD_MS
  }

  #wakeAll(): void {
    const waiting = this.#waiting
    this.#waiting = new Set()
    for (const wake of waiting) wake()
  }
}
