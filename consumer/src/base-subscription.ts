/**
 * Base class of manual and group subscriptions. Each record is delivered to one iteration, in order within its
 * partition.
 */
import { EventEmitter, setMaxListeners } from 'node:events'
import {
  type Client,
  type CloseOptions,
  isStratalogError,
  type StratalogError,
  throwIfAborted,
} from '@stratalog/client'
import { checkOptions, type TopicPartition } from '@stratalog/proto'
import { onAbort } from '@stratalog/proto/waiting'
import { BatchLoader } from './batch-loader.ts'
import { callersOf, isCalledWithin } from './call-scope.ts'
import type { ConsumerBatch } from './consumer-batch.ts'
import type { ConsumerRecord } from './consumer-record.ts'
import { Delivery } from './delivery.ts'
import { markProcessed } from './delivery-tracking.ts'
import { Fetcher } from './fetcher.ts'
import { BatchIterator, RecordIterator } from './iterators.ts'
import type { ResolvedConsumerOptions } from './options.ts'
import type { PartitionState } from './partition-state.ts'
import { invalidRequestError, type PauseSelection, type Position, resolvePosition } from './positions.ts'
import { type DeliveryObserver, ITERATION_OPTIONS, type IterationOptions, type PullSource } from './pull-iterator.ts'
import { type OffsetLookup, offsetLookupFor, planStart } from './start-plan.ts'
import type { EmitEvent, SubscriptionEvents } from './subscription-events.ts'
import { SubscriptionState } from './subscription-state.ts'

export interface AssignedPartition extends TopicPartition {
  readonly position: number
  /** Exclusive; null if the partition is followed indefinitely. */
  readonly endOffset: number | null
  readonly lag: number
  readonly paused: boolean
}

export interface SubscriptionSetup<K, V> {
  readonly client: Client
  readonly options: ResolvedConsumerOptions<K, V>
  readonly signal: AbortSignal | undefined
  readonly onClosed: () => void
}

