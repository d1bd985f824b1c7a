/**
 * Jobs that a worker has before there is room for them, so that it need not wait for the broker between two jobs.
 *
 * There are as many as it does in {@link AHEAD_MS}: others could have them. When handlers take long there are none.
 */
import type { HeldJob } from './job-locks.ts'
import type { JobDelivery, JobMessage } from './job-messages.ts'
import type { WorkStream } from './work-stream.ts'

const AHEAD_MS = 50
const COUNT_MAX = 1000
const BYTES_MAX = 4 * 1024 * 1024
/** Handlers that take longer do not notice the way to the broker. */
const HANDLER_MS_MAX = 10
/** Of the speed. */
const WINDOW_MS = 10
/** The last so many jobs count for the averages. */
const AVERAGE_OF = 16

class WaitingJob implements HeldJob {
  readonly message: JobMessage
  readonly delivery: JobDelivery
  readonly #onLost: () => void
  isLost = false

  constructor(message: JobMessage, onLost: () => void) {
    this.message = message
    this.delivery = message.delivery ?? {}
    this.#onLost = onLost
  }

  lose(): void {
    this.isLost = true
    this.#onLost()
  }
}

export class JobPrefetch {
  readonly #stream: Pick<WorkStream, 'hold' | 'release' | 'giveBack'>
  readonly #countMax: number
  /** Some may be lost. */
  readonly #jobs: WaitingJob[] = []
  #lostCount = 0
  readonly #onLost = (): void => {
    this.#lostCount++
  }
  #takenCount = 0
  #checkedCount = 0
  #handlerMs: number | null = null
  #jobBytes = 0
  #windowStartMs = 0
  #windowCount = 0
  /** How many there should be. */
  #target = 0

  constructor(stream: Pick<WorkStream, 'hold' | 'release' | 'giveBack'>, countMax: number) {
    this.#stream = stream
    this.#countMax = Math.min(COUNT_MAX, countMax)
  }

  /** How many more there should be. */
  get missingCount(): number {
    return this.#target - (this.#jobs.length - this.#lostCount)
  }

  add(message: JobMessage): void {
    const job = new WaitingJob(message, this.#onLost)
    this.#stream.hold(job)
    this.#jobs.push(job)
    this.#jobBytes += ((message.value?.length ?? 0) - this.#jobBytes) / AVERAGE_OF
  }

  /** The next one; null when there is none. */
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

  /** A handler has ended. */
  handled(startMs: number, nowMs: number): void {
    const ms = nowMs - startMs
    this.#handlerMs = this.#handlerMs === null ? ms : this.#handlerMs + (ms - this.#handlerMs) / AVERAGE_OF
    this.#windowCount++
    const windowMs = nowMs - this.#windowStartMs
    if (windowMs < WINDOW_MS) return
    const countMax = Math.min(this.#countMax, BYTES_MAX / Math.max(1, this.#jobBytes))
    const isQuick = this.#handlerMs <= HANDLER_MS_MAX
    this.#target = isQuick ? Math.floor(Math.min(countMax, (this.#windowCount / windowMs) * AHEAD_MS)) : 0
    this.#windowStartMs = nowMs
    this.#windowCount = 0
  }

  /** To be called now and then: when none was taken since the last time, others get them. */
  giveBackIfStuck(): void {
    if (this.#takenCount === this.#checkedCount) void this.giveBack()
    this.#checkedCount = this.#takenCount
  }

  /** Others get them. Resolves when that is stored. */
  async giveBack(): Promise<void> {
    this.#target = 0
    const given: Promise<void>[] = []
    for (let message = this.take(); message !== null; message = this.take()) given.push(this.#stream.giveBack(message))
    await Promise.all(given)
  }
}
