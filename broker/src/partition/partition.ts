/**
 * One replica of a partition: its log, its Raft group, and the operations that clients use.
 *
 * A replica serves clients while it is the leader and has committed an entry of its own term. Otherwise clients get an
 * error. A replica that has failed, or is beyond repair, closed or deleted, never serves again (replica-failures.ts).
 * Invariant: logStartOffset <= visibleEnd <= highWatermark <= logEndOffset; the high watermark never decreases.
 * ReplicaRegistry opens and closes replicas.
 */
import { invariant, type Offset, type StratalogError } from '@stratalog/proto'
import type { ConfState, Entry, NodeId, TransferResult } from 'raft-ts'
import { isCompacted, type PartitionConfig } from '../config/partition-config.ts'
import type { LogState } from '../log/log-core.ts'
import { LogRepairPendingError, type LogSegmentCorruptError } from '../log/log-errors.ts'
import type { TimestampHit } from '../log/log-reader.ts'
import { SCRUB_ENDED, type ScrubCursor, type ScrubStep } from '../log/log-scrub.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { LogSplit } from '../log/split-points.ts'
import type { ReconcileResult, ReplicaState } from '../replication/group-members.ts'
import { RaftGroup } from '../replication/raft-group.ts'
import { lostVotesError, type RaftGroupState } from '../replication/raft-group-state.ts'
import type { CatchUpStart, RaftGroupListener } from '../replication/raft-group-types.ts'
import { nodeOfReplica, type ReplicaId } from '../replication/raft-ids.ts'
import { Listeners } from '../runtime/listeners.ts'
import { awaitAcknowledged } from './acknowledged-writes.ts'
import { AppendPath } from './append-path.ts'
import { BatchRepair } from './batch-repair.ts'
import { catchUpStartOf } from './catch-up-start.ts'
import { ColdPath } from './cold-path.ts'
import { EpochLeadership } from './epoch-leadership.ts'
import { FollowerPath, readableFollowers } from './follower-path.ts'
import { KafkaReadPath } from './kafka-read-path.ts'
import { describeReplica, ReplicaInspection } from './log-details.ts'
import { LogSettings } from './log-settings.ts'
import { LogStartCheck } from './log-start-check.ts'
import type { ProduceCallback } from './offset-waiters.ts'
import { type FailedReplica, type LogEventHandler, nodeIdOf, openReplica } from './open-replica.ts'
import { PartitionCompaction } from './partition-compaction.ts'
import { type PartitionName, publicError, ServingErrors } from './partition-errors.ts'
import type { PartitionRead } from './partition-read.ts'
import {
  checkBounds,
  type Isolation,
  type PartitionBounds,
  type PartitionContext,
  type PartitionDescription,
  type PartitionSpec,
  type PartitionState,
  type ReplicaParts,
} from './partition-types.ts'
import type { ProduceOptions } from './produce-outcome.ts'
import type { ProducerStateUpdater } from './producer-state-updater.ts'
import { type PartitionReadOptions, ReadPath } from './read-path.ts'
import { type DeletionListener, type DeletionOutcome, RecordDeletion } from './record-deletion.ts'
import { type FailureListener, ReplicaFailures, reportLost } from './replica-failures.ts'
import { ReplicaHistory } from './replica-history.ts'
import { enforceRetention, reportLogStateChange, scrubReplica, trimLog } from './replica-maintenance.ts'
import { ReplicaRepairer } from './replica-repairer.ts'
import { type ReplicaSurvey, surveyOf, verifiedCondition } from './replica-survey.ts'
import { RestorePath, type StoredRange } from './restore-path.ts'
import { PartitionTraffic } from './traffic.ts'
import { isTransactionalEntry, TransactionPath } from './transaction-path.ts'
import type { FinishedEndQuery } from './unfinished-jobs.ts'

const SERVING: PartitionState = { kind: 'serving' }

