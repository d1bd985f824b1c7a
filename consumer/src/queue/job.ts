/** A job that is locked for this worker. Other workers receive it only if this worker returns it or loses the lock. */

import { type BackoffOptions, backoffDelayMs, type Client, delay, type TransactionId } from '@stratalog/client'
import type { TransactionOffsets } from '@stratalog/producer'
import { bufferOf, checkOptions, isStratalogError, jobIdOf, type OptionNames, StratalogError } from '@stratalog/proto'
import { plainJsonText } from '@stratalog/proto/input-values'
import type { RecordHeader } from '@stratalog/proto/records'
import { describeError } from '../handler-error.ts'
import { inspectAsJson, valueOrElse } from '../inspection.ts'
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
  readonly lockMs: number
  readonly notices: Client['notices']
  /** Whether `queue.run` ends the jobs, and not the application. */
  readonly isRun: boolean
  /** Whether `queue.run` commits a job's acknowledgement and its handler's outputs in one transaction. */
  readonly isTransactional: boolean
}

const RETRY_OPTION_NAMES: OptionNames<RetryOptions> = { delayMs: true, error: true }
const STAGE_BACKOFF: BackoffOptions = { initialMs: 5, maxMs: 500 }
const PROGRESS_BYTES_MAX = 4096

/** Internal: aborts the job's signal while the worker keeps its lock. */
export let abortJob: (job: Job<unknown>, reason: StratalogError) => void

/** Internal: reports that a `for await` loop has exited at this job. */
export let onLoopLeft: (job: Job<unknown>) => void

export class Job<T> {
  /** Identifies the job by its partition and offset. It is the same for each attempt. */
  readonly id: string
  /** The `id` option that was passed to `put` for this job or its schedule; null if there was none. */
  readonly putId: string | null
  readonly key: string | null
  readonly headers: readonly RecordHeader[]
  /** 1 for the first attempt. Deliveries that no handler received do not count. */
  readonly attempt: number
  /** Like `attempt`, but it also counts the deliveries that were postponed or interrupted without using an attempt. */
  readonly deliveryCount: number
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
  #expiryTimer: NodeJS.Timeout | undefined

  static {
    inspectAsJson(Job.prototype, 'Job')
    abortJob = (job, reason) => job.#abort(reason)
    onLoopLeft = (job) => job.#expireUnlessEnded('its loop had exited')
  }

  constructor(origin: JobStreamContext<T>, message: JobMessage) {
    const delivery = message.delivery!
    this.#context = origin
    this.#topicId = origin.stream.topicId
    this.#message = message
    this.#held = { delivery, lose: (error) => this.#onLockLost(error) }
    this.#held.onLongHold = (heldMs) => this.#warnOfLongHold(heldMs)
    this.headers = headersOf(message.headers)
    this.id = jobIdOf(origin.values.queue, idOf(delivery), this.headers)
    this.key = bufferOf(message.key)?.toString() ?? null
    this.putId = putIdOf(this.headers)
    this.attempt = attemptOf(message)
    this.deliveryCount = delivery.attempt
    this.putAt = message.putAtMs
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

  /** Whether `done`, `retry`, `postpone` or `fail` was called. */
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
    await this.#end(error === undefined ? { retry } : { retry, error: describeError(error) })
  }

  /**
   * Returns the job for redelivery after the delay, without using an attempt.
   * Errors: as {@link done}; INVALID_CONFIG.
   */
  async postpone(delayMs: number): Promise<void> {
    const retry = { delayMs: checkedRetryDelay('delayMs', delayMs), isPostponed: true }
    await this.#end({ retry })
  }

  /**
   * Moves the job to the dead letters.
   * @param reason a text or an error; the first 4,096 characters are kept.
   * Errors: as {@link done}.
   */
  fail(reason: unknown): Promise<void> {
    const error = describeError(reason)
    return this.#end(typeof reason === 'string' ? { fail: error.message } : { fail: error.message, error })
  }

  /**
   * Reports progress, which `getJob` and `jobs` show during this attempt. The result need not be awaited.
   * @param value at most 4,096 bytes as JSON. Errors: INVALID_CONFIG, LOCK_LOST, JOB_ENDED.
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
    const reported = report()
    // Avoid an unhandled rejection, because reports need not be awaited. The job's signal also reports a lost lock.
    reported.catch(() => undefined)
    return reported
  }

  /** Returns the job's acknowledgement in the form that `tx.done` adds to a transaction. Errors: JOB_ENDED. */
  transactionJob(): TransactionOffsets {
    if (this.#isEnded) throw this.#alreadyEndedError()
    const { stream, isRun } = this.#context
    clearTimeout(this.#expiryTimer)
    return {
      groupId: stream.group,
      isIndependent: true,
      stage: (transaction, timeoutMs) => this.#stage(transaction, performance.now() + timeoutMs),
      committed: () => {
        this.#isEnded = true
        stream.release(this.#held)
      },
      failed: (error) => {
        if (!isRun) this.#expireUnlessEnded('its transaction had failed', error)
      },
    }
  }

  /** Renews the job's lock. Rarely needed, because locks are renewed automatically. Errors: LOCK_LOST. */
  extend(): Promise<void> {
    return this.#sendOutcome({ extend: true })
  }

  /** Returns the job's fields, for `JSON.stringify` and test runners. A value that cannot be read is raw. */
  toJSON(): Pick<Job<T | Buffer | null>, 'id' | 'putId' | 'key' | 'value' | 'headers' | 'attempt' | 'putAt'> {
    const { id, putId, key, headers, attempt, putAt } = this
    const value = valueOrElse(() => this.value, bufferOf(this.#message.value))
    return { id, putId, key, value, headers, attempt, putAt }
  }

  /**
   * Retries the job unless the application ends it, or shows that it still works on it, within the lock time. Its lock
   * would otherwise be renewed for as long as the process lives.
   */
  #expireUnlessEnded(reason: string, cause?: unknown): void {
    const { stream, queue, lockMs, notices } = this.#context
    if (this.#isEnded) return
    clearTimeout(this.#expiryTimer)
    const expire = (): void => {
      if (this.#isEnded || this.#lockLostError !== null) return
      const text = `job ${this.id} of ${queue} was not ended within ${lockMs} ms after ${reason}`
      const hint = 'The job is retried. End every job with done, retry or fail, or use queue.run.'
      const error = new StratalogError('LOCK_LOST', text, { topic: queue, hint, cause })
      notices.reportRecurring(text, { code: 'JOB_NOT_ENDED', message: text, hint, details: { queue, job: this.id } })
      this.#onLockLost(error)
      stream.release(this.#held)
      // If this fails, the lock is lost anyway.
      this.#sendOutcome({ retry: {}, error: describeError(error) }).catch(() => undefined)
    }
    this.#expiryTimer = setTimeout(expire, lockMs).unref()
  }

  #warnOfLongHold(heldMs: number): void {
    const { queue, notices, isRun } = this.#context
    const message = `job ${this.id} of ${queue} was taken ${Math.round(heldMs / 1000)} s ago, and has not been ended`
    const remedy = isRun ? 'Limit the handler with timeoutMs.' : 'End every job with done, retry or fail.'
    const hint = `${remedy} Call progress or extend during long work.`
    notices.reportRecurring(message, { code: 'JOB_NOT_ENDED', message, hint, details: { queue, job: this.id } })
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
    clearTimeout(this.#expiryTimer)
    this.#held.renewalCount = 0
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
    const text = plainJsonText(value)
    return Buffer.byteLength(text) <= PROGRESS_BYTES_MAX ? text : null
  } catch {
    return null
  }
}
