/**
 * Role transitions, and the state that each one resets.
 *
 *              timeout                 pre-vote won             vote won
 *   follower ───────────▶ pre-candidate ───────────▶ candidate ─────────▶ leader
 *      ▲                        │                        │                   │
 *      └────────────────────────┴── a higher term, or a leader of this term ─┴── no quorum, removed
 */
import { NO_NODE, type NodeId, type Term } from './ids.ts'
import { invariant } from './invariant.ts'
import type { Raft } from './raft.ts'
import { endRecovery } from './recovery.ts'
import { appendAsLeader } from './replication.ts'

function reset<D>(raft: Raft<D>, term: Term): void {
  invariant(term >= raft.term, () => `term would decrease from ${raft.term} to ${term}`)
  if (raft.term !== term) {
    raft.term = term
    raft.vote = NO_NODE
  }
  raft.leaderId = NO_NODE
  raft.electionElapsed = 0
  raft.heartbeatElapsed = 0
  raft.resetElectionTimeout()
  raft.transferTarget = NO_NODE
  raft.tracker.clearVotes()
  raft.tracker.stopLeading()
  raft.pendingConfEnd = 0
  raft.uncommittedBytes = 0
  raft.uncommittedSpans = []
  raft.readyWithoutEntry = false
  raft.deferredTicks = 0
  raft.pendingReads = []
  raft.readRoundOpen = false
  raft.sendsPending = false
  raft.quiescent = false
  raft.quiesceWaitTicks = 0
  raft.lastActiveTick = raft.ticks
}

/** Follows `leaderId` (or no leader yet) at `term`. */
export function becomeFollower<D>(raft: Raft<D>, term: Term, leaderId: NodeId): void {
  reset(raft, term)
  raft.role = 'follower'
  raft.leaderId = leaderId
  if (raft.tracing) raft.trace({ kind: 'became-follower' })
}

/** Enters the pre-vote phase. Term and vote are unchanged. */
export function becomePreCandidate<D>(raft: Raft<D>): void {
  invariant(raft.role !== 'leader', 'a leader cannot become a candidate')
  raft.role = 'pre-candidate'
  raft.tracker.clearVotes()
  raft.leaderId = NO_NODE
  raft.quiescent = false
  if (raft.tracing) raft.trace({ kind: 'became-pre-candidate' })
}

/** Campaigns in a new term and votes for itself. */
export function becomeCandidate<D>(raft: Raft<D>): void {
  invariant(raft.role !== 'leader', 'a leader cannot become a candidate')
  reset(raft, raft.term + 1)
  raft.role = 'candidate'
  raft.vote = raft.id
  if (raft.tracing) raft.trace({ kind: 'became-candidate' })
}

/**
 * Becomes leader and appends an entry, which lets it commit entries of earlier terms (Raft §8). If the log is empty and
 * `leaderEntry` is `unless-empty`, that entry is deferred until a follower reports a longer log.
 */
export function becomeLeader<D>(raft: Raft<D>): void {
  invariant(raft.role === 'candidate', () => `a ${raft.role} cannot become leader`)
  reset(raft, raft.term)
  raft.tracker.startLeading(raft.log.lastEnd())
  raft.role = 'leader'
  raft.leaderId = raft.id
  endRecovery(raft, 'elected')
  const selfProgress = raft.tracker.get(raft.id)
  invariant(selfProgress !== undefined, 'elected without being a member')
  // The leader's own match position covers only durable entries. It advances as the other entries are written.
  selfProgress.match = raft.log.unstable.from
  selfProgress.becomeReplicate()
  selfProgress.next = raft.log.lastEnd()
  selfProgress.recentActive = true
  const end = raft.log.lastEnd()
  raft.termStart = end
  // The uncommitted entries may include a membership change, so a new change must wait until they are applied.
  raft.pendingConfEnd = end
  if (raft.options.leaderEntry === 'unless-empty' && end === 0) raft.readyWithoutEntry = true
  else if (!raft.defersLeaderEntry(0)) appendLeaderEntry(raft)
  if (raft.tracing) raft.trace({ kind: 'became-leader' })
}

/** Appends the entry without data that begins a term. */
export function appendLeaderEntry<D>(raft: Raft<D>): void {
  const base = raft.log.lastEnd()
  appendAsLeader(raft, { base, end: base + 1, term: raft.term, kind: 'leader', bytes: 0, data: null, change: null })
}
