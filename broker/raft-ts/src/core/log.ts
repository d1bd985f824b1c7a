/**
 * The log as the core sees it: stored entries below `unstable.from`, and the unstable tail from there on.
 * An entry covers the positions from its `base` to its `end`. A *boundary* is a position between two entries.
 * Invariant: start <= applied <= applying <= committed <= lastEnd. Committed entries never change.
 * Invariant: `configEntries` lists the config entries above `confPosition` in order, committed or not.
 * Only the core's step functions change the log.
 */
import { type Entry, entrySizeBytes, limitEntries } from './entry.ts'
import type { Position, Term } from './ids.ts'
import { invariant } from './invariant.ts'
import type { InitialState, RaftStorage, Snapshot } from './storage.ts'
import { TERM_UNKNOWN, UnstableLog } from './unstable-log.ts'

/** Returned by `termAt` for a position below the start of the log. */
export const TERM_COMPACTED = -2

/** Returned by `termAt` for a position past the end of the log. */
export const TERM_UNAVAILABLE = -3

/** The first received entry that differs from the log. If none differs, `index` is the number of received entries. */
export interface Conflict {
  readonly index: number
  /** This log's term at the conflict; negative if the conflict is past its end. */
  readonly ownTerm: Term
}

export class RaftLog<D> {
  readonly storage: RaftStorage<D>
  readonly unstable: UnstableLog<D>
  committed: Position
  /** End of the committed entries that `ready()` has returned. */
  applying: Position
  /** End of the entries reported as applied. */
  applied: Position
  /** End of the last config entry that is in effect. */
  confPosition: Position
  /** End of the newest config entry applied since this node was created; 0 if none was. */
  confChangedAt: Position = 0
  configEntries: Entry<D>[] = []
  /** Whether committed entries are being loaded from storage. `ready()` returns none until `loaded()` is called. */
  #loading = false
  /** End of the stored log once all writes in flight are done. A new write below it must truncate first. */
  #submittedEnd: Position
  readonly #applyingBytesMax: number
  /** The size of the entries that `ready()` has returned but that are not applied yet, in total and per call. */
  #applyingBytes = 0
  #applyingSizes: { end: Position; bytes: number }[] = []

  constructor(storage: RaftStorage<D>, initial: InitialState<D>, applyingBytesMax: number) {
    const start = storage.startPosition()
    const end = storage.endPosition()
    invariant(start <= end, () => `storage begins at ${start} and ends at ${end}`)
    this.storage = storage
    this.unstable = new UnstableLog(end)
    this.committed = start
    this.applying = start
    this.applied = start
    this.confPosition = initial.confPosition ?? start
    this.#submittedEnd = end
    this.#applyingBytesMax = applyingBytesMax
    if (initial.configEntries !== undefined) this.#trackConfigEntries(initial.configEntries)
    else this.#findConfigEntries(Math.max(start, this.confPosition), end)
  }

  start(): Position {
    return this.unstable.snapshot === null ? this.storage.startPosition() : this.unstable.snapshot.position
  }

  lastEnd(): Position {
    const end = this.unstable.lastEnd()
    return end >= 0 ? end : this.storage.endPosition()
  }

  lastTerm(): Term {
    const term = this.termAt(this.lastEnd())
    invariant(term >= 0, () => `no term for the end of the log at ${this.lastEnd()}`)
    return term
  }

  /** Term of the entry that covers offset `position - 1`, TERM_COMPACTED or TERM_UNAVAILABLE. */
  termAt(position: Position): Term {
    const term = this.unstable.termAt(position)
    if (term !== TERM_UNKNOWN) return term
    if (position < this.start()) return TERM_COMPACTED
    if (position > this.lastEnd()) return TERM_UNAVAILABLE
    const stored = this.storage.termAt(position)
    if (stored === 'compacted') return TERM_COMPACTED
    return stored === 'unavailable' ? TERM_UNAVAILABLE : stored
  }

  /** Whether the entry that covers offset `position - 1` has the term `term`. */
  matches(position: Position, term: Term): boolean {
    return this.termAt(position) === term
  }

  /** The greatest boundary at or below `position`. `position` must lie in [start, lastEnd]. */
  boundaryAtOrBelow(position: Position): Position {
    if (position >= this.unstable.from) return this.unstable.boundaryAtOrBelow(position)
    return this.storage.boundaryAtOrBelow(position)
  }

