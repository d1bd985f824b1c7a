/**
 * Messages between the nodes of a group, distinguished by `type`.
 *
 * Each has its group, sender, receiver and the sender's term. Messages may be lost, duplicated, delayed and reordered,
 * but not altered.
 *
 * A `Position` is the exclusive end of a prefix of the log. If every entry covers one offset, it equals Raft's index.
 */
import type { ConfChange } from './conf-change.ts'
import type { Entry } from './entry.ts'
import type { GroupId, NodeId, Position, Term } from './ids.ts'
import type { Snapshot } from './storage.ts'

/** Identifies a read request; chosen by the caller of `readIndex` and returned in its ReadState. */
export type ReadContext = string | number

export interface Envelope {
  readonly group: GroupId
  readonly from: NodeId
  readonly to: NodeId
  /**
   * The sender's term. A pre-vote request and its grant instead carry the term in which the candidate would campaign.
   */
  readonly term: Term
}

/** Leader to follower: entries that follow `prev`, possibly none. Raft AppendEntries. */
export interface AppendMessage<D> extends Envelope {
  readonly type: 'append'
  readonly prev: Position
  readonly prevTerm: Term
  readonly entries: readonly Entry<D>[]
  readonly commit: Position
  /**
   * Set in the reply to a recovering follower, which is one that may have lost acknowledged entries (see recovery.ts).
   * Holds the follower's recovery round and the end of the leader's log.
   */
  readonly recovery?: { readonly round: number; readonly end: Position }
}

/** Follower to leader: the follower's log durably matches up to `end`. A leader also sends this to itself. */
export interface AppendAcceptedMessage extends Envelope {
  readonly type: 'append-accepted'
  readonly end: Position
}

/**
 * Follower to leader: the follower has no entry that ends at `prev` with the given term; the logs may match at `hint`.
 *
 * If `hint` > `prev`, the message instead rejects a `quiesce`, because the leader's log ends at `prev` but the
 * follower's ends at `hint`.
 */
export interface AppendRejectedMessage extends Envelope {
  readonly type: 'append-rejected'
  readonly prev: Position
  readonly hint: Position
  /** Term of the sender's log at `hint`; 0 when not known. */
  readonly hintTerm: Term
  /** True if the logs match, but the sender does not know the members and first needs a snapshot that lists them. */
  readonly unconfigured: boolean
  /**
   * The sender's recovery round (> 0). A sender that may have lost acknowledged entries sets it to ask the leader how
   * far it must catch up; see recovery.ts.
   */
  readonly recovery?: number
}

/** Notifies the leader of an older term that a newer term exists. */
export interface StaleTermMessage extends Envelope {
  readonly type: 'stale-term'
}

/** Leader to follower, when there is nothing to append. */
export interface HeartbeatMessage extends Envelope {
  readonly type: 'heartbeat'
  /** The commit position, capped at the position up to which the follower is known to match. */
  readonly commit: Position
  /** The read round (a batch of ReadIndex requests) that the response confirms; 0 if there is none. */
  readonly readRound: number
}

export interface HeartbeatResponseMessage extends Envelope {
  readonly type: 'heartbeat-response'
  readonly readRound: number
}

/** Leader to follower: the group is idle and all logs end at `end`, so the follower may stop its timers. */
export interface QuiesceMessage extends Envelope {
  readonly type: 'quiesce'
  readonly end: Position
  readonly endTerm: Term
  /** If set, the follower must respond with `append-accepted`, which confirms that it is alive. */
  readonly answer?: true
}

/**
 * The sender's commit position. Vote messages carry it so that a node can learn that a membership change in its log is
 * committed. Until it knows, that node may be unable to win an election.
 */
interface CommitInfo {
  readonly commit: Position
  readonly commitTerm: Term
}

export interface VoteRequestMessage extends Envelope, CommitInfo {
  readonly type: 'vote-request' | 'pre-vote-request'
  readonly lastEnd: Position
  readonly lastTerm: Term
  /** Whether the leader requested the election. If so, nodes vote despite having a leader (dissertation 4.2.3). */
  readonly transfer: boolean
}

/** Voter to candidate; also from a candidate to itself once its own vote is durable. */
export interface VoteResponseMessage extends Envelope, CommitInfo {
  readonly type: 'vote-response' | 'pre-vote-response'
  readonly granted: boolean
  /**
   * Marks the vote of a recovering node, which is sent with `granted` false. Such a vote counts only if every voter
   * grants its vote; see recovery.ts.
   */
  readonly provisional?: boolean
}

/** Leader to a follower whose next entries are compacted away. The follower replaces its log with this snapshot. */
export interface SnapshotMessage extends Envelope {
  readonly type: 'snapshot'
  readonly snapshot: Snapshot
}

/** Tells the target of a leadership transfer to campaign immediately. */
export interface TimeoutNowMessage extends Envelope {
  readonly type: 'timeout-now'
}

/** Follower to leader: transfer leadership to `target`. */
export interface TransferRequestMessage extends Envelope {
  readonly type: 'transfer-request'
  readonly target: NodeId
}

/**
 * Follower to leader: a forwarded proposal, either data or (if `change` is set) a membership change. Sent only if
 * `forwardProposals` is enabled.
 */
export interface ForwardProposalMessage<D> extends Envelope {
  readonly type: 'forward-proposal'
  /** The number of offsets that the proposed entry covers. */
  readonly length: number
  readonly bytes: number
  readonly data: D | null
  readonly change: ConfChange | null
}

/** Follower to leader: requests the position that must be applied before a read is served (ReadIndex). */
export interface ReadRequestMessage extends Envelope {
  readonly type: 'read-request'
  readonly context: ReadContext
}

export interface ReadResponseMessage extends Envelope {
  readonly type: 'read-response'
  readonly context: ReadContext
  readonly position: Position
}

export type Message<D> =
  | AppendMessage<D>
  | AppendAcceptedMessage
  | AppendRejectedMessage
  | StaleTermMessage
  | HeartbeatMessage
  | HeartbeatResponseMessage
  | QuiesceMessage
  | VoteRequestMessage
  | VoteResponseMessage
  | SnapshotMessage
  | TimeoutNowMessage
  | TransferRequestMessage
  | ForwardProposalMessage<D>
  | ReadRequestMessage
  | ReadResponseMessage

export type MessageType = Message<unknown>['type']
