/**
 * Delivers results in request order, even if some are asynchronous.
 *
 * An exception in a deferred `onResult` is a broken invariant: it becomes an unhandled rejection and exits the process.
 */
export class OrderedResults {
  /** Settles when all pending results are delivered; null if none is pending. */
  #lastDelivery: Promise<void> | null = null

  /** Whether all results so far are delivered. */
  get isIdle(): boolean {
    return this.#lastDelivery === null
  }

  /** Calls `onResult` synchronously if the result is available and no earlier one is pending. */
  deliver<Result>(result: Result | Promise<Result>, onResult: (result: Result) => void): void {
    if (this.#lastDelivery === null && !(result instanceof Promise)) {
      onResult(result)
      return
    }
    const delivery = this.#deliverLater(this.#lastDelivery, result, onResult)
    this.#lastDelivery = delivery
    void delivery.then(() => {
      if (this.#lastDelivery === delivery) this.#lastDelivery = null
    })
  }

  async #deliverLater<Result>(
    previousDelivery: Promise<void> | null,
    result: Result | Promise<Result>,
    onResult: (result: Result) => void,
  ): Promise<void> {
    await previousDelivery
    onResult(await result)
  }
}
