/**
 * A subscription with manual assignment. The application chooses the partitions and reads records, batches, or one
 * stream per partition.
 *
 * After a `break`, the next iteration continues after the last delivered record. With `onLeave: 'again'`, it starts
 * with that record instead.
 */
import { Readable } from 'node:stream'
import { type CloseOptions, closeTimeoutOf, onAbort, StratalogError, throwIfAborted } from '@stratalog/client'
import { BaseSubscription, type SubscriptionSetup } from './base-subscription.ts'
import type { ConsumerRecord } from './consumer-record.ts'
import { createTracker, offsetsOf, trackDelivery } from './delivery-tracking.ts'
import { PartitionStream, RecordIterator } from './iterators.ts'
import type { PartitionState } from './partition-state.ts'
import type { DeliveryObserver, IterationOptions, PullSource } from './pull-iterator.ts'
import type { PlannedPartition } from './start-plan.ts'
import type { SubscriptionEvents } from './subscription-events.ts'
import type { SubscriptionState } from './subscription-state.ts'
import { UnreadReporter } from './unread-watch.ts'

/**
 * How long one record may be processed before a warning reports that partitions are not being read. It is fixed for
 * manual assignment; groups set `maxProcessingTimeMs`.
 */
const MAX_PROCESSING_TIME_MS = 300_000
const READABLE_RECORDS_MAX = 256

export interface SubscriptionPartition extends PlannedPartition {
  readonly topicId: Uint8Array
}

export class Subscription<K = Buffer, V = Buffer> extends BaseSubscription<K, V, SubscriptionEvents> {
  readonly #onClosed: () => void
  readonly #stopListening: () => void
  readonly #unreadReporter: UnreadReporter
  /**
   * Whether any loop has used `onLeave: 'again'`. From then on the deliveries of all loops are tracked, because any
   * later loop may receive the redelivered record.
   */
  #isTracking = false
  readonly #observer: DeliveryObserver<K, V> = {
    isProcessedOnExit: true,
    track: (state, item) => {
      const start = { offset: offsetsOf(item).offset, leaderEpoch: -1 }
      return trackDelivery(state.tracker ?? createTracker(this.core, state, start), state, item, null)
    },
  }

  /** Use `consumer.assign`. */
  constructor(setup: SubscriptionSetup<K, V>, partitions: readonly SubscriptionPartition[]) {
    super(setup, false)
    const { client, signal, onClosed } = setup
    this.#onClosed = onClosed
    for (const planned of partitions) this.core.add(planned)
    this.fetcher.start()
    this.#unreadReporter = new UnreadReporter({
      client,
      group: null,
      partitions: () => this.assignment,
      // Assume that a record is being processed, because a manual subscription does not track that.
      isBusy: () => true,
      maxProcessingTimeMs: MAX_PROCESSING_TIME_MS,
    })
    this.#stopListening = onAbort(signal, (error) => this.end(error))
    // Emitted in the next event loop turn, so that the application can add listeners first.
    setImmediate(() => {
      for (const { topic, partition, offset, reset } of partitions) {
        if (reset !== null) this.emit('reset', { topic, partition, from: reset.from, to: offset, error: reset.error })
      }
    })
  }

  /**
   * Yields one stream per partition, to be read concurrently, and then ends. An unread stream does not delay the
   * others. A partition's error is thrown only by its own stream.
   *
   * @param options the signal also ends the partitions' iterations.
   */
  async *partitions(options: IterationOptions = {}): AsyncGenerator<PartitionStream<K, V>, void, undefined> {
    for (const state of this.core.partitions) {
      throwIfAborted(options.signal)
      if (this.closed) return
      yield new PartitionStream(this.delivery, this.delivery.cursor(state), options, (each) => this.observerFor(each))
    }
  }

  /**
   * Returns the records as a Node stream in object mode. Destroying the stream leaves the subscription open, and the
   * next loop continues after the last record that was read from the stream.
   */
  readable(options: IterationOptions = {}): Readable {
    return recordStream(this.core, this.sourceFor(this.observerFor(options)), options)
  }

  /** Whether the subscription has been read and no loop reads it any more. */
  override get isIdle(): boolean {
    const { wasRead, readerCount } = this.delivery
    return this.core.ended || (wasRead && readerCount === 0)
  }

  /** Ends this subscription because a later one replaces it. Later loops throw INVALID_REQUEST. */
  giveWay(): void {
    const text = 'this subscription was replaced by a later one of the same consumer'
    this.end(new StratalogError('INVALID_REQUEST', text, { hint: 'Create another consumer to read both.' }))
  }

  async close(options: CloseOptions = {}): Promise<void> {
    // Only validates the options. There is nothing to wait for, so the timeout is not needed.
    closeTimeoutOf(options)
    this.end(null)
  }

  protected override end(error: StratalogError | null): void {
    if (this.closed) return
    super.end(error)
    this.#stopListening?.()
    this.#unreadReporter.stop()
    this.#onClosed()
  }

  protected override observerFor({ onLeave }: IterationOptions): DeliveryObserver<K, V> | undefined {
    if (onLeave === 'again') this.#isTracking = true
    return this.#isTracking ? this.#observer : undefined
  }

  protected override onSeek(state: PartitionState, offset: number): void {
    state.tracker?.rewind({ offset, leaderEpoch: -1 })
  }
}

interface BufferedRecord {
  readonly state: PartitionState
  readonly generation: number
  readonly item: { readonly offset: number }
}

/** Creates the stream for `readable`. If it is destroyed, its buffered records are redelivered to the next loop. */
function recordStream<K, V>(
  subscriptionState: SubscriptionState,
  source: PullSource<K, V>,
  options: IterationOptions,
): Readable {
  const { observer } = source
  /** The records in the stream's buffer and the one before them, which the application is processing. */
  const buffered: BufferedRecord[] = []
  const records = new RecordIterator<K, V>(
    {
      ...source,
      observer: {
        ...(observer?.isProcessedOnExit === undefined ? {} : { isProcessedOnExit: observer.isProcessedOnExit }),
        track(state, item) {
          // A record iterator yields only records.
          buffered.push({ state, generation: state.generation, item: item as ConsumerRecord<K, V> })
          while (buffered.length > stream.readableLength + 2) buffered.shift()
          return observer?.track(state, item) ?? null
        },
      },
    },
    { ...options, onLeave: 'done' },
  )
  const returnLastRecords = (count: number): void => {
    for (const { state, generation, item } of count === 0 ? [] : buffered.splice(-count)) {
      subscriptionState.returnItem(state, generation, item.offset, { item, dismiss: () => {} })
    }
  }
  const fill = async (): Promise<void> => {
    for (;;) {
      const { done, value } = await records.next()
      if (done) stream.push(null)
      else if (stream.destroyed) returnLastRecords(1)
      else if (stream.push(value)) continue
      return
    }
  }
  const stream = new Readable({
    objectMode: true,
    highWaterMark: READABLE_RECORDS_MAX,
    read() {
      fill().catch((error: Error) => this.destroy(error))
    },
    destroy(error, callback) {
      returnLastRecords(this.readableLength + (options.onLeave === 'again' && !this.readableEnded ? 1 : 0))
      records.return().then(() => callback(error), callback)
    },
  })
  return stream
}
