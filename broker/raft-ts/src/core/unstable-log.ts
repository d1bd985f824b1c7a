/**
 * The tail of the log that storage has not confirmed yet, and any snapshot that is waiting to be stored.
 *
 *   storage …────────┤from                                          lastEnd
 *                    ├────────── being written ──────────┤── new ────┤
 *                                             inProgressEnd
 *
 * An entry covers the positions from its `base` to its `end`. A *boundary* is a position between two entries.
 *
 * Invariant: entries are contiguous, starting at `from`; from <= inProgressEnd <= lastEnd.
 * Invariant: these entries take precedence over stored entries at or after `from`, which a pending write will replace.
 */
import type { Entry } from './entry.ts'
import type { Position, Term } from './ids.ts'
import { invariant } from './invariant.ts'
import type { Snapshot } from './storage.ts'

/** Returned by `termAt` for a position outside the unstable part of the log. */
export const TERM_UNKNOWN = -1

export class UnstableLog<D> {
  /** Start of the unstable part. */
  from: Position
  snapshot: Snapshot | null = null
  #snapshotInProgress = false
  #entries: Entry<D>[] = []
  /** Index of the first live entry in `#entries`. The slots before it belong to dropped entries. */
  #head = 0
  #inProgressEnd: Position
  /** Term at `from`, remembered when the entry that ended there was dropped. */
  #fromTerm: Term = TERM_UNKNOWN

  constructor(from: Position) {
    this.from = from
    this.#inProgressEnd = from
  }

  /** Whether no entries are waiting to be stored. */
  get empty(): boolean {
    return this.#head === this.#entries.length
  }

  /** The end of the log if this part has entries or a snapshot, otherwise -1. */
  lastEnd(): Position {
    if (!this.empty) return this.#entries[this.#entries.length - 1]!.end
    return this.snapshot === null ? -1 : this.snapshot.position
  }

  /** Term at `position`, or TERM_UNKNOWN if it lies outside the unstable part. */
  termAt(position: Position): Term {
    if (position > this.from) {
      return position <= this.lastEnd() && !this.empty
        ? this.#entries[this.#indexCovering(position)]!.term
        : TERM_UNKNOWN
    }
    if (position < this.from) return TERM_UNKNOWN
    if (this.snapshot !== null && this.snapshot.position === position) return this.snapshot.term
    return this.#fromTerm
  }

  /** The greatest boundary at or below `position`. `position` must lie in [from, lastEnd]. */
  boundaryAtOrBelow(position: Position): Position {
    if (position === this.from) return position
    const entry = this.#entries[this.#indexCovering(position)]!
    return entry.end === position ? position : entry.base
  }

