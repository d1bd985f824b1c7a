/** Writes failed jobs to the dead-letter topic, retrying indefinitely. */

import { InvariantError } from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import type { DeadJob, JobContent, JobPosition } from '../../coordinator/queues/queue-types.ts'
import type { Clock } from '../../runtime/clock.ts'
import { Semaphore } from '../../runtime/semaphore.ts'

export interface DeadLetterWriterOptions {
  /** Writes a job to the dead-letter topic. Rejects if the write may have failed. */
  readonly writeDeadLetter: (dead: DeadJob, content: JobContent) => Promise<void>
  /**
   * Reads a job that is not in memory. Returns undefined if it cannot be read now, and null if it is no longer in the
   * log.
   */
  readonly read: (position: JobPosition) => Promise<JobContent | null | undefined>
  readonly onWritten: (dead: DeadJob) => void
  /** Waits for `ms`, or until {@link isStopped} becomes true. */
  readonly sleep: (ms: number) => Promise<void>
  /** Whether the writer must stop retrying. */
  readonly isStopped: () => boolean
  readonly warn: (error: unknown, text: string) => void
  readonly clock: Pick<Clock, 'monotonicMs'>
}

/**
 * Maximum concurrent writes per queue and group. Each write is a peer request, and a peer link allows 1,000 requests in
 * flight in total.
 */
export const WRITES_IN_FLIGHT_MAX = 32
const WARNING_INTERVAL_MS = 60_000
const BACKOFF = { initialMs: 1000, maxMs: 60_000 }

export class DeadLetterWriter {
  readonly #options: DeadLetterWriterOptions
  readonly #pendingWrites = new Set<Promise<void>>()
  readonly #writeSlots = new Semaphore(WRITES_IN_FLIGHT_MAX)
  #nextWarningMs = Number.NEGATIVE_INFINITY

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options
  }

  startWrite(dead: DeadJob): void {
    const write = this.#writeDeadLetter(dead).finally(() => this.#pendingWrites.delete(write))
    this.#pendingWrites.add(write)
  }

  /** Resolves when the writes in progress have finished, or after `timeoutMs`. */
  async whenFinished(timeoutMs: number): Promise<void> {
    if (this.#pendingWrites.size > 0)
      await Promise.race([Promise.all(this.#pendingWrites), this.#options.sleep(timeoutMs)])
  }

  async #writeDeadLetter(dead: DeadJob): Promise<void> {
    const { sleep, isStopped } = this.#options
    for (let attempt = 1; !isStopped(); attempt++) {
      if (await this.#writeSlots.run(async () => isStopped() || (await this.#tryWrite(dead)))) return
      // The slot is released before the backoff, so that jobs that keep failing do not block the others.
      await sleep(exponentialDelayMs(attempt, BACKOFF))
    }
  }

  /** Returns false if the write must be repeated. */
  async #tryWrite(dead: DeadJob): Promise<boolean> {
    const { writeDeadLetter, read, onWritten } = this.#options
    try {
      const content = dead.content ?? (await read(dead.delivery))
      // Null means that retention has already deleted the job.
      if (content) await writeDeadLetter(dead, content)
      if (content !== undefined) onWritten(dead)
      return content !== undefined
    } catch (error) {
      if (error instanceof InvariantError) throw error
      this.#warn(error)
      return false
    }
  }

  #warn(error: unknown): void {
    const { clock, warn } = this.#options
    if (clock.monotonicMs() < this.#nextWarningMs) return
    this.#nextWarningMs = clock.monotonicMs() + WARNING_INTERVAL_MS
    warn(error, `a dead letter could not be written and will be retried; ${this.#pendingWrites.size} are pending`)
  }
}
