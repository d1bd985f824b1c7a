/**
 * Finds the input line of a record by its number, so that an interrupted `produce` can say where to continue.
 *
 * Memory: one entry for each range of lines without a gap, such as an empty line; `forget` frees old ones.
 */

export interface InputPlace {
  /** From 0. */
  readonly inputIndex: number
  /** From 1. */
  readonly lineNumber: number
}

interface LineRange extends InputPlace {
  /** Number of the first record in this range, from 0. */
  readonly recordNumber: number
}

export class InputLedger {
  #ranges: LineRange[] = []
  #recordCount = 0

  get recordCount(): number {
    return this.#recordCount
  }

  /** Ranges in memory. */
  get size(): number {
    return this.#ranges.length
  }

  /** The next record came from this line. */
  add(inputIndex: number, lineNumber: number): void {
    const last = this.#ranges.at(-1)
    const recordNumber = this.#recordCount++
    const follows =
      last !== undefined &&
      last.inputIndex === inputIndex &&
      lineNumber - last.lineNumber === recordNumber - last.recordNumber
    if (!follows) this.#ranges.push({ inputIndex, lineNumber, recordNumber })
  }

  /** The line of record number `recordCount`, counted from 1; `null` for 0. */
  placeOf(recordCount: number): InputPlace | null {
    const recordNumber = recordCount - 1
    const range = this.#ranges.findLast((each) => each.recordNumber <= recordNumber)
    if (recordNumber < 0 || range === undefined) return null
    const { inputIndex, lineNumber } = range
    return { inputIndex, lineNumber: lineNumber + recordNumber - range.recordNumber }
  }

  /** Frees the ranges before record number `recordCount`: `placeOf` will not be called for them again. */
  forget(recordCount: number): void {
    const kept = this.#ranges.findLastIndex((each) => each.recordNumber < recordCount)
    if (kept > 0) this.#ranges = this.#ranges.slice(kept)
  }
}
