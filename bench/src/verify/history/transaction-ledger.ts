/**
 * Stores the producer, reads and outcome of each transaction in a history (the recorded events of a test run).
 *
 * Each transaction has an index that is unique across producers. Memory: 16 bytes per transaction, and 20 per offset
 * range that it read.
 */
import { ChunkedNumbers } from './chunked-array.ts'
import type { CommitEvent, EndedEvent, TransactionOutcome } from './history-event.ts'

const OPEN = 0
/** The commit was requested, and its outcome is unknown. */
const COMMITTING = 1
const OK = 2
const FAILED = 3
const STATES = { ok: OK, failed: FAILED, unknown: COMMITTING } as const satisfies Record<TransactionOutcome, number>

/** A range of offsets that a transaction has read. */
export interface TransactionRead {
  readonly transaction: number
  readonly partition: number
  readonly first: number
  /** The exclusive end offset. */
  readonly end: number
  /** The group that processed the range in this transaction, or null. */
  readonly group: string | null
}

export class TransactionLedger {
  /** Each transaction's index plus 1 (0 = unknown), by producer and the producer's own number for the transaction. */
  readonly #indexes = new Map<number, ChunkedNumbers>()
  readonly #producers = new ChunkedNumbers(0)
  readonly #transactionNumbers = new ChunkedNumbers(0)
  readonly #states = new ChunkedNumbers(OPEN)
  /**
   * Five numbers per range read: transaction, partition, first offset, end, and index in `#groups` + 1 (0 = no group).
   */
  readonly #reads = new ChunkedNumbers(0)
  readonly #groups: string[] = []

  get count(): number {
    return this.#producers.length
  }

  /** Returns the index of a producer's transaction. Adds the transaction if it is new. */
  indexOf(producer: number, number: number): number {
    let indexes = this.#indexes.get(producer)
    if (indexes === undefined) {
      indexes = new ChunkedNumbers(0)
      this.#indexes.set(producer, indexes)
    }
    const known = indexes.get(number)
    if (known > 0) return known - 1
    const index = this.count
    this.#producers.set(index, producer)
    this.#transactionNumbers.set(index, number)
    indexes.set(number, index + 1)
    return index
  }

  recordCommitRequest({ producer, transaction, reads, group }: CommitEvent): void {
    const index = this.indexOf(producer, transaction)
    this.#states.set(index, COMMITTING)
    const groupNumber = group === null ? 0 : this.#groupNumber(group)
    for (const range of reads) {
      for (const value of [index, ...range, groupNumber]) this.#reads.set(this.#reads.length, value)
    }
  }

  recordOutcome({ producer, transaction, outcome }: EndedEvent): void {
    this.#states.set(this.indexOf(producer, transaction), STATES[outcome])
  }

  /** Whether the transaction is still sending, so its commit has not been requested. */
  isOpen(index: number): boolean {
    return this.#states.get(index) === OPEN
  }

  outcomeOf(index: number): TransactionOutcome {
    const state = this.#states.get(index)
    if (state === COMMITTING) return 'unknown'
    return state === OK ? 'ok' : 'failed'
  }

  nameOf(index: number): string {
    return `transaction ${this.#transactionNumbers.get(index)} of producer ${this.#producers.get(index)}`
  }

  /** Describes why the transaction's values must not be read. */
  describeFailure(index: number): string {
    const how = this.isOpen(index) ? 'was never committed, because its client exited first' : 'failed'
    return `${this.nameOf(index)} ${how}`
  }

  /** Yields all ranges that transactions have read. The ranges of one transaction are consecutive. */
  *reads(): Generator<TransactionRead, void, undefined> {
    const reads = this.#reads
    for (let at = 0; at < reads.length; at += 5) {
      const group = reads.get(at + 4)
      yield {
        transaction: reads.get(at),
        partition: reads.get(at + 1),
        first: reads.get(at + 2),
        end: reads.get(at + 3),
        group: group === 0 ? null : this.#groups[group - 1]!,
      }
    }
  }

  #groupNumber(group: string): number {
    const known = this.#groups.indexOf(group)
    return known >= 0 ? known + 1 : this.#groups.push(group)
  }
}
