/** The entries of a schema cache. The oldest are evicted to stay within the capacity. */

/** The capacity, in characters of schema text. */
const WEIGHT_MAX = 16 * 1024 * 1024

export class BoundedSchemaMap<Key, Entry extends { readonly weight: number }> {
  /** In the order in which they were set. */
  readonly #entries = new Map<Key, Entry>()
  #weight = 0

  get(key: Key): Entry | undefined {
    return this.#entries.get(key)
  }

  set(key: Key, entry: Entry): void {
    this.#evict(key)
    for (const oldest of this.#entries.keys()) {
      if (this.#weight + entry.weight <= WEIGHT_MAX) break
      this.#evict(oldest)
    }
    this.#entries.set(key, entry)
    this.#weight += entry.weight
  }

  #evict(key: Key): void {
    this.#weight -= this.#entries.get(key)?.weight ?? 0
    this.#entries.delete(key)
  }
}