export abstract class BaseSubscription<K, V, Events extends SubscriptionEvents & Record<keyof Events, unknown[]>>
  extends EventEmitter<Events>
  implements AsyncIterable<ConsumerRecord<K, V>>, AsyncDisposable
{
  protected readonly client: Client
  /** The state machine of the subscription's partitions. */
  protected readonly core: SubscriptionState
  protected readonly delivery: Delivery<K, V>
  protected readonly fetcher: Fetcher
  protected readonly offsets: OffsetLookup
  readonly #closeController = new AbortController()

  /** @param isAssignmentDynamic whether partitions can be added and removed later. */
  constructor({ client, options }: SubscriptionSetup<K, V>, isAssignmentDynamic: boolean) {
    super()
    this.client = client
    this.offsets = offsetLookupFor(client.admin, options.isolation)
    this.core = new SubscriptionState(
      { ...options, changing: isAssignmentDynamic },
      {
        onCommands: (sessionId) => this.fetcher.onCommands(sessionId),
        onReady: (partition) => this.delivery.onReady(partition),
        onDetached: () => this.fetcher.attachDetached(),
        onTombstonesRemoved: (partition, lastOffset) => this.#onTombstonesRemoved(partition, lastOffset),
      },
    )
    const { signal } = this.#closeController
    setMaxListeners(0, signal)
    const loader = BatchLoader.of(options, { client, signal })
    this.delivery = new Delivery(this.core, options, (error) => this.#onSkipped(error), loader)
    this.fetcher = new Fetcher({
      client,
      core: this.core,
      emit: this.emitLater,
      onOutOfRange: options.onOutOfRange,
      isGroupMember: isAssignmentDynamic,
      stallTimeoutMs: options.stallTimeoutMs,
      rack: options.rack,
      willBeRevoked: (partition, error) => this.willBeRevoked(partition, error),
      onClientClosed: (error) => this.end(error),
    })
    if (loader === null) return
    // Another cluster's schemas would misread the prefetched records.
    const stopWatching = client.history.onChange((change) => {
      if (change === 'other') for (const partition of this.core.partitions) this.core.dropPrefetched(partition)
    })
    onAbort(signal, stopWatching)
  }

  /** Internal: whether `method` is being called from a handler, hook or loop body that `close` would wait for. */
  isCalledWithin(method: (...args: never[]) => unknown): boolean {
    if (isCalledWithin(this)) return true
    const entries = this.core.partitions.flatMap(({ tracker }) => [...(tracker?.processing ?? [])])
    const loops = new Set(entries.flatMap(({ loopFunction }) => loopFunction ?? []))
    return loops.size > 0 && callersOf(method).some((caller) => loops.has(caller))
  }

  /** Whether the consumer's next subscription may replace this one. */
  get isIdle(): boolean {
    return false
  }

  /** Internal: resolves when any `close` that is in progress has completed. */
  get over(): Promise<void> {
    return Promise.resolve()
  }

  abstract close(options?: CloseOptions): Promise<void>

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The same as `records()`. */
  [Symbol.asyncIterator](): RecordIterator<K, V> {
    return this.records()
  }

  /**
   * Iterates over the records of all partitions, round-robin, until the requested end or until the subscription is
   * closed.
   *
   * Errors, thrown by the iteration: CANCELLED when a signal is aborted; CLIENT_CLOSED; OFFSET_OUT_OF_RANGE,
   * CORRUPT_MESSAGE, UNKNOWN_TOPIC_OR_PARTITION and other non-retriable errors. A non-retriable error is thrown by
   * every later iteration too, until `seek` is called on the affected partition.
   */
  records(options: IterationOptions = {}): RecordIterator<K, V> {
    return new RecordIterator(this.sourceFor(this.observerFor(options)), options)
  }

  /** Like `records`, but yields batches. A batch counts as delivered when it is yielded. */
  batches(options: IterationOptions = {}): BatchIterator<K, V> {
    return new BatchIterator(this.sourceFor(this.observerFor(options)), options)
  }

  get assignment(): AssignedPartition[] {
    return this.core.partitions.map(({ topic, partition, nextOffset, endOffset, lag, paused }) => ({
      topic,
      partition,
      position: nextOffset,
      endOffset,
      lag,
      paused,
    }))
  }

  /**
   * Marks `item` and all earlier records of its batch as processed. Call it before `break` or `return`, so that the
   * next loop continues after it.
   */
  done(item: ConsumerRecord<K, V> | ConsumerBatch<K, V>): void {
    const { tracker } = this.find(item)
    if (tracker !== null) markProcessed(tracker, item)
  }

  get closed(): boolean {
    return this.#closeController.signal.aborted
  }

  /** Returns the next offset to be delivered. Errors: INVALID_REQUEST for a partition that is not assigned. */
  position(topicPartition: TopicPartition): number {
    return this.find(topicPartition).nextOffset
  }

  /** Returns the lag in records, for one partition or all. Uses the last reported end offsets and sends no request. */
  lag(topicPartition?: TopicPartition): number {
    if (topicPartition !== undefined) return this.find(topicPartition).lag
    return this.core.partitions.reduce((sum, partition) => sum + partition.lag, 0)
  }

  /** Bytes of batches that have been fetched but not yet delivered. */
  get bufferedBytes(): number {
    return this.core.partitions.reduce((sum, partition) => sum + partition.bufferedBytes, 0)
  }

  /**
   * Stops delivering and fetching the records of a partition, of a topic, or by default of the whole subscription.
   * Buffered records are kept. The pause of a topic or subscription includes the partitions that are assigned later.
   * Errors: INVALID_REQUEST for a partition that is not assigned, or a topic that is not read.
   */
  pause(selection?: PauseSelection): void {
    this.#setPaused(selection, true)
  }

  /** Ends the pauses of the selected partitions, whichever call has paused them. Errors: as for `pause`. */
  resume(selection?: PauseSelection): void {
    this.#setPaused(selection, false)
  }

  #setPaused(selection: PauseSelection | undefined, isPaused: boolean): void {
    if (selection !== undefined && typeof selection?.topic !== 'string')
      throw invalidRequestError('pause and resume take { topic, partition }, { topic } or nothing')
    const { topic = null, partition } = selection ?? {}
    if (selection !== undefined && partition === undefined)
      checkOptions('pause or resume', selection, { topic: true, partition: true })
    if (topic !== null && !this.mayBeAssigned(topic)) throw invalidRequestError(`topic ${topic} is not assigned`)
    const selected =
      partition === undefined ? this.core.setDefaultPause(topic, isPaused) : [this.find({ topic: topic!, partition })]
    for (const state of selected) {
      if (isPaused) this.core.pause(state)
      else this.core.resume(state)
    }
    for (const state of selected) this.onPauseChanged(state)
  }

  /**
   * Moves the partition to another position and clears its error. No record fetched before the seek is delivered after
   * the call. An offset is validated only when it is fetched.
   *
   * Errors: INVALID_REQUEST; broker errors and CANCELLED if the position must be looked up, in which case the partition
   * fails too.
   */
  async seek(topicPartition: TopicPartition, position: Position, options: IterationOptions = {}): Promise<void> {
    checkOptions('seek', options, ITERATION_OPTIONS)
    const partition = this.find(topicPartition)
    const target = resolvePosition(position, 'position')
    throwIfAborted(options.signal)
    this.assertMaySeek(partition)
    this.core.beginSeek(partition)
    const { generation } = partition
    this.onSeekBegun(partition)
    let offset: number
    try {
      if (target.kind === 'offset') {
        offset = target.offset
      } else {
        const lookupSignal = AbortSignal.any([
          this.#closeController.signal,
          ...(options.signal === undefined ? [] : [options.signal]),
        ])
        const request = { topic: partition.topic, partition: partition.partition, start: target, end: null }
        const [planned] = await planStart(this.offsets, [request], 'fail', lookupSignal)
        partition.bounds = planned!.bounds
        offset = planned!.offset
      }
    } catch (error) {
      if (isStratalogError(error) && partition.generation === generation) this.core.fail(partition, error)
      throw error
    }
    if (partition.generation !== generation || this.closed) return
    this.core.endSeek(partition, offset, target.kind !== 'offset')
    this.fetcher.onSeek(partition)
    this.onSeek(partition, offset)
  }

  /**
   * Returns the observer that tracks the deliveries of an iteration with these options; undefined if they are not
   * tracked.
   */
  protected observerFor(_options: IterationOptions): DeliveryObserver<K, V> | undefined {
    return undefined
  }

  /** Whether this error will cause the partition to be revoked, in which case the application does not see it. */
  protected willBeRevoked(_partition: PartitionState, _error: StratalogError): boolean {
    return false
  }

  protected mayBeAssigned(topic: string): boolean {
    return this.core.partitions.some((partition) => partition.topic === topic)
  }

  protected assertMaySeek(_partition: PartitionState): void {}

  protected onPauseChanged(_partition: PartitionState): void {}

  protected onSeekBegun(_partition: PartitionState): void {}

  protected onSeek(_partition: PartitionState, _offset: number): void {}

  /**
   * Ends streams and iterations immediately.
   * @param error the error that iterations throw; null = they end normally.
   */
  protected end(error: StratalogError | null): void {
    if (this.closed) return
    this.#closeController.abort()
    this.fetcher.close()
    this.delivery.close(error)
  }

  protected sourceFor(observer: DeliveryObserver<K, V> | undefined): PullSource<K, V> {
    const { delivery } = this
    return { delivery, signal: delivery.signal, acquire: () => delivery.acquire(), observer }
  }

  /** Returns the state of an assigned partition. Errors: INVALID_REQUEST if it is not assigned. */
  protected find(topicPartition: TopicPartition): PartitionState {
    const { topic, partition } = topicPartition
    // Use the last match, because a re-created topic may briefly appear twice.
    const found = this.core.partitions.findLast((state) => state.topic === topic && state.partition === partition)
    if (found === undefined) throw invalidRequestError(`partition ${partition} of topic ${topic} is not assigned`)
    return found
  }

  #onSkipped(error: StratalogError): void {
    this.emitLater('skipped', error)
    if ((this as EventEmitter).listenerCount('skipped') > 0) return
    this.client.notices.reportRecurring('record skipped', {
      code: 'RECORD_FAILED',
      message: `a record was skipped: ${error.message}`,
      hint: 'Listen for the event `skipped` to handle such records.',
      details: { err: error },
    })
  }

  #onTombstonesRemoved({ topic, partition, startOffset, firstBounds }: PartitionState, lastOffset: number): void {
    this.emitLater('tombstonesRemoved', { topic, partition, lastOffset })
    if ((this as EventEmitter).listenerCount('tombstonesRemoved') > 0) return
    // A reader that starts at the beginning does not find the deleted values either.
    if (firstBounds !== null && startOffset <= firstBounds.logStartOffset && lastOffset < firstBounds.highWatermark)
      return
    this.client.notices.reportOnce(`tombstones ${topic}-${partition}`, {
      code: 'TOMBSTONES_MISSED',
      message: `compaction may have removed tombstones from ${topic}-${partition} after offset ${startOffset} before this consumer read them, so a copy of the topic may keep deleted keys`,
      hint: 'Rebuild the copy from the beginning of the topic, as `watch` does. Raise delete.retention.ms above the longest time for which a consumer lags.',
    })
  }

  /** Emits an event in a microtask of its own, so that a listener that throws does not interrupt the caller. */
  protected readonly emitLater: EmitEvent = (name, ...event) => {
    // The cast is needed because EventEmitter's types cannot infer that Events includes these events.
    queueMicrotask(() => (this as EventEmitter).emit(name, ...event))
  }
}
