/**
 * The state that the parts of an open replica share, and its reaction to the events of its log and its Raft group.
 *
 * It creates the parts, passes each event to those that it concerns, and then notifies the listeners. The operations
 * that the rest of the broker calls are in partition.ts.
 */

import type { Pointer } from '@stratalog/bucket'
import type { Offset, StratalogError } from '@stratalog/proto'
import { toOffset } from '@stratalog/proto'
import type { Entry, Message, NodeId } from 'raft-ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import { isCompacted } from '../config/partition-config.ts'
import { logConfigOf } from '../log/log-config.ts'
import type { LogState } from '../log/log-core.ts'
import type { LogSegmentCorruptError } from '../log/log-errors.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { RaftGroup } from '../replication/raft-group.ts'
import type { RaftGroupState } from '../replication/raft-group-state.ts'
import { lostVotesError } from '../replication/raft-group-state.ts'
import { hasLostJournal } from '../replication/raft-group-state-store.ts'
import type { CatchUpStart, RaftGroupListener } from '../replication/raft-group-types.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import { encodeSnapshotData } from '../replication/snapshot-data.ts'
import { Listeners } from '../runtime/listeners.ts'
import { AncestryCheck } from './ancestry-check.ts'
import { AppendPath } from './append-path.ts'
import { BatchRepair } from './batch-repair.ts'
import { ColdPath } from './cold-path.ts'
import { KeyPath } from './key-path.ts'
import { ReplicaInspection } from './log-details.ts'
import { type LogEventHandler, nodeIdOf } from './open-replica.ts'
import { PartitionCompaction } from './partition-compaction.ts'
import { LostJournalError, publicError, ServingErrors } from './partition-errors.ts'
import type { CommittedReplica, PartitionContext, PartitionSpec, ReplicaParts } from './partition-types.ts'
import { encodeProducerSnapshot } from './producer-snapshot.ts'
import type { ProducerStateUpdater } from './producer-state-updater.ts'
import { ReadPath } from './read-path.ts'
import { type DeletionListener, RecordDeletion } from './record-deletion.ts'
import { type FailureListener, ReplicaFailures } from './replica-failures.ts'
import { ReplicaHistory } from './replica-history.ts'
import { reportLogStateChange } from './replica-maintenance.ts'
import { ReplicaRepairer } from './replica-repairer.ts'
import { PartitionTraffic } from './traffic.ts'
import { isTransactionalEntry, TransactionPath } from './transaction-path.ts'

/**
 * Applies the topic's settings to the log of an open replica.
 *
 * Invariant: with `flush.policy=replicated`, entries are acknowledged before they are synced. The log switches to this
 * policy only after the stored Raft state records it, so that after a power loss the replica knows that it may have
 * lost acknowledged entries.
 */
class LogSettings {
  readonly #log: PartitionLog
  readonly #state: RaftGroupState
  #latestConfig: PartitionConfig | null = null

  constructor(log: PartitionLog, state: RaftGroupState) {
    this.#log = log
    this.#state = state
  }

  update(config: PartitionConfig): void {
    this.#latestConfig = config
    const canApplyPolicyNow = config.flushPolicy === 'fsync' || this.#state.acksBeforeSync
    const logConfig = logConfigOf(config)
    this.#log.updateConfig(canApplyPolicyNow ? logConfig : { ...logConfig, flushPolicy: 'fsync' })
    if (canApplyPolicyNow) return
    const onStored = (): void => {
      if (this.#latestConfig === config) this.#log.updateConfig(logConfigOf(config))
    }
    // Until the Raft state records the policy, the log keeps syncing before it acknowledges. A failure to store the
    // state is ignored here, because other code stops the replica in that case.
    this.#state.enableAcksBeforeSync().then(onStored, () => undefined)
  }
}

/** 15 s, in which a restore finds the new leader. The partition is unavailable meanwhile. */
const RESTORE_WAIT_TICKS = 150
/** Keeps a snapshot below 24 MB, so that it fits into one frame. */
const PRODUCER_COUNT_MAX = 100_000

export class ReplicaCore implements LogEventHandler, RaftGroupListener, DeletionListener, FailureListener {
  readonly spec: PartitionSpec
  readonly parts: ReplicaParts & { keys: KeyPath | null }
  readonly listeners: Listeners = new Listeners()
  readonly readPath: ReadPath
  readonly transactions: TransactionPath
  readonly compaction: PartitionCompaction
  readonly inspection: ReplicaInspection
  readonly deletion: RecordDeletion
  readonly failures: ReplicaFailures
  /** Identifies this replica in calls to the context. */
  readonly #owner: CommittedReplica
  readonly #logSettings: LogSettings
  readonly #state: RaftGroupState
  readonly #producers: ProducerStateUpdater
  #config: PartitionConfig
  #history: ReplicaHistory | null = null
  /** Null until the first produce request, because most partitions of a large cluster are idle. */
  #appendPath: AppendPath | null = null
  /** Null until corruption is found. */
  #repairer: ReplicaRepairer | null = null
  /** Null unless a check is running. */
  #ancestryCheck: AncestryCheck | null = null
  /** `RaftGroupTable.connectionCount` when this log was last known to agree with its leader's. */
  #verifiedAt = -1
  /** The term in which the batches that await acknowledgement were proposed. */
  #leaderTerm = 0
  /** ReadPath.committedEnd when the listeners were last called. */
  #lastNotifiedEnd = 0

