/**
 * Checks Raft's invariants on every simulated node after every event. It compares the node's actions with the ledger,
 * the simulation's global record of votes, leaders and committed entries.
 *
 * The checks are incremental: each looks only at what an event has changed, so that watching costs about as much as the
 * nodes themselves.
 */
import type { ConfState } from '../../core/conf-change.ts'
import { isMember, isVoter } from '../../core/membership.ts'
import type { Message } from '../../core/messages.ts'
import type { Committed, PersistRequest, SoftState } from '../../core/ready.ts'
import {
  acknowledgedIsKept,
  applyEntries,
  commitIsHeldByMajority,
  commitMonotonic,
  committedIsImmutable,
  quiescentIsCaughtUp,
  stateIsTheSame,
  stateMachineSafety,
} from './invariants/commits.ts'
import {
  candidacyIsDurable,
  checkVoteResponse,
  electedByMajority,
  laterLeadersHaveCommitted,
  leaderCompleteness,
  leaderHearsMajority,
  leaderIsVoter,
  oneLeaderPerTerm,
  preVoteKeepsTerm,
  termAndVoteMonotonic,
  termHasCandidate,
  transferTargetIsCaughtUp,
  voteIsDurable,
  voteOncePerTerm,
} from './invariants/elections.ts'
import {
  ackedEntriesAreRecovered,
  appendSizeIsBounded,
  committedIsKept,
  flushedWithinWritten,
  logMatching,
  progressConsistent,
  recordAppendAck,
  sentStateIsDurable,
  snapshotIsCommitted,
} from './invariants/logs.ts'
import { oneChangeAtATime } from './invariants/membership.ts'
import type { Ledger } from './ledger.ts'
import type { SimNode } from './sim-node.ts'
import type { SimOptions } from './sim-options.ts'
import { assertInvariant } from './violation.ts'

/** The checks that look at single events. */
export class Observer {
  readonly #ledger: Ledger
  readonly #nodes: ReadonlyMap<number, SimNode>
  /** Whether nodes report only the committed positions to the application, without the entries. */
  readonly #positionsOnly: boolean
  readonly #proposalsMayRepeat: boolean
  readonly #messageMaxBytes: number
  readonly #electionTicks: number
  /**
   * Whether to check that a leader keeps hearing from a majority. False if quiescence is enabled, because the check
   * counts ticks and quiescent groups have none.
   */
  readonly #checksQuorum: boolean
  /** The term that each node last reported, to check that a pre-vote does not change it. */
  readonly #reportedTerms: Map<number, number> = new Map()
  acknowledgedCount = 0

  constructor(ledger: Ledger, nodes: ReadonlyMap<number, SimNode>, options: SimOptions) {
    this.#ledger = ledger
    this.#nodes = nodes
    this.#positionsOnly = options.raft.committed === 'positions'
    this.#proposalsMayRepeat = options.raft.forwardProposals === true
    this.#electionTicks = options.electionTicks
    this.#checksQuorum = options.raft.checkQuorum === true && options.raft.quiesceAfterTicks === 0
    this.#messageMaxBytes = options.raft.maxBytesPerMessage ?? Number.POSITIVE_INFINITY
  }

