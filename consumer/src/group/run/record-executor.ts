/** Calls the handler of `run` for one record, and applies the error policy if it fails. */
import { backoffDelayMs, isStratalogError, withAbort } from '@stratalog/client'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { handlerCaller } from '../../call-scope.ts'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { describeError, isCancellation } from '../../handler-error.ts'
import { HandlerTimeouts } from '../../handler-timeouts.ts'
import type { PoisonedEvent } from '../../subscription-events.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { GroupSession } from '../group-session.ts'
import { DeadLetterTopics, toDeadLetter } from './dead-letter.ts'
import { choosePolicy, type FinalPolicy, isRetriable } from './error-policy.ts'
import { callHandler } from './process-tracing.ts'
import type { RecordOutputs } from './record-series.ts'
import type { RecordTask } from './record-task.ts'
import type { HandlerContext, RecordHandler, ResolvedRunOptions } from './run-options.ts'
import { pathOf, sourceHeader } from './source-header.ts'

export interface ExecutorContext<K, V> {
  readonly session: GroupSession<K, V>
  /** Identifies calls that are made from handlers; see call-scope.ts. */
  readonly scope: object
  /** Aborts when the run stops. */
  readonly signal: AbortSignal
  /** Ends the run with this error. */
  readonly stop: (error: unknown) => void
  readonly onPoisoned: (event: PoisonedEvent) => void
}

/** What the error policy needs of a task. */
export type FailedTask<K, V> = Omit<
  RecordTask<K, V>,
  'window' | 'outputs' | 'crashCount' | 'onProcessingEnded' | 'isBeforeSeek'
> & {
  readonly outputs: Pick<RecordOutputs, 'attempt'> | null
}

const RETRY_REPORT_MS = 30_000

export class RecordExecutor<K, V> {
  readonly #options: ResolvedRunOptions<K, V>
  readonly #context: ExecutorContext<K, V>
  readonly #deadLetterTopics: DeadLetterTopics
  readonly #timeouts: HandlerTimeouts
  readonly #callInScope: ReturnType<typeof handlerCaller>

  constructor(options: ResolvedRunOptions<K, V>, context: ExecutorContext<K, V>) {
    this.#options = options
    this.#context = context
    const { client, group } = context.session.member
    this.#deadLetterTopics = new DeadLetterTopics(client, group)
    this.#timeouts = new HandlerTimeouts(options.timeoutMs)
    this.#callInScope = handlerCaller(context.scope)
  }

  /** Creates a missing dead-letter topic in advance, so that a failure to create it ends the run at its start. */
  async prepare(): Promise<void> {
    const { onError } = this.#options
    const final = typeof onError === 'function' ? null : onError.final
    const deadLetter = typeof final === 'object' ? final?.deadLetter : null
    if (typeof deadLetter === 'string') await this.#deadLetterTopics.ensure(deadLetter, null, this.#context.signal)
  }

