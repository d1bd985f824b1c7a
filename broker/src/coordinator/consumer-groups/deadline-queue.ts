/**
 * A min-heap of deadlines. Postponing a deadline must be cheap, because every heartbeat does it, so it does not touch
 * the heap. Instead, a popped entry is checked against the item's current deadline, and reinserted if that is later.
 *
 * Invariant: every item with a deadline has an entry at that time or earlier.
 */
import { Heap } from './heap.ts'

export interface Timed {
  /** The deadline in ms, which may change while the item is queued; Infinity = never. */
  readonly deadlineMs: number
}

interface Entry<Item> {
  readonly atMs: number
  readonly item: Item
}

export class DeadlineQueue<Item extends Timed> {
  readonly #heap = new Heap<Entry<Item>>((left, right) => left.atMs < right.atMs)
  readonly #scheduledMs = new Map<Item, number>()

  /** Queues the item. Must be called when its deadline is new or may have moved earlier. */
  schedule(item: Item): void {
    const atMs = item.deadlineMs
    if (atMs >= (this.#scheduledMs.get(item) ?? Number.POSITIVE_INFINITY)) return
    this.#scheduledMs.set(item, atMs)
    this.#heap.push({ atMs, item })
  }

  remove(item: Item): void {
    this.#scheduledMs.delete(item)
  }

  /** A lower bound on the next deadline; null if there is none. */
  get nextMs(): number | null {
    this.#dropStale()
    return this.#heap.top?.atMs ?? null
  }

  /** The item that {@link nextMs} belongs to. */
  get next(): Item | undefined {
    this.#dropStale()
    return this.#heap.top?.item
  }

  takeDue(nowMs: number): Item[] {
    const due: Item[] = []
    for (let at = this.nextMs; at !== null && at <= nowMs; at = this.nextMs) {
      const { item } = this.#heap.pop()!
      this.#scheduledMs.delete(item)
      if (item.deadlineMs <= nowMs) due.push(item)
      else this.schedule(item)
    }
    return due
  }

  #dropStale(): void {
    for (let { top } = this.#heap; top !== undefined; { top } = this.#heap) {
      if (this.#scheduledMs.get(top.item) === top.atMs) return
      this.#heap.pop()
    }
  }
}
