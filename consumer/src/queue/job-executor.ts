/** Calls the handler of `queue.run` for one job, and reports the outcome to the broker: done, retry or fail. */

import type { Client } from '@stratalog/client'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { handlerCaller, scopedHook } from '../call-scope.ts'
import { describeError, isPermanent } from '../handler-error.ts'
import { HandlerTimeouts } from '../handler-timeouts.ts'
import { abortJob, type Job } from './job.ts'
import type { JobMessage } from './job-messages.ts'
import type { JobOutputs } from './job-series.ts'
import { isHandlerTraced, traceHandler } from './job-tracing.ts'
import { respondTo } from './request.ts'
import { checkedDecision, type FailureDecision, type ResolvedWorkOptions, type WorkOptions } from './work-options.ts'

export interface ExecutorContext {
  readonly client: Client
  readonly queue: string
  readonly group: string
  /** Identifies calls that are made from handlers and hooks; see call-scope.ts. */
  readonly scope: object
}

export class JobExecutor<T> {
  readonly #options: ResolvedWorkOptions<T>
  readonly #context: ExecutorContext
  readonly #onHookFailed: (error: unknown) => void
  readonly #timeouts: HandlerTimeouts
  readonly #callInScope: ReturnType<typeof handlerCaller>

  /** @param onHookFailed called with the error that `onError` has thrown. */
  constructor(options: ResolvedWorkOptions<T>, context: ExecutorContext, onHookFailed: (error: unknown) => void) {
    this.#options = options
    this.#context = context
    this.#onHookFailed = onHookFailed
    this.#timeouts = new HandlerTimeouts(options.timeoutMs)
    this.#callInScope = handlerCaller(context.scope)
  }

  /**
   * Runs the handler, and resolves with its result. Errors: any error that the handler throws; HANDLER_TIMED_OUT.
   * @param outputs collects what the handler writes in the job's transaction; null without transactions.
   */
  async handle(job: Job<T>, message: JobMessage, outputs: JobOutputs | null): Promise<unknown> {
    let isFinished = false
    const call = (): unknown =>
      this.#options.timeoutMs === 0 ? this.#callHandler(job, outputs) : this.#callWithTimeout(job, outputs)
    try {
      const work = isHandlerTraced() ? () => traceHandler(this.#context, message, job, call) : call
      return await this.#callInScope(() => isFinished, work)
    } finally {
      isFinished = true
    }
  }

  /** Acknowledges the job. Never rejects. */
  async reportSuccess(job: Job<T>, result: unknown, outputs: JobOutputs | null): Promise<void> {
    const { client, queue, group } = this.#context
    // A job that was put by `queue.request` has reply headers. Only the default group, which has the queue's name,
    // responds to such a job.
    const mayBeRequest = job.headers.length > 0 && group === queue
    if (outputs === null) {
      if (mayBeRequest) await respondTo(client, queue, job, result)
      await job.done().catch((error: unknown) => this.#warnResultNotStored(job, error))
      return
    }
    if (mayBeRequest) outputs.expedite()
    try {
      if ((await outputs.commit()) && mayBeRequest) await respondTo(client, queue, job, result)
    } catch (error) {
      await this.reportFailure(job, error)
    }
  }

  /** Retries or fails the job, as `onError` decides. Never rejects. */
  async reportFailure(job: Job<T>, error: unknown): Promise<void> {
    const { client, queue } = this.#context
    client.notices.reportRecurring('the handler of a job has failed', {
      code: 'JOB_FAILED',
      message: `job ${job.id} of ${queue} failed in attempt ${job.attempt}: ${describeError(error).message}`,
      hint: `After its last attempt, a job becomes a dead letter: see \`${cli`queue jobs ${queue} --state dead`}\`.`,
      details: { queue, job: job.id, attempt: job.attempt, err: error },
    })
    if (job.isEnded) return
    const hookErrors: unknown[] = []
    const decision = await this.#decide(job, error).catch((thrown: unknown): FailureDecision => {
      hookErrors.push(thrown)
      return 'retry'
    })
    // The hook may have ended the job itself.
    if (!job.isEnded)
      await sendDecision(job, decision, error).catch((cause: unknown) => this.#warnResultNotStored(job, cause))
    if (hookErrors.length > 0) this.#onHookFailed(hookErrors[0])
  }

  close(): void {
    this.#timeouts.close()
  }

  #callHandler(job: Job<T>, outputs: JobOutputs | null): unknown {
    const { handler } = this.#options
    return outputs === null ? (handler as WorkOptions<T>['handler'])(job, job) : this.#callWithOutputs(job, outputs)
  }

  async #callWithOutputs(job: Job<T>, outputs: JobOutputs): Promise<unknown> {
    const { handler } = this.#options
    const result = await handler(job, outputs)
    await outputs.tx.end()
    return result
  }

  #callWithTimeout(job: Job<T>, outputs: JobOutputs | null): Promise<unknown> {
    const { queue } = this.#context
    const text = `the handler of job ${job.id} of ${queue} did not finish within ${this.#options.timeoutMs} ms`
    return this.#timeouts.call(
      () => this.#callHandler(job, outputs),
      () => new StratalogError('HANDLER_TIMED_OUT', text, { topic: queue }),
      (error) => abortJob(job, error),
    )
  }

  /** Returns what to do with a failed job, according to `onError`. Errors: any error thrown by `onError`. */
  async #decide(job: Job<T>, error: unknown): Promise<FailureDecision> {
    const { onError } = this.#options
    // Our own permanent errors are retried, because another worker, or a later time, may not have them.
    const byDefault = isPermanent(error) && !isStratalogError(error) ? 'fail' : 'retry'
    if (typeof onError !== 'function') return onError ?? byDefault
    let decision: unknown
    await scopedHook(this.#context.scope, async () => {
      decision = await onError(error, job)
    })?.()
    // Only a string or an object counts as a decision, because a hook that only logs may return an incidental value.
    const isDecision = typeof decision === 'string' || (typeof decision === 'object' && decision !== null)
    try {
      return isDecision ? checkedDecision('onError()', decision) : byDefault
    } catch (validationError) {
      const { client, queue } = this.#context
      client.notices.reportOnce(`onError of ${queue}`, {
        code: 'HOOK_FAILED',
        message: `${messageOf(validationError)}; the job of ${queue} is retried`,
        hint: "Return 'retry', 'fail', { retryAfterMs } or nothing from onError.",
      })
      return 'retry'
    }
  }

  #warnResultNotStored(job: Job<T>, error: unknown): void {
    const { client, queue } = this.#context
    client.notices.reportRecurring('the result of a job was not stored, so it may be redelivered', {
      code: 'JOB_RESULT_LOST',
      message: `the result of job ${job.id} of ${queue} was not stored: ${messageOf(error)}`,
      hint: 'The job may be redelivered.',
      details: { queue, job: job.id, err: error },
    })
  }
}

function sendDecision(job: Job<unknown>, decision: FailureDecision, thrown: unknown): Promise<void> {
  const error = thrown ?? String(thrown)
  if (decision === 'fail') return job.fail(error)
  return job.retry(decision === 'retry' ? { error } : { error, delayMs: decision.retryAfterMs })
}
