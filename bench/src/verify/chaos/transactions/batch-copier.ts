/**
 * A chaos test client that copies batches between topics with any client library. One transaction writes the copies and
 * commits the batch's offset. All reads and writes are recorded in the history, the event log that is checked later.
 */
import type { ReadBatch, TopicPartition } from '../libraries/client-library.ts'
import type { HistoryFile } from '../workload/history-file.ts'
import type { CopyRecordsWorkload, RunPartition } from '../workload/job.ts'
import { appendBatch } from '../workload/value-runs.ts'
import type { SendingTransaction, TransactionLane } from './transaction-lane.ts'

const VALUE_BYTES = 64
const FAIL_CHANCE = 0.02

export interface BatchCopierOptions<Tx extends SendingTransaction> {
  readonly job: CopyRecordsWorkload
  /** The copier's consumer number in the history. */
  readonly number: number
  readonly history: HistoryFile
  /** Runs the copier's transactions one after another, and records them in the history. */
  readonly lane: TransactionLane<Tx>
}

export class BatchCopier<Tx extends SendingTransaction> {
  readonly counts = { copied: 0, subscriptions: 0 }
  readonly #options: BatchCopierOptions<Tx>

  constructor(options: BatchCopierOptions<Tx>) {
    this.#options = options
  }

  /**
   * Writes a new value to the target topic for each record of the batch, with the probability `job.share`.
   * @param offsets the batch's offset range, with an exclusive end
   * @param commitOffsets adds the group's new offset to the transaction
   * @returns whether the transaction was committed
   */
  async copy(
    batch: ReadBatch,
    offsets: readonly [first: number, end: number],
    commitOffsets: (tx: Tx) => unknown,
  ): Promise<boolean> {
    const { job, number: consumer, history, lane } = this.#options
    const { partitions, group, to, share } = job
    const { number: partitionNumber } = this.#partition(batch)
    const count = appendBatch(history, consumer, partitionNumber, batch)
    const targets = partitions.filter(({ topic }) => topic === to)
    const sentCount = Array.from({ length: count }, Math.random).filter((chance) => chance < share).length
    const outcome = await lane.run(async (transaction) => {
      for (const [index, target] of targets.entries()) {
        const valueCount = Math.floor((sentCount + index) / targets.length)
        if (valueCount > 0) await transaction.send(target, Array(valueCount).fill(VALUE_BYTES))
      }
      await transaction.commitOffsets(group, [partitionNumber, ...offsets], commitOffsets)
      if (Math.random() < FAIL_CHANCE) transaction.fail()
    })
    if (outcome === 'ok') this.counts.copied += count
    return outcome === 'ok'
  }

  /**
   * Records that the read position has changed. The offset is omitted (-1), because the checker detects skipped records
   * from the committed transactions.
   */
  recordSeek(target: TopicPartition): void {
    const { number, history } = this.#options
    history.append({ kind: 'place', consumer: number, partition: this.#partition(target).number, offset: -1 })
  }

  #partition({ topic, partition }: TopicPartition): RunPartition {
    return this.#options.job.partitions.find((each) => each.topic === topic && each.partition === partition)!
  }
}
