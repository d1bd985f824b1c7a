/**
 * The public API of raft-ts: one node of one Raft group, as a synchronous state machine.
 *
 * Inputs are calls (a tick, a message, a proposal, a finished write); outputs are collected in a {@link Ready}. There
 * is no I/O, clock, timer, promise or randomness. The caller's loop:
 *
 * ```
 * on every event: node.tick() | node.step(m) | node.propose(p) | node.persisted(request) | node.applied(position)
 * while (node.hasReady()) {
 *   const ready = node.ready()
 *   send(ready.messages)
 *   if (ready.persist !== null) write and sync it in the background, then node.persisted(ready.persist)
 *   if (ready.committed !== null) apply it, then node.applied(ready.committed.to)
 * }
 * ```
 *
 * Only one such loop may drive a node. The node's trace listener must not call back into it.
 */

import type { ConfChange, ConfState } from './core/conf-change.ts'
import { applyConfChange } from './core/configuration.ts'
import { startElection } from './core/election.ts'
import { forgetLeader } from './core/follower.ts'
import { NO_NODE, type NodeId, type Position, type Term } from './core/ids.ts'
import { reportSnapshot, reportUnreachable, retractAppend, transferLeadership } from './core/leader.ts'
import type { AppendMessage, Message, ReadContext } from './core/messages.ts'
import { PRIORITY_MAX, type RaftOptions, RaftOptionsError, resolveOptions } from './core/options.ts'
import { type Proposal, propose, proposeConfChange } from './core/proposals.ts'
import { peerFound, peerLost } from './core/quiescence.ts'
import type { Raft } from './core/raft.ts'
import { readIndex } from './core/read-index.ts'
import type { PersistRequest, Ready } from './core/ready.ts'
import { markApplied, ReadyBuilder } from './core/ready-builder.ts'
import { storageReady } from './core/replication.ts'
import type { ProposeResult, ReadIndexResult, ReportResult, StepResult, TransferResult } from './core/results.ts'
import { becomeFollower } from './core/roles.ts'
import { startRaft } from './core/start.ts'
import { type ProgressStatus, persistedPosition, progressOfMembers, type Status, statusOf } from './core/status.ts'
import { step } from './core/step.ts'
import { startDeferredCampaign, tick } from './core/tick.ts'
import { validateMessage } from './core/validate.ts'

export class RawNode<D> {
  readonly #raft: Raft<D>
  readonly #builder: ReadyBuilder<D>

  /** Throws RaftOptionsError for an invalid option, and RaftInvariantError if the stored state is inconsistent. */
  constructor(options: RaftOptions<D>) {
    this.#raft = startRaft(resolveOptions(options))
    this.#builder = new ReadyBuilder(this.#raft)
  }

  get id(): NodeId {
    return this.#raft.id
  }

  get term(): Term {
    return this.#raft.term
  }

  /** Exclusive end of this node's log, durable or not. */
  get endPosition(): Position {
    return this.#raft.log.lastEnd()
  }

  /** True while this node leads; it may serve clients once {@link Ready.leaderReady} is set. */
  get isLeader(): boolean {
    return this.#raft.role === 'leader'
  }

  /** The current leader, which may be this node; null if none is known. */
  get leaderId(): NodeId | null {
    return this.#raft.leaderId === NO_NODE ? null : this.#raft.leaderId
  }

  /** Exclusive end of the committed entries: the high watermark. Not necessarily durable on this node. */
  get commit(): Position {
    return this.#raft.log.committed
  }

