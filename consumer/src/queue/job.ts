/** A job that is locked for this worker. Other workers receive it only if this worker returns it or loses the lock. */

import { type BackoffOptions, backoffDelayMs, delay, type TransactionId } from '@stratalog/client'
import type { TransactionOffsets } from '@stratalog/producer'
import { bufferOf, checkOptions, isStratalogError, type OptionNames, StratalogError } from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import { jobErrorOf } from './job-error.ts'
import type { HeldJob } from './job-locks.ts'
import { attemptOf, headersOf, idOf, type JobMessage, type JobOutcome, putIdOf } from './job-messages.ts'
import type { JobValues } from './job-values.ts'
import { checkedRetryDelay, invalidValue } from './option-checks.ts'
import { queueDeleted, type WorkStream } from './work-stream.ts'

export interface RetryOptions {
  /**
   * Delay before the redelivery. Default: the job's `backoff`, or else 1 s after the first attempt, doubling up to a
   * minute.
   */
  readonly delayMs?: number
  /**
   * Why this attempt failed. If it was the last attempt, the dead letter records the error's name, message and stack.
   */
  readonly error?: unknown
}

/** The context that all jobs of a work stream share. */
export interface JobStreamContext<T> {
  readonly queue: string
  readonly stream: WorkStream
  readonly values: JobValues<T>
  /** Whether `queue.run` commits a job's acknowledgement and its handler's outputs in one transaction. */
  readonly isTransactional: boolean
  /**
   * Returns null if the cluster is known to support the feature. Otherwise queries the cluster again, and rejects with
   * INVALID_REQUEST if the feature is still unsupported.
   */
  readonly checkFeature: (feature: string) => Promise<void> | null
}

const RETRY_OPTION_NAMES: OptionNames<RetryOptions> = { delayMs: true, error: true }
const STAGE_BACKOFF: BackoffOptions = { initialMs: 5, maxMs: 500 }
const PROGRESS_BYTES_MAX = 4096

/** Internal: aborts the job's signal while the worker keeps its lock. */
export let abortJob: (job: Job<unknown>, reason: StratalogError) => void

export class Job<T> {
  /** Identifies the job by its partition and offset. It is the same for each attempt. */
  readonly id: string
  /** The `id` option that was passed to `put` for this job or its schedule; null if there was none. */
  readonly putId: string | null
  readonly key: string | null
  readonly headers: readonly RecordHeader[]
  /** 1 for the first attempt. Deliveries that no handler received do not count. */
  readonly attempt: number
  /** When the job was enqueued, in ms since 1970. */
  readonly putAt: number
  readonly #context: JobStreamContext<T>
  readonly #topicId: string | null
  readonly #held: HeldJob
  readonly #message: JobMessage
  #isEnded = false
  /** Created when the signal is first used. */
  #abortController: AbortController | null = null
  #abortReason: StratalogError | null = null
  #lockLostError: StratalogError | null = null

  static {
    abortJob = (job, reason) => job.#abort(reason)
  }

