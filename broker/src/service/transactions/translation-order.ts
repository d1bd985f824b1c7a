/**
 * Keeps the batch of a pre-KIP-890 client from being translated before its predecessor.
 *
 * Such a client's sequence continues across transactions, and the coordinator takes the first batch that it sees for the
 * transaction's first. A batch that had overtaken another would shut that one out. A batch therefore passes only if this
 * broker has settled its predecessor, or if the gap before it is lasting.
 */
import { addSequence } from '@stratalog/proto/records'
import { isBefore, type ProducerBatch } from '../../partition/producer-state.ts'
import { SequenceGaps, sequenceKeyOf } from '../../partition/sequence-gaps.ts'
import type { Clock } from '../../runtime/clock.ts'

/** About 6 MiB. A producer that is evicted retries one batch. */
const SEQUENCE_COUNT_MAX = 50_000

/** Batches have the client's producer id, epoch and sequence. `partitionKey` identifies their partition. */
export class TranslationOrder {
  readonly #gaps: SequenceGaps
  /** The next sequence of each producer in each partition, least recently used first. */
  readonly #nextSequences = new Map<string, number>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#gaps = new SequenceGaps(clock)
  }

  admits(partitionKey: string, batch: ProducerBatch): boolean {
    return this.#followsSettled(partitionKey, batch) || this.#gaps.isLasting(partitionKey, batch)
  }

  /** Call it if an admitted batch was translated, or has failed with an error that its client does not retry. */
  onSettled(partitionKey: string, batch: ProducerBatch): void {
    const key = sequenceKeyOf(partitionKey, batch)
    this.#gaps.forget(partitionKey, batch)
    this.#nextSequences.delete(key)
    this.#nextSequences.set(key, addSequence(batch.baseSequence, batch.recordCount))
    if (this.#nextSequences.size > SEQUENCE_COUNT_MAX)
      this.#nextSequences.delete(this.#nextSequences.keys().next().value!)
  }

  /** Call it if an admitted batch has failed with a retriable error. */
  onFailed(partitionKey: string, batch: ProducerBatch): void {
    const key = sequenceKeyOf(partitionKey, batch)
    this.#gaps.onFailed(partitionKey, batch)
    // After an abort, a client may use sequences again that were translated for the aborted transaction.
    const next = this.#nextSequences.get(key)
    if (next !== undefined && isBefore(batch.baseSequence, next)) this.#nextSequences.set(key, batch.baseSequence)
  }

  #followsSettled(partitionKey: string, batch: ProducerBatch): boolean {
    const next = this.#nextSequences.get(sequenceKeyOf(partitionKey, batch))
    return batch.baseSequence === (next ?? 0) || (next !== undefined && isBefore(batch.baseSequence, next))
  }
}
