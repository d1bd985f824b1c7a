/**
 * Delivers results in request order, even if some are asynchronous.
 *
 * An exception in a deferred `onResult` is a broken invariant: it becomes an unhandled rejection and exits the process.
 */
export class OrderedResults {
  /** Settles when all pending results are delivered; null if none is pending. */
  #last: Promise<void> | null = null

  /** Whether all results so far are delivered. */
  get isIdle(): boolean {
    return this.#last === null
  }

  /** Calls `onResult` synchronously if the result is available and no earlier one is pending. */
  deliver<Result>(result: Result | Promise<Result>, onResult: (result: Result) => void): void {
    if (this.#last === null && !(result instanceof Promise)) {
      onResult(result)
      return
    }
    const last = this.#deliverLater(this.#last, result, onResult)
    this.#last = last
    void last.then(() => {
      if (this.#last === last) this.#last = null
    })
  }

  async #deliverLater<Result>(
    before: Promise<void> | null,
    result: Result | Promise<Result>,
    onResult: (result: Result) => void,
  ): Promise<void> {
    await before
    onResult(await result)
  }
}
