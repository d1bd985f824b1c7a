/** Runs tasks with the same key in order, and tasks with different keys in parallel. A failure stops no later task. */

export class KeyedQueue {
  /** The most recent task of each key, until it has settled. */
  readonly #lastTaskByKey = new Map<string, Promise<unknown>>()
  /** The most recent exclusive task. */
  #exclusive: Promise<unknown> = Promise.resolve()

  /** Starts once all earlier tasks of the key have settled; settles as `task` does. */
  run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const result = (this.#lastTaskByKey.get(key) ?? this.#exclusive).then(task)
    const settled = result
      .catch(() => undefined)
      .then(() => {
        if (this.#lastTaskByKey.get(key) === settled) this.#lastTaskByKey.delete(key)
      })
    this.#lastTaskByKey.set(key, settled)
    return result
  }

  /** Runs `task` exclusively, after all earlier tasks of all keys and before later ones. */
  runExclusive<T>(task: () => Promise<T>): Promise<T> {
    const result = Promise.all([this.#exclusive, ...this.#lastTaskByKey.values()]).then(task)
    this.#exclusive = result.catch(() => undefined)
    this.#lastTaskByKey.clear()
    return result
  }

  /** Resolves when the current tasks of the key have settled. */
  async settled(key: string): Promise<void> {
    await (this.#lastTaskByKey.get(key) ?? this.#exclusive)
  }
}
