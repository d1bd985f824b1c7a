/**
 * Delivers results in request order, even if some are asynchronous.
 *
 * An exception in a deferred `take` is a broken invariant: it becomes an unhandled rejection and exits the process.
 */
export class InOrder {
  /** Settles when all results so far are delivered; null if they are. */
  #last: Promise<void> | null = null

  /** Whether all results so far are delivered. */
  get isIdle(): boolean {
    return this.#last === null
  }

  /** Calls `take` synchronously if the result is available and no earlier one is pending. */
  pass<Result>(result: Result | Promise<Result>, take: (result: Result) => void): void {
    if (this.#last === null && !(result instanceof Promise)) {
      take(result)
      return
    }
    const last = this.#passLater(this.#last, result, take)
    this.#last = last
    void last.then(() => {
      if (this.#last === last) this.#last = null
    })
  }

  async #passLater<Result>(
    before: Promise<void> | null,
    result: Result | Promise<Result>,
    take: (result: Result) => void,
  ): Promise<void> {
    await before
    take(await result)
  }
}
