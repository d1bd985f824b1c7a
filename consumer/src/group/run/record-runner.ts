/**
 * Runs a subscription's records through a handler, with limited concurrency, optional ordering and an error policy.
 *
 * Invariant: at most `inFlightMax` records are taken and not yet processed.
 * Invariant: once a partition is being revoked, no handler starts for its records. Running handlers finish, but are not
 * retried.
 *
 * With transactions, a record counts as being processed until its transaction commits, even after its handler has
 * returned. Until then, no other offset commit can pass the record, and its partition is not released.
 */
import { backoffDelayMs, delay, isStratalogError, onAbort, withAbort } from '@stratalog/client'
import { type ErrorName, messageOf, StratalogError } from '@stratalog/proto'
import { Latch } from '../../change-signal.ts'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { RecordIterator } from '../../iterators.ts'
import type { PartitionState } from '../../partition-state.ts'
import type { DeliveryObserver, PullSource } from '../../pull-iterator.ts'
import type { PoisonedEvent } from '../../subscription-events.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { GroupSession } from '../group-session.ts'
import type { DeliveredEntry } from '../offset-tracker.ts'
import { DeadLetterTopics, sendDeadLetter, toDeadLetter } from './dead-letter.ts'
import { choosePolicy, type FinalPolicy, isCancellation, isRetriable } from './error-policy.ts'
import { KeyedTasks } from './keyed-tasks.ts'
import { PoisonRecordSearch } from './poison-record-search.ts'
import { callHandler } from './process-tracing.ts'
import { openRecordSeries, type RecordOutputs, type RecordSeries } from './record-series.ts'
import type { ResolvedRunOptions } from './run-options.ts'

/**
 * Timeout of the offset commit that records which range (window) of records is about to be handled during a search for
 * a poison record; see poison-record-search.ts. If the commit fails, the records are handled anyway.
 */
const WINDOW_COMMIT_TIMEOUT_MS = 5_000

interface Task<K, V> {
  readonly record: ConsumerRecord<K, V>
  readonly partition: GroupPartition
  readonly entry: DeliveredEntry
  /** The writes that the record's handler makes in a transaction; null if the run has no transactions. */
  outputs: RecordOutputs | null
  /** Whether the cluster has rejected its outputs. */
  wasRejected?: boolean
  /** The number of processes that the record is known to have crashed; default: none. */
  readonly crashCount?: number
  /** Called when the record is processed, or left to another run or member. */
  readonly onProcessingEnded?: () => void
}

export class RecordRunner<K, V> {
  readonly #session: GroupSession<K, V>
  readonly #options: ResolvedRunOptions<K, V>
  readonly #sourceFor: (observer: DeliveryObserver<K, V>) => PullSource<K, V>
  readonly #onPoisoned: (event: PoisonedEvent) => void
  readonly #endSubscription: (error: StratalogError) => void
  /** The series of transactions that commits the handlers' outputs; null = the run has no transactions. */
  #transactionSeries: RecordSeries<Task<K, V>> | null = null
  readonly #tasks: KeyedTasks<Task<K, V>>
  readonly #poisonSearch: PoisonRecordSearch<Task<K, V>>
  readonly #deadLetterTopics: DeadLetterTopics
  readonly #stopping = new AbortController()
  #failure: { readonly error: unknown } | null = null
  /** Partition and tracker entry of the record that the iterator returns next. */
  #delivered: { readonly partition: GroupPartition; readonly entry: DeliveredEntry } | null = null

