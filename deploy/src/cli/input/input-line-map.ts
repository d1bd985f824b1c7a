/**
 * Maps record numbers to input lines, so that an interrupted `produce` can report where to resume.
 *
 * Memory: one entry for each range of consecutive lines. A skipped line starts a new range; `releaseBefore` frees old
 * ones.
 */

export interface InputPosition {
  /** Which of the input files the line is in; zero-based. */
  readonly inputIndex: number
  /** One-based. */
  readonly lineNumber: number
}

interface LineRange extends InputPosition {
  /** Number of the first record in this range, from 0. */
  readonly recordNumber: number
}

export class InputLineMap {
  #ranges: LineRange[] = []
  #recordCount = 0

  get recordCount(): number {
    return this.#recordCount
  }

  /** The number of ranges in memory. */
  get size(): number {
    return this.#ranges.length
  }

  /** Records the line that the next record came from. */
  add(inputIndex: number, lineNumber: number): void {
    const last = this.#ranges.at(-1)
    const recordNumber = this.#recordCount++
    const continuesLastRange =
      last !== undefined &&
      last.inputIndex === inputIndex &&
      lineNumber - last.lineNumber === recordNumber - last.recordNumber
    if (!continuesLastRange) this.#ranges.push({ inputIndex, lineNumber, recordNumber })
  }

  /** Returns the input line of the `recordCount`-th record, counting from 1; `null` if `recordCount` is 0. */
  positionOf(recordCount: number): InputPosition | null {
    const recordNumber = recordCount - 1
    const range = this.#ranges.findLast((each) => each.recordNumber <= recordNumber)
    if (recordNumber < 0 || range === undefined) return null
    const { inputIndex, lineNumber } = range
    return { inputIndex, lineNumber: lineNumber + recordNumber - range.recordNumber }
  }

  /** Frees the ranges that end before the `recordCount`-th record. `positionOf` must not be called for them again. */
  releaseBefore(recordCount: number): void {
    const firstKeptIndex = this.#ranges.findLastIndex((each) => each.recordNumber < recordCount)
    if (firstKeptIndex > 0) this.#ranges = this.#ranges.slice(firstKeptIndex)
  }
}