  /** The entries from boundary `from` to boundary `to`. Both must lie within the unstable part. */
  slice(from: Position, to: Position): Entry<D>[] {
    if (from === to) return []
    const first = this.#indexCovering(from + 1)
    const last = this.#indexCovering(to)
    invariant(this.#entries[first]!.base === from, () => `${from} is not an entry boundary of the unstable log`)
    invariant(this.#entries[last]!.end === to, () => `${to} is not an entry boundary of the unstable log`)
    return this.#entries.slice(first, last + 1)
  }

  /** Appends `entries`, replacing any entries from their base on. The base must be an entry boundary of the log. */
  truncateAndAppend(entries: readonly Entry<D>[]): void {
    const base = entries[0]!.base
    const end = this.empty ? this.from : this.#entries[this.#entries.length - 1]!.end
    if (base === end) {
      for (let i = 0; i < entries.length; i++) this.#entries.push(entries[i]!)
    } else if (base <= this.from) {
      // All unstable entries are replaced. If `base` is below `from`, so are some stored entries.
      if (base < this.from) this.#fromTerm = TERM_UNKNOWN
      this.#entries = entries.slice()
      this.#head = 0
      this.from = base
      this.#inProgressEnd = base
    } else {
      invariant(base < end, () => `entries at ${base} leave a gap after ${end}`)
      const keptEndIndex = this.#indexCovering(base) + 1
      invariant(
        this.#entries[keptEndIndex - 1]!.end === base,
        () => `${base} is not an entry boundary of the unstable log`,
      )
      this.#entries = this.#entries.slice(this.#head, keptEndIndex).concat(entries)
      this.#head = 0
      this.#inProgressEnd = Math.min(this.#inProgressEnd, base)
    }
  }

  /** Returns the entries that are not being written yet, and marks them as being written. */
  takeEntries(): Entry<D>[] {
    const end = this.empty ? this.from : this.#entries[this.#entries.length - 1]!.end
    if (end === this.#inProgressEnd) return []
    const entries = this.slice(this.#inProgressEnd, end)
    this.#inProgressEnd = end
    return entries
  }

  hasNewEntries(): boolean {
    return !this.empty && this.#entries[this.#entries.length - 1]!.end !== this.#inProgressEnd
  }

  hasNewSnapshot(): boolean {
    return this.snapshot !== null && !this.#snapshotInProgress
  }

  /** Returns the snapshot if it is not being written yet, and marks it as being written. */
  takeSnapshot(): Snapshot | null {
    if (!this.hasNewSnapshot()) return null
    this.#snapshotInProgress = true
    return this.snapshot
  }

  /**
   * Records that storage has the log up to the entry with this `end` and `term`. The caller must ensure that no write
   * in flight replaces that entry.
   * @returns `stable`, or why the confirmation no longer applies to this log.
   */
  stableTo(end: Position, term: Term): 'stable' | 'already-stable' | 'replaced' {
    if (end <= this.from || this.empty || end > this.lastEnd()) return 'already-stable'
    const index = this.#indexCovering(end)
    const entry = this.#entries[index]!
    if (entry.end !== end || entry.term !== term) return 'replaced'
    this.#drop(index)
    this.from = end
    this.#fromTerm = term
    if (this.#inProgressEnd < end) this.#inProgressEnd = end
    return 'stable'
  }

  /** Records that storage has the snapshot at `position`. */
  stableSnapshotTo(position: Position): void {
    if (this.snapshot === null || this.snapshot.position !== position) return
    this.snapshot = null
    this.#snapshotInProgress = false
  }

  /** Replaces everything by a snapshot. */
  restore(snapshot: Snapshot): void {
    this.snapshot = snapshot
    this.#snapshotInProgress = false
    this.#entries = []
    this.#head = 0
    this.from = snapshot.position
    this.#fromTerm = snapshot.term
    this.#inProgressEnd = snapshot.position
  }

  /** Index of the entry with base < position <= end; `position` lies within the entries. */
  #indexCovering(position: Position): number {
    const entries = this.#entries
    let low = this.#head
    let high = entries.length - 1
    // Avoid the search in two common cases: every entry covers one offset, or the position is in the newest entry.
    const guess = low + (position - this.from) - 1
    if (guess <= high && entries[guess]!.end === position) return guess
    if (entries[high]!.base < position) return high
    while (low < high) {
      const mid = (low + high) >> 1
      if (entries[mid]!.end < position) low = mid + 1
      else high = mid
    }
    return low
  }

  /** Drops the entries up to and including index `last`, in amortised constant time. */
  #drop(last: number): void {
    const entries = this.#entries
    const dropped = entries[last]!
    if (last + 1 === entries.length) {
      // Clear the array in place. A discarded array in V8's old generation would keep the payloads alive until a full
      // collection.
      entries.length = 0
      this.#head = 0
      return
    }
    // Point all unused slots at the same entry, so that the other dropped entries can be freed.
    for (let i = this.#head; i < last; i++) entries[i] = dropped
    this.#head = last + 1
    if (this.#head >= 64 && this.#head * 2 > entries.length) {
      this.#entries = entries.slice(this.#head)
      this.#head = 0
    }
  }
}
