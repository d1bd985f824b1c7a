/**
 * One Raft group: the loop around raft-ts's RawNode that turns its Ready into writes, messages and events.
 *
 * ```
 *  propose / step / tick ──> node ──ready──> messages ──> transport
 *                             ^        ├──> persist  ──> log + group state ──(durable)──┐
 *                             │        └──> committed, role ──> listener                │
 *                             └───────────────── persisted ─────────────────────────────┘
 * ```
 * All proposals and messages of a round (log/commit-loop.ts) become one Ready. A *drain* handles all pending Readies,
 * without waiting for I/O.
 * A *quiescent* group is idle and runs no timers. A *dormant* group also has no leader (dormant-groups.ts).
 * Invariant: only this class and its helpers call the node, and never after a failure, so that a failed replica neither
 * votes nor acknowledges.
 */

import { type BrokerId, type LeaderEpoch, type Offset, toLeaderEpoch } from '@stratalog/proto'
import {
  type ConfState,
  type Entry,
  type Message,
  type NodeId,
  type PersistRequest,
  type Position,
  type ProposeResult,
  RawNode,
  type Ready,
  type SoftState,
  type StepResult,
  type TransferResult,
} from 'raft-ts'
import type { ReadyGroup } from '../log/commit-loop.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { Tickable } from '../runtime/tick-loop.ts'
import { CampaignPolicy } from './campaign-policy.ts'
import { DeferredMessages } from './deferred-messages.ts'
import { carriesRecords, DiskSpaceGate } from './disk-space-gate.ts'
import type { Candidate } from './election-limiter.ts'
import { EntryBatches, stampEntry } from './entry-codec.ts'
import { releasePersisted } from './entry-memory.ts'
import type { RecordedGroup } from './flushed-end-recorder.ts'
import { FollowerLag } from './follower-lag.ts'
import { GroupMembers, type ReconcileResult, ReplicaLiveness, type ReplicaState } from './group-members.ts'
import { LogPersister, type PersistedNode } from './log-persister.ts'
import { LostLogDetector } from './lost-log-detector.ts'
import { continuesLog, defectOf, isEmptyAppend } from './message-checks.ts'
import type { RaftGroupState } from './raft-group-state.ts'
import type { RoutableGroup } from './raft-group-table.ts'
import type { CatchUpStart, RaftGroupContext, RaftGroupListener, RaftGroupOptions } from './raft-group-types.ts'
import { brokerOfNode, endOffsetAt, leaderEpochOfTerm, termOfLeaderEpoch } from './raft-ids.ts'
import { ELECTION_TICKS, raftSettings } from './raft-settings.ts'
import { missingLookups, RaftStorage, type StorageListener } from './raft-storage.ts'
import { ReadIndexWaiters } from './read-index-waiters.ts'
import { ResignationNotice } from './resignation-notice.ts'
import { StandbyMembers } from './standby-members.ts'

/**
 * Batches of at least this size are evicted from the cache once all replicas have them, unless consumers are reading.
 * They are evicted early because buffers that stay cached for long are freed only by a full GC.
 */
const BULK_BYTES = 64 * 1024

