/**
 * Verifies the segments of all replicas in the background, chunk by chunk and within a byte-rate limit, so that
 * corruption is found while other replicas are intact.
 * Invariant: one chunk is read at a time, into one buffer. Corruption in one replica does not stop the checks of
 * the others.
 */
import type { ScrubCursor, ScrubStep } from '../log/log-scrub.ts'
import type { Clock } from '../runtime/clock.ts'
import { current, type Live } from '../runtime/live.ts'
import type { TokenBucket } from '../runtime/token-bucket.ts'
import { type ScheduledReplica, ScrubSchedule } from './scrub-schedule.ts'

export interface ScrubbedReplica extends ScheduledReplica {
  /** See Partition.scrub. */
  scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep>
}

export interface ScrubberOptions {
  /** Open replicas. */
  readonly replicas: () => Iterable<ScrubbedReplica>
  readonly clock: Clock
  readonly rate: TokenBucket
  /** Whether scrubbing is enabled. Default true. */
  readonly isEnabled?: Live<boolean>
  /** Time from the end of a replica's check to the start of its next one, in ms. */
  readonly intervalMs: Live<number>
}

/** Bytes per read; small enough that computing their CRC takes a fraction of a millisecond. */
const CHUNK_BYTES = 256 * 1024
/** The longest pause before searching again for a replica that is due for a check. Each search scans all replicas. */
const IDLE_MS_MAX = 5000
/** Minimum cost charged for a chunk, because opening and seeking take longer than reading a few bytes. */
const CHUNK_COST_BYTES_MIN = 16 * 1024

export class Scrubber {
  readonly #options: ScrubberOptions
  readonly #schedule: ScrubSchedule<ScrubbedReplica>
  #buffer: Buffer | null = null
  #currentCheck: { readonly replica: ScrubbedReplica; next: ScrubCursor | null } | null = null
  #cancelTimer: (() => void) | null = null
  #running: Promise<void> = Promise.resolve()
  #isStopped = false

  constructor(options: ScrubberOptions) {
    this.#options = options
    this.#schedule = new ScrubSchedule(options.intervalMs)
    this.#scheduleRun(this.#idleMs)
  }

  /** Stops scrubbing and waits for the chunk in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancelTimer?.()
    await this.#running
  }

  get #idleMs(): number {
    return Math.min(IDLE_MS_MAX, current(this.#options.intervalMs))
  }

  #scheduleRun(delayMs: number): void {
    if (this.#isStopped) return
    this.#cancelTimer = this.#options.clock.schedule(delayMs, () => {
      this.#running = this.#run().then((pauseMs) => this.#scheduleRun(pauseMs))
    })
  }

  /**
   * Checks chunks until the rate limit is reached or nothing is due.
   * @returns ms to wait.
   */
  async #run(): Promise<number> {
    const { replicas, clock, rate, isEnabled = true } = this.#options
    while (!this.#isStopped && current(isEnabled)) {
      const { delayMs } = rate
      if (delayMs > 0) return delayMs
      if (this.#currentCheck === null) {
        const replica = this.#schedule.next(replicas(), clock.nowMs())
        if (replica === null) break
        this.#currentCheck = { replica, next: null }
      }
      await this.#checkNextChunk(this.#currentCheck)
    }
    // No memory is held between checks.
    this.#buffer = null
    return this.#idleMs
  }

  async #checkNextChunk(check: { readonly replica: ScrubbedReplica; next: ScrubCursor | null }): Promise<void> {
    const { clock, rate } = this.#options
    this.#buffer ??= Buffer.allocUnsafeSlow(CHUNK_BYTES)
    const { readBytes, next } = await check.replica.scrub(check.next, this.#buffer)
    rate.spend(readBytes === 0 ? 0 : Math.max(readBytes, CHUNK_COST_BYTES_MIN))
    check.next = next
    if (next !== null) return
    this.#schedule.recordCheck(check.replica, clock.nowMs())
    this.#currentCheck = null
  }
}