  /** Whether `position` is known to fall inside an entry. `position` must lie in [start, lastEnd]. */
  insideEntry(position: Position): boolean {
    if (position < this.unstable.from && this.storage.boundaries === 'some') return false
    return this.boundaryAtOrBelow(position) !== position
  }

  /** The greatest boundary strictly below `position`; 0 if `position` is 0. */
  boundaryBelow(position: Position): Position {
    if (position <= this.start()) return Math.max(0, position - 1)
    return this.boundaryAtOrBelow(position - 1)
  }

  /**
   * Whether a candidate's log is at least as up to date as this one: it has a later last term, or the same last term
   * and is no shorter (Raft §5.4.1).
   */
  isUpToDate(end: Position, term: Term): boolean {
    const ownTerm = this.lastTerm()
    return term > ownTerm || (term === ownTerm && end >= this.lastEnd())
  }

  /**
   * Finds the greatest position at or below `position` whose term is at most `term`. Given a (position, term) of
   * another log, this is the last position at which the two logs can match. Terms never decrease, so a binary search
   * finds it. The result may lie inside an entry; senders round it down.
   * @returns a position below the start if every known entry has a later term.
   */
  lastPositionWithTermAtMost(position: Position, term: Term): Position {
    const start = this.start()
    if (position < start) return position
    if (this.termAt(position) <= term) return position
    if (this.termAt(start) > term) return Math.max(0, start - 1)
    let low = start
    let high = position
    // Invariant: termAt(low) <= term < termAt(high).
    while (high - low > 1) {
      const mid = low + Math.floor((high - low) / 2)
      if (this.termAt(mid) <= term) low = mid
      else high = mid
    }
    return low
  }

