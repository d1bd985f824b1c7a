/** Handles each message that a node receives: compares terms (Raft §5.1), then calls the handler of the node's role. */
import {
  adoptCommitFromVote,
  handleVoteRequest,
  handleVoteResponse,
  isInLeaderLease,
  rejectOldPreVote,
  traceVote,
} from './election.ts'
import { isFromLeader, stepFollower } from './follower.ts'
import { NO_NODE } from './ids.ts'
import { stepLeader } from './leader.ts'
import type { Message, VoteRequestMessage, VoteResponseMessage } from './messages.ts'
import { isQuiesceAck } from './quiescence.ts'
import type { Raft } from './raft.ts'
import { ACCEPTED, type StepResult } from './results.ts'
import { becomeFollower } from './roles.ts'

/** Processes one message, which must either have been validated or come from this node itself. */
export function step<D>(raft: Raft<D>, message: Message<D>): StepResult {
  if (message.type !== 'quiesce' && !isLateVote(raft, message) && !isQuiesceAck(raft, message)) raft.wake()
  if (isVote(message)) adoptCommitFromVote(raft, message)
  if (!isForwardedRequest(message)) {
    if (message.term > raft.term) {
      if (!handleHigherTerm(raft, message)) return ACCEPTED
    } else if (message.term < raft.term) {
      handleLowerTerm(raft, message)
      return ACCEPTED
    }
  }
  if (message.type === 'vote-request' || message.type === 'pre-vote-request') {
    handleVoteRequest(raft, message)
    return ACCEPTED
  }
  switch (raft.role) {
    case 'leader':
      return stepLeader(raft, message)
    case 'follower':
      return stepFollower(raft, message)
    default:
      return stepCandidate(raft, message)
  }
}

/** A candidate or pre-candidate counts votes and yields to a leader of its term. */
function stepCandidate<D>(raft: Raft<D>, message: Message<D>): StepResult {
  const { type } = message
  if (isFromLeader(message)) {
    becomeFollower(raft, message.term, message.from)
    return stepFollower(raft, message)
  }
  if (type === 'timeout-now' && raft.tracing) raft.trace({ kind: 'timeout-now-ignored', peer: message.from })
  const isAwaited = type === (raft.role === 'candidate' ? 'vote-response' : 'pre-vote-response')
  if (isAwaited) handleVoteResponse(raft, message)
  return ACCEPTED
}

/** Whether the message is an application request that a follower forwarded. Such requests are valid in any term. */
function isForwardedRequest<D>(message: Message<D>): boolean {
  return message.type === 'forward-proposal' || message.type === 'read-request' || message.type === 'transfer-request'
}

function isVote<D>(message: Message<D>): message is VoteRequestMessage | VoteResponseMessage {
  switch (message.type) {
    case 'vote-request':
    case 'pre-vote-request':
    case 'vote-response':
    case 'pre-vote-response':
      return true
    default:
      return false
  }
}

/** Whether the message is a vote that arrived after this node won the election. It must not end quiescence. */
function isLateVote<D>({ role, term }: Raft<D>, message: Message<D>): boolean {
  const isResponse = message.type === 'vote-response' || message.type === 'pre-vote-response'
  return isResponse && role === 'leader' && message.term <= term
}

/**
 * Adopts the message's term, unless it is the prospective term of a pre-vote. Returns whether to handle the message.
 */
function handleHigherTerm<D>(raft: Raft<D>, message: Message<D>): boolean {
  if (message.type === 'vote-request' || message.type === 'pre-vote-request') {
    if (!message.transfer && isInLeaderLease(raft)) {
      // This node has a live leader, so it neither votes for the candidate nor adopts the candidate's term.
      if (raft.tracing) traceVote(raft, message, 'vote-ignored')
      return false
    }
  }
  if (message.type === 'pre-vote-request') return true
  if (message.type === 'pre-vote-response' && message.granted) return true
  if (raft.tracing) {
    const { from, type, term } = message
    raft.trace({ kind: 'higher-term-seen', from, messageTerm: term, message: type })
  }
  const { role, electionElapsed, electionTimeout } = raft
  becomeFollower(raft, message.term, isFromLeader(message) ? message.from : NO_NODE)
  if (message.type === 'vote-request' && role !== 'leader') {
    // Only a granted vote restarts the timeout (Raft §5.2). Otherwise candidates that campaign early but cannot win
    // would keep delaying the candidate that can.
    raft.electionElapsed = electionElapsed
    raft.electionTimeout = electionTimeout
  }
  return true
}

function handleLowerTerm<D>(raft: Raft<D>, message: Message<D>): void {
  const { group } = raft
  const { checkQuorum, preVote } = raft.options
  const { type } = message
  if ((checkQuorum || preVote) && (type === 'append' || type === 'heartbeat' || type === 'quiesce')) {
    // Tell the old leader about this term. It would not otherwise learn it, because its followers ignore vote requests,
    // and pre-votes do not raise terms.
    raft.sendAfterPersist({ type: 'stale-term', group, from: raft.id, to: message.from, term: raft.term })
    return
  }
  if (message.type === 'pre-vote-request') {
    rejectOldPreVote(raft, message)
    return
  }
  if (raft.tracing) {
    const { from, type, term } = message
    raft.trace({ kind: 'lower-term-ignored', from, messageTerm: term, message: type })
  }
}
