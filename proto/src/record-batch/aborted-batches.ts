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

  /** False for markers, and for all batches outside of the offsets that the transactions were looked up for. */
  has(buffer: Buffer, position: number): boolean {
    if (!isTransactional(buffer, position) || isControl(buffer, position)) return false
    const transactions = this.#byProducer.get(producerIdOf(buffer, position)!)
    if (transactions === undefined) return false
    const offset = baseOffsetOf(buffer, position)
    return transactions.some(({ firstOffset, lastOffset }) => firstOffset <= offset && offset < lastOffset)
  }
}
