/**
 * One replica of a partition: its log, its Raft group, and the operations that clients use.
 *
 * A replica serves clients while it is the leader and has committed an entry of its own term. Otherwise clients get an
 * error. A replica that has failed, or is beyond repair, closed or deleted, never serves again (replica-failures.ts).
 * Invariant: logStartOffset <= visibleEnd <= highWatermark <= logEndOffset; the high watermark never decreases.
 * The replica's state and its handling of events are in replica-core.ts. ReplicaRegistry opens and closes replicas.
 */

import { invariant, type Offset, StratalogError } from '@stratalog/proto'
import type { Fingerprint } from '@stratalog/proto/records'
import type { ConfState, NodeId, TransferResult } from 'raft-ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import { LogRepairPendingError } from '../log/log-errors.ts'
import type { TimestampHit } from '../log/log-reader.ts'
import { SCRUB_ENDED, type ScrubCursor, type ScrubStep } from '../log/log-scrub.ts'
import type { LogSplit } from '../log/split-points.ts'
import type { ReconcileResult, ReplicaState } from '../replication/group-members.ts'
import { nodeOfReplica, type ReplicaId } from '../replication/raft-ids.ts'
import { type StandbyLag, UNKNOWN_LAG } from '../replication/standby-members.ts'
import type { Listeners } from '../runtime/listeners.ts'
import { EpochLeadership } from './epoch-leadership.ts'
import { FollowerPath, readableFollowers } from './follower-path.ts'
import { KafkaReadPath } from './kafka-read-path.ts'
import type { KeyPath } from './key-path.ts'
import { matchOutline } from './log-comparison.ts'
import { describeReplica, type ReplicaInspection } from './log-details.ts'
import type { LogMatch, LogOutline } from './log-outline.ts'
import { LogStartCheck } from './log-start-check.ts'
import type { ProduceCallback } from './offset-waiters.ts'
import { type FailedReplica, nodeIdOf, type OpenedParts, openReplica } from './open-replica.ts'
import type { PartitionCompaction } from './partition-compaction.ts'
import { publicError } from './partition-errors.ts'
import type { PartitionRead } from './partition-read.ts'
import type { ReplicaParts } from './partition-types.ts'
import {
  checkBounds,
  type Isolation,
  type PartitionBounds,
  type PartitionContext,
  type PartitionDescription,
  type PartitionSpec,
  type PartitionState,
} from './partition-types.ts'
import type { ProduceOptions } from './produce-outcome.ts'
import { awaitProposal } from './proposal-wait.ts'
import type { PartitionReadOptions, ReadPath } from './read-path.ts'
import type { DeletionOutcome } from './record-deletion.ts'
import { ReplicaCore } from './replica-core.ts'
import { reportLost } from './replica-failures.ts'
import type { ReplicaHistory } from './replica-history.ts'
import { enforceRetention, scrubReplica, trimLog } from './replica-maintenance.ts'
import { type ReplicaSurvey, surveyOpenReplica, verifiedCondition } from './replica-survey.ts'
import { RestorePath, type StoredRange } from './restore-path.ts'
import type { PartitionTraffic } from './traffic.ts'
import type { TransactionPath } from './transaction-path.ts'
import type { FinishedEndQuery } from './unfinished-jobs.ts'

/** Longest delay that a slow disk can add to a request. The request then proceeds with the current committed end. */
const WAIT_MS_MAX = 5000

const SERVING: PartitionState = { kind: 'serving' }

export class Partition {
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
  readonly #core: ReplicaCore
  readonly #parts: ReplicaParts
  readonly #readPath: ReadPath

