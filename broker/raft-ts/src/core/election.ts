/**
 * Campaigning and voting (Raft §5.2, §5.4.1; pre-vote: dissertation 9.6; transfers: 3.10).
 *
 * Invariant: a node casts at most one vote per term, and sends it only once the vote is durable.
 * Invariant: a node votes only for a candidate whose log is at least as up to date as its own, so a leader has every
 * committed entry.
 */
import { NO_NODE, type NodeId, type Term } from './ids.ts'
import { isVoter } from './membership.ts'
import type { VoteRequestMessage, VoteResponseMessage } from './messages.ts'
import { requestQuiesce } from './quiescence.ts'
import type { Raft } from './raft.ts'
import { countsIfUnanimous } from './recovery.ts'
import { broadcastAppend, broadcastHeartbeat } from './replication.ts'
import { becomeCandidate, becomeFollower, becomeLeader, becomePreCandidate } from './roles.ts'
import { successionTicks } from './succession.ts'

/** The kind of election: a pre-vote, a regular vote, or one requested by the leader for a transfer. */
export type CampaignKind = 'pre-vote' | 'vote' | 'transfer'

/** Starts an election unless this node leads, cannot lead, or has a committed change of membership to apply first. */
export function startElection<D>(raft: Raft<D>, kind: CampaignKind): void {
  const why = reasonNotToCampaign(raft)
  if (why !== null) {
    if (raft.tracing) raft.trace({ kind: 'election-refused', why })
    return
  }
  if (raft.tracing) raft.trace({ kind: 'election-started' })
  campaign(raft, kind)
}

function reasonNotToCampaign<D>(raft: Raft<D>): 'already-leader' | 'unpromotable' | 'pending-conf-change' | null {
  if (raft.role === 'leader') return 'already-leader'
  if (!raft.promotable()) return 'unpromotable'
  return raft.log.hasUnappliedConfigEntry() ? 'pending-conf-change' : null
}

function campaign<D>(raft: Raft<D>, kind: CampaignKind): void {
  if (kind === 'pre-vote') becomePreCandidate(raft)
  else becomeCandidate(raft)
  // A pre-vote uses the next term without entering it.
  const term = kind === 'pre-vote' ? raft.term + 1 : raft.term
  const lastEnd = raft.log.lastEnd()
  const lastTerm = raft.log.lastTerm()
  const request = kind === 'pre-vote' ? 'pre-vote-request' : 'vote-request'
  // Hold the vote requests until the log is durable. Otherwise this node could crash, lose entries, and then be
  // elected by votes that were cast for its longer log.
  const mustWaitForPersist = kind !== 'pre-vote' && (!raft.log.unstable.empty || raft.hasUnsyncedEntries())
  for (const id of raft.tracker.ids) {
    if (!isVoter(raft.confState, id)) continue
    if (id === raft.id) {
      // The candidate's own vote also counts only once it is durable.
      respond(raft, kind === 'pre-vote' ? 'pre-vote-response' : 'vote-response', raft.id, term, true)
      continue
    }
    if (raft.tracing) raft.trace({ kind: 'vote-requested', to: id, request, lastEnd, lastTerm })
    const message: VoteRequestMessage = {
      type: request,
      group: raft.group,
      from: raft.id,
      to: id,
      term,
      lastEnd,
      lastTerm,
      transfer: kind === 'transfer',
      commit: raft.log.committed,
      commitTerm: commitTerm(raft),
    }
    if (mustWaitForPersist) raft.sendAfterPersist(message)
    else raft.send(message)
  }
}

function respond<D>(raft: Raft<D>, type: VoteResponseMessage['type'], to: NodeId, term: Term, granted: boolean): void {
  const { committed } = raft.log
  // The vote of a recovering node is provisional: it counts only if every voter grants its vote (see recovery.ts).
  const isProvisional = granted && raft.recovery !== null
  const response: VoteResponseMessage = {
    type,
    group: raft.group,
    from: raft.id,
    to,
    // A provisional vote is sent as a rejection, whose term the receiver adopts, so it must not carry the future term.
    term: isProvisional && type === 'pre-vote-response' ? term - 1 : term,
    granted: granted && !isProvisional,
    commit: committed,
    commitTerm: commitTerm(raft),
  }
  raft.sendAfterPersist(isProvisional && countsIfUnanimous(raft, to) ? { ...response, provisional: true } : response)
}

function commitTerm<D>(raft: Raft<D>): Term {
  return Math.max(0, raft.log.termAt(raft.log.committed))
}

/**
 * Adopts the commit position in a vote request or response, if this log has the same entry at that position.
 *
 * Without this, a node that does not know that a membership change in its log is committed would campaign among the
 * wrong voters, and might never win. A candidate that learns of such a commit abandons its campaign and applies the
 * change first.
 */
export function adoptCommitFromVote<D>(raft: Raft<D>, message: VoteRequestMessage | VoteResponseMessage): void {
  const { commit, commitTerm: term } = message
  const { log } = raft
  if (raft.role === 'leader' || commit <= log.committed || commit > log.lastEnd()) return
  if (!log.matches(commit, term) || log.insideEntry(commit)) return
  log.commitTo(commit)
  if (raft.role !== 'follower' && log.hasUnappliedConfigEntry()) becomeFollower(raft, raft.term, NO_NODE)
}

