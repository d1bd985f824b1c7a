/**
 * Caches the end offsets of a log's batches, so that Raft can round positions to batch boundaries without a read.
 *
 * The cache holds the last {@link BOUNDARY_COUNT_MAX} end offsets in a ring, plus a few older batches that were looked
 * up. For other positions, callers fall back to the starts of leader epochs.
 */
import { lowerBound } from '../log/lower-bound.ts'

export const BOUNDARY_COUNT_MAX = 1024
/** Limit on older batches that are cached after a lookup. */
const LOOKED_UP_COUNT_MAX = 64

interface LookedUpBatch {
  readonly base: number
  /** Exclusive. */
  readonly end: number
}

/** Invariant: the cached end offsets are in ascending order. */
export class BatchBoundaries {
  #ends: number[] = []
  #nextSlot = 0
  #lookedUp: LookedUpBatch[] = []

  /**
   * Records an appended batch.
   * @param endOffset exclusive.
   */
  push(endOffset: number): void {
    if (this.#ends.length < BOUNDARY_COUNT_MAX) this.#ends.push(endOffset)
    else this.#ends[this.#nextSlot] = endOffset
    this.#nextSlot = (this.#nextSlot + 1) % BOUNDARY_COUNT_MAX
  }

  /** Records a batch [base, end) that was looked up in the log. */
  addLookedUp(base: number, end: number): void {
    if (this.#lookedUp.length === LOOKED_UP_COUNT_MAX) this.#lookedUp.shift()
    this.#lookedUp.push({ base, end })
  }

  /** Whether {@link atOrBelow} is exact for an `offset` below the log's end. */
  covers(offset: number): boolean {
    const oldest = this.#ends.length === 0 ? null : this.#endAt(0)
    return (oldest !== null && oldest <= offset) || this.#lookedUpBaseAt(offset) !== null
  }

  /** The greatest cached boundary at or below `offset`; null if there is none. */
  atOrBelow(offset: number): number | null {
    const next = lowerBound(0, this.#ends.length, (index) => this.#endAt(index) <= offset)
    const lookedUpBase = this.#lookedUpBaseAt(offset)
    if (next === 0) return lookedUpBase
    return Math.max(this.#endAt(next - 1), lookedUpBase ?? 0)
  }

  truncateTo(endOffset: number): void {
    const kept = Array.from(this.#ends.keys(), (i) => this.#endAt(i)).filter((end) => end <= endOffset)
    this.#ends = kept
    this.#nextSlot = kept.length % BOUNDARY_COUNT_MAX
    this.#lookedUp = this.#lookedUp.filter(({ end }) => end <= endOffset)
  }

  #lookedUpBaseAt(offset: number): number | null {
    let greatest: number | null = null
    for (const { base, end } of this.#lookedUp) {
      if (base <= offset && offset < end && base >= (greatest ?? 0)) greatest = base
    }
    return greatest
  }

  /** Returns an end offset from the ring. Index 0 is the oldest. */
  #endAt(index: number): number {
    const oldest = this.#ends.length < BOUNDARY_COUNT_MAX ? 0 : this.#nextSlot
    return this.#ends[(oldest + index) % this.#ends.length]!
  }
}
