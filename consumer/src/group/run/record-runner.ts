/**
 * Runs a subscription's records through a handler, with limited concurrency, optional ordering and an error policy.
 *
 * Invariant: no handler starts, not even for a retry, while its partition is paused, or for a record that was taken
 * before a seek. Running handlers finish. During a revocation, handlers start only for *gaps*: waiting records before
 * one that has started. The next owner would repeat everything after the first gap.
 *
 * With transactions, a record counts as being processed until its transaction commits, even after its handler has
 * returned. Until then, no other offset commit can pass the record, and its partition is not released.
 */
import { isStratalogError, onAbort, withAbort } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { ConsumerRecord } from '../../consumer-record.ts'
import { RecordIterator } from '../../iterators.ts'
import type { PartitionState } from '../../partition-state.ts'
import type { DeliveryObserver, PullSource } from '../../pull-iterator.ts'
import type { PoisonedEvent } from '../../subscription-events.ts'
import type { SubscriptionState } from '../../subscription-state.ts'
import type { GroupPartition } from '../group-partition.ts'
import type { GroupSession } from '../group-session.ts'
import { KeyedTasks } from './keyed-tasks.ts'
import { PartitionWindows } from './partition-windows.ts'
import { PoisonRecordSearch } from './poison-record-search.ts'
import { RecordExecutor } from './record-executor.ts'
import { openRecordSeries, type RecordSeries } from './record-series.ts'
import { RecordTask } from './record-task.ts'
import type { ResolvedRunOptions, RunOptions } from './run-options.ts'

/**
 * Timeout of the offset commit that records which range of records is about to be handled during a search for a poison
 * record; see poison-record-search.ts. If the commit fails, the records are handled anyway.
 */
const WINDOW_COMMIT_TIMEOUT_MS = 5_000

/** The weight that the longest handler time keeps at each further record. */
const HANDLER_TIME_DECAY = 0.99

export interface RunnerContext<K, V> {
  readonly session: GroupSession<K, V>
  readonly subscriptionState: SubscriptionState
  /** Identifies calls that are made from handlers; see call-scope.ts. */
  readonly scope: object
  readonly sourceFor: (observer: DeliveryObserver<K, V>) => PullSource<K, V>
  readonly onPoisoned: (event: PoisonedEvent) => void
  readonly endSubscription: (error: StratalogError) => void
}

export class RecordRunner<K, V> {
  readonly #options: ResolvedRunOptions<K, V>
  readonly #context: RunnerContext<K, V>
  readonly #session: GroupSession<K, V>
  /** The series of transactions that commits the handlers' outputs; null = the run has no transactions. */
  #transactionSeries: RecordSeries<RecordTask<K, V>> | null = null
  readonly #windows: PartitionWindows
  readonly #tasks: KeyedTasks<RecordTask<K, V>>
  readonly #poisonSearch: PoisonRecordSearch<RecordTask<K, V>>
  readonly #executor: RecordExecutor<K, V>
  readonly #stopping = new AbortController()
  /** The longest time of a recent handler. */
  #handlerMs = 0
  #failure: { readonly error: unknown } | null = null
  /** The task of the record that the iterator returns next. */
  #delivered: RecordTask<K, V> | null = null

