/** One replica's part of the broker's {@link SequenceGaps}. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { readBatchHeader } from '@stratalog/proto/records'
import type { ReplicaParts } from './partition-types.ts'
import type { ProduceOptions } from './produce-outcome.ts'
import type { BatchSequence, SequenceGaps } from './sequence-gaps.ts'

let instanceCount = 0

export class PartitionGaps {
  readonly #parts: ReplicaParts
  readonly #gaps: SequenceGaps
  /** Names and leader epochs repeat in a re-created topic. */
  readonly #id = instanceCount++

  constructor(parts: ReplicaParts) {
    this.#parts = parts
    this.#gaps = parts.context.sequenceGaps
  }

  /** Includes the leader epoch, because another leader may have rejected an earlier batch in between. */
  get #scope(): string {
    return `${this.#id} ${this.#parts.group.leaderEpoch}`
  }

  /** Records a batch after a gap, and returns whether the gap is lasting. */
  isLasting(batch: BatchSequence): boolean {
    return this.#gaps.isLasting(this.#scope, batch)
  }

  /** Call it for every rejected batch, in the order of arrival. The batch need not have been validated. */
  onRejected(batch: Buffer, error: StratalogError): void {
    if (error.metadata['reason'] === 'SEQUENCE_GAP') return
    const sequence = sequenceOf(batch)
    if (sequence !== null) this.#gaps.onFailed(this.#scope, sequence)
  }

  forget(batch: BatchSequence): void {
    this.#gaps.forget(this.#scope, batch)
  }
}

/** Whether an earlier batch of the same producer may be outstanding, and the producer would retry this one. */
export function mayOvertake({ acks, origin = 'client', isSentAlone = false }: ProduceOptions): boolean {
  return origin === 'client' && acks !== 'none' && !isSentAlone
}

/** Null if the batch has no producer, or no readable header. */
function sequenceOf(batch: Buffer): BatchSequence | null {
  try {
    const { producerId, producerEpoch, baseSequence } = readBatchHeader(batch, 0)
    return producerId === null ? null : { producerId, producerEpoch: producerEpoch!, baseSequence: baseSequence! }
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}
