/** Identifies the batches that belong to aborted transactions. */
import { baseOffsetOf, isControl, isTransactional, producerIdOf } from './header-fields.ts'
import type { AbortedTransaction } from './transaction-marker.ts'

export class AbortedBatches {
  readonly #byProducer = new Map<number, AbortedTransaction[]>()

  constructor(transactions: readonly AbortedTransaction[]) {
    for (const transaction of transactions) {
      const known = this.#byProducer.get(transaction.producerId)
      if (known === undefined) this.#byProducer.set(transaction.producerId, [transaction])
      else known.push(transaction)
    }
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