  constructor(
    owner: CommittedReplica,
    spec: PartitionSpec,
    context: PartitionContext,
    log: PartitionLog,
    state: RaftGroupState,
    producers: ProducerStateUpdater,
  ) {
    const { topic, partition, config, initialVoters } = spec
    this.#owner = owner
    this.spec = spec
    this.#state = state
    this.#config = config
    this.#logSettings = new LogSettings(log, state)
    this.#producers = producers
    const group = new RaftGroup({
      context,
      nodeId: nodeIdOf(spec, context),
      log,
      state,
      uncommittedBytesMax: context.limits.uncommittedBytesMax,
      commitNews: spec.announcesCommitsImmediately === true ? 'at-once' : 'carried',
      isPreferred: (spec.preferredLeaderId ?? initialVoters?.[0]?.brokerId) === context.brokerId,
      listener: this,
    })
    const errors = new ServingErrors(spec, context.brokerId, log, group)
    const traffic = new PartitionTraffic(context.traffic)
    this.parts = {
      topic,
      partition,
      log,
      group,
      producers: producers.state,
      errors,
      traffic,
      context,
      cold: null,
      keys: null,
    }
    this.failures = new ReplicaFailures(spec, this.parts, this)
    this.inspection = new ReplicaInspection(this.parts)
    this.readPath = new ReadPath(this.parts)
    this.transactions = new TransactionPath(this.parts, this.listeners)
    this.compaction = new PartitionCompaction(this.parts, this.readPath, config, this)
    this.deletion = new RecordDeletion(this.parts, this.readPath, this.listeners, this)
    this.#createHistoryIfNeeded()
    this.#updateKeyPath()
  }

  get config(): PartitionConfig {
    return this.#config
  }

  /** Null if the partition has never been tiered. */
  get history(): ReplicaHistory | null {
    return this.#history
  }

  /** Exclusive end of the writes acknowledged with `acks=leader`. */
  get leaderAcknowledgedEnd(): number {
    return this.#appendPath?.leaderAcknowledgedEnd ?? 0
  }

  get isServing(): boolean {
    return this.parts.errors.terminalError === null && this.parts.group.isServing
  }

  /** Creates the append path on first use. */
  appendPath(): AppendPath {
    this.#appendPath ??= new AppendPath(this.parts, this.listeners, this.#config)
    return this.#appendPath
  }

