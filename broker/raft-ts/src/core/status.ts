/**
 * Reports the internal state of a node to operators and tests. These functions allocate, so avoid them on hot paths.
 */
import type { ConfState } from './conf-change.ts'
import { NO_NODE, type NodeId, type Position, type Term } from './ids.ts'
import type { Progress, ProgressState } from './progress.ts'
import type { Raft } from './raft.ts'
import type { Role } from './ready.ts'

export type { ProgressState } from './progress.ts'

export interface ProgressStatus {
  readonly id: NodeId
  readonly state: ProgressState
  /** The peer's log is known to match, durably, up to here. */
  readonly match: Position
  /** The next append starts here. */
  readonly next: Position
  readonly learner: boolean
  readonly paused: boolean
  readonly recentlyActive: boolean
  readonly inflightCount: number
  readonly inflightFull: boolean
  /** Position of the snapshot in flight; null if there is none. */
  readonly pendingSnapshot: Position | null
}

export interface Status {
  readonly id: NodeId
  readonly role: Role
  readonly term: Term
  readonly vote: NodeId | null
  readonly leaderId: NodeId | null
  /** Whether a leader has committed an entry of its own term and may serve clients. */
  readonly leaderReady: boolean
  readonly startPosition: Position
  readonly endPosition: Position
  /**
   * Position up to which this node's log is known to be durable; 0 while a snapshot that replaces it is being written.
   */
  readonly persistedPosition: Position
  readonly commit: Position
  readonly applied: Position
  readonly confState: ConfState
  /** The target of the leadership transfer in progress; null if there is none. */
  readonly transferTarget: NodeId | null
  readonly uncommittedBytes: number
  /** Whether the node has stopped its heartbeats and timers because the group is idle. */
  readonly quiescent: boolean
  /** The node may have lost acknowledged entries, and its vote does not count towards a majority; see recovery.ts. */
  readonly recovering: boolean
  /** The progress of each member, ordered by id. Empty unless this node is the leader. */
  readonly progress: readonly ProgressStatus[]
}

export function statusOf<D>(raft: Raft<D>): Status {
  const { log } = raft
  return {
    id: raft.id,
    role: raft.role,
    term: raft.term,
    vote: raft.vote === NO_NODE ? null : raft.vote,
    leaderId: raft.leaderId === NO_NODE ? null : raft.leaderId,
    leaderReady: raft.role === 'leader' && raft.committedInOwnTerm(),
    startPosition: log.start(),
    endPosition: log.lastEnd(),
    persistedPosition: persistedPosition(raft),
    commit: log.committed,
    applied: log.applied,
    confState: raft.confState,
    transferTarget: raft.transferTarget === NO_NODE ? null : raft.transferTarget,
    uncommittedBytes: raft.uncommittedBytes,
    quiescent: raft.quiescent,
    recovering: raft.recovery !== null,
    progress: progressOfMembers(raft),
  }
}

/**
 * Position up to which this node's log is known to be durable; 0 while a snapshot that replaces it is being written.
 */
export function persistedPosition<D>({ log }: Raft<D>): Position {
  return log.unstable.snapshot === null ? Math.min(log.unstable.from, log.lastEnd()) : 0
}

/** Returns the progress of each member, ordered by id. Empty unless this node is the leader. */
export function progressOfMembers<D>({ role, tracker }: Raft<D>): readonly ProgressStatus[] {
  return role === 'leader' ? tracker.members.map(progressOf) : []
}

function progressOf(peer: Progress): ProgressStatus {
  return {
    id: peer.id,
    state: peer.state,
    match: peer.match,
    next: peer.next,
    learner: peer.learner,
    paused: peer.paused(),
    recentlyActive: peer.recentActive,
    inflightCount: peer.inflights.count,
    inflightFull: peer.inflights.count > 0 && peer.inflights.full(),
    pendingSnapshot: peer.pendingSnapshot === 0 ? null : peer.pendingSnapshot,
  }
}