export class Partition implements LogEventHandler, RaftGroupListener, DeletionListener, FailureListener {
  readonly topic: string
  readonly topicId: Buffer
  readonly partition: number
  readonly compaction: PartitionCompaction
  /** The read path for Kafka clients. */
  readonly records: KafkaReadPath
  readonly transactions: TransactionPath
  readonly traffic: PartitionTraffic
  readonly inspection: ReplicaInspection
  readonly logStart: LogStartCheck
  readonly #name: PartitionName
  readonly #spec: PartitionSpec
  readonly #context: PartitionContext
  readonly #parts: ReplicaParts
  readonly #log: PartitionLog
  readonly #logSettings: LogSettings
  readonly #group: RaftGroup
  readonly #state: RaftGroupState
  #history: ReplicaHistory | null = null
  readonly #producers: ProducerStateUpdater
  #config: PartitionConfig
  /** Null until the first produce request, because most partitions of a large cluster are idle. */
  #appendPath: AppendPath | null = null
  readonly #deletion: RecordDeletion
  readonly #errors: ServingErrors
  readonly #readPath: ReadPath
  readonly #listeners = new Listeners()
  readonly #failures: ReplicaFailures
  /** Null until corruption is found. */
  #repairer: ReplicaRepairer | null = null
  /** The term in which the batches that await acknowledgement were proposed. */
  #leaderTerm = 0
  /** {@link committedEnd} when the listeners were last called. */
  #lastNotifiedEnd = 0

