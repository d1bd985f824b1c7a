/** The structured events that a Raft node emits for logging. Formatting is up to the listener. */
import type { ConfState } from './conf-change.ts'
import type { NodeId, Position, Term } from './ids.ts'
import type { MessageType } from './messages.ts'

export type TraceEvent = TraceDetail & {
  /** The node's term at the time of the event. */
  readonly term: Term
}

export type TraceDetail =
  | { readonly kind: 'became-follower' | 'became-pre-candidate' | 'became-candidate' | 'became-leader' }
  | { readonly kind: 'election-started' }
  /** A node that may have lost entries in a power loss has ended its recovery, and votes normally again. */
  | { readonly kind: 'recovered'; readonly why: 'caught-up' | 'elected' | 'no-leader' }
  | { readonly kind: 'election-refused'; readonly why: 'already-leader' | 'unpromotable' | 'pending-conf-change' }
  | {
      readonly kind: 'vote-requested'
      readonly to: NodeId
      readonly request: MessageType
      readonly lastEnd: Position
      readonly lastTerm: Term
    }
  | {
      readonly kind: 'vote-cast' | 'vote-rejected' | 'vote-ignored'
      readonly from: NodeId
      readonly request: MessageType
      readonly vote: NodeId | null
      readonly lastEnd: Position
      readonly lastTerm: Term
      readonly candidateEnd: Position
      readonly candidateTerm: Term
      /**
       * For `vote-ignored`, the ticks for which this node will keep ignoring vote requests because it has a live
       * leader. Otherwise 0.
       */
      readonly leaseTicks: number
    }
  | {
      readonly kind: 'vote-received'
      readonly from: NodeId
      readonly response: MessageType
      readonly granted: boolean
      readonly grantedCount: number
      readonly rejectedCount: number
    }
  | {
      readonly kind: 'higher-term-seen' | 'lower-term-ignored'
      readonly from: NodeId
      readonly messageTerm: Term
      readonly message: MessageType
    }
  | {
      readonly kind: 'append-rejected'
      readonly from: NodeId
      readonly prev: Position
      readonly prevTerm: Term
      readonly ownTerm: Term
    }
  | { readonly kind: 'conflict-found'; readonly position: Position; readonly ownTerm: Term; readonly newTerm: Term }
  | { readonly kind: 'log-truncated'; readonly to: Position }
  | {
      readonly kind: 'rejection-received'
      readonly from: NodeId
      readonly prev: Position
      readonly hint: Position
      readonly hintTerm: Term
    }
  | {
      readonly kind:
        | 'progress-decreased'
        | 'snapshot-sent'
        | 'snapshot-succeeded'
        | 'snapshot-failed'
        | 'snapshot-recovered'
        | 'unreachable'
      readonly peer: NodeId
      readonly position: Position
    }
  | {
      readonly kind: 'snapshot-restored' | 'snapshot-ignored' | 'snapshot-fast-forwarded'
      readonly position: Position
      readonly snapshotTerm: Term
      readonly commit: Position
    }
  | { readonly kind: 'quorum-lost' }
  | { readonly kind: 'leader-forgotten'; readonly leaderId: NodeId }
  /** A request to forget the leader was ignored, because lease-based reads rely on this node not voting for another. */
  | { readonly kind: 'leader-kept' }
  | { readonly kind: 'configuration'; readonly confState: ConfState }
  | { readonly kind: 'conf-change-ignored'; readonly detail: string }
  | { readonly kind: 'auto-leave-started' }
  | { readonly kind: 'proposal-dropped'; readonly why: 'no-leader' | 'transferring' | 'overloaded' }
  | {
      readonly kind:
        | 'transfer-started'
        | 'transfer-ended'
        | 'timeout-now-sent'
        | 'timeout-now-received'
        | 'timeout-now-ignored'
      readonly peer: NodeId
    }
  | {
      /** Storage reported that a write up to `end` is durable, but the report is outdated and was ignored. */
      readonly kind: 'attestation-ignored'
      readonly end: Position
      readonly why: 'older-term' | 'already-stable' | 'replaced'
    }
  | { readonly kind: 'quiesced' | 'woken' }

/** Receives every event, synchronously. Must not call back into the node. */
export type TraceListener = (event: TraceEvent) => void
