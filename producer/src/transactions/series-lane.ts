/**
 * Determines which inputs a series of consecutive transactions can commit next. An *input* is an item that the
 * application processes, such as a consumed record. A *lane* is a sequence of inputs that must be committed in order,
 * such as the records of one partition.
 *
 * An input is *open* while its handler runs, and then *finished*. It is *ready* once all earlier inputs are finished
 * too, and *taken* while it is in the transaction in progress.
 *
 * ```
 *   taken | taken | ready | ready | open | finished | open ...  end
 *   (in the transaction in progress)
 * ```
 * Invariant: every input in the lane can be committed once all earlier ones are. Inputs that cannot be committed have a
 * number of `endNumber` or higher.
 */
export interface LaneInput {
  /** A sequence number, which increases in the order in which inputs are added. */
  readonly sequence: number
  readonly isFinished: boolean
}

export class SeriesLane<Input extends LaneInput> {
  readonly #inputs: Input[] = []
  /** Length of the contiguous prefix of finished inputs, including the taken ones. */
  #finishedCount = 0
  #takenCount = 0
  /** Inputs with this sequence number or a higher one are excluded from commits. */
  #endNumber = Number.POSITIVE_INFINITY

  get isEmpty(): boolean {
    return this.#inputs.length === 0
  }

  /** Whether no further input of the lane can be committed. */
  get isFullyExcluded(): boolean {
    return this.#endNumber === 0
  }

  get readyCount(): number {
    return this.#finishedCount - this.#takenCount
  }

  accepts({ sequence }: Input): boolean {
    return sequence < this.#endNumber
  }

  add(input: Input): void {
    if (this.accepts(input)) this.#inputs.push(input)
  }

  /**
   * Extends the range of ready inputs. Must be called when an input has finished.
   * @returns the number of inputs that became ready.
   */
  advance(): number {
    const before = this.#finishedCount
    while (this.#inputs[this.#finishedCount]?.isFinished) this.#finishedCount++
    return this.#finishedCount - before
  }

  /** Returns the first ready input. */
  peek(): Input | undefined {
    return this.readyCount > 0 ? this.#inputs[this.#takenCount] : undefined
  }

  /** Marks the first ready input as taken. */
  take(): void {
    this.#takenCount++
  }

  /**
   * Excludes all inputs with this sequence number or higher, so that they are never committed. Taken inputs are kept.
   * @returns the excluded inputs that are finished.
   */
  excludeFrom(sequence: number): Input[] {
    if (sequence >= this.#endNumber) return []
    this.#endNumber = sequence
    return this.#removeExcluded()
  }

  /** Excludes all inputs that are not taken. Returns those of them that are finished. */
  excludeAll(): Input[] {
    return this.excludeFrom(0)
  }

  /** Called when the taken inputs have been committed. */
  onCommitted(): void {
    this.#inputs.splice(0, this.#takenCount)
    this.#finishedCount -= this.#takenCount
    this.#takenCount = 0
  }

  /**
   * Returns the taken inputs to the lane after a failed commit; some may no longer be finished.
   * @returns finished inputs that will never be committed because they were excluded in the meantime.
   */
  onCommitFailed(): Input[] {
    this.#takenCount = 0
    const excluded = this.#removeExcluded()
    this.#finishedCount = 0
    this.advance()
    return excluded
  }

  #removeExcluded(): Input[] {
    const first = this.#inputs.findIndex((input) => !this.accepts(input))
    if (first < 0) return []
    const index = Math.max(first, this.#takenCount)
    this.#finishedCount = Math.min(this.#finishedCount, index)
    return this.#inputs.splice(index).filter(({ isFinished }) => isFinished)
  }
}
