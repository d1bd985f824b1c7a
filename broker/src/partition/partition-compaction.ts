/**
 * Compaction of one replica: decides whether it is due, runs a round, and detects tombstones that this replica missed.
 *
 * Replicas compact independently: each keeps the last record of every key. A tombstone is removed only when every
 * member of the group has it, and only after the records that it deletes were removed. A learner that joins later and
 * copies the whole log from one leader therefore keeps no deleted record. If the leader changes during the copy, it may
 * keep one:
 * ```
 *  offset       100        200
 *  old leader   k=v        k=null       not compacted yet: the learner copies 100 to 199
 *  new leader   removed    removed      the learner copies the rest
 *  learner      k=v        missing      k is not deleted
 * ```
 * Batches from which tombstones were removed therefore carry a flag. A learner that receives such a batch from the new
 * leader is rebuilt, because it cannot know which records to delete. The same applies to transaction markers: if the
 * learner missed a marker, that transaction would stay open.
 *
 * A voter lacks such a batch if its disk was restored from a snapshot, which a new leader cannot detect. A restore from a
 * backup also proposes flagged batches, so a voter is rebuilt only while it catches up with committed entries after its
 * start. The voters that lack a committed entry are a minority.
 *
 * Tombstones do not wait for an absent standby replica; see standby-members.ts.
 */
import { type Offset, toOffset } from '@stratalog/proto'
import { lacksTombstones } from '@stratalog/proto/records'
import type { Entry } from 'raft-ts'
import { isCompacted, type PartitionConfig } from '../config/partition-config.ts'
import type { CompactionReport, CompactionRound } from '../log/compaction/compaction.ts'
import { type CompactionPlan, isWorthwhile } from '../log/compaction/compaction-plan.ts'
import type { RaftGroupListener } from '../replication/raft-group-types.ts'
import type { ReplicaParts } from './partition-types.ts'
import type { ReadPath } from './read-path.ts'
import { type FinishedEndQuery, finishedJobsEnd } from './unfinished-jobs.ts'

/** How much compaction would remove, and whether it is worthwhile. */
export interface CompactionNeed {
  readonly plan: CompactionPlan
  readonly isWorthwhile: boolean
  readonly deleteRetentionMs: number
}

export type PartitionRound = Omit<CompactionRound, 'config' | 'committedEnd' | 'isReplicated' | 'trackedBaseOffsets'>

/** The restrictions of tiered storage. End offsets are exclusive. */
export interface CompactionLimits {
  readonly end: number
  /** Tombstones and empty batches from this offset on are kept. */
  readonly tombstoneEnd: number
}

export class PartitionCompaction {
  /** Returns null if tiered storage does not restrict compaction. */
  limits: () => CompactionLimits | null = () => null
  /** Whether the replica has stopped at a batch that lacks tombstones. Its log is intact up to that batch. */
  hasMissedTombstones = false
  readonly #parts: ReplicaParts
  readonly #reads: ReadPath
  /** Notified when this replica may have missed tombstones and must be rebuilt. */
  readonly #listener: Pick<RaftGroupListener, 'onReplicaLost'>
  #config: PartitionConfig
  /** Offset of the log's first batch if the log was empty when it was opened or has been reset since; else null. */
  #firstOffset: number | null
  /** Term of the leader that sent the log's first batch; null if that batch has not arrived since the log opened. */
  #firstTerm: number | null = null
  /** Whether an entry has been appended before its commit since the log opened. */
  #hasCaughtUp = false
  /** If the topic is a work queue: all jobs below this offset were finished at the last {@link refreshFinishedJobs}. */
  #finishedEnd = 0

  constructor(
    parts: ReplicaParts,
    reads: ReadPath,
    config: PartitionConfig,
    listener: Pick<RaftGroupListener, 'onReplicaLost'>,
  ) {
    const { log } = parts
    this.#parts = parts
    this.#reads = reads
    this.#listener = listener
    this.#config = config
    this.#firstOffset = log.logEndOffset === log.localStartOffset ? log.localStartOffset : null
  }

  updateConfig(config: PartitionConfig): void {
    this.#config = config
  }

