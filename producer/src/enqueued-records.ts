/**
 * Tracks how many leading `enqueue` records are all acknowledged. After a failure, the application resumes its input
 * from that count.
 *
 * Records are numbered from 0 in call order. Batches normally track the numbers of their records. A number is stored
 * here only if its record is not in a batch yet or has a callback.
 */

export class EnqueuedRecords {
  #takenCount = 0
  #firstLost = Infinity
  /** Numbers of the records that no batch tracks, in ascending order. */
  readonly #unbatched = new Set<number>()

  /** Assigns the next number to a record that a batch tracks. */
  take(): number {
    return this.#takenCount++
  }

  /** Assigns a number to a record that is tracked here until `settled` or `lost` is called. */
  takeUnbatched(): number {
    const number = this.take()
    this.#unbatched.add(number)
    return number
  }

  /** Stops tracking a record, because it was acknowledged or a batch now tracks its number. */
  settled(number: number): void {
    this.#unbatched.delete(number)
  }

  lost(number: number): void {
    this.#unbatched.delete(number)
    this.#firstLost = Math.min(this.#firstLost, number)
  }

  /**
   * Returns the number of leading records that are all acknowledged.
   * @param oldestOutstanding lowest record number in unsettled batches; Infinity if there is none.
   */
  acknowledgedEnd(oldestOutstanding: number): number {
    const [oldestUnbatched = Infinity] = this.#unbatched
    return Math.min(this.#takenCount, this.#firstLost, oldestOutstanding, oldestUnbatched)
  }
}
