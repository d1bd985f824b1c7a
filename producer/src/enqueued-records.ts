/**
 * Tracks the records passed to `Producer.enqueue`, to find the largest N such that the first N are all acknowledged.
 * After a failure, the application can resume its input at record N.
 *
 * Records are numbered from 0 in call order. Batches normally track the numbers of their records. A number is stored
 * here only if its record is not in a batch yet or has a callback.
 */

export class EnqueuedRecords {
  #assignedCount = 0
  #firstLostNumber = Infinity
  /** Numbers of the records that no batch tracks, in ascending order. */
  readonly #unbatched = new Set<number>()

  /** Assigns the next number to a record that a batch tracks. */
  assignNumber(): number {
    return this.#assignedCount++
  }

  /** Assigns a number to a record that is tracked here until `untrack` or `markLost` is called. */
  assignUnbatchedNumber(): number {
    const number = this.assignNumber()
    this.#unbatched.add(number)
    return number
  }

  /** Stops tracking a record, because it was acknowledged or a batch now tracks its number. */
  untrack(number: number): void {
    this.#unbatched.delete(number)
  }

  markLost(number: number): void {
    this.#unbatched.delete(number)
    this.#firstLostNumber = Math.min(this.#firstLostNumber, number)
  }

  /**
   * Returns the largest N such that the first N records are all acknowledged.
   * @param oldestOutstanding lowest record number in unsettled batches; Infinity if there is none.
   */
  acknowledgedEnd(oldestOutstanding: number): number {
    const [oldestUnbatched = Infinity] = this.#unbatched
    return Math.min(this.#assignedCount, this.#firstLostNumber, oldestOutstanding, oldestUnbatched)
  }
}