  constructor(options: ResolvedRunOptions<K, V>, context: RunnerContext<K, V>) {
    const { concurrency, inFlightMax, order } = options
    const { commits } = context.session
    this.#options = options
    this.#context = context
    this.#session = context.session
    const concurrentMax = order === 'partition' ? 1 : concurrency
    this.#windows = new PartitionWindows({ inFlightMax, concurrentMax }, context.subscriptionState)
    this.#tasks = new KeyedTasks({
      concurrency,
      run: (task) => this.#handleRecord(task),
      afterRun: (task) => this.#afterAttempt(task),
      after: (delayMs, callback) => {
        const timer = setTimeout(callback, delayMs)
        return () => clearTimeout(timer)
      },
    })
    this.#poisonSearch = new PoisonRecordSearch({
      work: (task, crashCount) =>
        new Promise((resolve) => {
          task.crashCount = crashCount
          task.onProcessingEnded = resolve
          this.#scheduleTask(task)
        }),
      release: (task) => this.#scheduleTask(task),
      commitWindowStart: (partition, offset, former) =>
        commits.commitWindowStart(partition, offset, former, WINDOW_COMMIT_TIMEOUT_MS),
      commitProcessed: () => commits.commitInBackground(),
    })
    const { signal } = this.#stopping
    this.#executor = new RecordExecutor(options, { ...context, signal, stop: (error) => this.#stop(error) })
  }

  /** Runs until the subscription ends, the signal is aborted, or a record fails. */
  async run(): Promise<void> {
    const { handover, commits, endSignal, member } = this.#session
    const { signal, transactions } = this.#options
    if (transactions !== null) this.#transactionSeries = await this.#openSeries(transactions)
    // When closing the subscription gives up waiting for the handlers, this run stops waiting for them too.
    const abandoned = Promise.withResolvers<void>()
    const stopListening = [
      whenAborted(endSignal, abandoned.resolve),
      onAbort(signal, (error) => this.#stop(error)),
      handover.onRevocation((partition) => this.#onRevocation(partition)),
    ]
    const source = this.#context.sourceFor({
      isPrefetching: true,
      turnLengthMax: this.#options.inFlightMax,
      track: (state, item) => this.#track(state, item as ConsumerRecord<K, V>),
    })
    const records = new RecordIterator<K, V>(source, { signal: this.#stopping.signal })
    await Promise.race([this.#handleAll(records), abandoned.promise])
    // Advance the iterator once more, to find out whether an error ended the subscription. `#handleAll` may not have
    // seen that error, because it can still be waiting for abandoned handlers.
    await records.next().catch((error: unknown) => this.#stop(error))
    this.#stopping.abort()
    this.#abandonWaiting(() => true)
    this.#executor.close()
    for (const stop of stopListening) stop()
    // End the transactions immediately, because handlers that are still running can no longer commit anything.
    if (endSignal.aborted) void this.#transactionSeries?.end(0)
    if (this.#failure === null) return
    // Commit the records that were processed successfully. If the commit fails, they are redelivered.
    await commits.commitProcessed([...handover.partitions], member.client.options.requestTimeoutMs)
    if (!isIntendedAbort(this.#failure.error, this.#options)) throw this.#failure.error
  }

  /** Must be called when the application has paused or resumed the partition. */
  onPauseChanged(state: PartitionState): void {
    const window = this.#windows.of(state)
    if (state.paused) {
      const isSearched = (task: RecordTask<K, V>): boolean => task.window === window && task.onProcessingEnded !== null
      this.#tasks.remove(isSearched, (task) => this.#returnToSearch(task))
      if (state.halted) this.#abandonObsolete()
      return
    }
    // A handler must not start within the application's call.
    queueMicrotask(() => {
      this.#tasks.resume(window)
      this.#poisonSearch.resume()
    })
  }

  /** Must be called when the application has begun a seek. */
  onSeek(state: PartitionState): void {
    const window = this.#windows.of(state)
    this.#abandonWaiting((task) => task.window === window)
    window.startedEnd = 0
    window.firstAbandoned = Number.POSITIVE_INFINITY
    // A lane commits nothing after an abandoned record. Earlier lanes matter only while they have records.
    if (state.tracker?.processing.size === 0) window.seriesLanes.length = 0
    if (this.#transactionSeries !== null) window.seriesLanes.push({})
  }

  /** Resolves when no more records come and none is being processed. Never rejects. */
  async #handleAll(records: RecordIterator<K, V>): Promise<void> {
    const tasks = this.#tasks
    try {
      await this.#executor.prepare()
      for (;;) {
        while (this.#windows.isAtLimit && !tasks.hasIdleCapacity) await tasks.changed.wait()
        if (this.#transactionSeries?.isFull) await this.#waitForOutputCapacity(this.#transactionSeries)
        if ((await records.next()).done) break
        this.#enqueueDelivered()
      }
    } catch (error) {
      this.#stop(error)
    }
    await records.return()
    // Waiting records are left to the next owner, as if they had not been delivered.
    this.#abandonWaiting((task) => !this.#canFillGap(task))
    await this.#poisonSearch.whenIdle()
    await tasks.whenIdle()
    await this.#transactionSeries?.end(this.#session.member.client.options.requestTimeoutMs)
  }

  #openSeries(
    transactions: NonNullable<ResolvedRunOptions<K, V>['transactions']>,
  ): Promise<RecordSeries<RecordTask<K, V>>> {
    return openRecordSeries(transactions, this.#session, {
      onDropped: ({ entry }) => entry.abandon(),
      onRefused: (task, error) => this.#executor.onOutputsRejected(task, error),
      onFailed: (error) => {
        this.#stop(error)
        // After an unknown outcome, only the coordinator knows which offsets are committed. End the subscription, so
        // that a new member fetches them.
        if (error.code === 'TRANSACTION_OUTCOME_UNKNOWN') this.#context.endSubscription(error)
      },
      signal: this.#stopping.signal,
    })
  }

  /** Waits while too many outputs are waiting for their transaction, unless the run ends. */
  async #waitForOutputCapacity(series: RecordSeries<RecordTask<K, V>>): Promise<void> {
    const { signal } = this.#stopping
    while (series.isFull && !signal.aborted) await withAbort(series.changed(), signal).catch(() => {})
  }

  #stop(error: unknown): void {
    this.#failure ??= { error }
    this.#stopping.abort()
    this.#abandonObsolete()
  }

  #onRevocation(partition: GroupPartition): void {
    this.#abandonWaiting((task) => task.partition === partition && !this.#canFillGap(task))
    if (partition.state === null || !partition.lossSignal.aborted) return
    for (const lane of this.#windows.of(partition.state).seriesLanes) this.#transactionSeries?.lose(lane)
  }

  #track(state: PartitionState, record: ConsumerRecord<K, V>): null {
    const partition = this.#session.handover.partitionOf(state)
    const entry = this.#session.trackDelivery(state, record, null)
    if (partition === null || entry === null) return null
    entry.hasHandler = true
    const task = new RecordTask(record, partition, entry, this.#windows.of(state))
    task.outputs = this.#transactionSeries?.add(task.window.seriesLanes.at(-1)!, task) ?? null
    this.#delivered = task
    return null
  }

  #enqueueDelivered(): void {
    const task = this.#delivered
    this.#delivered = null
    if (task === null) return
    this.#windows.add(task.window)
    if (this.#isObsolete(task)) this.#abandon(task)
    else if (this.#options.maxDeliveries === 0 || !this.#poisonSearch.enqueueIfSuspected(task)) this.#scheduleTask(task)
  }

  #scheduleTask(task: RecordTask<K, V>): void {
    if (this.#isObsolete(task)) this.#abandon(task)
    else if (task.onProcessingEnded !== null && task.window.isPaused()) this.#returnToSearch(task)
    else this.#tasks.add(task.window, this.#keyOf(task), task)
  }

  #keyOf({ record: { rawKey }, partition }: RecordTask<K, V>): string | null {
    if (this.#options.order === 'partition') return partition.key
    return rawKey === null ? null : `${partition.key} ${rawKey.toString('latin1')}`
  }

  #isObsolete(task: RecordTask<K, V>): boolean {
    if (task.partition.revocationSignal.aborted) return !this.#canFillGap(task)
    return task.isBeforeSeek || this.#stopping.signal.aborted
  }

  /** Gaps may take half of the revocation's time. The rest is for slow handlers, the commit and `onRevoked`. */
  #canFillGap(task: RecordTask<K, V>): boolean {
    const { revokedAtMs, lossSignal } = task.partition
    if (revokedAtMs === null || lossSignal.aborted || this.#session.endSignal.aborted) return false
    const endMs = this.#session.member.revocationEndMs(revokedAtMs)
    return !task.isBeforeSeek && task.isGap && performance.now() + this.#handlerMs < (revokedAtMs + endMs) / 2
  }

  /** Never rejects. */
  async #handleRecord(task: RecordTask<K, V>): Promise<void> {
    const { handover, stalledHandlers } = this.#session
    if (this.#transactionSeries?.isFull) await this.#waitForOutputCapacity(this.#transactionSeries)
    while (handover.suspended !== null) await handover.suspended
    const { window, record, partition } = task
    if (this.#isObsolete(task) || window.isPaused()) {
      task.backoffMs = 0
      return
    }
    task.isFillingGap = partition.revokedAtMs !== null
    window.startedEnd = Math.max(window.startedEnd, record.offset + 1)
    const startMs = stalledHandlers.nowMs
    await this.#executor.attempt(task)
    this.#handlerMs = Math.max(stalledHandlers.nowMs - startMs, this.#handlerMs * HANDLER_TIME_DECAY)
  }

  /** Returns the delay before the next attempt; null if there is none. */
  #afterAttempt(task: RecordTask<K, V>): number | null {
    const { backoffMs, outputs, onProcessingEnded } = task
    task.backoffMs = null
    if (backoffMs === null) {
      this.#windows.remove(task.window)
      if (outputs === null || onProcessingEnded === null) onProcessingEnded?.()
      else withAbort(outputs.settled(), this.#stopping.signal).then(onProcessingEnded, onProcessingEnded)
    } else if (this.#isObsolete(task)) this.#abandon(task)
    else if (onProcessingEnded !== null && task.window.isPaused()) this.#returnToSearch(task)
    else return backoffMs
    return null
  }

  /** The search for a poison record continues with other partitions while this one is paused. */
  #returnToSearch(task: RecordTask<K, V>): void {
    this.#poisonSearch.putBack(task)
    task.onProcessingEnded?.()
    task.onProcessingEnded = null
  }

  #abandonObsolete(): void {
    this.#abandonWaiting((task) => this.#isObsolete(task))
  }

  #abandonWaiting(predicate: (task: RecordTask<K, V>) => boolean): void {
    for (const task of this.#poisonSearch.remove(predicate)) this.#abandon(task)
    this.#tasks.remove(predicate, (task) => this.#abandon(task))
  }

  #abandon(task: RecordTask<K, V>): void {
    task.abandon()
    this.#windows.remove(task.window)
    task.onProcessingEnded?.()
  }
}

/** Whether the error only reports that the run's signal has aborted, and the run should resolve in that case. */
export function isIntendedAbort(error: unknown, { signal, onAbort }: Pick<RunOptions, 'signal' | 'onAbort'>): boolean {
  return onAbort === 'resolve' && signal?.aborted === true && isStratalogError(error, 'CANCELLED')
}
