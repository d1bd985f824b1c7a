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
  /** In ascending order. */
  readonly #unplaced = new Set<number>()

  take(): number {
    return this.#takenCount++
  }

  /** The number for a record that is kept here until `settled` or `lost`. */
  takeUnplaced(): number {
    const number = this.take()
    this.#unplaced.add(number)
    return number
  }

  /** The record is acknowledged, or a batch knows its number from now on. */
  settled(number: number): void {
    this.#unplaced.delete(number)
  }

  lost(number: number): void {
    this.#unplaced.delete(number)
    this.#firstLost = Math.min(this.#firstLost, number)
  }

  /** @param oldestOutstanding lowest number in unsettled batches; infinity without any. */
  acknowledgedEnd(oldestOutstanding: number): number {
    const [oldestUnplaced = Infinity] = this.#unplaced
    return Math.min(this.#takenCount, this.#firstLost, oldestOutstanding, oldestUnplaced)
  }
}
