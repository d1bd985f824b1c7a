/**
 * An in-memory key-value store with a size limit, for brokers without persistence. Its data is lost when the process
 * exits.
 */
import { type KeyRange, type KeyValueStore, StoreError, type StoreOperation } from './key-value-store.ts'
import type { MemoryBudget } from './memory-budget.ts'

/** Approximate overhead of a row in addition to its key and value. */
const ROW_OVERHEAD_BYTES = 200

export class MemoryStore implements KeyValueStore {
  readonly #budget: MemoryBudget
  readonly #rows = new Map<string, Buffer>()
  /** A cache of all keys in sorted order; reset to null when a key is added or removed. */
  #sortedKeys: string[] | null = []

  constructor(budget: MemoryBudget) {
    this.#budget = budget
  }

  async get(key: string): Promise<Buffer | null> {
    return this.#rows.get(key) ?? null
  }

  async getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    return keys.map((key) => this.#rows.get(key) ?? null)
  }

  clear(): Promise<void> {
    return this.batch(Array.from(this.#rows.keys(), (key) => ({ kind: 'delete', key })))
  }

  async batch(operations: readonly StoreOperation[]): Promise<void> {
    let neededBytes = 0
    for (const operation of operations)
      if (operation.kind === 'put') neededBytes += sizeOf(operation.key, operation.value)
    if (!this.#budget.reserve(neededBytes)) {
      const hint = 'Delete records or topics, or give the broker more memory.'
      throw new StoreError('STORE_FAILED', 'the memory limit for data is reached', {
        path: 'memory',
        hint,
        retriable: true,
      })
    }
    for (const operation of operations) {
      const { key } = operation
      const previousValue = this.#rows.get(key)
      if (previousValue !== undefined) this.#budget.release(sizeOf(key, previousValue))
      if ((previousValue !== undefined) !== (operation.kind === 'put')) this.#sortedKeys = null
      // Copied, because callers may reuse their buffer.
      if (operation.kind === 'put') this.#rows.set(key, Buffer.from(operation.value))
      else this.#rows.delete(key)
    }
  }

  async compact(): Promise<void> {}

  async *iterate({ from, to }: KeyRange): AsyncGenerator<readonly [string, Buffer]> {
    this.#sortedKeys ??= [...this.#rows.keys()].sort()
    const rows: (readonly [string, Buffer])[] = []
    for (let i = lowerBound(this.#sortedKeys, from); i < this.#sortedKeys.length && this.#sortedKeys[i]! < to; i++) {
      rows.push([this.#sortedKeys[i]!, this.#rows.get(this.#sortedKeys[i]!)!])
    }
    yield* rows
  }

  async reopen(): Promise<void> {}

  async close(): Promise<void> {}
}

function sizeOf(key: string, value: Buffer): number {
  return ROW_OVERHEAD_BYTES + key.length + value.length
}

/** Index of the first key that is not before `from`. */
function lowerBound(keys: readonly string[], from: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (keys[middle]! < from) low = middle + 1
    else high = middle
  }
  return low
}