  private constructor(
    spec: PartitionSpec,
    context: PartitionContext,
    log: PartitionLog,
    state: RaftGroupState,
    producers: ProducerStateUpdater,
  ) {
    const { topic, topicIdBytes, partition, config, initialVoters } = spec
    this.topic = topic
    this.topicId = topicIdBytes
    this.partition = partition
    this.#name = { topic, partition }
    this.#spec = spec
    this.#context = context
    this.#log = log
    this.#state = state
    this.#config = config
    this.#logSettings = new LogSettings(log, state)
    this.#producers = producers
    this.#group = new RaftGroup({
      context,
      nodeId: nodeIdOf(spec, context),
      log,
      state,
      uncommittedBytesMax: context.limits.uncommittedBytesMax,
      commitNews: spec.announcesCommitsImmediately === true ? 'at-once' : 'carried',
      isPreferred: (spec.preferredLeaderId ?? initialVoters?.[0]?.brokerId) === context.brokerId,
      listener: this,
    })
    this.#errors = new ServingErrors(this.#name, context.brokerId, log, this.#group)
    this.traffic = new PartitionTraffic(context.traffic)
    const [group, errors, traffic] = [this.#group, this.#errors, this.traffic]
    this.#parts = { topic, partition, log, group, producers: producers.state, errors, traffic, context, cold: null }
    this.#failures = new ReplicaFailures(spec, this.#parts, this)
    this.inspection = new ReplicaInspection(this.#parts)
    this.logStart = new LogStartCheck(this.#parts, () => this.#config)
    this.#readPath = new ReadPath(this.#parts)
    this.records = new KafkaReadPath(this.#parts, this.#listeners)
    this.transactions = new TransactionPath(this.#parts, this.#listeners)
    this.compaction = new PartitionCompaction(this.#parts, this.#readPath, config, this)
    this.#deletion = new RecordDeletion(this.#parts, this.#readPath, this.#listeners, this)
    this.#createHistoryIfNeeded()
  }

  /**
   * Opens the replica, recovers it if necessary, and starts its Raft group. A single-replica group is serving when this
   * resolves, unless a disk problem prevents it.
   * @param failed the result of {@link failedReplica} if this replica failed earlier in this process; else null.
   * Errors: LogError, StoreError, PARTITION_DAMAGED, STORAGE_ERROR; the broker continues without the partition. A
   * corrupt replica is reported as lost, unless its repair is pending.
   */
  static async open(
    spec: PartitionSpec,
    context: PartitionContext,
    failed: FailedReplica | null = null,
  ): Promise<Partition> {
    try {
      const partition = await openReplica(spec, context, (...parts) => new Partition(spec, context, ...parts), failed)
      await partition.#start()
      return partition
    } catch (error) {
      if (error instanceof LogRepairPendingError) throw error
      const reported = publicError(error, spec)
      if (reported.code === 'PARTITION_DAMAGED') reportLost(spec, context, nodeIdOf(spec, context), reported)
      throw error
    }
  }

  /** Appends a producer's batch; see AppendPath.produce. */
  produce(batch: Buffer, options: ProduceOptions, done: ProduceCallback): void {
    this.#appendPath ??= new AppendPath(this.#parts, this.#listeners, this.#config)
    this.#appendPath.produce(batch, options, done)
  }

  /**
   * Waits until the writes acknowledged with `acks=leader` are committed; null if there is nothing to wait for. Must be
   * awaited before the end offset is reported; see acknowledged-writes.ts.
   */
  awaitAcknowledged(): Promise<void> | null {
    return awaitAcknowledged(this.#parts, this.#listeners, this.#appendPath?.leaderAcknowledgedEnd ?? 0)
  }

  /** Writes batches from a backup; see RestorePath.restore. */
  restore(range: StoredRange): Promise<number> {
    return new RestorePath(this.#parts, this.#listeners).restore(range)
  }

  /** See ReadPath.read. */
  read(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    return this.#readPath.read(offset, maxBytes, options)
  }

  readCommitted(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    return this.#readPath.readCommitted(offset, maxBytes, options)
  }

  /**
   * The read path for one client that a leader has redirected here; null if this replica is the leader.
   * @param leaderEpoch the epoch of that leader; default: the current one.
   */
  asFollower(leaderEpoch: number = this.#group.leaderEpoch): FollowerPath | null {
    if (this.#group.leaderId === this.#context.brokerId) return null
    return new FollowerPath(this.#parts, this.#listeners, this.#readPath, leaderEpoch)
  }

  /** The broker ids of the followers that a reader at `offset` may use; see {@link readableFollowers}. */
  readableFollowers(offset: number): number[] {
    return readableFollowers(this.#parts, offset)
  }

  /** Sends each new commit position to that broker's replica immediately; see RaftGroup.announceCommitsTo. */
  announceCommitsTo(brokerId: number): void {
    this.#group.announceCommitsTo(brokerId)
  }

  /** Exclusive end of the records that are committed and on this replica's disk. {@link onAdvance} reports changes. */
  get committedEnd(): Offset {
    return this.#readPath.committedEnd
  }

  /** The last stable offset: like {@link committedEnd}, but stops at the first undecided transaction. */
  get lastStableOffset(): Offset {
    return this.#readPath.lastStableOffset
  }

  /** The first offset that clients can read from this replica's disk. */
  get localStartOffset(): Offset {
    return this.#log.localReadableFrom
  }

  /** This replica's side of tiered storage; null if the partition has never been tiered. */
  get history(): ReplicaHistory | null {
    return this.#history
  }

  /** The current offsets of the log, for a reader with this isolation level (default `committed`). */
  bounds(isolation?: Isolation): PartitionBounds {
    return this.#readPath.bounds(undefined, isolation)
  }

  /** The offset at which a reader at `offset` resumes; see PartitionLog.resumeOffset. */
  resumeOffset(offset: number): number {
    return this.#log.resumeOffset(offset)
  }

  /** As {@link bounds}, with {@link committedEnd} as the high watermark. */
  committedBounds(isolation?: Isolation): PartitionBounds {
    return this.#readPath.bounds(this.committedEnd, isolation)
  }

  /**
   * Calls `listener`, synchronously, when the high watermark or the log start moves, leadership changes, or the replica
   * stops serving permanently. It must be cheap and must not throw.
   * @returns a function that removes it.
   */
  onAdvance(listener: () => void): () => void {
    return this.#listeners.add(listener)
  }

  /** Whether the replica serves clients. Unlike {@link state}, it creates no error. */
  get isServing(): boolean {
    return this.#errors.terminalError === null && this.#group.isServing
  }

  /** Whether the replica serves clients, and if not, the error that they get. */
  state(): PartitionState {
    const error = this.#errors.current()
    return error === null ? SERVING : { kind: 'unavailable', error }
  }

  /**
   * Whether {@link readCommitted} is available, on leaders and followers alike, and if not, the error that it throws.
   */
  anyReplicaState(): PartitionState {
    const error = this.#errors.terminalErrorForClients()
    return error === null ? SERVING : { kind: 'unavailable', error }
  }

  /** This replica's current problem, for operators, on leaders and followers alike; else null. */
  problem(): StratalogError | null {
    const unrepaired = this.#errors.terminalError === null ? this.#repairer?.problem() : null
    return unrepaired ?? this.#errors.problem()
  }

  /** See ReplicaFailures.stateForReopen. */
  failedReplica(): FailedReplica | null {
    return this.#failures.stateForReopen()
  }

  /** The members of the Raft group, as node ids; see raft-ids.ts. */
  members(): ConfState {
    return this.#group.members
  }

  /** The state of every member, on the leader; empty on followers. Each call builds a new array. */
  replicaStates(): ReplicaState[] {
    return this.#errors.terminalError === null ? this.logStart.applyTo(this.#group.replicaStates()) : []
  }

  /**
   * Starts the next membership change that is needed to reach these voters and learners, unless one is in progress.
   *
   * The leader's broker repeats the call, after every change and about once a second, until it returns 'done'.
   * @param unapproved those of `target` that must not become voters yet.
   */
  reconcile(
    target: readonly ReplicaId[],
    learners: readonly ReplicaId[] = [],
    unapproved: readonly ReplicaId[] = [],
  ): ReconcileResult {
    if (this.#errors.terminalError !== null) return 'not-leader'
    return this.#group.reconcile(target.map(nodeOfReplica), learners.map(nodeOfReplica), unapproved.map(nodeOfReplica))
  }

  /**
   * Transfers leadership to another voter; a follower forwards the request to its leader. Proposals are rejected during
   * the transfer.
   */
  transferLeadership(to: NodeId): TransferResult {
    if (this.#errors.terminalError !== null) return { kind: 'refused', reason: 'not-leader' }
    return this.#group.transferLeadership(to)
  }

  confirmLeadership(confirmed: () => void): void {
    this.#group.confirmLeadership(confirmed)
  }

  /** The leadership of the current epoch. */
  leadership(): EpochLeadership {
    return new EpochLeadership(this.#parts, this.#listeners, this.#group.leaderEpoch)
  }

  /** Sets the election priority: 10 is normal, a lower one campaigns later, and 0 campaigns only on request. */
  setPriority(priority: number): void {
    this.#group.setPriority(priority)
  }

  peerLost(brokerId: number): void {
    this.#group.peerLost(brokerId)
  }

  offsetForTimestamp(timestampMs: number): Promise<TimestampHit | null> {
    return this.#readPath.offsetForTimestamp(timestampMs)
  }

  maxTimestamp(): Promise<TimestampHit | null> {
    return this.#readPath.maxTimestamp()
  }

  splits(start: number, end: number, targetBytes: number): Promise<readonly LogSplit[]> {
    return this.#readPath.splits(start, end, targetBytes)
  }

  deleteRecords(beforeOffset: number | null, validateOnly = false): Promise<DeletionOutcome> {
    const run = (): Promise<DeletionOutcome> => this.#deletion.delete(beforeOffset, validateOnly)
    return this.awaitAcknowledged()?.then(run) ?? run()
  }

  checkEpoch(lastEpoch: number, offset: number): StratalogError | null {
    return this.#readPath.checkEpoch(lastEpoch, offset)
  }

  /**
   * Identifies the partition's last disaster recovery; 0 if it had none. State that was derived from the log under
   * another value is invalid.
   */
  get recoveryEpoch(): number {
    return this.#spec.recoveryEpoch ?? 0
  }

  /** Total size of the segment files. */
  get logBytes(): number {
    return this.#log.sizeBytes
  }

  describe(): PartitionDescription {
    return describeReplica(this.#spec, this.#parts)
  }

  /**
   * Describes the replica for the planning of a recovery; null if its stored state is gone.
   * Errors: STORAGE_ERROR while its disk fails.
   */
  survey(): ReplicaSurvey | null {
    const { groupStates, fileSystem } = this.#context
    const row = groupStates.get(this.#group.key)
    if (row === null) return null
    if (this.#errors.terminalError?.code === 'STORAGE_ERROR') throw this.#errors.terminalError
    const survey = surveyOf(this.#spec, row, this.#log, fileSystem.boot)
    const knownCommit = Math.max(survey.knownCommit, this.#group.highWatermark, this.#group.leaderCommit)
    return { ...survey, knownCommit, condition: this.problem()?.code === 'PARTITION_DAMAGED' ? 'corrupt' : 'intact' }
  }

  /** Like {@link survey}, but first reads the whole log to find corruption. */
  async verifiedSurvey(): Promise<ReplicaSurvey | null> {
    const isCorrupt = (await verifiedCondition(this.#log)) === 'corrupt'
    const survey = this.survey()
    return survey !== null && isCorrupt ? { ...survey, condition: 'corrupt' } : survey
  }

  updateConfig(config: PartitionConfig): void {
    this.#config = config
    this.#appendPath?.updateConfig(config)
    this.compaction.updateConfig(config)
    this.#logSettings.update(config)
    this.#history?.updateConfig(config)
    this.#createHistoryIfNeeded()
  }

  /**
   * Deletes expired segments.
   * @param leaderStart returns the leader's log start offset.
   * @param finishedEnd returns the offset below which all queue jobs are finished.
   */
  async enforceRetention(
    leaderStart?: () => Promise<number>,
    finishedEnd: FinishedEndQuery = async () => 0,
  ): Promise<void> {
    const unfinishedJobsLimit = this.#config.unfinishedJobs === 'keep' ? finishedEnd : null
    if (this.#errors.terminalError === null && (await enforceRetention(this.#parts, leaderStart, unfinishedJobsLimit)))
      this.#notify()
  }

  /**
   * Verifies one chunk of the log files; see {@link scrubReplica}. Corruption is handled as when a read finds it.
   */
  async scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
    return this.#errors.terminalError === null ? scrubReplica(this.#parts, from, buffer) : SCRUB_ENDED
  }

  /**
   * Deletes whole segments below `offset`, regardless of retention settings.
   * @param offset at most {@link committedEnd}.
   * Errors: disk errors such as STORAGE_ERROR; SHUTTING_DOWN.
   */
  async trimTo(offset: number): Promise<void> {
    invariant(offset <= this.committedEnd, () => `trimming to ${offset}, which is not committed`)
    if (this.#errors.terminalError === null && (await trimLog(this.#parts, offset))) this.#notify()
  }

  /**
   * Rejects clients with `reason`, waits for writes in flight and stops the Raft node. The log stays open. Producers
   * whose batches can no longer be written also get `reason`.
   */
  async stop(reason: StratalogError): Promise<void> {
    this.#errors.terminalError ??= reason
    this.#repairer?.stop()
    this.#notify()
    await this.#group.close()
    if (this.#appendPath === null) return
    this.#appendPath.failAll(this.#errors.terminalError)
    this.#context.ticks.remove(this.#appendPath)
  }

  /** Stops the replica if it is still running, and closes the log cleanly. */
  async close(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#log.close()
  }

  /**
   * Closes the replica so that a recovery can reopen it. The checkpoint keeps that from verifying the newest batches,
   * where one corrupt batch without a copy would make the whole log unusable.
   */
  async closeForRecovery(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#log.checkpoint().finally(() => this.#log.close())
  }

  /** Stops the replica and deletes its directory. The deletion of the topic must already be durable. */
  async delete(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#log.delete()
  }

  /** Resolves once a single-replica group is serving, or has failed to. */
  async #start(): Promise<void> {
    if (this.#state.row.lostState === 'halt') return this.#failures.stopServing(lostVotesError(this.#log))
    this.#producers.state.markDurable(this.#log.flushedEndOffset)
    if (this.transactions.mayBeOpen) this.#context.transactionalReplicas?.add(this)
    this.#group.start()
    this.#deletion.onCommitted()
    this.onMembershipChanged()
    while (
      this.#group.isSoleVoter &&
      !this.isServing &&
      this.#errors.terminalError === null &&
      this.#log.state.kind === 'open'
    ) {
      await this.#listeners.next()
    }
  }

  onCommitted(highWatermark: Offset): void {
    this.#log.transactions.markCommitted(highWatermark)
    this.#deletion.onCommitted()
    this.#appendPath?.onCommitted(highWatermark)
    this.#notify()
  }

  onAppended(entry: Entry<Buffer>): void {
    if (isTransactionalEntry(entry)) this.#context.transactionalReplicas?.add(this)
    this.#producers.onAppended(entry)
    this.compaction.onAppended(entry)
    this.#deletion.onAppended(entry)
  }

  onTruncated(endOffset: number): void {
    this.#producers.onTruncated(endOffset)
    this.#deletion.onTruncated(endOffset)
    this.#failWaiters()
  }

  catchUpStart(): CatchUpStart {
    const history = this.#history
    const skippedEnd = this.#context.coldReads?.()?.copiesOnlyTail === true ? (history?.uploadedEnd ?? 0) : 0
    return catchUpStartOf(this.#parts, history?.pointer ?? null, skippedEnd)
  }

  onResetStored(): void {
    this.#history?.onResetStored()
    this.#createHistoryIfNeeded()
  }

  onReset(startOffset: number, hasState: boolean): void {
    this.#producers.onReset(startOffset, hasState)
    this.compaction.onReset(startOffset)
    this.#deletion.onTruncated(0)
  }

  onTruncationDone(): void {
    this.#producers.onTruncationDone()
    if (this.transactions.mayBeOpen) this.#context.transactionalReplicas?.add(this)
  }

  onElected(): void {
    this.#appendPath?.onElected()
  }

  /**
   * Handles a change of role, leader or term. Batches that are pending during a leader change may or may not be
   * committed, so their producers get a retriable error.
   */
  onLeadershipChanged(): void {
    this.inspection.onLeadership()
    this.#deletion.onCommitted()
    const { leaderId, leaderEpoch } = this.#group
    const hasLostLeadership = leaderId !== this.#context.brokerId || leaderEpoch !== this.#leaderTerm
    this.#leaderTerm = leaderEpoch
    if (hasLostLeadership) this.#failWaiters()
    this.#context.onLeadership(this)
    this.#notify()
  }

  onMembershipChanged(): void {
    if (this.members().voters.includes(this.#group.nodeId)) this.#failures.removeStaleDirectories()
    this.#notify()
  }

  onReplicaLost(node: NodeId, detail: string): void {
    this.#failures.onReplicaLost(node, detail)
  }

  onFailed(error: unknown): void {
    this.#failures.stopServing(publicError(error, this))
  }

  onWritten(endOffset: number): void {
    this.#appendPath?.onWritten(endOffset)
  }

  onFlushed(endOffset: number): void {
    this.#producers.state.markDurable(endOffset)
    this.#group.onLogFlushed()
    this.#deletion.onCommitted()
    // With `flush.policy=replicated`, the committed end of this replica can advance at a flush, after the commit.
    if (this.committedEnd > this.#lastNotifiedEnd) this.#notify()
  }

  onLogState(state: LogState): void {
    reportLogStateChange(this.#context.logger, this.#name, state)
    if (state.kind === 'open') this.#group.resume()
    else if (state.kind === 'failed') this.#failures.onLogFailed(publicError(state.error, this))
    else if (state.kind === 'disk-full') {
      this.#group.pause()
      this.#appendPath?.failAllInPlace(publicError(state.error, this))
    }
    this.#notify()
  }

  async repair(error: LogSegmentCorruptError): Promise<boolean> {
    const { repairPeers, logger } = this.#context
    if (repairPeers === undefined) return false
    this.#repairer ??= new ReplicaRepairer(this.#parts, new BatchRepair(this.#spec, repairPeers, logger), {
      mayBeCompacted: () => isCompacted(this.#config),
      isRecovered: () => this.#spec.recoveryTerm !== undefined,
      onRepaired: () => this.#notify(),
      onCorruption: (corruption) => this.onCorruption(corruption),
    })
    return await this.#repairer.repair(error)
  }

  onCorruption(error: unknown): void {
    this.#failures.onCorruption(error)
  }

  onStoppedServing(error: StratalogError): void {
    this.#appendPath?.failAll(error)
    this.#notify()
  }

  onRecordsDeleted(): void {
    this.#notify()
  }

  #createHistoryIfNeeded(): void {
    if (this.#history !== null || !ReplicaHistory.isNeeded(this.#state, this.#config)) return
    const history = new ReplicaHistory(this.#parts, this.#state, this.#listeners, this.#config, () => this.#notify())
    this.#history = history
    this.compaction.limits = () => history.compactionLimits
    this.#parts.cold = new ColdPath(this.#parts, this.#spec.topicId, this.#listeners, () => history.readPointer)
  }

  /** Fails pending batches with an error that makes producers look up the leader. */
  #failWaiters(): void {
    if (this.#appendPath?.waiterCount) this.#appendPath.failAll(this.#errors.notLeader())
  }

  #notify(): void {
    this.#lastNotifiedEnd = this.committedEnd
    this.#context.onAdvance?.(this)
    this.#listeners.notify()
  }

  /** For tests and simulation. */
  checkInvariants(): void {
    checkBounds(this.bounds())
    this.#producers.state.checkInvariants()
  }
}
