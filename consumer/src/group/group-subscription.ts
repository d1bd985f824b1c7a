/**
 * A subscription as a member of a consumer group. Rebalances add and remove partitions, and the coordinator stores the
 * offsets.
 *
 * A record counts as processed when the iteration requests the next record, when the handler of `run` returns, or when
 * the record is passed to `commit`. Only a contiguous prefix of processed records is committed, so after a crash
 * records may be redelivered but none is skipped (at-least-once).
 *
 * When a loop exits early (`break`, an error), its last record does not count as processed by default. The next loop
 * starts with that record, unless it was passed to `done` or `commit`.
 */
import {
  type Bytes,
  type CloseOptions,
  closeTimeoutOf,
  onAbort,
  startDeadline,
  throwIfAborted,
} from '@stratalog/client'
import { runInBackground } from '@stratalog/client/background'
import type { TransactionOffsets } from '@stratalog/producer'
import { StratalogError, type TopicPartition } from '@stratalog/proto'
import { BaseSubscription, type SubscriptionSetup } from '../base-subscription.ts'
import { scopedHook } from '../call-scope.ts'
import { PartitionStream } from '../iterators.ts'
import type { PartitionState } from '../partition-state.ts'
import { invalidRequestError } from '../positions.ts'
import type { DeliveryObserver, IterationOptions } from '../pull-iterator.ts'
import type { EmitEvent, GroupSubscriptionEvents } from '../subscription-events.ts'
import { UnreadReporter } from '../unread-watch.ts'
import { type CommitOutcome, type Committable, isUnknownTopic, toCommit } from './group-commits.ts'
import { GroupSession } from './group-session.ts'
import { RecordRunner, type RunnerContext } from './run/record-runner.ts'
import { type RunOptions, resolveRunOptions, type TransactionalRunOptions } from './run/run-options.ts'
import {
  type AnyStatefulOptions,
  isStateful,
  resolveStateOptions,
  type StatefulRunOptions,
  type StateSettings,
  type UntypedState,
} from './state/state-options.ts'
import { StateRunner } from './state/state-runner.ts'
import type { StateTopicOptions } from './state/state-topic.ts'
import type { ResolvedSubscribeOptions } from './subscribe-options.ts'
import { TopicCheck } from './topic-check.ts'
import { transactionOffsets } from './transaction-offsets.ts'

export interface GroupSubscriptionSetup<K, V> extends SubscriptionSetup<K, V> {
  readonly subscribe: ResolvedSubscribeOptions
  /** For restoring state. */
  readonly assign: StateTopicOptions['assign']
}

export class GroupSubscription<K = Buffer, V = Buffer> extends BaseSubscription<K, V, GroupSubscriptionEvents> {
  readonly #setup: GroupSubscriptionSetup<K, V>
  readonly #session: GroupSession<K, V>
  readonly #observer: DeliveryObserver<K, V>
  readonly #removeAbortListener: () => void
  readonly #topicCheck: TopicCheck
  readonly #runners = new Set<RecordRunner<K, V>>()
  #stateRunner: StateRunner<K, V> | null = null
  readonly #unreadPartitionsNotice: UnreadReporter
  /** The group events are a superset of the base subscription's. */
  readonly #emit = this.emitLater as EmitEvent<GroupSubscriptionEvents>
  /** Number of loops over `partitions()` that are waiting for an assignment. */
  #partitionWaiterCount = 0
  #closeTimeoutMs: number | undefined
  #failure: StratalogError | null = null
  #closing: Promise<void> | null = null

