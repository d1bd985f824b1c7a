/**
 * Checks the invariants of elections in a simulation: leader eligibility and voting (Raft §5.2, §5.4). The `ledger`
 * is the global history of the Raft group: its leaders, votes and committed entries.
 */
import type { ConfState } from '../../../core/conf-change.ts'
import type { NodeId, Position, Term } from '../../../core/ids.ts'
import { isVoter } from '../../../core/membership.ts'
import type { Message } from '../../../core/messages.ts'
import { majorityOf } from '../../../core/quorum.ts'
import type { HardState } from '../../../core/storage.ts'
import type { Ledger } from '../ledger.ts'
import type { SimNode } from '../sim-node.ts'
import { assertInvariant } from '../violation.ts'

/** At most one node leads a term. */
export function oneLeaderPerTerm(ledger: Ledger, node: SimNode, term: Term): void {
  const knownLeader = ledger.leaders.get(term)
  assertInvariant(
    knownLeader === undefined || knownLeader === node.id,
    'one-leader-per-term',
    () => `${knownLeader} and ${node.id} lead ${term}`,
  )
  ledger.leaders.set(term, node.id)
}

/** A leader is a voter in its own configuration. */
export function leaderIsVoter(node: SimNode, confState: ConfState): void {
  assertInvariant(
    isVoter(confState, node.id),
    'leader-is-voter',
    () => `${node.id} leads, but only ${confState.voters} vote`,
  )
}

/** A leader has the votes of a majority of its voters. In a joint configuration, it needs both majorities. */
export function electedByMajority(ledger: Ledger, node: SimNode, confState: ConfState, term: Term): void {
  for (const voters of [confState.voters, confState.votersOutgoing]) {
    const votes = voters.filter((id) => ledger.voteOf(id, term) === node.id)
    assertInvariant(
      voters.length === 0 || votes.length >= majorityOf(voters.length),
      'elected-by-majority',
      () => `${node.id} leads term ${term} with the votes of ${votes} out of ${voters}`,
    )
  }
}

/** The first node to enter a term is a candidate that starts an election. Nothing else may create a term. */
export function termHasCandidate(ledger: Ledger, node: SimNode, next: HardState): void {
  if (next.vote === node.id) ledger.campaigns.add(next.term)
  assertInvariant(
    next.term === node.term || ledger.campaigns.has(next.term),
    'term-has-candidate',
    () => `${node.id} enters term ${next.term}, in which no node has campaigned`,
  )
}

/** A leader that has not heard from a majority for two election timeouts steps down (dissertation 6.2). */
export function leaderHearsMajority(node: SimNode, electionTicks: number): void {
  // After a membership change, the leader gets the full timeout to hear from a majority of the new voters.
  if (node.ticks - node.configuredAtTick <= 2 * electionTicks + 2) return
  const { confState } = node.app
  assertInvariant(
    hasHeardFromMajority(node, confState.voters, electionTicks) &&
      hasHeardFromMajority(node, confState.votersOutgoing, electionTicks),
    'leader-hears-majority',
    () => `${node.id} still leads without having heard from a majority of ${confState.voters}`,
  )
}

/** Whether a leader has recently heard from a majority of these voters. Voters without a recorded contact count too. */
export function hasHeardFromMajority(node: SimNode, voters: readonly NodeId[], electionTicks: number): boolean {
  let heardCount = 0
  for (const id of voters) {
    const at = node.lastHeardTicks.get(id)
    if (id === node.id || at === undefined || node.ticks - at <= 2 * electionTicks + 2) heardCount++
  }
  return voters.length === 0 || heardCount >= majorityOf(voters.length)
}

/** A candidate requests votes only once its log is durable, because the votes may be counted after it has crashed. */
export function candidacyIsDurable(node: SimNode, message: Message<number>): void {
  if (message.type !== 'vote-request') return
  const end = node.disk.durable.endPosition()
  assertInvariant(
    end >= message.lastEnd,
    'promise-durable',
    () => `${node.id} asks for votes with a log up to ${message.lastEnd}, its disk ends at ${end}`,
  )
  // If a power loss can shorten the log, the term must be durable, so that the node cannot campaign in it again.
  const term = node.disk.durable.hardState?.term ?? 0
  assertInvariant(
    !node.disk.hasAcknowledgedUnsyncedEntries || term >= message.term,
    'promise-durable',
    () => `${node.id} asks for votes in term ${message.term} with entries in memory, its disk has term ${term}`,
  )
}

