/**
 * Tracks the contiguous prefix of `enqueue` records that are acknowledged, which is where to resume an input after a
 * failure.
 *
 * Records are numbered from 0 in call order. Batches know the numbers of their records. Only records that are in no
 * batch or have a callback are stored here, so the others cost nothing.
 */

export class EnqueuedRecords {
  #takenCount = 0
  #firstLost = Infinity
  /** Numbers of the records that no batch tracks, in ascending order. */
  readonly #unbatched = new Set<number>()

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

  /** @param oldestOutstanding lowest record number in unsettled batches; Infinity if there is none. */
  acknowledgedEnd(oldestOutstanding: number): number {
    const [oldestUnbatched = Infinity] = this.#unbatched
    return Math.min(this.#takenCount, this.#firstLost, oldestOutstanding, oldestUnbatched)
  }
}
