/**
 * An in-memory implementation of RaftStorage, for tests and examples.
 * Nothing is durable. Entries are contiguous from `startPosition`, and `write` applies a persist request atomically.
 */
import { type ConfState, confStateOf } from './core/conf-change.ts'
import { type Entry, limitEntries } from './core/entry.ts'
import type { Position, Term } from './core/ids.ts'
import { invariant } from './core/invariant.ts'
import type { PersistRequest } from './core/ready.ts'
import type { HardState, InitialState, RaftStorage, Snapshot } from './core/storage.ts'

export interface MemoryStorageOptions {
  /** The initial configuration. Default: no members, as for a node that joins an existing group. */
  readonly confState?: ConfState
  /** Start of the log. Default 0. */
  readonly start?: Position
  /** The term of the entry that ends at `start`. Default 0. */
  readonly startTerm?: Term
}

export class MemoryStorage<D> implements RaftStorage<D> {
  hardState: HardState | null = null
  /** See {@link InitialState.isRecovering}. */
  isRecovering = false
  /** See {@link InitialState.hasLostDurableEntries}. */
  hasLostDurableEntries = false
  #confState: ConfState
  #confPosition: Position
  #entries: Entry<D>[] = []
  #start: Position
  #startTerm: Term
  #snapshot: Snapshot | null = null

  constructor(options: MemoryStorageOptions = {}) {
    this.#confState = options.confState ?? confStateOf([])
    this.#start = options.start ?? 0
    this.#startTerm = options.startTerm ?? 0
    this.#confPosition = this.#start
  }

  /** Returns an independent copy, which represents the state after a crash at this moment. */
  clone(): MemoryStorage<D> {
    const copy = new MemoryStorage<D>({ confState: this.#confState, start: this.#start, startTerm: this.#startTerm })
    copy.hardState = this.hardState
    copy.isRecovering = this.isRecovering
    copy.hasLostDurableEntries = this.hasLostDurableEntries
    copy.#confPosition = this.#confPosition
    copy.#entries = this.#entries.slice()
    copy.#snapshot = this.#snapshot
    return copy
  }

  initialState(): InitialState<D> {
    const { hardState, isRecovering, hasLostDurableEntries } = this
    return {
      hardState,
      confState: this.#confState,
      confPosition: this.#confPosition,
      isRecovering,
      hasLostDurableEntries,
    }
  }

  entries(from: Position, to: Position, maxBytes: number): readonly Entry<D>[] | 'compacted' | 'pending' {
    if (from < this.#start) return 'compacted'
    const first = this.#indexFrom(from)
    const last = this.#indexFrom(to)
    return this.#entries.slice(first, limitEntries(this.#entries, first, last, maxBytes))
  }

  termAt(position: Position): Term | 'compacted' | 'unavailable' {
    if (position < this.#start) return 'compacted'
    if (position > this.endPosition()) return 'unavailable'
    if (position === this.#start) return this.#startTerm
    return this.#entries[this.#indexFrom(position - 1)]!.term
  }

  startPosition(): Position {
    return this.#start
  }

  endPosition(): Position {
    return this.#entries.length === 0 ? this.#start : this.#entries[this.#entries.length - 1]!.end
  }

  boundaryAtOrBelow(position: Position): Position {
    if (position >= this.endPosition()) return this.endPosition()
    if (position <= this.#start) return this.#start
    return this.#entries[this.#indexFrom(position)]!.base
  }

  snapshot(): Snapshot | 'unavailable' {
    return this.#snapshot ?? 'unavailable'
  }

  /** Applies a persist request: snapshot, truncation, entries, hard state, in this order. */
  write(request: PersistRequest<D>): void {
    if (request.snapshot !== null) this.restore(request.snapshot)
    if (request.truncateTo !== null) this.truncateTo(request.truncateTo)
    this.append(request.entries)
    if (request.hardState !== null) this.hardState = request.hardState
  }

  /** Appends entries; the first one begins where the log ends. */
  append(entries: readonly Entry<D>[]): void {
    for (const entry of entries) {
      invariant(
        entry.base === this.endPosition(),
        () => `entry at ${entry.base}, but the log ends at ${this.endPosition()}`,
      )
      this.#entries.push(entry)
    }
  }

  /** Drops the entries from `position` on, which must be an entry boundary. */
  truncateTo(position: Position): void {
    invariant(this.boundaryAtOrBelow(position) === position, () => `${position} is not an entry boundary`)
    this.#entries.length = this.#indexFrom(position)
  }

  /** Replaces the whole log with an empty one that starts at the snapshot's position. */
  restore(snapshot: Snapshot): void {
    this.#snapshot = snapshot
    this.#entries = []
    this.#start = snapshot.position
    this.#startTerm = snapshot.term
    this.#confState = snapshot.confState
    this.#confPosition = snapshot.confPosition
  }

  /** @param end end of the config entry that led to `confState`. */
  saveConfState(confState: ConfState, end: Position): void {
    this.#confState = confState
    this.#confPosition = end
  }

  /** Stores an application snapshot at `position`, which must be the end of an applied entry. The log is unchanged. */
  saveSnapshot(position: Position, data: unknown, confState: ConfState = this.#confState): void {
    const term = this.termAt(position)
    invariant(typeof term === 'number', () => `no snapshot at ${position}: ${String(term)}`)
    this.#snapshot = { position, term, confState, confPosition: Math.min(this.#confPosition, position), data }
  }

  /** Drops the entries below `position`, which must be an entry boundary. */
  compactTo(position: Position): void {
    if (position <= this.#start) return
    const term = this.termAt(position)
    invariant(typeof term === 'number', () => `cannot compact to ${position}: ${String(term)}`)
    invariant(this.boundaryAtOrBelow(position) === position, () => `${position} is not an entry boundary`)
    this.#entries = this.#entries.slice(this.#indexFrom(position))
    this.#start = position
    this.#startTerm = term
  }

  /** Index of the first entry that ends after `position`. */
  #indexFrom(position: Position): number {
    const entries = this.#entries
    let low = 0
    let high = entries.length
    const guess = position - this.#start
    if (guess < high && entries[guess]!.base === position) return guess
    while (low < high) {
      const mid = (low + high) >> 1
      if (entries[mid]!.end <= position) low = mid + 1
      else high = mid
    }
    return low
  }
}
