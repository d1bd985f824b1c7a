/**
 * Reconstructs the content of one partition from a test's history of client operations. Acknowledgements and reads show
 * which value is at each offset. A value is identified by its producer and its sequence number.
 *
 * Invariant: the first value seen at an offset is kept. A different one is reported as an anomaly.
 */
import type { AnomalyLedger } from './anomaly.ts'
import { ChunkedNumbers } from './chunked-array.ts'

const NO_PRODUCER = 0xffff_ffff

export class PartitionLedger {
  readonly partition: number
  readonly #anomalies: AnomalyLedger
  readonly #producers = new ChunkedNumbers(NO_PRODUCER)
  readonly #sequences = new ChunkedNumbers(0)
  /** The leader epoch of each offset, plus one. 0 means that the offset has not been read yet. */
  readonly #epochs = new ChunkedNumbers(0)
  /** Highest offset that was read or acknowledged with `acks=all`; -1 if there is none. */
  #highestOffset = -1
  #highestOffsetEpoch = 0
  #highestReadOffset = -1
  /** When an offset above 0 was first acknowledged, in ms. */
  firstNonZeroAckMs: number = Number.POSITIVE_INFINITY
  /** The end offset that consumers see after all faults and writes have stopped; null if unknown. */
  finalEnd: number | null = null

  constructor(partition: number, anomalies: AnomalyLedger) {
    this.partition = partition
    this.#anomalies = anomalies
  }

  get highestOffset(): number {
    return this.#highestOffset
  }

  /**
   * Lowest epoch of a leader that reported {@link highestOffset}, or infinity if no leader reported its epoch. A leader
   * with a lower epoch may not know that the offset is committed. That holds even if that leader wrote the batch,
   * because a later leader may have committed the batch.
   */
  get highestOffsetEpoch(): number {
    return this.#highestOffsetEpoch
  }

  get highestReadOffset(): number {
    return this.#highestReadOffset
  }

  get length(): number {
    return this.#producers.length
  }

  hasValueAt(offset: number): boolean {
    return this.#producers.get(offset) !== NO_PRODUCER
  }

  /** Returns null if no client has seen a value there. */
  valueAt(offset: number): { readonly producer: number; readonly sequence: number } | null {
    if (!this.hasValueAt(offset)) return null
    return { producer: this.#producers.get(offset), sequence: this.#sequences.get(offset) }
  }

  /** Records that the offset holds this value, according to the leader of epoch `leaderEpoch`. */
  record(offset: number, producer: number, sequence: number, leaderEpoch: number, source: string): void {
    if (offset > this.#highestOffset) {
      this.#highestOffset = offset
      this.#highestOffsetEpoch = leaderEpoch
    } else if (offset === this.#highestOffset)
      this.#highestOffsetEpoch = Math.min(this.#highestOffsetEpoch, leaderEpoch)
    const knownProducer = this.#producers.get(offset)
    if (knownProducer === NO_PRODUCER) {
      this.#producers.set(offset, producer)
      this.#sequences.set(offset, sequence)
    } else if (knownProducer !== producer || this.#sequences.get(offset) !== sequence) {
      const knownSequence = this.#sequences.get(offset)
      this.#anomalies.add(
        'inconsistent-offsets',
        () =>
          `partition ${this.partition} offset ${offset}: value ${knownProducer}/${knownSequence}, and by ${source} value ${producer}/${sequence}`,
      )
    }
  }

  /** Records that the offset was read in a batch of this epoch. */
  recordRead(offset: number, epoch: number): void {
    if (offset > this.#highestReadOffset) this.#highestReadOffset = offset
    const known = this.#epochs.get(offset)
    if (known === 0) this.#epochs.set(offset, epoch + 1)
    else if (known !== epoch + 1) {
      this.#anomalies.add(
        'inconsistent-epochs',
        () => `partition ${this.partition} offset ${offset}: read under epoch ${known - 1} and under ${epoch}`,
      )
    }
  }

  /** The first offset in (from, to) that holds a value, or null. */
  firstValueOffsetBetween(from: number, to: number): number | null {
    const end = Math.min(to, this.length)
    for (let offset = from + 1; offset < end; offset++) if (this.hasValueAt(offset)) return offset
    return null
  }

  /** Runs the checks that need the whole log. */
  finish(): void {
    let highestEpoch = 0
    for (let offset = 0; offset < this.#epochs.length; offset++) {
      const epoch = this.#epochs.get(offset)
      if (epoch === 0) continue
      const before = highestEpoch
      if (epoch < before) {
        this.#anomalies.add(
          'epoch-order',
          () => `partition ${this.partition} offset ${offset}: epoch ${epoch - 1} after epoch ${before - 1}`,
        )
      } else highestEpoch = epoch
    }
    const { finalEnd, partition } = this
    if (finalEnd === null) return
    if (this.#highestOffset >= finalEnd) {
      this.#anomalies.add(
        'beyond-final-end',
        () => `partition ${partition}: offset ${this.#highestOffset} is known, and the partition ends at ${finalEnd}`,
      )
    }
    if (this.#highestReadOffset < finalEnd - 1) {
      this.#anomalies.add(
        'short-final-read',
        () =>
          `partition ${partition}: read up to offset ${this.#highestReadOffset}, and the partition ends at ${finalEnd}`,
      )
    }
  }
}
