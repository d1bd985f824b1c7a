/**
 * The result of `RawNode.ready()`: the work that the caller has to do for the node.
 *
 * Order for the caller: send `messages`, write `persist` (in the background), apply `committed`. Several persist
 * requests may be in flight; they complete in order.
 */
import type { Entry } from './entry.ts'
import type { NodeId, Position, Term } from './ids.ts'
import type { Message, ReadContext } from './messages.ts'
import type { HardState, Snapshot } from './storage.ts'

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export interface SoftState {
  readonly role: Role
  readonly leaderId: NodeId | null
  readonly term: Term
}

/**
 * Records how much of the log a persist request makes durable. When the request completes, the node checks that its log
 * still has an entry that ends at `end` and has the term `term`.
 */
export interface Attestation {
  /** The node's term when the request was created. If the term has changed since, the request confirms no entries. */
  readonly nodeTerm: Term
  /** End of the log that is then durable. */
  readonly end: Position
  /** Term of the entry that ends there; 0 when the request confirms no entries. */
  readonly term: Term
}

/**
 * One write to storage: apply its parts in the order snapshot, truncate, entries, hard state, all or nothing, then sync
 * if `mustSync`. `RawNode.persisted(request)` reports it as durable and releases `responses`.
 *
 * A storage that keeps the log and the hard state separately may store term and vote before the entries. It must not
 * store the commit position first: after a crash, entries that were about to be replaced would count as committed.
 */
export interface PersistRequest<D> {
  /** New hard state, when changed. */
  readonly hardState: HardState | null
  /** Drop everything at and after this position before appending `entries`. */
  readonly truncateTo: Position | null
  /** Entries to append; contiguous, starting at the end of the (truncated) log. */
  readonly entries: readonly Entry<D>[]
  /** Replaces the whole log, which then continues with `entries`. */
  readonly snapshot: Snapshot | null
  /** False when only the commit position changed: it may be written without a sync. */
  readonly mustSync: boolean
  readonly attestation: Attestation
  /** Messages that must not be sent before this request is durable. The Raft core holds them back until then. */
  readonly responses: readonly Message<D>[]
}

/** Committed entries, to be applied in order. */
export interface Committed<D> {
  /** Start of the range. It equals `to` of the previous Ready that had committed entries. */
  readonly from: Position
  readonly to: Position
  /** All entries of [from, to). With the node option `committed: 'positions'`, only the config entries. */
  readonly entries: readonly Entry<D>[]
}

/** A read that may be served once `position` has been applied. */
export interface ReadState {
  readonly context: ReadContext
  readonly position: Position
}

/** Fields are empty or null if there is nothing to do. */
export interface Ready<D> {
  readonly softState: SoftState | null
  readonly persist: PersistRequest<D> | null
  /** Messages that may be sent immediately, even while persist requests are in progress. */
  readonly messages: readonly Message<D>[]
  readonly committed: Committed<D> | null
  readonly readStates: readonly ReadState[]
  /**
   * The commit position at which this leader may start serving clients. It is set once per term, when the first entry
   * of that term is committed.
   */
  readonly leaderReady: Position | null
}
