/** A FIFO queue of offsets, which keeps consecutive ones as a range. */
import type { JobBudget } from './job-budget.ts'

const RANGE_BYTES = 32

export class OffsetRanges {
  count = 0
  readonly #budget: JobBudget
  /** The first offset and the exclusive end of each range. */
  #bounds: number[] = []
  #firstIndex = 0

  constructor(budget: JobBudget) {
    this.#budget = budget
  }

  get first(): number | undefined {
    return this.#bounds[this.#firstIndex]
  }

  push(offset: number): void {
    const bounds = this.#bounds
    if (this.count++ > 0 && bounds[bounds.length - 1] === offset) bounds[bounds.length - 1]!++
    else {
      if (this.count === 1) this.#bounds = [offset, offset + 1]
      else bounds.push(offset, offset + 1)
      this.#budget.addWaitingBytes(RANGE_BYTES)
    }
  }

  /** Removes the first offset, which must exist. */
  shift(): number {
    const bounds = this.#bounds
    const offset = bounds[this.#firstIndex]!++
    this.count--
    if (offset + 1 < bounds[this.#firstIndex + 1]!) return offset
    this.#budget.addWaitingBytes(-RANGE_BYTES)
    this.#firstIndex += 2
    if (2 * this.#firstIndex >= bounds.length) {
      bounds.splice(0, this.#firstIndex)
      this.#firstIndex = 0
    }
    return offset
  }

  *[Symbol.iterator](): Generator<number, void> {
    const bounds = this.#bounds
    for (let index = this.#firstIndex; index < bounds.length; index += 2)
      for (let offset = bounds[index]!; offset < bounds[index + 1]!; offset++) yield offset
  }
}