  problem(): StratalogError | null {
    const { errors, group, context } = this.parts
    const unrepaired = errors.terminalError === null ? this.#repairer?.problem() : null
    const cannotCatchUp = errors.terminalError === null && group.leaderId === null && hasLostJournal(this.#state.row)
    return unrepaired ?? (cannotCatchUp ? new LostJournalError(this.parts, context.brokerId) : errors.problem())
  }

  updateConfig(config: PartitionConfig): void {
    this.#config = config
    this.#appendPath?.updateConfig(config)
    this.compaction.updateConfig(config)
    this.#logSettings.update(config)
    this.#history?.updateConfig(config)
    this.#updateKeyPath()
    this.#createHistoryIfNeeded()
  }

  /** Resolves once a single-replica group is serving, or has failed to. */
  async start(): Promise<void> {
    const { log, group, errors, context } = this.parts
    if (this.#state.row.lostState === 'halt') return this.failures.stopServing(lostVotesError(log))
    if (group.isSoleVoter && hasLostJournal(this.#state.row))
      return this.failures.stopServing(new LostJournalError(this.parts, context.brokerId))
    this.#producers.state.markDurable(log.flushedEndOffset)
    this.#producers.state.inheritedEnd = log.logEndOffset
    if (this.transactions.mayBeOpen) context.transactionalReplicas?.add(this.#owner)
    group.start()
    this.deletion.onCommitted()
    this.onMembershipChanged()
    while (group.isSoleVoter && !this.isServing && errors.terminalError === null && log.state.kind === 'open') {
      await this.listeners.next()
    }
  }

  /** See Partition.stop. */
  async stop(reason: StratalogError): Promise<void> {
    const { group, errors, context } = this.parts
    errors.terminalError ??= reason
    this.#repairer?.stop()
    this.#updateKeyPath()
    this.notify()
    await group.close()
    context.producerBudget?.remove(this.parts.producers)
    if (this.#appendPath === null) return
    this.#appendPath.failAll(errors.terminalError)
    context.ticks.remove(this.#appendPath)
  }

  admits(message: Message<Buffer>): boolean {
    const { group, context } = this.parts
    const isDue = context.groups.connectedAt(brokerOfNode(message.from)) > this.#verifiedAt
    if (context.matchOutline === undefined || (!isDue && this.#ancestryCheck === null)) return true
    if (group.endOffset === 0 && this.#ancestryCheck === null) {
      this.#verifiedAt = context.groups.connectionCount
      return true
    }
    if (this.spec.appliedEnd?.() === null) return false
    this.#ancestryCheck ??= new AncestryCheck(this.spec, this.parts, (detail) => this.failures.onDiverged(detail))
    return this.#ancestryCheck.admits(message, (connectionCount) => {
      this.#ancestryCheck = null
      this.#verifiedAt = connectionCount
    })
  }

  onCommitted(highWatermark: Offset): void {
    this.parts.log.transactions.markCommitted(highWatermark)
    this.deletion.onCommitted()
    this.#appendPath?.onCommitted(highWatermark)
    this.notify()
  }

  onDrained(): void {
    this.#appendPath?.onReplicated()
  }

  onAppended(entry: Entry<Buffer>): void {
    if (isTransactionalEntry(entry)) this.parts.context.transactionalReplicas?.add(this.#owner)
    this.#producers.onAppended(entry)
    this.compaction.onAppended(entry)
    this.deletion.onAppended(entry)
  }

  onTruncated(endOffset: number): void {
    this.#producers.onTruncated(endOffset)
    this.deletion.onTruncated(endOffset)
    this.#failWaiters()
  }

  catchUpStart(): CatchUpStart {
    const history = this.#history
    const skippedEnd = this.parts.context.coldReads?.()?.copiesOnlyTail === true ? (history?.uploadedEnd ?? 0) : 0
    return catchUpStartOf(this.parts, history?.pointer ?? null, skippedEnd)
  }

  onResetStored(): void {
    this.#history?.onResetStored()
    this.#createHistoryIfNeeded()
  }

  onReset(startOffset: number, hasState: boolean): void {
    this.#producers.onReset(startOffset, hasState)
    this.compaction.onReset(startOffset)
    this.deletion.onTruncated(0)
  }

  onTruncationDone(): void {
    this.#producers.onTruncationDone()
    if (this.transactions.mayBeOpen) this.parts.context.transactionalReplicas?.add(this.#owner)
  }

  defersLeaderEntry(ticks: number): boolean {
    return ticks < RESTORE_WAIT_TICKS && this.parts.context.isBeingRestored?.(this.spec.topic) === true
  }

  onElected(): void {
    this.#appendPath?.onElected()
  }

  /**
   * Handles a change of role, leader or term. Batches that are pending during a leader change may or may not be
   * committed, so their producers get a retriable error.
   */
  onLeadershipChanged(): void {
    const { group, context } = this.parts
    this.inspection.onLeadership()
    this.deletion.onCommitted()
    const { leaderId, leaderEpoch } = group
    const hasLostLeadership = leaderId !== context.brokerId || leaderEpoch !== this.#leaderTerm
    this.#leaderTerm = leaderEpoch
    if (hasLostLeadership) this.#failWaiters()
    context.onLeadership(this.#owner)
    this.notify()
  }

  onMembershipChanged(): void {
    const { group } = this.parts
    if (group.members.voters.includes(group.nodeId)) this.failures.removeStaleDirectories()
    this.notify()
  }

  onReplicaLost(node: NodeId, detail: string): void {
    this.failures.onReplicaLost(node, detail)
  }

  onFailed(error: unknown): void {
    this.failures.stopServing(publicError(error, this.parts))
  }

  onWritten(endOffset: number): void {
    this.#appendPath?.onWritten(endOffset)
  }

  onFlushed(endOffset: number): void {
    this.#producers.state.markDurable(endOffset)
    this.parts.group.onLogFlushed()
    this.deletion.onCommitted()
    // The flush can follow the commit: on a leader whose followers were faster, or with `flush.policy=replicated`.
    if (this.readPath.committedEnd > this.#lastNotifiedEnd) this.notify()
  }

  onLogState(state: LogState): void {
    const { topic, partition, group, context } = this.parts
    reportLogStateChange(context.logger, { topic, partition }, state)
    if (state.kind === 'open') group.resume()
    else if (state.kind === 'failed') this.failures.onLogFailed(publicError(state.error, this.parts))
    else if (state.kind === 'disk-full') {
      group.pause()
      this.#appendPath?.failAllInPlace(publicError(state.error, this.parts))
    }
    this.notify()
  }

  async repair(error: LogSegmentCorruptError): Promise<boolean> {
    const { repairPeers, logger } = this.parts.context
    if (repairPeers === undefined) return false
    this.#repairer ??= new ReplicaRepairer(this.parts, new BatchRepair(this.spec, repairPeers, logger), {
      mayBeCompacted: () => isCompacted(this.#config),
      isRecovered: () => this.spec.recoveryTerm !== undefined,
      onRepaired: () => this.notify(),
      onCorruption: (corruption) => this.onCorruption(corruption),
    })
    return await this.#repairer.repair(error)
  }

  onCorruption(error: unknown): void {
    this.failures.onCorruption(error)
  }

  onStoppedServing(error: StratalogError): void {
    this.#appendPath?.failAll(error)
    this.notify()
  }

  onRecordsDeleted(): void {
    this.notify()
  }

  /** Tells the context and the listeners that the offsets or the leadership may have changed. */
  notify(): void {
    this.#lastNotifiedEnd = this.readPath.committedEnd
    this.failures.removeStaleDirectoriesOfStandby(this.#lastNotifiedEnd)
    this.parts.context.onAdvance?.(this.#owner)
    this.listeners.notify()
  }

  #updateKeyPath(): void {
    const { parts } = this
    const { keyIndex, partitionCount = 1 } = this.#config
    const isWanted = keyIndex === 'true' && parts.errors.terminalError === null
    if (isWanted && parts.keys?.partitionCount === partitionCount) return
    parts.keys?.proposed.onUntracked(parts.group.endOffset)
    parts.keys = isWanted ? new KeyPath(parts, this.listeners, partitionCount, () => isCompacted(this.#config)) : null
  }

  #createHistoryIfNeeded(): void {
    if (this.#history !== null || !ReplicaHistory.isNeeded(this.#state, this.#config)) return
    const history = new ReplicaHistory(this.parts, this.#state, this.listeners, this.#config, () => this.notify())
    this.#history = history
    this.compaction.limits = () => history.compactionLimits
    this.parts.cold = new ColdPath(this.parts, this.spec.topicId, this.listeners, () => history.readPointer)
  }

  /** Fails pending batches with an error that makes producers look up the leader. */
  #failWaiters(): void {
    if (this.#appendPath?.waiterCount) this.#appendPath.failAll(this.parts.errors.notLeader())
  }
}

/**
 * Builds the Raft snapshot for a new replica, or one that is behind the leader's log start.
 *
 * The producer state is the leader's current one, without the batches from the snapshot's position on. A batch below
 * that position is missing only if later batches of its producer have displaced it. The replica receives those through
 * the log, and a producer retries only its last five batches.
 *
 * @param pointer the partition's history in the bucket; null if it has none.
 * @param skippedEnd a batch boundary below which the replica need not copy the log, because the bucket has it.
 */
function catchUpStartOf(parts: ReplicaParts, pointer: Pointer | null, skippedEnd: number): CatchUpStart {
  const { log, group, producers } = parts
  const canSkip = skippedEnd <= Math.min(group.highWatermark, log.writtenEndOffset)
  const position = toOffset(Math.max(log.localStartOffset, canSkip ? skippedEnd : 0))
  if (position === 0) return { position, data: null }
  if (producers.isBeingRebuilt) return 'unavailable'
  const data = encodeSnapshotData({
    deletedEnd: log.deletedEnd,
    visibleEnd: log.visibleEnd(position),
    startGaps: log.startGaps,
    transactions: log.transactions.openAt(position),
    pointer,
    producers: encodeProducerSnapshot(producers, position, PRODUCER_COUNT_MAX),
  })
  return { position, data }
}