  /** Determines whether compaction is due. Null if the topic is not compacted or the replica has failed. Cheap. */
  assess(): CompactionNeed | null {
    const config = this.#config
    const { log, errors } = this.#parts
    if (!isCompacted(config) || errors.terminalError !== null) return null
    const plan = log.compactionPlan(config, this.#compactableEnd())
    return { plan, isWorthwhile: isWorthwhile(plan, config), deleteRetentionMs: config.deleteRetentionMs }
  }

  get hasMaxCompactionLag(): boolean {
    return this.#config.maxCompactionLagMs < Number.MAX_SAFE_INTEGER && isCompacted(this.#config)
  }

  /** How long compaction is overdue according to `max.compaction.lag.ms`; 0 if it is not. */
  get overdueMs(): number {
    return this.hasMaxCompactionLag ? (this.assess()?.plan.overdueMs ?? 0) : 0
  }

  /**
   * Rolls the active segment when the age of its records approaches `max.compaction.lag.ms`, even on an idle partition.
   * Errors: as PartitionLog.roll.
   */
  async enforceMaxLag(): Promise<void> {
    const { log } = this.#parts
    if (this.assess()?.plan.isRollDue === true && log.state.kind === 'open') await log.roll()
  }

  /** Whether the topic is compacted, and compaction must keep the work queue jobs that are not finished yet. */
  get keepsUnfinishedJobs(): boolean {
    return (
      this.#config.unfinishedJobs === 'keep' && isCompacted(this.#config) && this.#parts.errors.terminalError === null
    )
  }

  /** Extends compaction to the jobs that have been finished since the last call. */
  async refreshFinishedJobs(finishedEnd: FinishedEndQuery): Promise<void> {
    const { log } = this.#parts
    const plan = log.compactionPlan(this.#config, this.#reads.lastStableOffset)
    if (isWorthwhile(plan, this.#config)) this.#finishedEnd = await finishedJobsEnd(log, plan.end, finishedEnd)
  }

  #compactableEnd(): Offset {
    const { lastStableOffset } = this.#reads
    const finishedEnd = this.#config.unfinishedJobs === 'expire' ? lastStableOffset : this.#finishedEnd
    const allowedEnd = Math.min(finishedEnd, this.limits()?.end ?? lastStableOffset)
    // A round also rewrites the clean part of the log, so the compactable end must not lie inside that part.
    return toOffset(Math.min(lastStableOffset, Math.max(this.#parts.log.cleanedEnd, allowedEnd)))
  }

  /** Runs one round. Errors: as PartitionLog.compact. */
  compact(round: PartitionRound): Promise<CompactionReport> {
    const { log, producers } = this.#parts
    return log.compact({
      ...round,
      // Local retention bounds the segments of a tiered partition, and needs their ages.
      mergesSegments: this.limits() === null,
      replicatedEnd: Math.min(round.replicatedEnd, this.limits()?.tombstoneEnd ?? round.replicatedEnd),
      config: this.#config,
      committedEnd: this.#compactableEnd(),
      isReplicated: (end) => this.#approveRemoval(end),
      trackedBaseOffsets: producers.isBeingRebuilt ? null : producers.batchOffsets(),
    })
  }

  /** Makes the running round fail with LOG_CLOSED. */
  abort(): void {
    this.#parts.log.abortCompaction()
  }

  /** On the leader, the offset below which every awaited member has the log on disk; 0 on followers. */
  get replicatedEnd(): number {
    const { group, log } = this.#parts
    return group.isServing ? Math.min(log.flushedEndOffset, this.#matchedEnd) : 0
  }

  /** On the leader, the lowest match offset of the members that compaction waits for; infinite on followers. */
  get #matchedEnd(): number {
    const { group } = this.#parts
    const states = group.replicaStates()
    return Math.min(...(group.standbys?.awaitedByCompaction(states) ?? states).map(({ matchOffset }) => matchOffset))
  }

  /** Returns whether tombstones below `endOffset` may be removed now. */
  #approveRemoval(endOffset: number): boolean {
    if (this.#matchedEnd < endOffset) return false
    this.#parts.group.standbys?.markOvertaken(endOffset)
    return true
  }

  /** Reports this replica as lost, so that it is rebuilt, if it may have missed tombstones. */
  onAppended({ base, end, data }: Entry<Buffer>): void {
    const { group } = this.#parts
    this.#hasCaughtUp ||= end > group.leaderCommit
    if (base === this.#firstOffset) this.#firstTerm = group.leaderEpoch
    if (data === null || !lacksTombstones(data, 0) || this.#firstTerm === group.leaderEpoch) return
    const { voters, votersOutgoing } = group.members
    const isVoter = voters.includes(group.nodeId) || votersOutgoing.includes(group.nodeId)
    // With two sites, a voter may have become a standby without knowing it yet.
    const mayBeStandby = group.standbys !== null && group.leaderId !== this.#parts.context.brokerId
    if (isVoter && this.#hasCaughtUp && !mayBeStandby) return
    this.hasMissedTombstones = true
    const detail = `the leader had removed tombstones at ${base}; this log may have records that they delete`
    this.#listener.onReplicaLost(group.nodeId, detail)
  }

  onReset(startOffset: number): void {
    this.#firstOffset = startOffset
    this.#firstTerm = null
  }
}
