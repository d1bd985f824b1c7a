/**
 * Completes batches once their result is known: settles the promises of their records, releases their buffer memory,
 * and updates the statistics.
 *
 * Records sent with `enqueue` have no promise and are called "unawaited". Their failures are reported to `onError`.
 */
import type { StratalogError } from '@stratalog/proto'
import type { BufferMemory } from './buffer-memory.ts'
import type { DrainRate } from './drain-rate.ts'
import type { EnqueuedRecords } from './enqueued-records.ts'
import type { ProducerBatch } from './producer-batch.ts'
import { ProducerCounters } from './producer-stats.ts'
import type { BatchAck, DeliveryFailure } from './record-ack.ts'
import type { LostRecords } from './unconfirmed-batches.ts'

type ErrorListener = (failure: DeliveryFailure) => void

export class BatchCompleter {
  readonly counters: ProducerCounters = new ProducerCounters()
  readonly #memory: BufferMemory
  readonly #drainRate: DrainRate
  readonly #enqueued: EnqueuedRecords
  readonly #onError: ErrorListener

  /** @param onError must not throw. */
  constructor(memory: BufferMemory, drainRate: DrainRate, enqueued: EnqueuedRecords, onError: ErrorListener) {
    this.#memory = memory
    this.#drainRate = drainRate
    this.#enqueued = enqueued
    this.#onError = onError
  }

  onAcknowledged(batch: ProducerBatch, ack: BatchAck): void {
    this.counters.batchesAcknowledged++
    this.counters.recordsAcknowledged += batch.recordCount
    if (ack.duplicate) this.counters.batchesDuplicate++
    batch.acknowledge(ack)
    this.#memory.limitBytes = this.#drainRate.bufferedBytesMax
    this.#memory.release(batch.reservedBytes)
  }

  onFailed(batch: ProducerBatch, error: StratalogError): void {
    this.counters.batchesFailed++
    this.counters.recordsFailed += batch.recordCount
    const { topic, partition, enqueuedCount } = batch
    if (enqueuedCount > 0) this.#enqueued.markLost(batch.firstEnqueueIndex)
    this.#drainRate.recordFailed(batch)
    batch.fail(error)
    this.#memory.release(batch.reservedBytes)
    if (enqueuedCount > 0) this.#onError({ topic, partition, recordCount: enqueuedCount, error })
  }

  /** With `acks: 'none'`: called when the broker rejects or never confirms records that count as acknowledged. */
  onUndelivered({ firstEnqueueIndex, ...failure }: LostRecords): void {
    this.counters.recordsUnconfirmed += failure.recordCount
    this.#enqueued.markLost(firstEnqueueIndex)
    this.#onError(failure)
  }
}