  /** Makes one attempt. Afterwards the task is finished or abandoned, or has a `backoffMs`. Never rejects. */
  attempt(task: RecordTask<K, V>): Promise<void> {
    const { entry } = task
    return this.#callInScope(
      () => entry.state !== 'processing',
      () => this.#attempt(task),
    )
  }

  /** Applies the error policy to a record whose outputs the cluster permanently rejects. */
  onOutputsRejected(task: RecordTask<K, V>, error: StratalogError): void {
    if (!task.wasRejected) {
      task.wasRejected = true
      void this.applyErrorPolicy(task, error, task.attemptCount)
      return
    }
    // The dead letter was rejected too.
    task.abandon()
    this.#context.stop(handlerFailedError(task.record, task.attemptCount, error))
  }

  close(): void {
    this.#timeouts.close()
  }

  async #attempt(task: RecordTask<K, V>): Promise<void> {
    const { maxDeliveries, handler } = this.#options
    const { record, partition, entry, outputs, crashCount } = task
    if (maxDeliveries > 0 && crashCount >= maxDeliveries) {
      await this.applyErrorPolicy(task, deliveriesExceededError(record, crashCount), crashCount)
      return
    }
    task.attemptCount++
    entry.sinceMs = this.#context.session.stalledHandlers.nowMs
    entry.isStallReported = false
    const tx =
      outputs?.attempt(() => sourceHeader(pathOf(record.headers), record, this.#context.session.member.group)) ?? null
    try {
      const [attempt, signal] = [task.attemptCount, partition.lossSignal]
      const running = this.call(
        handler,
        record,
        partition,
        tx === null ? { attempt, signal } : ({ attempt, signal, tx } as HandlerContext),
      )
      if (running !== undefined) await running
      const sending = tx?.end() ?? null
      if (sending !== null) await sending
      task.finish()
    } catch (error) {
      await this.applyErrorPolicy(task, error, task.attemptCount)
    }
  }

  /** Calls a handler, within `timeoutMs` if that is set. */
  call(
    handler: RecordHandler<K, V>,
    record: ConsumerRecord<K, V>,
    partition: GroupPartition,
    context: HandlerContext,
  ): unknown {
    const { group } = this.#context.session.member
    if (this.#options.timeoutMs === 0) return callHandler(handler, record, context, group)
    return this.#callWithTimeout(record, partition, (signal) =>
      callHandler(handler, record, { ...context, signal }, group),
    )
  }

  async #callWithTimeout(
    record: ConsumerRecord<K, V>,
    partition: GroupPartition,
    call: (signal: AbortSignal) => unknown,
  ): Promise<void> {
    const attempt = new AbortController()
    const text = `the handler of ${describePosition(record)} did not finish within ${this.#options.timeoutMs} ms`
    partition.attempts.add(attempt)
    try {
      await this.#timeouts.call(
        () => call(attempt.signal),
        () => errorOf(record, 'HANDLER_TIMED_OUT', text, undefined),
        (error) => attempt.abort(error),
      )
    } finally {
      partition.attempts.delete(attempt)
    }
  }

  /** Afterwards the task is finished or abandoned, or has a `backoffMs`. Never rejects. */
  async applyErrorPolicy(task: FailedTask<K, V>, error: unknown, attempt: number): Promise<void> {
    const { record, partition, entry } = task
    const { onError } = this.#options
    try {
      // A cancelled attempt is not the record's fault, so the next owner or run handles it.
      if (isCancellation(error) && this.#abortSignalFor(partition).aborted) throw error
      if (isStratalogError(error, 'CLIENT_CLOSED')) throw handlerFailedError(record, attempt, error)
      const policy = typeof onError === 'function' ? await choosePolicy(onError, error, record, attempt) : onError
      if (attempt >= policy.attempts || !isRetriable(error) || task.wasRejected) {
        // The application may be shutting down, so the next owner decides.
        if (task.isFillingGap) throw error
        await this.#applyFinalPolicy(task, policy.final, error, attempt)
        task.finish()
        return
      }
      const backoff = { initialMs: policy.initialBackoffMs, maxMs: policy.maxBackoffMs }
      entry.sinceMs = null
      task.backoffMs = backoffDelayMs(attempt, backoff, Math.random)
      task.lastBackoffMs = task.backoffMs
      this.#reportLongRetry(task, error, task.backoffMs)
      if (task.isFillingGap && !task.isGap) this.#reportRepetition(record, error)
    } catch (failure) {
      task.abandon()
      if (!partition.revocationSignal.aborted) this.#context.stop(failure)
      else if (task.isFillingGap && !isCancellation(error)) this.#reportRepetition(record, error)
    }
  }

  #reportRepetition(record: ConsumerRecord<K, V>, error: unknown): void {
    const { client, group } = this.#context.session.member
    const { topic, partition, offset } = record
    client.notices.reportRecurring('record left to the next owner', {
      code: 'RECORD_FAILED',
      message: `${describePosition(record)} failed during a close or a rebalance: ${describeError(error).message}`,
      hint: 'The next owner of the partition handles it, and repeats the later records.',
      details: { group, topic, partition, offset, err: error },
    })
  }

  /** Reports a record whose retries hold up its partition for long, and again after each such period. */
  #reportLongRetry(task: FailedTask<K, V>, error: unknown, backoffMs: number): void {
    const { member, options, stalledHandlers } = this.#context.session
    const periodMs = Math.min(RETRY_REPORT_MS, options.maxProcessingTimeMs)
    task.reportDueMs ??= stalledHandlers.nowMs + periodMs
    const retryMs = stalledHandlers.nowMs + backoffMs
    if (retryMs < task.reportDueMs) return
    task.reportDueMs = retryMs + periodMs
    const { record, attemptCount: attempts } = task
    const { topic, partition, offset } = record
    member.client.notices.reportRecurring('record retried', {
      code: 'RECORD_FAILED',
      message: `${describePosition(record)} is still retried after attempt ${attempts}: ${describeError(error).message}`,
      hint: 'Find out why the handler fails. The partition is not committed past this record meanwhile.',
      details: { group: member.group, topic, partition, offset, attempts, err: error },
    })
  }

  /** Rejects if the policy is `fail`, or if the record cannot be put into a dead-letter topic. */
  async #applyFinalPolicy(
    task: FailedTask<K, V>,
    final: FinalPolicy<K, V>,
    error: unknown,
    attempts: number,
  ): Promise<void> {
    const { session, signal, onPoisoned } = this.#context
    const { client, group } = session.member
    const { record } = task
    const { topic, partition, offset } = record
    if (final === 'fail') throw handlerFailedError(record, attempts, error)
    // Starting a new attempt discards the outputs of the failed one.
    const tx = task.outputs?.attempt() ?? null
    if (final !== 'skip') {
      const { deadLetter } = final
      try {
        if (typeof deadLetter === 'function') await deadLetter(record, error)
        else {
          const abortSignal = this.#abortSignalFor(task.partition)
          await withAbort(this.#deadLetterTopics.ensure(deadLetter, topic, signal), abortSignal)
          const letter = toDeadLetter(record, group, attempts, error)
          if (tx === null) await this.#deadLetterTopics.send(deadLetter, topic, letter, abortSignal)
          else await tx.sendPlain(deadLetter, letter)
        }
      } catch (cause) {
        const reason = describeError(cause).message
        const text = `${describePosition(record)} could not be put into the dead-letter topic: ${reason}`
        throw errorOf(record, 'HANDLER_FAILED', text, cause)
      }
    }
    const outcome = final === 'skip' ? 'skipped' : 'dead-lettered'
    client.notices.reportRecurring(`record ${outcome}`, {
      code: 'RECORD_FAILED',
      message: `${describePosition(record)} was ${outcome} by group ${group}: ${describeError(error).message}`,
      hint: 'Find out why the handler failed. The event `poisoned` reports each such record.',
      details: { group, topic, partition, offset, attempts, err: error },
    })
    onPoisoned({ topic, partition, offset, outcome, error })
  }

  #abortSignalFor(partition: GroupPartition): AbortSignal {
    return AbortSignal.any([this.#context.signal, partition.revocationSignal])
  }
}

function describePosition<K, V>({ topic, partition, offset }: ConsumerRecord<K, V>): string {
  return `offset ${offset} of ${topic}-${partition}`
}

function deliveriesExceededError<K, V>(record: ConsumerRecord<K, V>, count: number): StratalogError {
  const text = `${describePosition(record)} has crashed ${count} processes that handled it`
  return errorOf(record, 'DELIVERIES_EXCEEDED', text, undefined, { deliveries: String(count) })
}

function handlerFailedError<K, V>(record: ConsumerRecord<K, V>, attempts: number, cause: unknown): StratalogError {
  const attemptsText = attempts === 1 ? '' : ` ${attempts} times`
  const text = `the handler failed${attemptsText} at ${describePosition(record)}: ${describeError(cause).message}`
  return errorOf(record, 'HANDLER_FAILED', text, cause)
}

function errorOf<K, V>(
  { topic, partition, offset }: ConsumerRecord<K, V>,
  code: ErrorName,
  text: string,
  cause: unknown,
  details: Readonly<Record<string, string>> = {},
): StratalogError {
  return new StratalogError(code, text, { cause, topic, partition, metadata: { offset: String(offset), ...details } })
}
