/** The position of one consumer in one partition, and the offsets that it skipped. */
import type { AnomalyLedger } from './anomaly.ts'
import type { PartitionLedger } from './partition-ledger.ts'

interface Gap {
  readonly from: number
  readonly to: number
  readonly isWithinBatch: boolean
}

/** Keeps all offset gaps in memory. Gaps are rare: control batches cause one or two for each leader change. */
export class ConsumerTracker {
  readonly #consumer: number
  readonly #partition: PartitionLedger
  readonly #anomalies: AnomalyLedger
  readonly #gaps: Gap[] = []
  /** Last offset read; null = any offset may come next. */
  #lastOffset: number | null = null

  constructor(consumer: number, partition: PartitionLedger, anomalies: AnomalyLedger) {
    this.#consumer = consumer
    this.#partition = partition
    this.#anomalies = anomalies
  }

  /** Sets the offset at which the next read must begin; -1 allows any. */
  seek(offset: number): void {
    this.#lastOffset = offset < 0 ? null : offset - 1
  }

  /** @param isWithinBatch whether the previous offset was in the same batch */
  read(offset: number, isWithinBatch: boolean): void {
    const last = this.#lastOffset
    if (last !== null && offset <= last) {
      this.#anomalies.add(
        isWithinBatch ? 'int-nonmonotonic-poll' : 'nonmonotonic-poll',
        () => `${this.#name()} read offset ${offset} after ${last}`,
      )
    } else if (last !== null && offset > last + 1) this.#gaps.push({ from: last, to: offset, isWithinBatch })
    this.#lastOffset = offset
  }

  /** Reports the gaps that contain a value. Call this once all values are known. */
  finish(): void {
    for (const { from, to, isWithinBatch } of this.#gaps) {
      const skipped = this.#partition.valueBetween(from, to)
      if (skipped === null) continue
      this.#anomalies.add(
        isWithinBatch ? 'int-poll-skip' : 'poll-skip',
        () => `${this.#name()} went from offset ${from} to ${to}, and ${skipped} holds a value`,
      )
    }
  }

  #name(): string {
    return `consumer ${this.#consumer} on partition ${this.#partition.partition}`
  }
}
