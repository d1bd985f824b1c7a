/**
 * Collects records into batches per partition. Pure: time is a parameter. A batch is *settled* once it is acknowledged
 * or has failed.
 *
 * Invariant: `active` holds every queue with a batch that is not in flight.
 * Invariant: `#outstanding` holds every unsettled batch, oldest first.
 * Invariant: a batch never exceeds the size limits of the topic, the producer and the link to the leader, unless its
 * first record alone does.
 */
import type { MeasuredRecord } from '@stratalog/proto/records'
import type { BuilderPool } from './builder-pool.ts'
import { PartitionQueue, type QueueEvents, type QueueOptions } from './partition-queue.ts'
import { type EncodedBatch, ProducerBatch } from './producer-batch.ts'
import type { SenderQueues } from './sender-environment.ts'

interface SettleWaiter {
  /** Every batch below this ordinal must be settled. Ordinals number the batches in the order of their creation. */
  readonly ordinalEnd: number
  readonly wake: () => void
}

export class RecordAccumulator implements SenderQueues {
  readonly active: Set<PartitionQueue>
  #outstanding = new Set<ProducerBatch>()
  readonly #pool: BuilderPool
  readonly #options: QueueOptions
  readonly #queueEvents: QueueEvents
  readonly #topics = new Map<string, PartitionQueue[]>()
  #nextOrdinal = 0
  #settleWaiters: SettleWaiter[] = []

  /** @param active the set of queues with unsent batches. Accumulators with the same sender share one set. */
  constructor(
    pool: BuilderPool,
    options: QueueOptions,
    events: Omit<QueueEvents, 'split'>,
    active: Set<PartitionQueue> = new Set(),
  ) {
    this.active = active
    this.#pool = pool
    this.#options = options
    this.#queueEvents = {
      sealed: events.sealed,
      split: (batch, ends) => this.#split(batch, ends),
      acknowledged: (batch, ack) => {
        const bytes = batch.reusableBytes
        events.acknowledged(batch, ack)
        if (bytes !== null) this.#pool.recycle(bytes)
        this.#onSettled(batch)
      },
      failed: (batch, error) => {
        events.failed(batch, error)
        this.#onSettled(batch)
      },
    }
  }

  get outstandingCount(): number {
    return this.#outstanding.size
  }

  /**
   * The index of the oldest unsettled record that was passed to `enqueue`; Infinity if there is none. EnqueuedRecords
   * assigns these indexes.
   */
  get oldestEnqueueIndex(): number {
    let oldest = Number.POSITIVE_INFINITY
    for (const batch of this.#outstanding) oldest = Math.min(oldest, batch.firstEnqueueIndex)
    return oldest
  }

  /** Resolves once every batch opened so far is settled. */
  whenSettled(): Promise<void> {
    if (this.#outstanding.size === 0) return Promise.resolve()
    return new Promise((wake) => this.#settleWaiters.push({ ordinalEnd: this.#nextOrdinal, wake }))
  }

  queue(topic: string, partition: number): PartitionQueue {
    const queues = this.#topics.get(topic) ?? this.#topics.getOrInsert(topic, [])
    queues[partition] ??= new PartitionQueue(topic, partition, this.#options, this.#queueEvents)
    return queues[partition]
  }

  queuesOf(topic: string): PartitionQueue[] {
    return Object.values(this.#topics.get(topic) ?? [])
  }

  get topicCount(): number {
    return this.#topics.size
  }

  /** Removes the queues, with their sequence numbers, of the selected topics that have no batch. Returns their names. */
  removeEmptyTopics(isSelected: (topic: string) => boolean): string[] {
    const isEmpty = (queue: PartitionQueue): boolean => queue.oldestCreatedMs === Infinity
    const topics = [...this.#topics.keys()].filter((topic) => isSelected(topic) && this.queuesOf(topic).every(isEmpty))
    for (const topic of topics) this.#topics.delete(topic)
    return topics
  }

  queues(): PartitionQueue[] {
    return [...this.#topics.values()].flatMap((queues) => Object.values(queues))
  }

  /**
   * Encodes a record into the queue's open batch, or into a new one when it does not fit.
   *
   * @param recordBytes upper bound of the record's encoded size, which is added to the batch's reserved memory.
   * @param acceptedMs when the record was passed to the producer. A batch's age is that of its first record.
   * @returns the batch to which the record was appended.
   */
  append(
    queue: PartitionQueue,
    record: MeasuredRecord,
    recordBytes: number,
    batchBytesMax: number,
    acceptedMs: number,
  ): ProducerBatch {
    if (!queue.hasSpaceFor(recordBytes, batchBytesMax)) queue.seal()
    let batch = queue.openBatch
    if (batch === null) {
      batch = new ProducerBatch(queue.topic, queue.partition, this.#nextOrdinal++, acceptedMs, this.#pool.acquire())
      queue.openBatch = batch
      this.#outstanding.add(batch)
      this.active.add(queue)
    }
    batch.builder!.appendMeasured(record)
    batch.reservedBytes += recordBytes
    return batch
  }

  /**
   * Appends a complete batch to its queue.
   * @param acceptedMs as for `append`.
   */
  appendEncoded(encoded: EncodedBatch, acceptedMs: number): ProducerBatch {
    const queue = this.queue(encoded.topic, encoded.partition)
    const batch = ProducerBatch.of(encoded, this.#nextOrdinal++, acceptedMs)
    queue.seal()
    queue.openBatch = batch
    queue.seal()
    this.#outstanding.add(batch)
    this.active.add(queue)
    return batch
  }

  #split(batch: ProducerBatch, ends: readonly number[]): ProducerBatch[] {
    const parts = batch.split(ends, this.#pool)
    this.#outstanding.delete(batch)
    this.#outstanding = new Set([...this.#outstanding, ...parts].sort((a, b) => a.ordinal - b.ordinal))
    return parts
  }

  #onSettled(batch: ProducerBatch): void {
    this.#outstanding.delete(batch)
    if (this.#outstanding.size === 0) this.#pool.shrink()
    if (this.#settleWaiters.length === 0) return
    const [oldest] = this.#outstanding
    const isDue = ({ ordinalEnd }: SettleWaiter): boolean => oldest === undefined || ordinalEnd <= oldest.ordinal
    const due = this.#settleWaiters.filter(isDue)
    this.#settleWaiters = this.#settleWaiters.filter((waiter) => !isDue(waiter))
    for (const waiter of due) waiter.wake()
  }
}