  constructor(
    session: GroupSession<K, V>,
    run: ResolvedRunOptions<K, V>,
    sourceFor: (observer: DeliveryObserver<K, V>) => PullSource<K, V>,
    onPoisoned: (event: PoisonedEvent) => void,
    endSubscription: (error: StratalogError) => void,
  ) {
    this.#session = session
    this.#options = run
    this.#sourceFor = sourceFor
    this.#onPoisoned = onPoisoned
    this.#endSubscription = endSubscription
    this.#tasks = new KeyedTasks(run.concurrency, (task) =>
      task.onProcessingEnded === undefined
        ? this.#handleRecord(task)
        : this.#handleRecord(task).then(() => this.#notifyWhenProcessingEnds(task)),
    )
    const { commits, member } = session
    this.#poisonSearch = new PoisonRecordSearch({
      work: (task, crashCount) =>
        new Promise((resolve) => this.#scheduleTask({ ...task, crashCount, onProcessingEnded: () => resolve() })),
      release: (task) => this.#scheduleTask(task),
      commitWindowStart: (partition, offset, former) =>
        commits.commitWindowStart(partition, offset, former, WINDOW_COMMIT_TIMEOUT_MS),
      commitProcessed: () => commits.commitInBackground(),
    })
    this.#deadLetterTopics = new DeadLetterTopics(member.client, member.group)
  }

  /** Runs until the subscription ends, the signal is aborted, or a record fails. */
  async run(): Promise<void> {
    const { handover, commits, endSignal, member } = this.#session
    const { signal, transactions } = this.#options
    if (transactions !== null) this.#transactionSeries = await this.#openSeries(transactions)
    // When closing the subscription gives up waiting for the handlers, this run stops waiting for them too.
    const abandoned = new Latch()
    const stopListening = [
      onAbort(endSignal, abandoned.finish),
      onAbort(signal, (error) => this.#stop(error)),
      handover.onRevocation((partition) => {
        this.#abandonWaiting((task) => task.partition === partition)
        if (partition.lossSignal.aborted) this.#transactionSeries?.lose(partition)
      }),
    ]
    const source = this.#sourceFor({ track: (state, item) => this.#track(state, item as ConsumerRecord<K, V>) })
    const records = new RecordIterator<K, V>(source, { signal: this.#stopping.signal })
    await Promise.race([this.#handleAll(records), abandoned.done])
    // Advance the iterator once more, to find out whether an error ended the subscription. `#handleAll` may not have
    // seen that error, because it can still be waiting for abandoned handlers.
    await records.next().catch((error: unknown) => this.#stop(error))
    this.#stopping.abort()
    for (const stop of stopListening) stop()
    // End the transactions immediately, because handlers that are still running can no longer commit anything.
    if (endSignal.aborted) void this.#transactionSeries?.end(0)
    if (this.#failure === null) return
    // Commit the records that were processed successfully. If the commit fails, they are redelivered.
    await commits.commitProcessed([...handover.partitions], member.client.options.requestTimeoutMs)
    throw this.#failure.error
  }

  /** Resolves when no more records come and none is being processed. Never rejects. */
  async #handleAll(records: RecordIterator<K, V>): Promise<void> {
    const { inFlightMax } = this.#options
    try {
      await this.#ensureDeadLetterTopic()
      for (;;) {
        await this.#tasks.waitForCapacity(inFlightMax)
        if (this.#transactionSeries?.isFull) await this.#waitForOutputCapacity(this.#transactionSeries)
        if (this.#poisonSearch.waitingCount >= inFlightMax) await this.#poisonSearch.waitForCapacity(inFlightMax)
        const next = await records.next()
        if (next.done) break
        this.#enqueue(next.value)
      }
    } catch (error) {
      this.#stop(error)
    }
    await records.return()
    // Waiting records are left to the next owner, as if they had not been delivered.
    this.#abandonWaiting(() => true)
    await this.#poisonSearch.whenIdle()
    await this.#tasks.waitForCapacity(1)
    await this.#transactionSeries?.end(this.#session.member.client.options.requestTimeoutMs)
  }

  #openSeries(transactions: NonNullable<ResolvedRunOptions<K, V>['transactions']>): Promise<RecordSeries<Task<K, V>>> {
    return openRecordSeries(transactions, this.#session, {
      onDropped: ({ entry }) => entry.abandon(),
      onRefused: (task, error) => this.#onOutputsRejected(task, error),
      onFailed: (error) => {
        this.#stop(error)
        // After an unknown outcome, only the coordinator knows which offsets are committed. End the subscription, so
        // that a new member fetches them.
        if (error.code === 'TRANSACTION_OUTCOME_UNKNOWN') this.#endSubscription(error)
      },
      signal: this.#stopping.signal,
    })
  }

  /** Waits while too many outputs are waiting for their transaction, unless the run ends. */
  async #waitForOutputCapacity(series: RecordSeries<Task<K, V>>): Promise<void> {
    const { signal } = this.#stopping
    while (series.isFull && !signal.aborted) await withAbort(series.changed(), signal).catch(() => {})
  }

  /**
   * Creates the dead-letter topic in advance if it is missing, so that a failure to create it ends the run at its
   * start.
   */
  async #ensureDeadLetterTopic(): Promise<void> {
    const { onError } = this.#options
    const final = typeof onError === 'function' ? null : onError.final
    const deadLetter = typeof final === 'object' ? final?.deadLetter : null
    if (typeof deadLetter === 'string') await this.#deadLetterTopics.ensure(deadLetter, null, this.#stopping.signal)
  }

  #stop(error: unknown): void {
    this.#failure ??= { error }
    this.#stopping.abort()
    this.#abandonWaiting(() => true)
  }

  #track(state: PartitionState, record: ConsumerRecord<K, V>): null {
    const partition = this.#session.handover.partitionOf(state)
    const entry = this.#session.trackDelivery(state, record, null)
    this.#delivered = partition === null || entry === null ? null : { partition, entry }
    return null
  }

  #enqueue(record: ConsumerRecord<K, V>): void {
    const delivered = this.#delivered
    this.#delivered = null
    if (delivered === null) return
    const task: Task<K, V> = { record, ...delivered, outputs: null }
    if (this.#transactionSeries !== null) task.outputs = this.#transactionSeries.add(delivered.partition, task)
    if (this.#options.maxDeliveries === 0 || !this.#poisonSearch.enqueueIfSuspected(task)) this.#scheduleTask(task)
  }

  #scheduleTask(task: Task<K, V>): void {
    const { record, partition } = task
    if (partition.revocationSignal.aborted || this.#stopping.signal.aborted) abandonAndNotify(task)
    else this.#tasks.add(this.#keyOf(record, partition), task)
  }

  #keyOf({ rawKey }: ConsumerRecord<K, V>, partition: GroupPartition): string | null {
    if (this.#options.order === 'partition') return partition.key
    return rawKey === null ? null : `${partition.key} ${rawKey.toString('latin1')}`
  }

  #abandonWaiting(predicate: (task: Task<K, V>) => boolean): void {
    for (const task of [...this.#poisonSearch.remove(predicate), ...this.#tasks.remove(predicate)])
      abandonAndNotify(task)
  }

  #notifyWhenProcessingEnds({ outputs, onProcessingEnded = () => {} }: Task<K, V>): void {
    if (outputs === null) onProcessingEnded()
    else withAbort(outputs.settled(), this.#stopping.signal).then(onProcessingEnded, onProcessingEnded)
  }

  /** Runs the handler for one record, with retries according to the error policy. Never rejects. */
  async #handleRecord(task: Task<K, V>): Promise<void> {
    const { handover, stalledHandlers, member } = this.#session
    const { handler, maxDeliveries } = this.#options
    const { record, partition, entry, outputs, crashCount = 0 } = task
    if (this.#transactionSeries?.isFull) await this.#waitForOutputCapacity(this.#transactionSeries)
    while (handover.suspended !== null) await handover.suspended
    if (partition.revocationSignal.aborted || this.#stopping.signal.aborted) {
      abandon(task)
      return
    }
    if (maxDeliveries > 0 && crashCount >= maxDeliveries) {
      await this.#applyErrorPolicy(task, deliveriesExceededError(record, crashCount), crashCount)
      return
    }
    for (let attempt = 1; ; attempt++) {
      entry.sinceMs = stalledHandlers.nowMs
      entry.isStallReported = false
      const tx = outputs?.attempt() ?? null
      const context =
        tx === null ? { attempt, signal: partition.lossSignal } : { attempt, signal: partition.lossSignal, tx }
      try {
        const running = callHandler(handler, record, context, member.group)
        if (running !== undefined) await running
        const sending = tx?.end() ?? null
        if (sending !== null) await sending
        finish(task)
        return
      } catch (error) {
        if (!(await this.#applyErrorPolicy(task, error, attempt))) return
      }
    }
  }

  /**
   * Applies the error policy. Never rejects.
   * @returns true, after the backoff, if the record is to be retried.
   */
  async #applyErrorPolicy(task: Task<K, V>, error: unknown, attempt: number): Promise<boolean> {
    const { record, partition, entry } = task
    const { onError } = this.#options
    const abortSignal = this.#abortSignalFor(partition)
    try {
      // A cancelled attempt is not the record's fault, so the next owner or run handles it.
      if (isCancellation(error) && abortSignal.aborted) throw error
      if (isStratalogError(error, 'CLIENT_CLOSED')) throw handlerFailedError(record, attempt, error)
      const policy = typeof onError === 'function' ? await choosePolicy(onError, error, record, attempt) : onError
      if (attempt >= policy.attempts || !isRetriable(error)) {
        await this.#applyFinalPolicy(task, policy.final, error, attempt)
        finish(task)
        return false
      }
      const backoff = { initialMs: policy.initialBackoffMs, maxMs: policy.maxBackoffMs }
      entry.sinceMs = null
      await delay(backoffDelayMs(attempt, backoff, Math.random), abortSignal)
      return true
    } catch (failure) {
      abandon(task)
      if (!partition.revocationSignal.aborted) this.#stop(failure)
      return false
    }
  }

  /** Rejects if the policy is `fail`, or if the record cannot be put into a dead-letter topic. */
  async #applyFinalPolicy(task: Task<K, V>, final: FinalPolicy<K, V>, error: unknown, attempts: number): Promise<void> {
    const { client, group } = this.#session.member
    const { record, partition } = task
    const { topic, partition: number, offset } = record
    if (final === 'fail') throw handlerFailedError(record, attempts, error)
    // Starting a new attempt discards the outputs of the failed one.
    const tx = task.outputs?.attempt() ?? null
    if (final !== 'skip') {
      const { deadLetter } = final
      try {
        if (typeof deadLetter === 'function') await deadLetter(record, error)
        else {
          const abortSignal = this.#abortSignalFor(partition)
          await withAbort(this.#deadLetterTopics.ensure(deadLetter, topic, this.#stopping.signal), abortSignal)
          const letter = toDeadLetter(record, group, attempts, error)
          if (tx === null) await sendDeadLetter(client, deadLetter, letter, abortSignal)
          else await tx.sendPlain(deadLetter, letter)
        }
      } catch (cause) {
        const text = `${describePosition(record)} could not be put into the dead-letter topic: ${messageOf(cause)}`
        throw errorOf(record, 'HANDLER_FAILED', text, cause)
      }
    }
    const outcome = final === 'skip' ? 'skipped' : 'dead-lettered'
    client.options.logger.warn({ group, topic, partition: number, offset, attempts, err: error }, `record ${outcome}`)
    this.#onPoisoned({ topic, partition: number, offset, outcome, error })
  }

  /** Applies the error policy to a record whose outputs the cluster permanently rejects. */
  #onOutputsRejected(task: Task<K, V>, error: StratalogError): void {
    const attempts = task.outputs?.attemptCount ?? 1
    if (!task.wasRejected) {
      task.wasRejected = true
      void this.#applyErrorPolicy(task, error, attempts)
      return
    }
    // The dead letter was rejected too.
    abandon(task)
    this.#stop(handlerFailedError(task.record, attempts, error))
  }

  #abortSignalFor(partition: GroupPartition): AbortSignal {
    return AbortSignal.any([this.#stopping.signal, partition.revocationSignal])
  }
}

/** Marks the record as processed, effective once its outputs are committed. */
function finish<K, V>({ entry, outputs }: Task<K, V>): void {
  if (outputs === null) {
    entry.finish()
    return
  }
  // The handler has returned, so it can no longer stall.
  entry.sinceMs = null
  outputs.finish()
}

/** Leaves the record to the next run or owner. */
function abandon<K, V>({ entry, outputs }: Task<K, V>): void {
  if (outputs === null) entry.abandon()
  else outputs.drop()
}

function abandonAndNotify<K, V>(task: Task<K, V>): void {
  abandon(task)
  task.onProcessingEnded?.()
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
  return errorOf(
    record,
    'HANDLER_FAILED',
    `the handler failed${attemptsText} at ${describePosition(record)}: ${messageOf(cause)}`,
    cause,
  )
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