/** Whether this node heard from its leader so recently that it must ignore vote requests (dissertation 4.2.3). */
export function isInLeaderLease<D>(raft: Raft<D>): boolean {
  return raft.options.checkQuorum && raft.leaderId !== NO_NODE && raft.electionElapsed < raft.options.electionTicks
}

export function handleVoteRequest<D>(raft: Raft<D>, message: VoteRequestMessage): void {
  const preVote = message.type === 'pre-vote-request'
  const hasNoVoteOrLeader = raft.vote === NO_NODE && raft.leaderId === NO_NODE
  const mayVote = raft.vote === message.from || hasNoVoteOrLeader || (preVote && message.term > raft.term)
  // Learners vote too, because a learner may have been promoted without knowing it, and be needed for a majority.
  const granted = mayVote && raft.log.isUpToDate(message.lastEnd, message.lastTerm)
  if (mayVote && !granted && isLeaderLost(raft)) campaignAtNextTick(raft)
  if (raft.tracing) traceVote(raft, message, granted ? 'vote-cast' : 'vote-rejected')
  const type = preVote ? 'pre-vote-response' : 'vote-response'
  // A grant carries the requested term, which in a pre-vote is not this node's. A rejection carries this node's term.
  respond(raft, type, message.from, granted ? message.term : raft.term, granted)
  if (granted && !preVote) {
    raft.electionElapsed = 0
    raft.vote = message.from
  }
}

/** Whether the application has reported the current leader as unreachable, with `peerLost`. */
export function isLeaderLost<D>(raft: Raft<D>): boolean {
  return raft.tracker.isLost(raft.leaderId)
}

/**
 * Makes this node campaign at the next tick, plus any delay for its priority. After a leader is lost, the voters
 * campaign in a fixed order of succession (see succession.ts). This function is called when a voter that comes earlier
 * in that order has an outdated log, so there is no point in waiting for it to win.
 */
function campaignAtNextTick<D>(raft: Raft<D>): void {
  raft.electionTimeout = Math.min(raft.electionTimeout, raft.electionElapsed + 1 + raft.priorityTicks())
}

/** Rejects a pre-vote for a past term, so that its sender learns the current one. */
export function rejectOldPreVote<D>(raft: Raft<D>, message: VoteRequestMessage): void {
  if (raft.tracing) traceVote(raft, message, 'vote-rejected')
  respond(raft, 'pre-vote-response', message.from, raft.term, false)
}

/** Traces the outcome of a vote request. */
export function traceVote<D>(
  raft: Raft<D>,
  message: VoteRequestMessage,
  kind: 'vote-cast' | 'vote-rejected' | 'vote-ignored',
): void {
  raft.trace({
    kind,
    from: message.from,
    request: message.type,
    vote: raft.vote === NO_NODE ? null : raft.vote,
    lastEnd: raft.log.lastEnd(),
    lastTerm: raft.log.lastTerm(),
    candidateEnd: message.lastEnd,
    candidateTerm: message.lastTerm,
    leaseTicks: kind === 'vote-ignored' ? raft.options.electionTicks - raft.electionElapsed : 0,
  })
}

export function handleVoteResponse<D>(raft: Raft<D>, message: VoteResponseMessage): void {
  raft.tracker.recordVote(message.from, message.granted, message.provisional === true)
  if (raft.tracing) {
    raft.trace({
      kind: 'vote-received',
      from: message.from,
      response: message.type,
      granted: message.granted,
      grantedCount: raft.tracker.voteCount(true),
      rejectedCount: raft.tracker.voteCount(false),
    })
  }
  const result = raft.tracker.voteResult()
  // Even with a majority of other votes, wait until this node's own vote is durable. After a crash it would otherwise
  // not know that it has led this term, could be elected in it again by late votes, and append different entries.
  if (result === 'won' && raft.role === 'candidate' && !raft.tracker.votes.has(raft.id)) return
  if (result === 'lost') {
    becomeFollower(raft, raft.term, NO_NODE)
  } else if (result === 'won') {
    if (raft.role === 'pre-candidate') {
      campaign(raft, 'vote')
    } else {
      becomeLeader(raft)
      // A leader that has no entry of its own to send announces its leadership with `quiesce` or a heartbeat.
      if (!raft.readyWithoutEntry) broadcastAppend(raft)
      else if (!requestQuiesce(raft, raft.tracker.members)) broadcastHeartbeat(raft)
    }
  } else if (raft.role === 'candidate' && !message.granted) {
    campaignInOrderIfSplit(raft)
  }
}

/**
 * Handles a split vote. If all voters that have not responded are reported lost, the next election follows the order of
 * succession (see succession.ts) instead of a random timeout.
 */
function campaignInOrderIfSplit<D>(raft: Raft<D>): void {
  const { tracker, confState, id } = raft
  const unresponsiveVoters = tracker.ids.filter(
    (other) => other !== id && isVoter(confState, other) && !tracker.votes.has(other),
  )
  if (
    unresponsiveVoters.length === 0 ||
    !unresponsiveVoters.every((other) => tracker.isLost(other)) ||
    !raft.promotable()
  )
    return
  const waitTicks = successionTicks(raft.group, confState, unresponsiveVoters[0]!, id) + raft.priorityTicks()
  raft.electionTimeout = Math.min(raft.electionTimeout, raft.electionElapsed + waitTicks)
}
