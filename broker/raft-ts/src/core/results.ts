/** Results of calls on a RawNode. Expected outcomes are returned, never thrown. */
import type { NodeId, Position, Term } from './ids.ts'

/** The reason why a proposal was refused. */
export type ProposalRejection =
  | { readonly kind: 'not-leader'; readonly leaderId: NodeId | null }
  /** The uncommitted part of the log is full: wait for commits. */
  | { readonly kind: 'overloaded'; readonly limitBytes: number; readonly uncommittedBytes: number }
  | { readonly kind: 'too-large'; readonly limitBytes: number }
  /** Leadership is being transferred: retry at `to`. */
  | { readonly kind: 'transferring'; readonly to: NodeId }
  /** This leader was removed from the group. */
  | { readonly kind: 'removed' }
  | { readonly kind: 'malformed'; readonly detail: string }
  /** The change is not valid for the current configuration, or an earlier change is not applied yet. */
  | { readonly kind: 'conf-change-refused'; readonly detail: string }

/**
 * Result of `propose` and `proposeConfChange`. Accepted means appended by this leader, not yet durable or committed.
 */
export type ProposeResult =
  | { readonly kind: 'accepted'; readonly base: Position; readonly end: Position; readonly term: Term }
  /** Forwarded to the leader, without a delivery guarantee (only with `forwardProposals`). */
  | { readonly kind: 'forwarded'; readonly to: NodeId }
  | ProposalRejection

/** Result of `step`, which handles a message from another node. */
export type StepResult =
  | { readonly kind: 'accepted' }
  | {
      readonly kind: 'refused'
      readonly reason:
        | 'wrong-group'
        | 'wrong-recipient'
        | 'unknown-peer'
        | 'malformed'
        | 'term-out-of-range'
        /** The message contradicts committed entries, or names positions that do not exist: its sender is faulty. */
        | 'impossible'
      readonly detail: string
    }

/** Result of `persisted` and `applied`. */
export type ReportResult = { readonly kind: 'accepted' } | { readonly kind: 'refused'; readonly detail: string }

/** Result of `readIndex`. A `pending` read appears as a read state in a later Ready, or never if leadership is lost. */
export type ReadIndexResult =
  | { readonly kind: 'pending' }
  | { readonly kind: 'not-leader'; readonly leaderId: NodeId | null }
  | { readonly kind: 'overloaded'; readonly limit: number }

/** Result of `transferLeadership`. A `started` transfer ends with a change of role, or after one election timeout. */
export type TransferResult =
  | { readonly kind: 'started' }
  | { readonly kind: 'forwarded'; readonly to: NodeId }
  | { readonly kind: 'refused'; readonly reason: 'not-leader' | 'unknown-peer' | 'learner' | 'already-leader' }

/** A shared result object, so that handling a message allocates nothing. */
export const ACCEPTED: { readonly kind: 'accepted' } = Object.freeze({ kind: 'accepted' })