  constructor(origin: JobStreamContext<T>, message: JobMessage) {
    const delivery = message.delivery ?? {}
    this.#context = origin
    this.#topicId = origin.stream.topicId
    this.#message = message
    this.#held = { delivery, lose: (error) => this.#onLockLost(error) }
    this.id = idOf(delivery)
    this.key = bufferOf(message.key)?.toString() ?? null
    this.headers = headersOf(message.headers)
    this.putId = putIdOf(this.headers)
    this.attempt = attemptOf(message)
    this.putAt = message.putAtMs ?? 0
    origin.stream.hold(this.#held)
  }

  /** Errors: SERIALIZATION_FAILED. */
  get value(): T {
    return this.#context.values.read(this.#message, this.id)
  }

  /**
   * Aborts when work on the job should stop. The reason is HANDLER_TIMED_OUT, or LOCK_LOST if the lock is lost or the
   * queue is closed.
   */
  get signal(): AbortSignal {
    this.#abortController ??= new AbortController()
    if (this.#abortReason !== null) this.#abortController.abort(this.#abortReason)
    return this.#abortController.signal
  }

  /** Whether `done`, `retry` or `fail` was called. */
  get isEnded(): boolean {
    return this.#isEnded
  }

  /**
   * Acknowledges the job, and resolves when the acknowledgement is durable.
   * Errors: LOCK_LOST, JOB_ENDED; INVALID_REQUEST in a run with transactions.
   */
  async done(): Promise<void> {
    if (this.#context.isTransactional) {
      const text = `job ${this.id} of ${this.#context.queue} is completed in a transaction with the records that its handler sends, after the handler returns`
      throw new StratalogError('INVALID_REQUEST', text)
    }
    await this.#end({ done: true })
  }

  /** Returns the job for redelivery to any worker. Errors: as {@link done}; INVALID_CONFIG. */
  async retry(options: RetryOptions = {}): Promise<void> {
    checkOptions('retry', options, RETRY_OPTION_NAMES)
    const { delayMs, error } = options
    const retry = delayMs === undefined ? {} : { delayMs: checkedRetryDelay('delayMs', delayMs) }
    await this.#end(error === undefined ? { retry } : { retry, error: jobErrorOf(error) })
  }

  /**
   * Moves the job to the dead letters.
   * @param reason a text or an error; the first 4,096 characters are kept.
   * Errors: as {@link done}.
   */
  fail(reason: unknown): Promise<void> {
    const error = jobErrorOf(reason)
    return this.#end(typeof reason === 'string' ? { fail: error.message } : { fail: error.message, error })
  }

  /**
   * Reports progress, which `getJob` and `jobs` show during this attempt. The result need not be awaited. Requires
   * feature level 3.
   * @param value at most 4,096 bytes as JSON. Errors: INVALID_CONFIG, INVALID_REQUEST, LOCK_LOST, JOB_ENDED.
   */
  progress(value: unknown): Promise<void> {
    const progress = progressText(value)
    if (progress === null) {
      return Promise.reject(invalidValue('progress', value, `at most ${PROGRESS_BYTES_MAX} bytes as JSON`))
    }
    const report = async (): Promise<void> => {
      if (this.#isEnded) throw this.#alreadyEndedError()
      if (this.#lockLostError !== null) throw this.#lockLostError
      await this.#sendOutcome({ progress })
    }
    const reported = this.#context.checkFeature('job progress')?.then(report) ?? report()
    // Avoid an unhandled rejection, because reports need not be awaited. The job's signal also reports a lost lock.
    reported.catch(() => undefined)
    return reported
  }

  /** Returns the job's acknowledgement in the form that `tx.done` adds to a transaction. Errors: JOB_ENDED. */
  transactionJob(): TransactionOffsets {
    if (this.#isEnded) throw this.#alreadyEndedError()
    const { stream } = this.#context
    return {
      groupId: stream.group,
      isIndependent: true,
      stage: (transaction, timeoutMs) => this.#stage(transaction, performance.now() + timeoutMs),
      committed: () => {
        this.#isEnded = true
        stream.release(this.#held)
      },
    }
  }

  /** Renews the job's lock. Rarely needed, because locks are renewed automatically. Errors: LOCK_LOST. */
  extend(): Promise<void> {
    return this.#sendOutcome({ extend: true })
  }

  #abort(reason: StratalogError): void {
    this.#abortReason ??= reason
    this.#abortController?.abort(reason)
  }

  #onLockLost(error: StratalogError): void {
    this.#lockLostError = error
    this.#abort(error)
  }

  #sendOutcome(outcome: JobOutcome): Promise<void> {
    const { stream, queue } = this.#context
    // In a re-created queue, the same partition and offset identify a different job.
    if (stream.topicId !== this.#topicId) return Promise.reject(queueDeleted(queue))
    return stream.settle(this.#held.delivery, outcome)
  }

  /**
   * Stages the job's acknowledgement in a transaction. Retries while an earlier transaction that included the job may
   * still commit. Errors: LOCK_LOST, CLIENT_CLOSED.
   */
  async #stage(transaction: TransactionId, deadlineMs: number): Promise<void> {
    for (let failureCount = 1; this.#lockLostError === null; failureCount++) {
      try {
        await this.#sendOutcome({ doneWith: transaction })
        break
      } catch (error) {
        if (isStratalogError(error, 'LOCK_LOST')) this.#onLockLost(error)
        if (!isStratalogError(error) || !error.retriable || performance.now() >= deadlineMs) throw error
      }
      await delay(backoffDelayMs(failureCount, STAGE_BACKOFF, Math.random))
    }
    if (this.#lockLostError !== null) throw this.#lockLostError
  }

  #alreadyEndedError(): StratalogError {
    return new StratalogError('JOB_ENDED', `job ${this.id} of ${this.#context.queue} has already ended`)
  }

  async #end(outcome: JobOutcome): Promise<void> {
    if (this.#isEnded) throw this.#alreadyEndedError()
    this.#isEnded = true
    try {
      await this.#sendOutcome(outcome)
    } finally {
      this.#context.stream.release(this.#held)
    }
  }
}

/** Returns a progress report as JSON; null if the value has no JSON form, or is too large. */
function progressText(value: unknown): string | null {
  try {
    const text = JSON.stringify(value)
    return text !== undefined && Buffer.byteLength(text) <= PROGRESS_BYTES_MAX ? text : null
  } catch {
    return null
  }
}
