/** Checks one consumer's reads of one partition in a test history: offsets must increase, and skip no record. */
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
  recordRead(offset: number, isWithinBatch: boolean): void {
    const last = this.#lastOffset
    if (last !== null && offset <= last) {
      this.#anomalies.add(
        isWithinBatch ? 'int-nonmonotonic-poll' : 'nonmonotonic-poll',
        () => `${this.#name()} read offset ${offset} after ${last}`,
      )
    } else if (last !== null && offset > last + 1) this.#gaps.push({ from: last, to: offset, isWithinBatch })
    this.#lastOffset = offset
  }

  /** Reports an anomaly for each gap that contains a record. Call this once all the partition's records are known. */
  finish(): void {
    for (const { from, to, isWithinBatch } of this.#gaps) {
      const skippedOffset = this.#partition.firstValueOffsetBetween(from, to)
      if (skippedOffset === null) continue
      this.#anomalies.add(
        isWithinBatch ? 'int-poll-skip' : 'poll-skip',
        () => `${this.#name()} went from offset ${from} to ${to}, and ${skippedOffset} holds a value`,
      )
    }
  }

  #name(): string {
    return `consumer ${this.#consumer} on partition ${this.#partition.partition}`
  }
}
