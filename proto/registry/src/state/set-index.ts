/** A map from each key to a set of values. It keeps no empty sets. */
export class SetIndex<Key, Value> {
  readonly #sets = new Map<Key, Set<Value>>()

  /** Returns a copy. */
  get(key: Key): Value[] {
    return [...(this.#sets.get(key) ?? [])]
  }

  add(key: Key, value: Value): void {
    this.#sets.set(key, (this.#sets.get(key) ?? new Set<Value>()).add(value))
  }

  delete(key: Key, value: Value): void {
    const set = this.#sets.get(key)
    set?.delete(value)
    if (set?.size === 0) this.#sets.delete(key)
  }
}
