/** Identifies the batches that belong to aborted transactions. */
import { baseOffsetOf, isControl, isTransactional, producerIdOf } from './header-fields.ts'
import type { AbortedTransaction } from './transaction-marker.ts'

export class AbortedBatches {
  readonly #byProducer: ReadonlyMap<number, readonly AbortedTransaction[]>

  constructor(transactions: readonly AbortedTransaction[]) {
    this.#byProducer = Map.groupBy(transactions, ({ producerId }) => producerId)
  }

  /**
   * Whether the batch at `position` belongs to one of the aborted transactions given to the constructor. Returns false
   * for transaction markers.
   */
  has(buffer: Buffer, position: number): boolean {
    if (!isTransactional(buffer, position) || isControl(buffer, position)) return false
    const transactions = this.#byProducer.get(producerIdOf(buffer, position)!)
    if (transactions === undefined) return false
    const offset = baseOffsetOf(buffer, position)
    return transactions.some(({ firstOffset, lastOffset }) => firstOffset <= offset && offset < lastOffset)
  }
}
