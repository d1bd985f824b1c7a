/**
 * Tracks the records passed to `Producer.enqueue`, to find the largest N such that the first N are all acknowledged.
 * After a failure, the application can resume its input at record N.
 *
 * Each record has an index, from 0 in call order. Batches normally track the indexes of their records. An index is
 * stored here only if its record is not in a batch yet or has a callback.
 */

export class EnqueuedRecords {
  #assignedCount = 0
  #firstLostIndex = Infinity
  /** Indexes of the records that no batch tracks, in ascending order. */
  readonly #unbatched = new Set<number>()

  /** Assigns the next index to a record that a batch tracks. */
  assignIndex(): number {
    return this.#assignedCount++
  }

  /** Assigns an index to a record that is tracked here until `untrack` or `markLost` is called. */
  assignUnbatchedIndex(): number {
    const index = this.assignIndex()
    this.#unbatched.add(index)
    return index
  }

  /** Stops tracking a record, because it was acknowledged or a batch now tracks its index. */
  untrack(index: number): void {
    this.#unbatched.delete(index)
  }

  markLost(index: number): void {
    this.#unbatched.delete(index)
    this.#firstLostIndex = Math.min(this.#firstLostIndex, index)
  }

  /**
   * Returns the largest N such that the first N records are all acknowledged.
   * @param oldestOutstanding lowest record index in unsettled batches; Infinity if there is none.
   */
  acknowledgedEnd(oldestOutstanding: number): number {
    const [oldestUnbatched = Infinity] = this.#unbatched
    return Math.min(this.#assignedCount, this.#firstLostIndex, oldestOutstanding, oldestUnbatched)
  }
}
