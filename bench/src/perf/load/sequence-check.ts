/**
 * Verifies that every record arrived once, and that each writer's records arrived in order within a partition.
 *
 * Memory: one bit per record, and one number for each pair of partition and writer.
 */
import { type Numbering, partitionOf, writerOf } from './numbering.ts'
import { sequenceOf } from './payload.ts'

export interface SequenceCheckOptions extends Numbering {
  readonly valueBytes: number
  readonly recordCount: number
  /** Whether the order is checked; default true. */
  readonly isOrdered?: boolean
}

export class SequenceCheck {
  readonly #options: SequenceCheckOptions
  readonly #seen: Uint8Array
  /** The last sequence number that arrived, by partition and writer; -1 before the first. */
  readonly #lastSequences: Float64Array
  readonly #writerCount: number
  #count = 0

  constructor(options: SequenceCheckOptions) {
    const { recordCount, partitionCount, writerCount = 1 } = options
    this.#options = options
    this.#writerCount = writerCount
    this.#seen = new Uint8Array(Math.ceil(recordCount / 8))
    this.#lastSequences = new Float64Array(partitionCount * writerCount).fill(-1)
  }

  /**
   * Checks a record and returns its sequence number. Throws if the record is repeated, out of order, in the wrong
   * partition, unknown or of the wrong size.
   */
  checkRecord(partition: number, value: Buffer): number {
    if (value.length !== this.#options.valueBytes) {
      throw new Error(
        `a value in partition ${partition} has ${value.length} bytes instead of ${this.#options.valueBytes}`,
      )
    }
    const sequence = sequenceOf(value)
    if (sequence >= this.#options.recordCount) throw new Error(`record ${sequence} was never written`)
    const expected = partitionOf(sequence, this.#options)
    if (expected !== null && expected !== partition) throw new Error(`record ${sequence} is in partition ${partition}`)
    const slot = partition * this.#writerCount + writerOf(sequence, this.#options)
    const last = this.#lastSequences[slot] ?? Number.NaN
    if (this.#options.isOrdered !== false && !(sequence > last)) {
      throw new Error(`record ${sequence} of partition ${partition} came after ${last}`)
    }
    this.#lastSequences[slot] = sequence
    this.#markSeen(sequence)
    return sequence
  }

  get count(): number {
    return this.#count
  }

  get isComplete(): boolean {
    return this.#count >= this.#options.recordCount
  }

  assertComplete(): void {
    const { recordCount } = this.#options
    if (this.#count === recordCount) return
    let missing = 0
    while (this.#wasSeen(missing)) missing++
    throw new Error(`read ${this.#count} of ${recordCount} records; the first that is missing is ${missing}`)
  }

  #wasSeen(sequence: number): boolean {
    return ((this.#seen[sequence >>> 3] ?? 0) & (1 << (sequence & 7))) !== 0
  }

  #markSeen(sequence: number): void {
    if (this.#wasSeen(sequence)) throw new Error(`record ${sequence} was delivered twice`)
    this.#seen[sequence >>> 3]! |= 1 << (sequence & 7)
    this.#count++
  }
}
