/**
 * A heap of members, ordered by load (the number of assigned partitions). Loads may change while members are in the
 * heap: a stale entry is corrected when it reaches the top.
 *
 * Invariant: every member has an entry at or below its current load (at or above it, in a max-heap).
 */
import { Heap } from '../heap.ts'
import type { PartitionPlan } from './partition-plan.ts'

interface Entry {
  readonly load: number
  /** The member's index. */
  readonly member: number
}

export class LoadHeap {
  readonly #loads: Int32Array
  readonly #heap: Heap<Entry>

  /** @param sign 1: least loaded first; -1: most loaded first. Members with equal loads keep their order. */
  constructor(loads: Int32Array, members: Iterable<number>, sign: 1 | -1 = 1) {
    this.#loads = loads
    this.#heap = new Heap((left, right) =>
      left.load === right.load ? left.member < right.member : (left.load - right.load) * sign < 0,
    )
    for (const member of members) this.push(member)
  }

  /** Adds an entry with the member's current load. Call it for a new member, or one that must move toward the top. */
  push(member: number): void {
    this.#heap.push({ load: this.#loads[member]!, member })
  }

  /** Returns the top member by current load without removing it; null if the heap is empty. */
  peek(): number | null {
    for (let { top } = this.#heap; top !== undefined; { top } = this.#heap) {
      if (top.load === this.#loads[top.member]) return top.member
      this.#heap.pop()
      this.push(top.member)
    }
    return null
  }

  pop(): void {
    this.#heap.pop()
  }
}

/** The members of each rack, least loaded first. */
export function heapsByRack({ members, loads }: PartitionPlan, indexes: Iterable<number>): Map<string, LoadHeap> {
  const heaps = new Map<string, LoadHeap>()
  for (const i of indexes) {
    const { rack } = members[i]!
    if (rack === null) continue
    const heap = heaps.get(rack)
    if (heap === undefined) heaps.set(rack, new LoadHeap(loads, [i]))
    else heap.push(i)
  }
  return heaps
}
