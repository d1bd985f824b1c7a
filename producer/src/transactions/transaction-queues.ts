/** Combines the per-partition send queues of all transactions in progress, so that one sender can serve them. */
import type { PartitionQueue } from '../partition-queue.ts'
import type { RecordAccumulator } from '../record-accumulator.ts'
import type { SenderQueues } from '../sender-environment.ts'

export class TransactionQueues implements SenderQueues {
  /** The queues that have a batch waiting to be sent. */
  readonly active: Set<PartitionQueue> = new Set()
  readonly #accumulators = new Set<RecordAccumulator>()

  get outstandingCount(): number {
    let count = 0
    for (const accumulator of this.#accumulators) count += accumulator.outstandingCount
    return count
  }

  /** Adds the queues of a transaction's accumulator. The accumulator must share this object's `active` set. */
  add(accumulator: RecordAccumulator): void {
    this.#accumulators.add(accumulator)
  }

  delete(accumulator: RecordAccumulator): void {
    this.#accumulators.delete(accumulator)
  }

  queues(): PartitionQueue[] {
    return Array.from(this.#accumulators, (accumulator) => accumulator.queues()).flat()
  }

  queuesOf(topic: string): PartitionQueue[] {
    return Array.from(this.#accumulators, (accumulator) => accumulator.queuesOf(topic)).flat()
  }
}
