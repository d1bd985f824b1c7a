/**
 * Log entries. An entry covers a range of offsets, [base, end), called its span. The positions between entries are
 * called boundaries.
 *
 * Invariant: base < end. The entries of a log are contiguous, so each `base` equals the previous entry's `end`. Terms
 * never decrease.
 * Invariant: the leader of a term fixes the boundaries within that term, so (position, term) at a boundary identifies
 * the whole log before it (log matching, Raft §5.3).
 */
import type { ConfChange } from './conf-change.ts'
import type { Position, Term } from './ids.ts'

/** The purpose of an entry: application data, the first entry of a new leader, or a membership change. */
export type EntryKind = 'data' | 'leader' | 'config'

/** One immutable entry, shared by reference between the log, messages and persist requests. */
export interface Entry<D> {
  /** First offset covered, inclusive. */
  readonly base: Position
  /** One past the last offset covered, which is the log position after this entry. */
  readonly end: Position
  /** Term of the leader that appended it. */
  readonly term: Term
  readonly kind: EntryKind
  /** Payload size, for the limits on messages, in-flight data and uncommitted data. 0 for `leader` and `config`. */
  readonly bytes: number
  /** The application's payload; null unless `kind` is `data`. */
  readonly data: D | null
  /** The change; null unless `kind` is `config`. */
  readonly change: ConfChange | null
}

/** Header overhead added to each entry's payload when sizes are compared with limits. */
export const ENTRY_OVERHEAD_BYTES = 16

/** The size of an entry as counted against size limits. */
export function entrySizeBytes(entry: Entry<unknown>): number {
  return entry.bytes + ENTRY_OVERHEAD_BYTES
}

/**
 * Finds the longest prefix of `entries[start..end)` that fits in `maxBytes`. The first entry is always included.
 *
 * @returns exclusive end index into `entries`.
 */
export function limitEntries(entries: readonly Entry<unknown>[], start: number, end: number, maxBytes: number): number {
  let size = 0
  for (let i = start; i < end; i++) {
    size += entrySizeBytes(entries[i]!)
    if (size > maxBytes && i > start) return i
  }
  return end
}