  /** Finds the first of `entries` that the log does not have. The log must match at the base of the first entry. */
  findConflict(entries: readonly Entry<D>[]): Conflict {
    const end = this.lastEnd()
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!
      if (entry.end > end) return { index: i, ownTerm: TERM_UNAVAILABLE }
      const ownTerm = this.termAt(entry.end)
      if (ownTerm !== entry.term) return { index: i, ownTerm }
    }
    return { index: entries.length, ownTerm: TERM_UNAVAILABLE }
  }

  /** Appends entries, replacing everything from their base on. The base must be a boundary at or above `committed`. */
  append(entries: readonly Entry<D>[]): void {
    if (entries.length === 0) return
    const base = entries[0]!.base
    invariant(
      base >= this.committed,
      () => `append at ${base} would replace entries that are committed up to ${this.committed}`,
    )
    if (base < this.lastEnd()) {
      while (this.configEntries.length > 0 && this.configEntries[this.configEntries.length - 1]!.end > base) {
        this.configEntries.pop()
      }
    }
    this.unstable.truncateAndAppend(entries)
    this.#trackConfigEntries(entries)
  }

  commitTo(position: Position): boolean {
    if (position <= this.committed) return false
    invariant(
      position <= this.lastEnd(),
      () => `commit ${position} is past the end ${this.lastEnd()}: log lost or corrupt?`,
    )
    this.committed = position
    return true
  }

  /**
   * Returns the end of the committed entries that `ready()` may return for applying.
   * @param beforePersisted whether entries may be applied before this node has persisted them.
   */
  applicableEnd(beforePersisted: boolean): Position {
    if (this.unstable.snapshot !== null || this.#loading) return this.applying
    const limit = beforePersisted ? this.committed : Math.min(this.committed, this.unstable.from)
    if (this.#applyingBytes >= this.#applyingBytesMax) return this.applying
    return Math.max(limit, this.applying)
  }

  /**
   * Returns the next committed entries up to `to`, limited by `maxApplyingBytes`; null if storage must load them first.
   */
  nextCommitted(to: Position): readonly Entry<D>[] | null {
    const entries = this.slice(this.applying, to, this.#applyingBytesMax - this.#applyingBytes)
    if (entries === 'pending') {
      this.#loading = true
      return null
    }
    invariant(
      entries !== 'compacted',
      () => `committed entries from ${this.applying} are compacted before they were applied`,
    )
    return entries
  }

  /** Records that the entries for which storage returned `pending` can now be read. */
  loaded(): void {
    this.#loading = false
  }

  /** Committed config entries above `applying`, up to `to`. */
  committedConfigEntries(to: Position): Entry<D>[] {
    return this.configEntries.filter((entry) => entry.end > this.applying && entry.end <= to)
  }

  /** Whether a committed membership change is not applied yet. The node must not campaign until it is. */
  hasUnappliedConfigEntry(): boolean {
    for (const entry of this.configEntries) {
      if (entry.end > this.committed) return false
      if (entry.end > this.applied) return true
    }
    return false
  }

  /** Records that `ready()` has returned the committed entries up to `to`. */
  acceptApplying(to: Position, entries: readonly Entry<D>[]): void {
    this.applying = to
    if (this.#applyingBytesMax === Number.POSITIVE_INFINITY) return
    let bytes = 0
    for (const entry of entries) bytes += entrySizeBytes(entry)
    // The limit is reached, so further entries wait until these are reported as applied.
    if (to < this.committed && entries.length > 0) bytes = Math.max(bytes, this.#applyingBytesMax - this.#applyingBytes)
    this.#applyingBytes += bytes
    this.#applyingSizes.push({ end: to, bytes })
  }

  appliedTo(position: Position): void {
    this.applied = Math.max(this.applied, position)
    this.applying = Math.max(this.applying, this.applied)
    while (this.#applyingSizes.length > 0 && this.#applyingSizes[0]!.end <= position) {
      this.#applyingBytes -= this.#applyingSizes.shift()!.bytes
    }
  }

  /** Records that the config entry that ends at `end`, and all earlier ones, are applied. */
  configAppliedTo(end: Position): void {
    this.confChangedAt = Math.max(this.confChangedAt, end)
    this.confPosition = Math.max(this.confPosition, end)
    while (this.configEntries.length > 0 && this.configEntries[0]!.end <= end) this.configEntries.shift()
  }

  /**
   * Returns the entries from boundary `from` to boundary `to`: at most `maxBytes`, but at least one entry.
   *
   * If storage returns fewer entries than requested, the result ends there and includes nothing from the unstable tail.
   */
  slice(from: Position, to: Position, maxBytes: number): readonly Entry<D>[] | 'compacted' | 'pending' {
    if (from >= to) return []
    if (from >= this.unstable.from) {
      const entries = this.unstable.slice(from, to)
      const end = limitEntries(entries, 0, entries.length, maxBytes)
      return end === entries.length ? entries : entries.slice(0, end)
    }
    if (from < this.start()) return 'compacted'
    const storedTo = Math.min(to, this.unstable.from)
    const stored = this.storage.entries(from, storedTo, maxBytes)
    if (stored === 'compacted' || stored === 'pending') return stored
    invariant(stored.length > 0 && stored[0]!.base === from, () => `storage has no entry that begins at ${from}`)
    if (storedTo === to || stored[stored.length - 1]!.end < storedTo) return stored
    let bytes = 0
    for (const entry of stored) bytes += entrySizeBytes(entry)
    if (bytes >= maxBytes) return stored
    const rest = this.unstable.slice(storedTo, to)
    const all = stored.concat(rest)
    const end = limitEntries(all, 0, all.length, maxBytes)
    return end === all.length ? all : all.slice(0, end)
  }

  /** Takes the entries to write to storage, and the position at which storage must truncate first. */
  takeEntries(): { entries: Entry<D>[]; truncateTo: Position | null } {
    const entries = this.unstable.takeEntries()
    if (entries.length === 0) return { entries, truncateTo: null }
    const base = entries[0]!.base
    const truncateTo = base < this.#submittedEnd ? base : null
    this.#submittedEnd = entries[entries.length - 1]!.end
    return { entries, truncateTo }
  }

  takeSnapshot(): Snapshot | null {
    const snapshot = this.unstable.takeSnapshot()
    if (snapshot !== null) this.#submittedEnd = snapshot.position
    return snapshot
  }

  /** Replaces the log by a snapshot, whose contents are always committed. */
  restore(snapshot: Snapshot): void {
    this.committed = snapshot.position
    this.confPosition = snapshot.confPosition
    this.configEntries = []
    this.unstable.restore(snapshot)
  }

  #trackConfigEntries(entries: readonly Entry<D>[]): void {
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!
      if (entry.kind === 'config' && entry.end > this.confPosition) this.configEntries.push(entry)
    }
  }

  #findConfigEntries(from: Position, end: Position): void {
    // After a snapshot that holds only the log start, `confPosition` may be past the end of the log.
    if (from >= end) return
    let at = from > this.start() ? this.boundaryAtOrBelow(from) : this.start()
    while (at < end) {
      const page = this.storage.entries(at, end, 1 << 20)
      invariant(
        typeof page !== 'string' && page.length > 0,
        () => `storage cannot read ${at}..${end} (${String(page)}): give configEntries in its initial state`,
      )
      this.#trackConfigEntries(page)
      at = page[page.length - 1]!.end
    }
  }
}
