/**
 * Prefetches jobs beyond a worker's concurrency, so that the worker need not wait for the broker between jobs.
 *
 * Prefetched jobs are unavailable to other workers. A worker therefore prefetches only as many jobs as it completes in
 * {@link PREFETCH_MS}, and none if its handlers are slow.
 */
import type { HeldJob } from './job-locks.ts'
import type { JobDelivery, JobMessage } from './job-messages.ts'
import type { WorkStream } from './work-stream.ts'

const PREFETCH_MS = 50
const PREFETCH_COUNT_MAX = 1000
const PREFETCH_BYTES_MAX = 4 * 1024 * 1024
/** Handlers slower than this get no prefetching, because the round trip to the broker is negligible for them. */
const HANDLER_MS_MAX = 10
/** The window for measuring throughput. */
const WINDOW_MS = 10
/** The number of recent jobs that the averages cover. */
const AVERAGE_JOB_COUNT = 16

class PrefetchedJob implements HeldJob {
  readonly message: JobMessage
  readonly delivery: JobDelivery
  readonly #onLost: () => void
  isLost = false

  constructor(message: JobMessage, onLost: () => void) {
    this.message = message
    this.delivery = message.delivery!
    this.#onLost = onLost
  }

  lose(): void {
    this.isLost = true
    this.#onLost()
  }
}

export class JobPrefetch {
  /** The stream to the broker. It renews a job's lock from `hold` until `release`. */
  readonly #stream: Pick<WorkStream, 'hold' | 'release' | 'giveBack'>
  readonly #countMax: number
  /** The prefetched jobs. Some may have lost their locks. */
  readonly #jobs: PrefetchedJob[] = []
  /** How many of `#jobs` have lost their locks. */
  #lostCount = 0
  readonly #onLost = (): void => {
    this.#lostCount++
  }
  /** The total number of jobs that `take` has returned. */
  #takenCount = 0
  #takenCountAtLastCheck = 0
  #averageHandlerMs: number | null = null
  #averageJobBytes = 0
  #windowStartMs = 0
  #windowJobCount = 0
  /** The desired number of prefetched jobs. */
  #targetCount = 0

  constructor(stream: Pick<WorkStream, 'hold' | 'release' | 'giveBack'>, countMax: number) {
    this.#stream = stream
    this.#countMax = Math.min(PREFETCH_COUNT_MAX, countMax)
  }

  /** The number of jobs still needed to reach the target. */
  get missingCount(): number {
    return this.#targetCount - (this.#jobs.length - this.#lostCount)
  }

  add(message: JobMessage): void {
    const job = new PrefetchedJob(message, this.#onLost)
    this.#stream.hold(job)
    this.#jobs.push(job)
    this.#averageJobBytes += ((message.value?.length ?? 0) - this.#averageJobBytes) / AVERAGE_JOB_COUNT
  }

  /** Removes and returns the next job; null if there is none. */
  take(): JobMessage | null {
    for (let job = this.#jobs.shift(); job !== undefined; job = this.#jobs.shift()) {
      if (job.isLost) {
        this.#lostCount--
        continue
      }
      this.#takenCount++
      this.#stream.release(job)
      return job.message
    }
    return null
  }

  /** Records that a handler has finished. */
  recordHandlerFinished(startMs: number, nowMs: number): void {
    const ms = nowMs - startMs
    this.#averageHandlerMs =
      this.#averageHandlerMs === null ? ms : this.#averageHandlerMs + (ms - this.#averageHandlerMs) / AVERAGE_JOB_COUNT
    this.#windowJobCount++
    const windowMs = nowMs - this.#windowStartMs
    if (windowMs < WINDOW_MS) return
    const countMax = Math.min(this.#countMax, PREFETCH_BYTES_MAX / Math.max(1, this.#averageJobBytes))
    const isQuick = this.#averageHandlerMs <= HANDLER_MS_MAX
    this.#targetCount = isQuick ? Math.floor(Math.min(countMax, (this.#windowJobCount / windowMs) * PREFETCH_MS)) : 0
    this.#windowStartMs = nowMs
    this.#windowJobCount = 0
  }

  /** Hands the prefetched jobs back to the broker if none was taken since the previous call. Call it periodically. */
  giveBackIfStuck(): void {
    if (this.#takenCount === this.#takenCountAtLastCheck) void this.giveBack()
    this.#takenCountAtLastCheck = this.#takenCount
  }

  /** Hands the prefetched jobs back to the broker for other workers. Resolves when the broker has recorded that. */
  async giveBack(): Promise<void> {
    this.#targetCount = 0
    const releases: Promise<void>[] = []
    for (let message = this.take(); message !== null; message = this.take())
      releases.push(this.#stream.giveBack(message))
    await Promise.all(releases)
  }
}