  constructor(setup: GroupSubscriptionSetup<K, V>) {
    super(setup, true)
    this.#setup = setup
    const { client, options, subscribe, signal } = setup
    this.#topicCheck = new TopicCheck(client, subscribe)
    this.#closeTimeoutMs = subscribe.closeTimeoutMs ?? options.closeTimeoutMs ?? client.options.closeTimeoutMs
    const { onAssigned, onRevoked, onLost } = subscribe.hooks
    const hooks = {
      onAssigned: scopedHook(this, onAssigned),
      onRevoked: scopedHook(this, onRevoked),
      onLost: scopedHook(this, onLost),
    }
    const session = new GroupSession<K, V>({
      client,
      options: { ...subscribe, hooks },
      onOutOfRange: options.onOutOfRange,
      offsets: this.offsets,
      subscriptionState: this.core,
      fetcher: this.fetcher,
      emit: (name, ...event) => {
        if (name === 'assigned') this.#topicCheck.onAssigned()
        this.#emit(name, ...event)
      },
      control: {
        seek: (...args) => this.seek(...args),
        position: (partition) => this.position(partition),
        pause: (...selection) => this.pause(...selection),
        resume: (...selection) => this.resume(...selection),
      },
      hasReadyRecords: (state) => this.delivery.cursor(state).isAvailable,
      hasReader: () => this.delivery.readerCount > 0 || this.#partitionWaiterCount > 0,
      onRemoved: (state) => {
        this.delivery.forget(state)
        this.#topicCheck.schedule()
      },
      onFailed: (error) => this.end(error),
    })
    this.#session = session
    this.#unreadPartitionsNotice = new UnreadReporter({
      client,
      group: subscribe.group,
      partitions: () => this.assignment,
      isBusy: () => session.isProcessing || this.#stateRunner !== null,
      maxProcessingTimeMs: subscribe.maxProcessingTimeMs,
    })
    this.#observer = {
      group: subscribe.group,
      track: (state, item) => session.trackDelivery(state, item, session.stalledHandlers.nowMs),
    }
    this.#removeAbortListener = onAbort(signal, (error) => void this.#close(error))
  }

  /**
   * Internal, for `consumer.subscribe`: joins the group.
   * Errors: any error that ends the subscription; after `timeoutMs`, the last heartbeat error.
   */
  async join(timeoutMs: number): Promise<void> {
    const { signal } = this.#setup
    const { member, joined, left } = this.#session
    this.fetcher.start()
    let cancelDeadline = (): void => {}
    try {
      await this.#session.begin(timeoutMs)
      const timedOut = new Promise<'late'>((resolve) => {
        cancelDeadline = startDeadline(timeoutMs, () => resolve('late'))
      })
      const outcome = await Promise.race([joined.promise, left.promise, timedOut])
      if (this.#failure !== null) throw this.#failure
      if (this.closed) throw new StratalogError('CLIENT_CLOSED')
      if (outcome === 'late') throw joinTimedOut(this.group, timeoutMs, member.lastError)
      this.#topicCheck.schedule()
    } catch (error) {
      const wasClosed = this.closed && this.#failure === null && !signal?.aborted
      await this.close()
      throwIfAborted(signal)
      throw wasClosed ? new StratalogError('CLIENT_CLOSED', 'the subscription was closed while it joined') : error
    } finally {
      cancelDeadline()
    }
  }

  get group(): string {
    return this.#setup.subscribe.group
  }

  get memberId(): string {
    return this.#session.member.memberId
  }

  /** The epoch of the member's current assignment; 0 while it is not a member. */
  get memberEpoch(): number {
    return this.#session.member.memberEpoch
  }

  /**
   * Yields a stream for each partition that is assigned now or later, until the subscription is closed. A stream ends
   * when its partition is revoked. An unread stream does not delay the others.
   *
   * @param options the signal also ends the partitions' iterations.
   */
  async *partitions(options: IterationOptions = {}): AsyncGenerator<PartitionStream<K, V>, void, undefined> {
    const yielded = new WeakSet<PartitionState>()
    const { assigned } = this.#session.handover
    const stopListening = onAbort(options.signal, () => assigned.notify())
    try {
      while (!this.closed) {
        throwIfAborted(options.signal)
        const next = this.core.partitions.find((state) => !yielded.has(state) && !state.halted)
        if (next === undefined) {
          this.#partitionWaiterCount++
          await assigned.wait()
          this.#partitionWaiterCount--
          continue
        }
        yielded.add(next)
        yield new PartitionStream(this.delivery, this.delivery.cursor(next), options, () => this.#observer)
      }
      if (this.#failure !== null) throw this.#failure
    } finally {
      stopListening()
    }
  }

  /**
   * Calls `handler` for each record, up to `concurrency` at a time, until the subscription is closed. A record counts
   * as processed when its handler has returned. See RunOptions for ordering and error handling.
   *
   * Resolves when the subscription is closed and all handlers have returned.
   * Errors: HANDLER_FAILED with the handler's error as cause (the next `run` gets the unprocessed records again);
   * CANCELLED if the signal aborts; any error that `records` throws.
   *
   * If `transactions` is set to a producer, the handler receives `tx`. Records sent with it are committed atomically
   * with the input record's offset. So is the handler's `state`, if that option is set; see docs/state.md.
   */
  run<S = UntypedState, OutKey = Bytes, OutValue = Bytes>(
    options: StatefulRunOptions<K, V, S, OutKey, OutValue>,
  ): Promise<void>
  run<OutKey, OutValue>(options: TransactionalRunOptions<K, V, OutKey, OutValue>): Promise<void>
  run(options: RunOptions<K, V>): Promise<void>
  run(
    options: RunOptions<K, V> | TransactionalRunOptions<K, V, unknown, unknown> | AnyStatefulOptions<K, V>,
  ): Promise<void> {
    if (isStateful<K, V>(options)) return this.runWithState(resolveStateOptions(this.group, options))
    this.#assertNoStatefulRun()
    const run = resolveRunOptions(options)
    // Without `autoCommit` the limit is off, because poison records are detected by means of commits.
    const maxDeliveries = this.#setup.subscribe.autoCommit ? run.maxDeliveries : 0
    const runner = new RecordRunner<K, V>(
      { ...run, maxDeliveries },
      { ...this.#runContext, subscriptionState: this.core, sourceFor: (observer) => this.sourceFor(observer) },
    )
    this.#runners.add(runner)
    return runInBackground(() => runner.run()).finally(() => this.#runners.delete(runner))
  }

  /** Internal: `run` with state. */
  runWithState(settings: StateSettings<K, V>): Promise<void> {
    this.#assertNoStatefulRun()
    if (this.#runners.size + this.delivery.readerCount > 0)
      throw invalidRequestError('a run with state must be the only reader of its subscription')
    const runner = new StateRunner(settings, {
      ...this.#runContext,
      assign: this.#setup.assign,
      failure: () => this.#failure,
      batchesOf: (state, observer, signal) =>
        new PartitionStream(this.delivery, this.delivery.cursor(state), { signal }, () => observer).batches(),
    })
    this.#stateRunner = runner
    return runInBackground(() => runner.run()).finally(() => {
      this.#stateRunner = null
    })
  }

  get #runContext(): Pick<RunnerContext<K, V>, 'session' | 'scope' | 'onPoisoned' | 'endSubscription'> {
    return {
      session: this.#session,
      scope: this,
      onPoisoned: (event) => this.#emit('poisoned', event),
      endSubscription: (error) => this.end(error),
    }
  }

  #assertNoStatefulRun(): void {
    if (this.#stateRunner !== null) throw invalidRequestError('a run with state is reading this subscription')
  }

  /**
   * Commits offsets now, and resolves when the commit is durable.
   *
   * @param items the records, batches or offsets to commit; default: all processed records. A record or batch that is
   * passed here counts as processed; an offset is committed as given. A committed offset never moves backward.
   * Errors: PARTITION_NOT_OWNED if the partition has moved to another member, INVALID_REQUEST, INVALID_CONFIG for an
   * unknown field, and coordinator errors.
   */
  async commit(items?: Committable<K, V> | readonly Committable<K, V>[]): Promise<void> {
    const { handover, commits } = this.#session
    const { requestTimeoutMs } = this.client.options
    if (items === undefined) {
      throwFirstError(await commits.commitProcessed([...handover.partitions], requestTimeoutMs))
      return
    }
    const requested = listOf(items).flatMap((item) => {
      const partition = handover.find(item)
      if (partition !== null) return toCommit(partition, item) ?? []
      const { topic, partition: number } = item
      throw new StratalogError('PARTITION_NOT_OWNED', undefined, { topic, partition: number })
    })
    // If a partition has several offsets, the last one wins.
    const latest = new Map(requested.map((commit) => [commit.topicPartition, commit]))
    throwFirstError(await commits.commit(() => [...latest.values()], requestTimeoutMs))
  }

  /**
   * Used by `commitOffsets` of a producer's transaction. Returns the offsets that `commit` would commit now, to be
   * committed in that transaction.
   *
   * Errors: as for `commit`; INVALID_CONFIG unless `autoCommit` is false. With `autoCommit`, offsets could be
   * committed before the outputs of their records.
   */
  transactionOffsets(items?: Committable<K, V> | readonly Committable<K, V>[]): TransactionOffsets | null {
    if (this.#setup.subscribe.autoCommit) {
      const text = 'autoCommit is on, which commits offsets without the transaction'
      throw new StratalogError('INVALID_CONFIG', text, {
        hint: 'Pass autoCommit: false to consumer.subscribe.',
        metadata: { field: 'autoCommit' },
      })
    }
    return transactionOffsets(this.#session, items === undefined ? null : listOf(items))
  }

  /**
   * Returns the last known committed offset; null = none. Errors: INVALID_REQUEST for a partition that is not assigned.
   */
  committed(topicPartition: TopicPartition): number | null {
    const partition = this.#session.handover.find(topicPartition)
    if (partition === null)
      throw invalidRequestError(
        `partition ${topicPartition.partition} of topic ${topicPartition.topic} is not assigned`,
      )
    return partition.committed?.offset ?? null
  }

  /**
   * Stops delivering records, waits until the delivered ones are processed, commits, calls `onRevoked`, and leaves the
   * group.
   *
   * When called from a handler, a hook or a loop body, it resolves immediately, and the member leaves once that code
   * has finished.
   *
   * @param options the timeout; a later call may shorten it. Default: 30 s while the coordinator responds, 3 s while it
   * does not. Records still unprocessed by then are redelivered, and `run` stops waiting for their handlers.
   */
  close(options: CloseOptions = {}): Promise<void> {
    const isCalledFromHandler = this.isCalledWithin(this.close)
    const closing = this.#closeWithOptions(options)
    return isCalledFromHandler ? Promise.race([closing, Promise.resolve()]) : closing
  }

  async #closeWithOptions(options: CloseOptions): Promise<void> {
    const timeoutMs = closeTimeoutOf(options)
    if (timeoutMs !== undefined) this.#closeTimeoutMs = timeoutMs
    if (this.#closing !== null && timeoutMs !== undefined) void this.#session.close(timeoutMs)
    await this.#close(null)
  }

  /** Internal: resolves when any `close` that is in progress has completed. */
  override get over(): Promise<void> {
    return this.#closing ?? Promise.resolve()
  }

  protected override observerFor(): DeliveryObserver<K, V> {
    return this.#observer
  }

  /** Returns true if the topic was deleted, because the coordinator then revokes its partitions. */
  protected override willBeRevoked(partition: PartitionState, error: StratalogError): boolean {
    const willBeRevoked = isUnknownTopic(error) && this.#session.handover.partitionOf(partition) !== null
    if (willBeRevoked) this.#session.member.heartbeatNow()
    return willBeRevoked
  }

  protected override onPauseChanged(partition: PartitionState): void {
    for (const runner of this.#runners) runner.onPauseChanged(partition)
    this.#stateRunner?.onPauseChanged()
  }

  protected override mayBeAssigned(topic: string): boolean {
    const { topics, topicPattern } = this.#setup.subscribe
    return topicPattern !== '' || topics.includes(topic)
  }

  protected override assertMaySeek(partition: PartitionState): void {
    this.#stateRunner?.assertMaySeek(partition)
  }

  protected override onSeekBegun(partition: PartitionState): void {
    for (const runner of this.#runners) runner.onSeek(partition)
  }

  protected override onSeek(partition: PartitionState, offset: number): void {
    this.#session.onSeek(partition, offset)
  }

  protected override end(error: StratalogError | null): void {
    this.#failure ??= error
    // Once the client is closed, the member can neither commit nor notify the coordinator.
    if (error?.code === 'CLIENT_CLOSED') this.#session.stop()
    void this.#close(error)
  }

  #close(error: StratalogError | null): Promise<void> {
    this.#closing ??= this.#leave(error)
    return this.#closing
  }

  async #leave(error: StratalogError | null): Promise<void> {
    for (const state of this.core.partitions) this.core.halt(state)
    super.end(error)
    this.#removeAbortListener?.()
    this.#topicCheck.stop()
    this.#unreadPartitionsNotice.stop()
    this.#session.handover.assigned.notify()
    await this.#session.close(this.#closeTimeoutMs)
    this.#setup.onClosed()
  }
}

function listOf<K, V>(items: Committable<K, V> | readonly Committable<K, V>[]): readonly Committable<K, V>[] {
  return Array.isArray(items) ? (items as readonly Committable<K, V>[]) : [items as Committable<K, V>]
}

function throwFirstError(outcomes: readonly CommitOutcome[]): void {
  const failed = outcomes.find(({ error }) => error !== null)
  if (failed?.error) throw failed.error
}

function joinTimedOut(group: string, timeoutMs: number, cause: StratalogError | null): StratalogError {
  const text = `the member could not join group ${group} within ${timeoutMs} ms`
  if (cause !== null) return new StratalogError(cause.code, `${text}: ${cause.message}`, { cause, hint: cause.hint })
  const hint = 'See `stratalog group describe` and the log of the broker that coordinates the group.'
  return new StratalogError('REQUEST_TIMED_OUT', text, { hint })
}
