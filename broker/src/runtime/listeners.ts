/** Synchronous listeners for one kind of event. */

/** An empty set that all instances share until they get a listener, because even an empty set takes 150 bytes. */
const NO_LISTENERS: Set<() => void> = new Set()

export class Listeners {
  #listeners = NO_LISTENERS

  /**
   * Adds a listener, which must be cheap and must not throw.
   * @returns a function that removes it.
   */
  add(listener: () => void): () => void {
    if (this.#listeners === NO_LISTENERS) this.#listeners = new Set()
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Resolves at the next event. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      const stopListening = this.add(() => {
        stopListening()
        resolve()
      })
    })
  }

  notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
