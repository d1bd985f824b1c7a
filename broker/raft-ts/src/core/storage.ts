/**
 * The interface through which the Raft core reads stored state. The core never writes through it: it returns its writes
 * as persist requests in a Ready.
 *
 * An entry can cover several offsets. A *position* is the exclusive end of a prefix of the log, and a *boundary* is a
 * position at which an entry starts or ends.
 *
 * All methods are synchronous. They must reflect every write that the storage has *accepted*, including writes still in
 * its cache. The core reads only data that was reported with `persisted()`. The conformance suite in `raft-ts/testing`
 * specifies the details.
 */
import type { ConfState } from './conf-change.ts'
import type { Entry } from './entry.ts'
import type { NodeId, Position, Term } from './ids.ts'

/** The state that a node persists in addition to its log. `term` and `vote` must be synced, `commit` need not be. */
export interface HardState {
  readonly term: Term
  /** The node that got this node's vote in `term`. */
  readonly vote: NodeId | null
  /** Exclusive end of the committed entries. */
  readonly commit: Position
}

/** The application's state at a position. A snapshot with null `data` carries only a log start and a configuration. */
export interface Snapshot<D = unknown> {
  readonly position: Position
  /** Term of the entry that ends at `position`. */
  readonly term: Term
  readonly confState: ConfState
  /** End of the last config entry contained in `confState`; may be past `position` in a start-position catch-up. */
  readonly confPosition: Position
  /** The application's state, or a handle to it; null if the snapshot only marks the start of the log. */
  readonly data: D | null
}

/** The result of {@link RaftStorage.initialState}. */
export interface InitialState<D> {
  /** Null for a node that has never run. */
  readonly hardState: HardState | null
  readonly confState: ConfState
  /** End of the last config entry contained in `confState`. Default: the start of the log. */
  readonly confPosition?: Position
  /**
   * The config entries of the log above `confPosition`, in order, committed or not. When absent the core reads the log
   * above `confPosition` once, at construction, to find them.
   */
  readonly configEntries?: readonly Entry<D>[]
  /**
   * Whether the node may have lost entries in a power loss, because they were reported as persisted while they were
   * still only in memory; see recovery.ts. Default false.
   */
  readonly isRecovering?: boolean
  /**
   * With `isRecovering`: whether the node may even have lost entries that were durable. Its vote then never helps to
   * elect a leader that could lack them, however long the group has none. Default false.
   */
  readonly hasLostDurableEntries?: boolean
}

/** Read access to the stored log of one group. */
export interface RaftStorage<D> {
  /** Called once, at construction. */
  initialState(): InitialState<D>
  /**
   * Entries from boundary `from` (inclusive) to boundary `to` (exclusive), at most `maxBytes` but always at least one.
   * Fewer than would fit may be returned, for example only those in memory.
   *
   * @returns `compacted` if `from` is below {@link startPosition}, or `pending` if the entries must be loaded first.
   *   After `pending`, call `RawNode.storageReady()` once they are loaded.
   */
  entries(from: Position, to: Position, maxBytes: number): readonly Entry<D>[] | 'compacted' | 'pending'
  /**
   * Term of the entry that covers offset `position - 1`; at the start of the log, the term just before it (0 for an
   * empty log that begins at 0).
   *
   * @returns `compacted` below the start, `unavailable` past the end.
   */
  termAt(position: Position): Term | 'compacted' | 'unavailable'
  /** Start of the log: the position of the last compaction or restored snapshot; 0 if there was none. */
  startPosition(): Position
  /** End of the log. */
  endPosition(): Position
  /**
   * The greatest entry boundary at or below `position`; the start and the end of the log are boundaries. If finding the
   * exact boundary would require reading the log, a storage may return a lower boundary. It must then set {@link
   * boundaries} to `some`.
   */
  boundaryAtOrBelow(position: Position): Position
  /**
   * Whether `boundaryAtOrBelow` knows all boundaries (the default) or only `some`. With `some`, a node trusts its peers
   * on where entries end, instead of refusing positions inside an entry.
   */
  readonly boundaries?: 'all' | 'some'
  /**
   * Returns the newest snapshot. A log without application state returns its start, with `data` null. The snapshot must
   * carry the configuration in force at its position. After `unavailable`, the core retries later. Never called during
   * `RawNode.applyConfChange`.
   */
  snapshot(): Snapshot | 'unavailable'
  /**
   * With `catchUp: 'start-position'`, chooses where the log of a new or outdated follower begins, and the state that it
   * begins with. The position must be a committed boundary in this log. The data must be small enough to be resent
   * after an election timeout, because its delivery is not reported. Default: the start of the log, without data.
   */
  catchUpStart?(): Pick<Snapshot, 'position' | 'data'> | 'unavailable'
}
