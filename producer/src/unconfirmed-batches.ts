/**
 * Batches that were written to a stream with `acks: 'none'` and that the broker may not have received yet. The broker
 * confirms them only by ending the stream without an error. If the stream ends in any other way, they may be lost.
 */
import type { StratalogError } from '@stratalog/proto'
import type { ProducerBatch } from './producer-batch.ts'
import type { DeliveryFailure } from './record-ack.ts'

/** Records that counted as sent, and were then rejected or not confirmed. */
export interface LostRecords extends DeliveryFailure {
  readonly partition: number
  /**
   * The lowest index among the lost records that were sent with `Producer.enqueue`; Infinity if none was. Such records
   * are indexed from 0 in call order (see EnqueuedRecords).
   */
  readonly firstEnqueueIndex: number
}

type WrittenBatch = Pick<ProducerBatch, 'topic' | 'partition' | 'recordCount' | 'firstEnqueueIndex'>

export class UnconfirmedBatches {
  /** The batches by correlation id. Only a summary of each is kept, so that its buffer can be released. */
  readonly #batches = new Map<number, WrittenBatch>()
  #oldestEnqueueIndex = Infinity

  get size(): number {
    return this.#batches.size
  }

  /** The lowest index among the `enqueue` records added since the last `clear`; Infinity if there is none. */
  get oldestEnqueueIndex(): number {
    return this.#oldestEnqueueIndex
  }

  add(correlationId: number, { topic, partition, recordCount, firstEnqueueIndex }: WrittenBatch): void {
    this.#batches.set(correlationId, { topic, partition, recordCount, firstEnqueueIndex })
    this.#oldestEnqueueIndex = Math.min(this.#oldestEnqueueIndex, firstEnqueueIndex)
  }

  /** Removes and returns one batch; undefined if it is unknown. */
  take(correlationId: number): WrittenBatch | undefined {
    const batch = this.#batches.get(correlationId)
    this.#batches.delete(correlationId)
    return batch
  }

  /** Returns all batches as lost records, merged into one entry per partition. */
  asLost(errorOf: (topic: string, partition: number) => StratalogError): LostRecords[] {
    const byPartition = new Map<string, WrittenBatch>()
    for (const batch of this.#batches.values()) {
      const { topic, partition } = batch
      const key = `${topic}/${partition}`
      const before = byPartition.get(key)
      byPartition.set(key, {
        topic,
        partition,
        recordCount: batch.recordCount + (before?.recordCount ?? 0),
        firstEnqueueIndex: Math.min(batch.firstEnqueueIndex, before?.firstEnqueueIndex ?? Infinity),
      })
    }
    return Array.from(byPartition.values(), (sum) => ({ ...sum, error: errorOf(sum.topic, sum.partition) }))
  }

  clear(): void {
    this.#batches.clear()
    this.#oldestEnqueueIndex = Infinity
  }
}
