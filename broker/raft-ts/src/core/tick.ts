/** Advances time: election timeouts, heartbeats, quorum checks. */
import { isLeaderLost, startElection } from './election.ts'
import { sendHeartbeatResponse } from './follower.ts'
import { NO_NODE } from './ids.ts'
import { checkQuorum } from './leader.ts'
import { maybeQuiesce, tickQuiesceWait } from './quiescence.ts'
import type { Raft } from './raft.ts'
import { tickRecovery } from './recovery.ts'
import { broadcastAppend, broadcastHeartbeat } from './replication.ts'
import { appendLeaderEntry } from './roles.ts'

/**
 * Number of times that a pre-vote is resent, once per tick, after the leader is lost. If the leader hangs without
 * closing its connections, other voters may detect the loss a few ticks later, and ignore pre-votes until then.
 */
const PRE_VOTE_REPEATS = 5

/** Advances the node's time by one tick. In a quiescent group it does no work and allocates nothing. */
export function tick<D>(raft: Raft<D>): void {
  if (raft.quiescent) return
  raft.ticks++
  raft.electionElapsed++
  if (raft.recovery !== null) tickRecovery(raft)
  if (raft.role === 'leader') tickLeader(raft)
  else tickElection(raft)
}

function tickElection<D>(raft: Raft<D>): void {
  if (raft.electionElapsed < raft.electionTimeout) return
  if (raft.priority === 0 || !raft.promotable()) {
    wakeLeader(raft)
    return
  }
  if (!raft.canCampaign()) {
    // The host does not allow a campaign now. Try again after a tick or two, with the same timeout.
    const elapsedBeforeRetry = raft.electionTimeout - 1 - Math.floor(raft.options.random() * 2)
    raft.electionElapsed = Math.max(elapsedBeforeRetry, raft.options.electionTicks)
    return
  }
  campaignOnTimeout(raft)
}

/**
 * A node that has missed `quiesce` also lacks the last commit position. One that campaigns wakes the leader with that.
 * Any other repeats its last response.
 */
function wakeLeader<D>(raft: Raft<D>): void {
  const { leaderId, log } = raft
  if (raft.options.quiesceAfterTicks === 0 || leaderId === NO_NODE || raft.tracker.isLost(leaderId)) return
  if (log.committed < log.lastEnd() && raft.electionElapsed % raft.electionTimeout === 0)
    sendHeartbeatResponse(raft, leaderId, 0)
}

/**
 * Starts an election that was deferred because `canCampaign`, the host's permission to campaign, returned false.
 * @returns false if the election is no longer needed, for example because a leader is known.
 */
export function startDeferredCampaign<D>(raft: Raft<D>): boolean {
  if (raft.quiescent || raft.role === 'leader' || raft.priority === 0 || !raft.promotable()) return false
  if (raft.electionElapsed < raft.options.electionTicks) return false
  campaignOnTimeout(raft)
  return true
}

function campaignOnTimeout<D>(raft: Raft<D>): void {
  if (isLeaderLost(raft)) raft.preVoteRepeats = PRE_VOTE_REPEATS
  else raft.preVoteRepeats = raft.role === 'pre-candidate' ? Math.max(0, raft.preVoteRepeats - 1) : 0
  raft.electionElapsed = 0
  startElection(raft, raft.options.preVote ? 'pre-vote' : 'vote')
  if (raft.preVoteRepeats > 0 && raft.role === 'pre-candidate') raft.electionElapsed = raft.electionTimeout - 1
}

function tickLeader<D>(raft: Raft<D>): void {
  if (tickQuiesceWait(raft)) return
  if (raft.awaitsFirstEntry() && !raft.defersLeaderEntry(++raft.deferredTicks)) {
    appendLeaderEntry(raft)
    broadcastAppend(raft)
  }
  raft.heartbeatElapsed++
  if (raft.electionElapsed >= raft.options.electionTicks) {
    raft.electionElapsed = 0
    if (raft.options.checkQuorum) checkQuorum(raft)
    if (raft.role !== 'leader') return
  }
  if (raft.transferTarget !== NO_NODE && ++raft.transferElapsed >= raft.options.electionTicks) {
    // The transfer timed out: this leader accepts proposals again.
    if (raft.tracing) raft.trace({ kind: 'transfer-ended', peer: raft.transferTarget })
    raft.transferTarget = NO_NODE
  }
  if (raft.heartbeatElapsed < raft.options.heartbeatTicks) return
  raft.heartbeatElapsed = 0
  if (!maybeQuiesce(raft)) broadcastHeartbeat(raft)
}
