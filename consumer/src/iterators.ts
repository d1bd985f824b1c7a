/**
 * The iterators over a subscription or one of its partitions: record by record, and batch by batch.
 *
 * A record or batch is *returned* if the application's loop exited without processing it. Returned items are
 * redelivered before the partition's other records.
 */
import { tracingChannel } from 'node:diagnostics_channel'
import { batchOf, ConsumerBatch } from './consumer-batch.ts'
import { ConsumerRecord } from './consumer-record.ts'
import type { Delivery, PartitionCursor } from './delivery.ts'
import { type DeliveryObserver, type IterationOptions, PullIterator, type PullSource } from './pull-iterator.ts'

/** The tracing context of a batch. All its events share the same object. */
export interface BatchTrace {
  readonly batch: ConsumerBatch<unknown, unknown>
  /** Set before `asyncEnd`: `processed`, or `left` if the loop exited at this batch by `break` or an error. */
  result?: 'processed' | 'left'
}

const BATCH_CHANNEL = tracingChannel<BatchTrace, unknown>('stratalog:consumer:batch')

/** Traces a batch from its delivery until the loop requests the next one or exits. */
class BatchTracer<K, V> {
  #trace: BatchTrace | null = null

  traceNext(next: Promise<IteratorResult<ConsumerBatch<K, V>, undefined>>): typeof next {
    if (!BATCH_CHANNEL.hasSubscribers) return next
    return next.then((result) => {
      if (result.done !== true) this.#begin({ batch: result.value })
      return result
    })
  }

  end(result: 'processed' | 'left'): void {
    const trace = this.#trace
    if (trace === null) return
    this.#trace = null
    trace.result = result
    BATCH_CHANNEL.asyncStart.publish(trace)
    BATCH_CHANNEL.asyncEnd.publish(trace)
  }

  #begin(trace: BatchTrace): void {
    this.#trace = trace
    BATCH_CHANNEL.start.runStores(trace, () => {})
    BATCH_CHANNEL.end.publish(trace)
  }
}

export class RecordIterator<K, V> extends PullIterator<K, V, ConsumerRecord<K, V>> {
  protected override nextOf(cursor: PartitionCursor<K, V>): ConsumerRecord<K, V> | null {
    if (cursor.state.returned.size > 0) return takeReturnedRecord(cursor)
    return cursor.nextRecord()
  }
}

/** Iterates over batches. The position moves to the end of a batch as soon as the batch is delivered. */
export class BatchIterator<K, V> extends PullIterator<K, V, ConsumerBatch<K, V>> {
  readonly #tracer = new BatchTracer<K, V>()

  override next(): Promise<IteratorResult<ConsumerBatch<K, V>, undefined>> {
    this.#tracer.end('processed')
    return this.#tracer.traceNext(super.next())
  }

  override return(): Promise<IteratorResult<ConsumerBatch<K, V>, undefined>> {
    this.#tracer.end('left')
    return super.return()
  }

  protected override nextOf(cursor: PartitionCursor<K, V>, delivery: Delivery<K, V>): ConsumerBatch<K, V> | null {
    if (cursor.state.returned.size > 0) return takeReturnedBatch(cursor)
    return delivery.takeRemainingBatch(cursor)
  }
}

/** Returns the first record to redeliver; a returned batch is redelivered record by record. Errors: CORRUPT_MESSAGE. */
function takeReturnedRecord<K, V>(cursor: PartitionCursor<K, V>): ConsumerRecord<K, V> | null {
  const { returned, isPausedOrHalted } = cursor.state
  for (let first = returned.first; first !== undefined && !isPausedOrHalted; first = returned.first) {
    // Returned items were delivered by this subscription, so their types are K and V.
    const item = first.item as ConsumerRecord<K, V> | ConsumerBatch<K, V>
    const offset = returned.firstOffset ?? 0
    if (item instanceof ConsumerRecord) {
      returned.remove(offset)
      return item
    }
    const records = [...item]
    returned.remove(offset)
    for (const record of records) returned.add(record.offset, { item: record, dismiss: first.dismiss })
    if (records.length === 0) first.dismiss()
  }
  return cursor.state.isPausedOrHalted ? null : cursor.nextRecord()
}

function takeReturnedBatch<K, V>(cursor: PartitionCursor<K, V>): ConsumerBatch<K, V> | null {
  const { returned, isPausedOrHalted } = cursor.state
  const { first, firstOffset } = returned
  if (first === undefined || firstOffset === null || isPausedOrHalted) return null
  returned.remove(firstOffset)
  const item = first.item as ConsumerRecord<K, V> | ConsumerBatch<K, V>
  return item instanceof ConsumerBatch ? item : batchOf(item)
}

export class PartitionStream<K = Buffer, V = Buffer> implements AsyncIterable<ConsumerRecord<K, V>> {
  readonly topic: string
  readonly partition: number
  readonly #source: PullSource<K, V>
  readonly #options: IterationOptions
  readonly #observerFor: (options: IterationOptions) => DeliveryObserver<K, V> | undefined

  constructor(
    delivery: Delivery<K, V>,
    cursor: PartitionCursor<K, V>,
    options: IterationOptions,
    observerFor: (options: IterationOptions) => DeliveryObserver<K, V> | undefined = () => undefined,
  ) {
    this.topic = cursor.state.topic
    this.partition = cursor.state.partition
    this.#source = { delivery, signal: cursor.signal, acquire: () => delivery.acquireFrom(cursor) }
    this.#options = options
    this.#observerFor = observerFor
  }

  records(options: IterationOptions = this.#options): RecordIterator<K, V> {
    return new RecordIterator({ ...this.#source, observer: this.#observerFor(options) }, options)
  }

  batches(options: IterationOptions = this.#options): BatchIterator<K, V> {
    return new BatchIterator({ ...this.#source, observer: this.#observerFor(options) }, options)
  }

  [Symbol.asyncIterator](): RecordIterator<K, V> {
    return this.records()
  }
}