export class RaftGroup
  implements ReadyGroup, Tickable, RoutableGroup, RecordedGroup, Candidate, PersistedNode, StorageListener
{
  readonly key: string
  readonly nodeId: NodeId
  /** Whether this replica is the partition's preferred leader. */
  readonly isPreferred: boolean
  readonly #context: RaftGroupContext
  readonly #listener: RaftGroupListener
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  readonly #node: RawNode<Buffer>
  readonly #storage: RaftStorage
  readonly #batches: EntryBatches
  readonly #persister: LogPersister
  readonly #liveness: ReplicaLiveness
  readonly #members: GroupMembers
  readonly #lostLogDetector: LostLogDetector
  /** Null until a leader has sent an append. */
  #lag: FollowerLag | null = null
  #standbys: StandbyMembers | null = null
  #resignation: ResignationNotice | null = null
  readonly #diskSpaceGate: DiskSpaceGate
  #softState: SoftState
  #hasCommittedInTerm = false
  #highWatermark: Offset
  #isDrainScheduled = false
  #isDraining = false
  #hasUndrainedProposals = false
  /** The requests that were persisted since the last drain. */
  readonly #persisted: PersistRequest<Buffer>[] = []
  /** Whether the last proposed batch had at least `BULK_BYTES`. */
  #isBulkProposed = false
  /** Created on first use. */
  #deferred: DeferredMessages | null = null
  /** Created on first use. */
  #confirmations: ReadIndexWaiters | null = null
  #isTicking = false
  readonly #campaignPolicy: CampaignPolicy
  #isStopped = false

  constructor(options: RaftGroupOptions) {
    const { context, nodeId, log, state, uncommittedBytesMax, commitNews } = options
    const { ticks, catchUpThrottle, standbyThrottle, random } = context
    this.#context = context
    this.#listener = options.listener
    this.#log = log
    this.#state = state
    this.key = state.key
    this.isPreferred = options.isPreferred
    this.nodeId = nodeId
    this.#storage = new RaftStorage({ log, state, catchUpThrottle, standbyThrottle, clock: ticks.clock, node: this })
    this.#batches = new EntryBatches(this)
    this.#persister = new LogPersister({
      log,
      state,
      batches: this.#batches,
      node: this,
      backlog: context.persistBacklog,
    })
    const commit = this.#storage.initialState().hardState?.commit ?? this.#storage.startPosition()
    this.#highWatermark = endOffsetAt(commit)
    this.#node = new RawNode({
      id: nodeId,
      group: state.key,
      storage: this.#storage,
      ...raftSettings({ random, uncommittedBytesMax, commitNews }),
      canCampaign: () => this.#campaignPolicy.tryAcquireSlot(),
      defersLeaderEntry: (ticks) => this.#listener.defersLeaderEntry?.(ticks) === true,
      hasUnsyncedEntries: () => log.flushedEndOffset < log.writtenEndOffset,
      isDistant: (id) => this.standbys?.isStandby(id) === true,
      applied: commit,
    })
    this.#softState = { role: 'follower', leaderId: null, term: this.#node.term }
    this.#liveness = new ReplicaLiveness(ELECTION_TICKS, this.#node.endPosition)
    this.#members = new GroupMembers(this.#node, this.#liveness, context.disks)
    this.#lostLogDetector = new LostLogDetector(ticks.clock)
    this.#diskSpaceGate = new DiskSpaceGate(this.#node, context.diskSpace, context.transport, log)
    this.#campaignPolicy = new CampaignPolicy(this, this.#node, this.#members, context)
  }

  /**
   * Exclusive end of the entries that this replica knows to be committed. A follower has persisted them. A leader may
   * have the newest ones only in memory, if a majority of the voters has persisted them without it.
   */
  get highWatermark(): Offset {
    return this.#highWatermark
  }

  get leaderEpoch(): LeaderEpoch {
    return leaderEpochOfTerm(this.#softState.term)
  }

  /** The leader's broker id; null if unknown. */
  get leaderId(): BrokerId | null {
    const { leaderId } = this.#softState
    return leaderId === null ? null : brokerOfNode(leaderId)
  }

  /** Whether this broker is the leader and has committed an entry of its own term. Only then may it serve clients. */
  get isServing(): boolean {
    return this.#hasCommittedInTerm && this.#softState.role === 'leader' && !this.#isStopped
  }

  /** Whether this broker is the leader, and will serve once an entry of its term is committed. */
  get isNewLeader(): boolean {
    return !this.#hasCommittedInTerm && this.#softState.role === 'leader' && !this.#isStopped
  }

  /** Whether this node is a learner whose leader is in another site. */
  get isStandby(): boolean {
    const isLeaderRemote = this.#context.remoteBrokers?.().has(this.leaderId ?? -1) === true
    return isLeaderRemote && this.members.learners.includes(this.nodeId)
  }

  /** Null in a cluster with one site. */
  get standbys(): StandbyMembers | null {
    this.#trackStandbys()
    return this.#standbys
  }

  /** Whether this node is a voter or a standby with an intact log, and its broker is connected to the leader's. */
  get isConnectedFollower(): boolean {
    const { leaderId } = this
    if (leaderId === null || this.#node.recovering) return false
    return (this.members.voters.includes(this.nodeId) || this.isStandby) && this.#context.groups.isUp(leaderId)
  }

  /** The highest commit position that a leader has reported. This log may end below it. */
  get leaderCommit(): number {
    return this.#lag?.leaderCommit ?? 0
  }

  /** See {@link FollowerLag}. */
  get isLagging(): boolean {
    return this.#lag?.isLagging(this.#highWatermark, this.#context.ticks.clock.monotonicMs()) === true
  }

  get isDormant(): boolean {
    return this.#context.dormant?.has(this) === true
  }

  get isQuiescent(): boolean {
    return this.#node.quiescent || this.isDormant
  }

  get members(): ConfState {
    return this.#node.confState
  }

  /** Exclusive end of this node's log, including entries that are not written yet. */
  get endOffset(): Offset {
    return endOffsetAt(this.#node.endPosition)
  }

  /** Whether this node is the only voter. */
  get isSoleVoter(): boolean {
    const { voters, votersOutgoing } = this.members
    return voters.length === 1 && voters[0] === this.nodeId && votersOutgoing.length === 0
  }

  /**
   * Exclusive end of the entries that this node has acknowledged to its leader or, as the leader, counted as its own.
   */
  get acknowledgedEnd(): Offset {
    return endOffsetAt(this.#node.persistedPosition)
  }

  start(): void {
    this.#context.groups.register(this)
    if (this.#campaignPolicy.start(this.#state)) this.#scheduleDrain()
  }

  /** Called when a client needs the partition. Delivers pending peer up/down events, and wakes a dormant group. */
  wakeOnDemand(): void {
    this.#context.groups.deliverPeerEvents(this)
    this.#context.dormant?.wakeOnDemand(this)
  }

  wakeUp(): void {
    this.#node.campaignIfLeaderless()
    this.#scheduleDrain()
  }

  /**
   * Proposes a validated batch. If accepted, it is stamped with offset and term and belongs to the log.
   *
   * `onAppended` is called later, so that the caller can first update its state for the batch.
   * @param recordSpan offsets that the batch covers (lastOffsetDelta + 1).
   */
  propose(batch: Buffer, recordSpan: number): ProposeResult {
    const result = this.#node.propose({ length: recordSpan, bytes: batch.length, data: batch })
    if (result.kind === 'accepted') {
      stampEntry(batch, result)
      this.#hasUndrainedProposals = true
      this.#isBulkProposed = batch.length >= BULK_BYTES
      this.#context.meters.onProposed(this, result.end)
      this.#scheduleDrain()
    }
    return result
  }

  /**
   * Handles a message from another node.
   * @returns null if the message is deferred, or dropped.
   */
  step(message: Message<Buffer>): StepResult | null {
    if (this.#isStopped) return { kind: 'refused', reason: 'wrong-group', detail: 'the group has stopped' }
    const defect = defectOf(message)
    if (defect !== null) return { kind: 'refused', reason: 'malformed', detail: defect }
    // Raft treats a dropped append as lost, and sends it again.
    if (this.#persister.isBacklogged && (carriesRecords(message) || isEmptyAppend(message))) return null
    if (!this.#diskSpaceGate.accepts(message)) return null
    if (continuesLog(message, this.#node) && this.#listener.admits?.(message) === false) return null
    const lookups = missingLookups(message, this.#node, this.#storage)
    if (lookups.length === 0) return this.#step(message)
    this.#deferred ??= new DeferredMessages(this.#storage, (deferred) => this.#isStopped || this.#step(deferred))
    this.#deferred.add(message, lookups)
    return null
  }

  sendFailed(message: Message<Buffer>): void {
    if (this.#isStopped) return
    const { to } = message
    // A standby that catches up fills the queue of its link, which still delivers the earlier appends.
    const isCongested = this.standbys?.isStandby(to) === true && this.#context.groups.isUp(brokerOfNode(to))
    if (isCongested && message.type === 'append') this.#node.retractAppend(message)
    else this.#node.reportUnreachable(to)
    this.#scheduleDrain()
  }

  /**
   * Called when the connection to a broker is lost. If that broker was the leader or is needed for a majority, the
   * group wakes or becomes dormant.
   */
  peerLost(brokerId: number): void {
    if (this.#isStopped) return
    const wasQuiescent = this.isQuiescent
    for (const node of this.#members.otherMembersOn(brokerId)) {
      this.#liveness.markLost(node)
      this.#node.peerLost(node)
    }
    if (!this.#campaignPolicy.deferAfterPeerLoss(wasQuiescent)) this.#resumeIfWoken()
  }

  /**
   * Called when a broker reconnects. Wakes the group if it became quiescent while that broker's replica was
   * unreachable.
   */
  peerUp(brokerId: number): void {
    if (this.#isStopped) return
    for (const node of this.#members.otherMembersOn(brokerId)) this.#node.peerFound(node)
    this.#resumeIfWoken()
  }

  startDeferredElection(): boolean {
    const hasStarted = !this.#isStopped && this.#campaignPolicy.startDeferred()
    if (hasStarted) this.#scheduleDrain()
    return hasStarted
  }

  /** Transfers leadership to another voter. A follower forwards the request to its leader. */
  transferLeadership(to: NodeId): TransferResult {
    const result = this.#node.transferLeadership(to)
    this.#scheduleDrain()
    return result
  }

  /** Starts an election in an epoch above this one. */
  campaignAbove(leaderEpoch: number): void {
    if (this.#isStopped) return
    this.drain()
    this.#node.campaignAbove(termOfLeaderEpoch(toLeaderEpoch(leaderEpoch)))
    this.#scheduleDrain()
  }

  /** Sets the election priority: 10 is normal, a lower one campaigns later, and 0 campaigns only on request. */
  setPriority(priority: number): void {
    this.#node.setPriority(priority)
  }

  /**
   * Calls `confirmed` once a majority has confirmed that this node was the leader at some time after the call. If
   * leadership is lost first, `confirmed` is never called and the listener is notified instead.
   */
  confirmLeadership(confirmed: () => void): void {
    this.#confirmations ??= new ReadIndexWaiters()
    this.#confirmations.request(this.#node, confirmed)
    this.#scheduleDrain()
  }

  /**
   * For the rest of this term, sends each new commit position to the broker's replica immediately instead of with the
   * next message.
   */
  announceCommitsTo(brokerId: number): void {
    if (this.#isStopped) return
    for (const node of this.#members.otherMembersOn(brokerId)) this.#node.announceCommitsTo(node)
    this.#resumeIfWoken()
  }

  /** The state of every member, on the leader; empty on followers. */
  replicaStates(): ReplicaState[] {
    this.#trackStandbys()
    return this.#members.states()
  }

  /**
   * Starts the next membership change that is needed to reach these voters and learners, unless one is in progress.
   * The leader's broker repeats the call until it returns 'done'.
   */
  reconcile(voters: readonly NodeId[], learners: readonly NodeId[], unapproved: readonly NodeId[]): ReconcileResult {
    if (this.#isStopped || !this.#node.isLeader) return 'not-leader'
    const result = this.#members.reconcile(voters, learners, unapproved)
    if (result === 'in-progress') this.#scheduleDrain()
    return result
  }

  tick(): boolean {
    if (this.#isStopped) return false
    this.#node.tick()
    this.#storage.tick()
    this.#diskSpaceGate.tick()
    // A node that is quiescent or about to be sends no heartbeats, so its peers' silence means nothing.
    if (this.#node.quiescing || this.#node.quiescent) this.#liveness.pauseAt(this.#node.endPosition)
    else this.#liveness.tick(this.#node.endPosition)
    this.#campaignPolicy.tick()
    this.drain()
    this.#isTicking = !this.#node.quiescent
    if (!this.#isTicking) this.#log.evictTailIfUnread()
    return this.#isTicking
  }

  onLogFlushed(): void {
    if (!this.#isStopped) this.#context.flushedEnds.markAdvanced(this)
  }

  storeFlushedEnd(): void {
    if (this.#isStopped) return
    this.#persister.storeFlushedEnd().catch((error: unknown) => this.onStorageFailed(error))
  }

  /** Called when the disk is full. Writes wait until {@link resume}. */
  pause(): void {
    this.#persister.notifyDiskFull()
  }

  resume(): void {
    this.#persister.resume()
  }

  /**
   * Stops immediately, because the replica has failed. Writes in flight are not acknowledged, and the followers elect a
   * new leader.
   */
  halt(): void {
    if (this.#isStopped) return
    this.#stop()
    const { role, term } = this.#softState
    if (role !== 'leader') return
    this.#resignation = new ResignationNotice(this.#context.ticks.clock, this.#context.transport)
    this.#resignation.send({ group: this.key, nodeId: this.nodeId, term, members: this.#members.otherMembers() })
  }

  /** Stops once the writes in flight are durable, or the disk is full. The log stays open. */
  async close(): Promise<void> {
    this.drain()
    await this.#persister.close()
    this.#stop()
    this.#resignation?.stop()
  }

  #trackStandbys(): void {
    if (!this.#context.remoteBrokers?.().size) return
    this.#standbys ??= new StandbyMembers(this.#node, this.#log, this.#context)
    this.#members.standbys = this.#standbys
  }

  #stop(): void {
    this.#isStopped = true
    this.#context.ticks.remove(this)
    this.#context.flushedEnds.remove(this)
    this.#context.groups.unregister(this)
    this.#context.elections.release(this)
    this.#context.dormant?.remove(this)
    this.#context.meters.abandonTiming(this)
  }

  /** Resumes the node's timers, unless it is still quiescent. */
  #resumeIfWoken(): void {
    if (!this.isQuiescent) this.#scheduleDrain()
  }

  #step(message: Message<Buffer>): StepResult {
    // Drain first if there are proposals that the listener has not seen yet, because the message may truncate them.
    // Also drain if the node is about to lead, because it must first apply what the previous message committed.
    if (this.#hasUndrainedProposals || message.type === 'timeout-now') this.drain()
    this.#liveness.recordMessageFrom(message.from)
    const result = this.#node.step(message)
    if (message.type === 'append' && result.kind !== 'refused') {
      this.#lag ??= new FollowerLag()
      this.#lag.observe(message.commit, this.#highWatermark, this.#context.ticks.clock.monotonicMs())
    }
    const lost = this.#lostLogDetector.check(message, result, this.#node)
    if (lost !== null) this.#listener.onReplicaLost(lost.node, lost.detail)
    this.#scheduleDrain()
    return result
  }

  #scheduleDrain(): void {
    if (this.#isStopped) return
    if (!this.#isTicking) {
      this.#isTicking = true
      this.#context.dormant?.remove(this)
      this.#context.ticks.add(this)
    }
    if (this.#isDrainScheduled) return
    this.#isDrainScheduled = true
    this.#context.commitLoop.markReady(this)
  }

  /** Handles every pending Ready. A nested call, caused by a listener's proposal, leaves the work to the outer call. */
  drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    if (this.#node.isLeader && this.#softState.role !== 'leader' && !this.#isStopped) this.#listener.onElected()
    this.#isDrainScheduled = false
    this.#hasUndrainedProposals = false
    while (!this.#isStopped) {
      if (this.#node.hasReady()) this.#handleReady(this.#node.ready())
      else if (this.#raiseHighWatermark(this.#committedAhead())) this.#listener.onCommitted(this.#highWatermark)
      else break
    }
    this.#isDraining = false
    if (this.#persisted.length > 0) this.#releasePersisted()
    this.#listener.onDrained?.()
    const state = this.#state
    if (state.isRecovering && !this.#node.recovering)
      state.markRecovered().catch((error: unknown) => this.onStorageFailed(error))
  }

  #releasePersisted(): void {
    for (const { entries } of this.#persisted) releasePersisted(entries, this.#node.persistedPosition)
    this.#persisted.length = 0
    if (!this.#node.isLeader && !this.#isStopped) this.#log.onFollowerWrite()
  }

  #handleReady(ready: Ready<Buffer>): void {
    const listener = this.#listener
    const { softState, persist, messages, committed, leaderReady, readStates } = ready
    if (softState !== null) this.#applySoftState(softState)
    this.#context.meters.sentMessageCount += messages.length
    for (const message of messages) this.#send(this.#batches.withBatches(message))
    if (persist !== null) this.#persist(persist)
    if (this.#isStopped) return
    if (committed !== null) {
      for (const entry of committed.entries) this.#applyChange(entry)
      this.#node.applied(committed.to)
      if (this.#isBulkProposed && this.#node.isLeader) this.#log.evictTailIfUnread(this.#members.replicatedEnd())
    }
    const hasAdvanced = committed !== null && this.#raiseHighWatermark(committed.to)
    if (leaderReady !== null) this.#hasCommittedInTerm = true
    if (softState !== null || leaderReady !== null) listener.onLeadershipChanged()
    if (hasAdvanced) listener.onCommitted(this.#highWatermark)
    for (const { context } of readStates) this.#confirmations?.confirm(Number(context))
  }

  /** Returns false if the high watermark has already reached the position. */
  #raiseHighWatermark(position: Position): boolean {
    if (position <= this.#highWatermark) return false
    this.#highWatermark = endOffsetAt(position)
    this.#context.meters.onCommitted(this, this.#highWatermark)
    return true
  }

  /**
   * The position up to which a leader reports a commit without waiting for its own disk; 0 if it must wait.
   *
   * The node applies only what it has persisted, so a membership change is never stored before its entry. The high
   * watermark does not pass a change that is not applied. Acknowledged batches no longer count against the limits of
   * their clients, so those of the persister take over: the log accepts only so many unflushed bytes, and so does the
   * broker's backlog.
   */
  #committedAhead(): Position {
    const node = this.#node
    if (!this.isServing || !this.#context.acknowledgesAheadOfDisk || node.hasPendingConfChange) return 0
    return this.#context.persistBacklog.isFull ? 0 : Math.min(node.commit, this.#log.logEndOffset)
  }

  #send(message: Message<Buffer>): void {
    if (this.#standbys?.skipsTombstones(message) !== true) this.#diskSpaceGate.send(message)
    // An absent standby keeps its copy until it returns.
    else if (this.#liveness.isLive(message.to)) {
      this.#node.setReplicationPaused(message.to, true)
      this.#listener.onReplicaLost(message.to, 'compaction removed tombstones while this standby replica was absent')
    }
  }

  #applySoftState(softState: SoftState): void {
    const { leaderId, term, role } = this.#softState
    this.#context.meters.onSoftState(this, softState, role)
    if (softState.role !== 'leader' || softState.term !== term || softState.leaderId !== leaderId) {
      this.#hasCommittedInTerm = false
      this.#confirmations?.abandon()
    }
    if (softState.role === 'leader' && (role !== 'leader' || softState.term !== term)) this.standbys?.onElected()
    this.#softState = softState
    if (softState.leaderId !== null) this.#campaignPolicy.onLeaderKnown()
    if (softState.role === 'leader' || softState.role === 'follower') this.#context.elections.release(this)
  }

  /** Applies a committed membership change. */
  #applyChange({ change, end }: Entry<Buffer>): void {
    if (change === null) return
    this.#members.maybeTransferBefore(change)
    const confState = this.#node.applyConfChange(change, end)
    this.#state.applyMembershipChange(confState, end).catch((error: unknown) => this.onStorageFailed(error))
    this.#listener.onMembershipChanged()
  }

  #persist(request: PersistRequest<Buffer>): void {
    const listener = this.#listener
    const { truncateTo, snapshot, entries } = request
    if (truncateTo !== null) {
      this.#storage.onTruncated(endOffsetAt(truncateTo))
      listener.onTruncated(endOffsetAt(truncateTo))
    }
    if (snapshot !== null) {
      this.#storage.onTruncated(0)
      listener.onReset(endOffsetAt(snapshot.position), snapshot.data !== null)
      listener.onMembershipChanged()
    }
    const timeline = this.standbys?.timeline
    for (const entry of entries) {
      timeline?.record(entry, entry.end > this.leaderCommit)
      this.#storage.onAppended(entry.end)
      listener.onAppended(entry)
    }
    // The listener may have rejected an entry. If that were written, a restart would accept it.
    if (!this.#isStopped) this.#persister.submit(request)
  }

  durableCommit(): Position {
    return Math.min(this.#node.commit, this.#node.persistedPosition)
  }

  catchUpStart(): CatchUpStart {
    return this.#listener.catchUpStart?.() ?? { position: this.#storage.startPosition(), data: null }
  }

  onResetStored(): void {
    this.#listener.onResetStored?.()
  }

  onTruncationDone(resetTo: Position | null): void {
    if (resetTo !== null) this.#highWatermark = endOffsetAt(Math.max(this.#highWatermark, resetTo))
    this.#listener.onTruncationDone()
  }

  onPersisted(request: PersistRequest<Buffer>): void {
    if (this.#isStopped) return
    this.#node.persisted(request)
    this.#persisted.push(request)
    this.#scheduleDrain()
  }

  onLoaded(): void {
    if (this.#isStopped) return
    this.#node.storageReady()
    this.#scheduleDrain()
  }

  onStorageFailed(error: unknown): void {
    if (this.#isStopped) return
    this.halt()
    this.#listener.onFailed(error)
  }
}
