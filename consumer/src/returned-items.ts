/**
 * Records or batches of one partition that were put back because the application's loop exited without processing
 * them. They are redelivered in offset order, before the partition's other records. Each retains its batch in memory.
 */
export class ReturnedItems<T> {
  readonly #byOffset = new Map<number, T>()
  /** Sorted in descending order, so that the lowest can be popped; null = must be sorted again. */
  #offsets: number[] | null = []

  get size(): number {
    return this.#byOffset.size
  }

  /** The lowest offset; null if there are no items. */
  get firstOffset(): number | null {
    return this.#sorted().at(-1) ?? null
  }

  get first(): T | undefined {
    const offset = this.firstOffset
    return offset === null ? undefined : this.#byOffset.get(offset)
  }

  /** @param offset the offset of the item's first record. */
  add(offset: number, item: T): void {
    this.#byOffset.set(offset, item)
    this.#offsets = null
  }

  remove(offset: number): void {
    if (!this.#byOffset.delete(offset)) return
    if (this.#offsets?.at(-1) === offset) this.#offsets.pop()
    else this.#offsets = null
  }

  clear(): void {
    this.#byOffset.clear()
    this.#offsets = []
  }

  #sorted(): number[] {
    this.#offsets ??= [...this.#byOffset.keys()].sort((a, b) => b - a)
    return this.#offsets
  }
}