  /** Position up to which this node's log is known to be durable. */
  get persistedPosition(): Position {
    return persistedPosition(this.#raft)
  }

  /** The leader's progress for each member, ordered by id; empty on other nodes. Allocates. */
  get progress(): readonly ProgressStatus[] {
    return progressOfMembers(this.#raft)
  }

  get confState(): ConfState {
    return this.#raft.confState
  }

  /** On the leader: whether its log may have a membership change that {@link confState} does not include yet. */
  get hasPendingConfChange(): boolean {
    return this.#raft.pendingConfEnd > this.#raft.log.applied
  }

  /** Whether this node may lack entries that it has acknowledged; see {@link InitialState.isRecovering}. */
  get recovering(): boolean {
    return this.#raft.recovery !== null
  }

  /** Whether the group is idle, so that this node needs no ticks until it is woken. */
  get quiescent(): boolean {
    return this.#raft.quiescent
  }

  /**
   * Whether the leader is about to become quiescent, and is waiting for some followers to acknowledge its `quiesce`
   * message. Meanwhile it sends no heartbeats.
   */
  get quiescing(): boolean {
    return this.#raft.quiesceWaitTicks > 0
  }

  /** Advances time by one tick. */
  tick(): void {
    tick(this.#raft)
  }

  /** Starts an election regardless of this node's priority, with a pre-vote if so configured. */
  campaign(): void {
    this.#raft.wake()
    startElection(this.#raft, this.#raft.options.preVote ? 'pre-vote' : 'vote')
  }

  /**
   * Starts an election in a term above `term`, which the other nodes follow even while they have a leader. Use it to
   * skip terms that are known to have been used, as after all nodes were restored from older copies.
   */
  campaignAbove(term: Term): void {
    const raft = this.#raft
    raft.wake()
    becomeFollower(raft, Math.max(term, raft.term), NO_NODE)
    startElection(raft, 'transfer')
  }

  /** Starts an election as if the election timeout had expired, unless a reachable leader is known. */
  campaignIfLeaderless(): void {
    const raft = this.#raft
    if (raft.leaderId !== NO_NODE && !raft.tracker.isLost(raft.leaderId)) return
    raft.wake()
    raft.electionElapsed = raft.electionTimeout
    tick(raft)
  }

  /**
   * Starts the election that was deferred because the `canCampaign` option returned false.
   * @returns false if it is no longer needed.
   */
  startDeferredCampaign(): boolean {
    return startDeferredCampaign(this.#raft)
  }

  /** Appends data if this node leads. Nothing is durable or committed yet when it returns. */
  propose(proposal: Proposal<D>): ProposeResult {
    return propose(this.#raft, proposal)
  }

  /** Appends a change of membership. It takes effect on each node when that node applies it. */
  proposeConfChange(change: ConfChange): ProposeResult {
    return proposeConfChange(this.#raft, change)
  }

  /**
   * Applies the change of a committed config entry; call it for each, in order, before `applied`.
   * @param end the entry's end. Entries that are already applied (after a restart or a snapshot) are ignored.
   * @returns the current configuration, to be stored together with `end`.
   */
  applyConfChange(change: ConfChange, end: Position): ConfState {
    return applyConfChange(this.#raft, change, end)
  }

  /** Handles a message from another node. Never throws for an invalid message, but returns why it was refused. */
  step(message: Message<D>): StepResult {
    const verdict = validateMessage(this.#raft, message)
    return verdict.kind === 'accepted' ? step(this.#raft, message) : verdict
  }

  /** Whether `ready()` returns any work. */
  hasReady(): boolean {
    return this.#builder.hasReady()
  }

  /** Returns all work that has accumulated since the last call. */
  ready(): Ready<D> {
    return this.#builder.ready()
  }

  /**
   * Reports that a persist request was written, and also synced if it has `mustSync`. Requests must be reported in the
   * order in which `ready()` returned them.
   */
  persisted(request: PersistRequest<D>): ReportResult {
    return this.#builder.persisted(request)
  }

  /** Reports that the application has applied everything up to `position`. */
  applied(position: Position): ReportResult {
    return markApplied(this.#raft, position)
  }

  /**
   * Starts a linearizable read. A later Ready has a read state with `context` and the position that must be applied
   * before the read is served.
   */
  readIndex(context: ReadContext): ReadIndexResult {
    return readIndex(this.#raft, context)
  }

  /** Transfers leadership to a voter. Proposals are refused meanwhile, for at most one election timeout. */
  transferLeadership(to: NodeId): TransferResult {
    const raft = this.#raft
    if (raft.role === 'leader') return transferLeadership(raft, to)
    if (raft.leaderId === NO_NODE) return { kind: 'refused', reason: 'not-leader' }
    raft.wake()
    const { group } = raft
    raft.send({ type: 'transfer-request', group, from: raft.id, to: raft.leaderId, term: raft.term, target: to })
    return { kind: 'forwarded', to: raft.leaderId }
  }

  /** Reports that a message to `id` could not be sent. */
  reportUnreachable(id: NodeId): void {
    reportUnreachable(this.#raft, id)
  }

  /** Reports that a full queue refused an append. Unlike {@link reportUnreachable}, it repeats no earlier append. */
  retractAppend(message: AppendMessage<D>): void {
    retractAppend(this.#raft, message)
  }

  /** Pauses sending entries to `id` if `isPaused` is true, and resumes otherwise. Entries in flight count as lost. */
  setReplicationPaused(id: NodeId, isPaused: boolean): void {
    const peer = this.#raft.tracker.get(id)
    if (peer === undefined || peer.entriesPaused === isPaused) return
    reportUnreachable(this.#raft, id)
    peer.entriesPaused = isPaused
  }

  /**
   * Sends each new commit position to `id` immediately, until this node stops leading. This overrides the option
   * `commitNews: 'carried'`, with which commit positions wait for the next append or heartbeat.
   */
  announceCommitsTo(id: NodeId): void {
    const peer = this.#raft.role === 'leader' ? this.#raft.tracker.get(id) : undefined
    if (peer === undefined || peer.wantsCommits) return
    peer.wantsCommits = true
    // The followers of a quiescent group know the commit position.
    if (!this.#raft.quiescent && this.#raft.quiesceWaitTicks === 0) this.#raft.sendsPending = true
  }

  /** Reports whether a snapshot was delivered to `id`. A failed snapshot is sent again after the next heartbeat. */
  reportSnapshot(id: NodeId, ok: boolean): void {
    reportSnapshot(this.#raft, id, ok)
  }

  /** A follower forgets its leader, so that it can vote for another immediately. */
  forgetLeader(): void {
    forgetLeader(this.#raft)
  }

  /** Reports that entries for which storage returned `pending` can be read now. */
  storageReady(): void {
    storageReady(this.#raft)
  }

  /** See {@link RaftOptions.priority}. */
  setPriority(priority: number): void {
    if (!(Number.isInteger(priority) && priority >= 0 && priority <= PRIORITY_MAX)) {
      throw new RaftOptionsError('priority', `0..${PRIORITY_MAX}`, priority)
    }
    this.#raft.priority = priority
    this.#raft.resetElectionTimeout()
  }

  /** Resumes the timers of a quiescent node. */
  wake(): void {
    this.#raft.wake()
  }

  /** Reports that node `id` is unreachable. Quiescent groups depend on this call; other groups react faster with it. */
  peerLost(id: NodeId): void {
    peerLost(this.#raft, id)
  }

  /** Reports that node `id` is reachable again. */
  peerFound(id: NodeId): void {
    peerFound(this.#raft, id)
  }

  status(): Status {
    return statusOf(this.#raft)
  }
}