  /** Resets the observed state of a node that has started, from its disk. */
  onStart(node: SimNode): void {
    const { hardState } = node.disk.durable
    node.term = hardState?.term ?? 0
    node.vote = hardState?.vote ?? null
    node.isLeader = false
    node.ticks = 0
    node.configuredAtTick = 0
    node.lastHeardTicks.clear()
    node.commit = node.raw!.commit
    this.#reportedTerms.set(node.id, node.term)
    if (node.commit > node.disk.written.startPosition()) committedIsImmutable(this.#ledger, node, node.commit)
  }

  /** Records that a message has reached a node. */
  onMessageReceived(node: SimNode, message: Message<number>): void {
    node.lastHeardTicks.set(message.from, node.ticks)
  }

  /** Records that a configuration has taken effect at a node. New members count as just heard from. */
  onConfChange(node: SimNode, before: ConfState, after: ConfState): void {
    node.configuredAtTick = node.ticks
    for (const id of [...after.voters, ...after.learners])
      if (!isVoter(before, id)) node.lastHeardTicks.set(id, node.ticks)
  }

  /** Counts a tick of a node. Not called for a quiescent node. */
  onTick(node: SimNode): void {
    node.ticks++
    if (node.isLeader && this.#checksQuorum) leaderHearsMajority(node, this.#electionTicks)
  }

  /** Checks a quiescent node after a tick that caused no work. */
  onQuiescentTick(node: SimNode): void {
    const leader = this.#nodes.get(node.raw!.leaderId ?? node.id)
    if (leader === undefined || leader === node || leader.raw === null || leader.term !== node.term) return
    // A node that was removed while unreachable may stay quiescent permanently.
    if (!leader.isLeader || !isMember(leader.app.confState, node.id)) return
    if (leader.raw.status().quiescent) quiescentIsCaughtUp(node, leader)
  }

  /** Checks a node that has been notified that a write is durable. */
  onWriteDurable(node: SimNode): void {
    flushedWithinWritten(node)
    progressConsistent(node)
  }

  /** Checks a node that reports its role. */
  onRoleChange(node: SimNode, state: SoftState): void {
    preVoteKeepsTerm(node, state.role, state.term, this.#reportedTerms.get(node.id) ?? 0)
    this.#reportedTerms.set(node.id, state.term)
    node.isLeader = state.role === 'leader'
    if (!node.isLeader) return
    leaderIsVoter(node, node.app.confState)
    // Count every node as just heard from, so that the new leader has a full timeout to reach a majority.
    for (const id of this.#nodes.keys()) node.lastHeardTicks.set(id, node.ticks)
    oneLeaderPerTerm(this.#ledger, node, state.term)
    voteOncePerTerm(this.#ledger, node.id, state.term, node.id)
    voteIsDurable(node, state.term, node.id)
    electedByMajority(this.#ledger, node, node.app.confState, state.term)
    leaderCompleteness(this.#ledger, node, state.term)
  }

  /** Checks a node that has ended its recovery after a power loss. */
  onRecovered(node: SimNode): void {
    if (!node.isLeader) ackedEntriesAreRecovered(this.#ledger, node)
  }

  /** Checks a node's write request before it is executed. */
  beforeWrite(node: SimNode, request: PersistRequest<number>): void {
    committedIsKept(node, request)
    snapshotIsCommitted(this.#ledger, node, request)
    if (request.hardState === null) return
    termHasCandidate(this.#ledger, node, request.hardState)
    if (request.hardState.term > node.term) node.lastHeardTicks.clear()
    termAndVoteMonotonic(node, request.hardState)
  }

  /** Checks a write that has been handed to the disk. */
  onWritten(node: SimNode, request: PersistRequest<number>): void {
    logMatching(this.#ledger, node, request.entries)
    oneChangeAtATime(node, request.entries)
  }

  /** Checks a message that a node sends. */
  onMessageSent(node: SimNode, message: Message<number>): void {
    checkVoteResponse(this.#ledger, node, message)
    recordAppendAck(node, message)
    sentStateIsDurable(this.#ledger, node, message, this.#nodes.get(message.to))
    appendSizeIsBounded(node, message, this.#messageMaxBytes)
    candidacyIsDurable(node, message)
    transferTargetIsCaughtUp(node, message, this.#nodes.get(message.to))
  }

  /** Checks the commit position, which any event may have moved. */
  checkCommit(node: SimNode): void {
    const commit = node.raw!.commit
    if (commit === node.commit) return
    const ledger = this.#ledger
    commitMonotonic(node, commit)
    if (commit > ledger.committedEnd) this.#extendCommittedLog(node, commit)
    committedIsImmutable(ledger, node, commit)
    node.commit = commit
  }

  #extendCommittedLog(node: SimNode, commit: number): void {
    const ledger = this.#ledger
    const { written } = node.disk
    const status = node.raw!.status()
    assertInvariant(
      status.role === 'leader',
      'commit-held-by-majority',
      () => `${node.id}, a ${status.role}, commits ${commit} before any leader has`,
    )
    commitIsHeldByMajority(this.#nodes, node, status.confState, commit)
    const entries = written.entries(ledger.committedEnd, commit, Number.POSITIVE_INFINITY)
    assertInvariant(
      typeof entries !== 'string' && entries.length > 0 && entries[0]!.base === ledger.committedEnd,
      'committed-immutable',
      () => `${node.id} commits ${commit} without the entries from ${ledger.committedEnd}`,
    )
    for (const entry of entries) {
      const isNew = ledger.commit(entry)
      assertInvariant(isNew || this.#proposalsMayRepeat, 'applied-once', () => `#${entry.data} is committed twice`)
    }
    ledger.commits.push({ term: status.term, end: commit })
    laterLeadersHaveCommitted(ledger, this.#nodes.values(), status.term, commit)
  }

  /** Applies committed entries to a node's application, and checks the result. */
  apply(node: SimNode, batch: Committed<number>): void {
    stateMachineSafety(this.#ledger, node, node.app, batch)
    applyEntries(node.app, batch)
    if (this.#positionsOnly) node.app.hash = this.#ledger.committedAt(node.app.position)?.hash ?? 0
    else stateIsTheSame(this.#ledger, node, node.app)
    this.#acknowledgeProposals(node)
  }

  #acknowledgeProposals(node: SimNode): void {
    const { proposals } = node
    let count = 0
    while (count < proposals.length && proposals[count]!.end <= node.commit) {
      const proposal = proposals[count++]!
      const committed = this.#ledger.committedAt(proposal.end)
      // Another leader's entries replaced this proposal, so the client receives a failure.
      if (committed === undefined || committed.term !== proposal.term) continue
      acknowledgedIsKept(this.#ledger, node, proposal)
      this.acknowledgedCount++
    }
    if (count > 0) proposals.splice(0, count)
  }
}