/** The target of a leadership transfer has the whole log. */
export function transferTargetIsCaughtUp(node: SimNode, message: Message<number>, target: SimNode | undefined): void {
  if (message.type !== 'timeout-now' || target === undefined) return
  const { durable } = target.disk
  assertInvariant(
    target.wiped || durable.isRecovering || durable.endPosition() >= node.writtenEnd,
    'transfer-is-level',
    () =>
      `${node.id} hands its log up to ${node.writtenEnd} over to ${target.id}, which ends at ${durable.endPosition()}`,
  )
}

/** A leader's log has everything that leaders of earlier terms have committed. */
export function leaderCompleteness(ledger: Ledger, node: SimNode, term: Term): void {
  assertHasCommittedLog(ledger, node, term, ledger.committedBefore(term))
}

/** Entries that a leader commits are already in the logs of the leaders of later terms. */
export function laterLeadersHaveCommitted(ledger: Ledger, nodes: Iterable<SimNode>, term: Term, end: Position): void {
  for (const node of nodes) {
    if (node.up && node.isLeader && node.term > term) assertHasCommittedLog(ledger, node, node.term, end)
  }
}

function assertHasCommittedLog(ledger: Ledger, node: SimNode, term: Term, end: Position): void {
  const { written } = node.disk
  const localTerm = written.termAt(end)
  const expected = ledger.committedAt(end)!.term
  assertInvariant(
    localTerm === expected,
    'leader-completeness',
    () => `${node.id} leads term ${term} without what is committed up to ${end}@${expected}: it has ${localTerm} there`,
  )
}

/** A node votes for at most one candidate per term, even across restarts. */
export function voteOncePerTerm(ledger: Ledger, voter: NodeId, term: Term, candidate: NodeId): void {
  const earlierVote = ledger.voteOf(voter, term)
  assertInvariant(
    earlierVote === undefined || earlierVote === candidate,
    'vote-once-per-term',
    () => `${voter} voted for ${earlierVote} and for ${candidate} in term ${term}`,
  )
  ledger.recordVote(voter, term, candidate)
}

/** A vote is on the voter's disk when others learn of it. */
export function voteIsDurable(node: SimNode, term: Term, candidate: NodeId): void {
  const stored = node.disk.durable.hardState
  const isDurable = stored !== null && (stored.term > term || (stored.term === term && stored.vote === candidate))
  assertInvariant(
    isDurable,
    'vote-durable',
    () => `${node.id} voted for ${candidate} in term ${term}, its disk has ${formatHardState(stored)}`,
  )
}

/** A node never writes a lower term, or a different vote in the same term. */
export function termAndVoteMonotonic(node: SimNode, next: HardState): void {
  assertInvariant(
    next.term >= node.term,
    'term-monotonic',
    () => `${node.id} falls from term ${node.term} to ${next.term}`,
  )
  assertInvariant(
    next.term > node.term || node.vote === null || next.vote === node.vote,
    'vote-once-per-term',
    () => `${node.id} changes its vote in term ${next.term} from ${node.vote} to ${next.vote}`,
  )
  node.term = next.term
  node.vote = next.vote
}

/** Checks that a vote granted in a response is the sender's only vote in that term, and that it is durable. */
export function checkVoteResponse(ledger: Ledger, node: SimNode, message: Message<number>): void {
  if (message.type === 'vote-response' && (message.granted || message.provisional === true)) {
    voteOncePerTerm(ledger, node.id, message.term, message.to)
    voteIsDurable(node, message.term, message.to)
  }
}

/** A pre-vote changes neither term nor vote. */
export function preVoteKeepsTerm(node: SimNode, role: string, term: Term, previousTerm: Term): void {
  assertInvariant(
    role !== 'pre-candidate' || term === previousTerm,
    'pre-vote-keeps-term',
    () => `${node.id} went from term ${previousTerm} to ${term} as a pre-candidate`,
  )
}

function formatHardState(state: HardState | null): string {
  return state === null ? 'nothing' : `term ${state.term}, vote ${state.vote}`
}
