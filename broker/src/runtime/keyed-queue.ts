/** Runs tasks of one key in order, those of different keys in parallel. A failed task does not stop later ones. */

export class KeyedQueue {
  readonly #last = new Map<string, Promise<unknown>>()
  /** The most recent exclusive task. */
  #alone: Promise<unknown> = Promise.resolve()

  /** Starts once all earlier tasks of the key have settled; settles as `step` does. */
  run<T>(topic: string, step: () => Promise<T>): Promise<T> {
    const result = (this.#last.get(topic) ?? this.#alone).then(step)
    const settled = result
      .catch(() => undefined)
      .then(() => {
        if (this.#last.get(topic) === settled) this.#last.delete(topic)
      })
    this.#last.set(topic, settled)
    return result
  }

  /** Runs `step` exclusively, after all earlier tasks of all keys and before later ones. */
  runAlone<T>(step: () => Promise<T>): Promise<T> {
    const result = Promise.all([this.#alone, ...this.#last.values()]).then(step)
    this.#alone = result.catch(() => undefined)
    this.#last.clear()
    return result
  }

  /** Resolves when the current tasks of the key have settled. */
  async settled(topic: string): Promise<void> {
    await (this.#last.get(topic) ?? this.#alone)
  }
}