  private constructor(spec: PartitionSpec, context: PartitionContext, ...parts: OpenedParts) {
    const core = new ReplicaCore(this, spec, context, ...parts)
    this.topic = spec.topic
    this.topicId = spec.topicIdBytes
    this.partition = spec.partition
    this.compaction = core.compaction
    this.records = new KafkaReadPath(core.parts, core.listeners)
    this.transactions = core.transactions
    this.traffic = core.parts.traffic
    this.inspection = core.inspection
    this.logStart = new LogStartCheck(core.parts, () => core.config)
    this.#core = core
    this.#parts = core.parts
    this.#readPath = core.readPath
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
      const create = (...parts: OpenedParts): Partition => new Partition(spec, context, ...parts)
      const partition = await openReplica(spec, context, create, (created) => created.#core, failed)
      await partition.#core.start()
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
    this.#core.appendPath().produce(batch, options, done)
  }

  /** See AppendPath.queueProgress. */
  setQueueProgress(endOffset: number, openCount: number): void {
    if (this.isServing)
      this.#core.appendPath().queueProgress = { endOffset, openCount, leaderEpoch: this.#parts.group.leaderEpoch }
  }

  /**
   * Waits until the writes acknowledged with `acks=leader` are committed; null if there is nothing to wait for. Must be
   * awaited before the end offset is reported; see {@link AcknowledgedWrites}.
   */
  awaitAcknowledged(): Promise<void> | null {
    return awaitAcknowledged(this.#parts, this.#core.listeners, this.#core.leaderAcknowledgedEnd)
  }

  /** Writes batches from a backup; see RestorePath.restore. */
  restore(range: StoredRange): Promise<number> {
    return new RestorePath(this.#parts, this.#core.listeners).restore(range)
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
  asFollower(leaderEpoch: number = this.#parts.group.leaderEpoch): FollowerPath | null {
    if (this.#parts.group.leaderId === this.#parts.context.brokerId) return null
    return new FollowerPath(this.#parts, this.#core.listeners, this.#readPath, leaderEpoch)
  }

  /** The broker ids of the followers that a reader at `offset` may use; see {@link readableFollowers}. */
  readableFollowers(offset: number): number[] {
    return readableFollowers(this.#parts, offset)
  }

  /** Sends each new commit position to that broker's replica immediately; see RaftGroup.announceCommitsTo. */
  announceCommitsTo(brokerId: number): void {
    this.#parts.group.announceCommitsTo(brokerId)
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
    return this.#parts.log.localReadableFrom
  }

  /** This replica's side of tiered storage; null if the partition has never been tiered. */
  get history(): ReplicaHistory | null {
    return this.#core.history
  }

  /** This replica's side of its key index; null if it has none. */
  get keys(): KeyPath | null {
    return this.#core.parts.keys
  }

  /** The current offsets of the log, for a reader with this isolation level (default `committed`). */
  bounds(isolation?: Isolation): PartitionBounds {
    return this.#readPath.bounds(undefined, isolation)
  }

  /** The offset at which a reader at `offset` resumes; see PartitionLog.resumeOffset. */
  resumeOffset(offset: number): number {
    return this.#parts.log.resumeOffset(offset)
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
    return this.#core.listeners.add(listener)
  }

  /** Whether the replica serves clients. Unlike {@link state}, it creates no error. */
  get isServing(): boolean {
    return this.#core.isServing
  }

  /** Whether the replica serves clients, and if not, the error that they get. */
  state(): PartitionState {
    const error = this.#parts.errors.current()
    return error === null ? SERVING : { kind: 'unavailable', error }
  }

  /**
   * Whether {@link readCommitted} is available, on leaders and followers alike, and if not, the error that it throws.
   */
  anyReplicaState(): PartitionState {
    const error = this.#parts.errors.terminalErrorForClients()
    return error === null ? SERVING : { kind: 'unavailable', error }
  }

  /** This replica's current problem, for operators, on leaders and followers alike; else null. */
  problem(): StratalogError | null {
    return this.#core.problem()
  }

  /** See {@link matchOutline}. */
  matchOutline(leaderEpoch: number, outline: LogOutline): Promise<LogMatch | null> {
    return matchOutline(this.#parts, leaderEpoch, outline)
  }

  /** Errors: OFFSET_OUT_OF_RANGE if this log has another batch in place of one that a reader has received. */
  assertHasBatch(expected: Fingerprint): Promise<void> {
    return this.#readPath.assertHasBatch(expected)
  }

  /** See ReplicaFailures.onReplicaLost. */
  reportLost(node: NodeId, detail: string): void {
    this.#core.failures.onReplicaLost(node, detail)
  }

  /** See ReplicaFailures.stateForReopen. */
  failedReplica(): FailedReplica | null {
    return this.#core.failures.stateForReopen()
  }

  /** The members of the Raft group, as node ids; see raft-ids.ts. */
  members(): ConfState {
    return this.#parts.group.members
  }

  /** The state of every member, on the leader; empty on followers. Each call builds a new array. */
  replicaStates(): ReplicaState[] {
    return this.#parts.errors.terminalError === null ? this.logStart.applyTo(this.#parts.group.replicaStates()) : []
  }

  /** The lag of a standby replica, on the leader. */
  standbyLag(replica: ReplicaId): StandbyLag {
    return this.#parts.group.standbys?.lagOf(nodeOfReplica(replica)) ?? UNKNOWN_LAG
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
    const { errors, group } = this.#parts
    if (errors.terminalError !== null) return 'not-leader'
    return group.reconcile(target.map(nodeOfReplica), learners.map(nodeOfReplica), unapproved.map(nodeOfReplica))
  }

  /**
   * Transfers leadership to another voter; a follower forwards the request to its leader. Proposals are rejected during
   * the transfer.
   */
  transferLeadership(to: NodeId): TransferResult {
    if (this.#parts.errors.terminalError !== null) return { kind: 'refused', reason: 'not-leader' }
    return this.#parts.group.transferLeadership(to)
  }

  confirmLeadership(confirmed: () => void): void {
    this.#parts.group.confirmLeadership(confirmed)
  }

  /** The leadership of the current epoch. */
  leadership(): EpochLeadership {
    return new EpochLeadership(this.#parts, this.#core.listeners, this.#parts.group.leaderEpoch)
  }

  /** Sets the election priority: 10 is normal, a lower one campaigns later, and 0 campaigns only on request. */
  setPriority(priority: number): void {
    this.#parts.group.setPriority(priority)
  }

  peerLost(brokerId: number): void {
    this.#parts.group.peerLost(brokerId)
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
    const run = (): Promise<DeletionOutcome> => this.#core.deletion.delete(beforeOffset, validateOnly)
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
    return this.#core.spec.recoveryEpoch ?? 0
  }

  /** Total size of the segment files. */
  get logBytes(): number {
    return this.#parts.log.sizeBytes
  }

  describe(): PartitionDescription {
    return describeReplica(this.#core.spec, this.#parts)
  }

  /**
   * Describes the replica for the planning of a recovery; null if its stored state is gone.
   * Errors: STORAGE_ERROR while its disk fails.
   */
  survey(): ReplicaSurvey | null {
    return surveyOpenReplica(this.#core.spec, this.#parts, this.compaction.hasMissedTombstones ? null : this.problem())
  }

  /** Like {@link survey}, but first reads the whole log to find corruption. */
  async verifiedSurvey(): Promise<ReplicaSurvey | null> {
    const isCorrupt = (await verifiedCondition(this.#parts.log)) === 'corrupt'
    const survey = this.survey()
    return survey !== null && isCorrupt ? { ...survey, condition: 'corrupt' } : survey
  }

  updateConfig(config: PartitionConfig): void {
    this.#core.updateConfig(config)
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
    if (this.#parts.errors.terminalError !== null) return
    const unfinishedJobsLimit = this.#core.config.unfinishedJobs === 'keep' ? finishedEnd : null
    if (await enforceRetention(this.#parts, leaderStart, unfinishedJobsLimit)) this.#core.notify()
  }

  /**
   * Verifies one chunk of the log files; see {@link scrubReplica}. Corruption is handled as when a read finds it.
   */
  async scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
    return this.#parts.errors.terminalError === null ? scrubReplica(this.#parts, from, buffer) : SCRUB_ENDED
  }

  /**
   * Deletes whole segments below `offset`, regardless of retention settings.
   * @param offset at most {@link committedEnd}.
   * Errors: disk errors such as STORAGE_ERROR; SHUTTING_DOWN.
   */
  async trimTo(offset: number): Promise<void> {
    invariant(offset <= this.committedEnd, () => `trimming to ${offset}, which is not committed`)
    if (this.#parts.errors.terminalError === null && (await trimLog(this.#parts, offset))) this.#core.notify()
  }

  /**
   * Rejects clients with `reason`, waits for writes in flight and stops the Raft node. The log stays open. Producers
   * whose batches can no longer be written also get `reason`.
   */
  stop(reason: StratalogError): Promise<void> {
    return this.#core.stop(reason)
  }

  /** Stops the replica if it is still running, and closes the log cleanly. */
  async close(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#parts.log.close()
  }

  /**
   * Closes the replica so that a recovery can reopen it. The checkpoint keeps that from verifying the newest batches,
   * where one corrupt batch without a copy would make the whole log unusable.
   */
  async closeForRecovery(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#parts.log.checkpoint().finally(() => this.#parts.log.close())
  }

  /** Stops the replica and deletes its directory. The deletion of the topic must already be durable. */
  async delete(reason: StratalogError): Promise<void> {
    await this.stop(reason)
    await this.#parts.log.delete()
  }

  /** For tests and simulation. */
  checkInvariants(): void {
    checkBounds(this.bounds())
    this.#parts.producers.checkInvariants()
  }
}

/**
 * Read-your-writes for `acks=leader` on a partition with one replica.
 *
 * On such a partition, a batch is acknowledged when it is written. Kafka commits it at that point. Stratalog commits it
 * only when it is synced to disk, because readers must not see records that a crash can lose. Requests that depend on
 * the end offset therefore wait for the sync. Producers do not wait.
 *
 * Returns a promise that resolves when the log is committed up to `acknowledgedEnd`, or null if there is nothing to
 * wait for. The promise rejects with an error from ServingErrors if the replica stops serving.
 */
function awaitAcknowledged(parts: ReplicaParts, changes: Listeners, acknowledgedEnd: number): Promise<void> | null {
  const { group } = parts
  const isDone = (): boolean => group.highWatermark >= acknowledgedEnd
  if (!group.isSoleVoter || isDone()) return null
  const timeoutError = (): StratalogError => new StratalogError('REQUEST_TIMED_OUT')
  const wait = { leaderEpoch: group.leaderEpoch, isDone, timeoutMs: WAIT_MS_MAX, timeoutError }
  return awaitProposal(parts, changes, wait).catch((error: StratalogError) => {
    if (error.code !== 'REQUEST_TIMED_OUT') throw error
  })
}
