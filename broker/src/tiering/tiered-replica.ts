/**
 * Drives tiered storage for one replica. As the leader it runs rounds and sweeps. In any role it applies local
 * retention, but only after this broker has itself found the records of the segments in the bucket.
 *
 * ```
 *  leader:    round ─> pointer stored ─> a majority accepts it ─> compare ─> trim
 *  follower:                             pointer received ─> stored ─> compare ─> trim
 * ```
 */

import {
  epochOfStamp,
  type HistoryPolicy,
  HistoryWriter,
  isLostObject,
  type LostObject,
  type Manifest,
  type ObjectStore,
  type Pointer,
  type RoundResult,
  readManifest,
  repairObject,
} from '@stratalog/bucket'
import { invariant, isStratalogError, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import { bestSuccessor } from '../cluster/eligible-leaders.ts'
import { isCompacted } from '../config/partition-config.ts'
import type { Partition } from '../partition/partition.ts'
import type { PartitionOrigin } from '../partition/partition-types.ts'
import type { DiskPressure, ReplicaHistory } from '../partition/replica-history.ts'
import { expiryTimeMs } from '../runtime/clock.ts'
import { withDecompressionLimit } from '../runtime/decompression-limit.ts'
import type { ReportedProblemKind } from '../runtime/reported-problem.ts'
import { originAt } from './attached-history.ts'
import { historyRetention, NO_RETENTION, type Retention } from './expiring-history.ts'
import { isBorrowed, locationOf } from './history-directories.ts'
import { ReplicaTask } from './replica-task.ts'
import { isRewriteDue, isRoundDue } from './round-schedule.ts'
import type { SharedTiering } from './shared-tiering.ts'
import { StoredRecords } from './stored-records.ts'
import type { TieredReplicaStatus } from './tiering-types.ts'

/** A leader that cannot continue the history transfers its leadership at most this often. */
const TRANSFER_INTERVAL_MS = 60_000
const OTHER_POLICY =
  'the history began under another cleanup.policy, so the log is neither compacted nor trimmed; ' +
  'set the former policy on the topic; disabling remote storage would delete the records that are only in the bucket'

const MISSING_HINT =
  'No replica has their records, which `stratalog bucket verify` lists. Restore the objects from a copy, or delete all records up to there permanently with `stratalog topic delete-records`.'
/** A check repairs the newest objects, which replicas are most likely to still have. */
const REPAIRS_MAX = 1000

type Repair = Pick<HistoryPolicy, 'overwrites' | 'restarts'>

export class TieredReplica {
  readonly partition: Partition
  readonly history: ReplicaHistory
  readonly stored: StoredRecords
  /** When the last check of this leadership began, in monotonic time. */
  lastCheckMs: number = Number.NEGATIVE_INFINITY
  readonly #shared: SharedTiering
  readonly #store: ObjectStore
  readonly #topicId: string
  readonly #rounds: ReplicaTask
  readonly #sweeps: ReplicaTask
  readonly #trims: ReplicaTask
  readonly #checks: ReplicaTask
  /** Null unless this replica has run a round as the leader. */
  #writer: HistoryWriter | null = null
  /** Cancels the writer's requests. */
  #writerAbort: AbortController | null = null
  #hasRoundFailed = false
  /** In monotonic time. */
  #pendingSinceMs: number | null = null
  #lastRoundMs = Number.NEGATIVE_INFINITY
  #lastTransferMs = Number.NEGATIVE_INFINITY
  /** In ms since 1970. Set if the store's clock did not allow the last sweep yet. */
  #sweepNotBeforeMs = 0
  /** The number of objects that the last sweep or check did not find. */
  #missingCount = 0
  /** Set if the last round could not copy a borrowed object, because it is missing or corrupt. */
  #copyProblem: string | null = null

  constructor(partition: Partition, history: ReplicaHistory, shared: SharedTiering) {
    this.partition = partition
    this.history = history
    this.#shared = shared
    this.#topicId = partition.topicId.toString('hex')
    this.#store = shared.storeOf(this.#name)
    this.#rounds = new ReplicaTask('uploading', partition, shared)
    this.#sweeps = new ReplicaTask('deleting unreferenced objects', partition, shared)
    this.#trims = new ReplicaTask('removing uploaded segments', partition, shared)
    this.#checks = new ReplicaTask('checking the bucket', partition, shared)
    this.stored = new StoredRecords(this.#name, history, shared)
  }

  /** Starts the work that is due. */
  tick(pressure: DiskPressure): void {
    const { history, partition } = this
    const pendingBytes = history.mode === 'copy' ? history.pendingBytes : 0
    if (pendingBytes === 0) this.#pendingSinceMs = null
    else this.#pendingSinceMs ??= this.#shared.host.clock.monotonicMs()
    if (!partition.isServing) this.stopLeading()
    else if (this.#rounds.isReady && this.#isRoundDue(pendingBytes, pressure))
      this.#rounds.start(() => this.#runRound())
    else if (this.#rounds.isReady && this.#rounds.problem !== null) this.#rounds.start(() => this.#verifyBase())
    this.#trimIfDue(pressure)
  }

  /**
   * Uploads all records that are decided now, applies deletions, and checks that the bucket has every object.
   * Errors: NOT_LEADER_OR_FOLLOWER; those of a round; OBJECT_NOT_FOUND if no replica can replace a missing object.
   * @param overwrites see HistoryPolicy.
   * @returns the end of the history.
   */
  async sync(overwrites = false): Promise<number> {
    const { history } = this
    await history.flush()
    await this.#rounds.run(() => this.#verifyBase(overwrites))
    const { deletedEnd } = history
    const visibleEnd = history.visibleEnd(history.decidedEnd)
    const isBehind = (): boolean => {
      // Only a manifest tells a reader of the bucket that a partition is empty.
      if (history.pointer === null) return true
      const { startOffset, endOffset } = history.pointer
      return endOffset < visibleEnd || startOffset < Math.min(deletedEnd, endOffset)
    }
    const upload = async (): Promise<void> => {
      while (history.mode === 'copy' && isBehind()) await this.#rounds.run(() => this.#runRound())
    }
    await upload()
    await this.#checks.run(() => this.#checkObjects())
    if (this.#missingCount > 0) throw new StratalogError('OBJECT_NOT_FOUND', this.#missingText, { hint: MISSING_HINT })
    await upload()
    return history.pointer?.endOffset ?? 0
  }

  /** Whether this replica leads a history that a check may have to repair or report. */
  get isCheckable(): boolean {
    return this.partition.isServing && this.history.mode !== 'delete'
  }

  /** Whether the last check has failed, and its backoff has passed. */
  get isCheckRetryDue(): boolean {
    return this.#checks.problem !== null && this.#checks.isReady
  }

  /**
   * Checks that the bucket's history is complete and that the log continues it, and uploads again what is missing.
   * {@link status} has the outcome.
   */
  async check(): Promise<void> {
    this.lastCheckMs = this.#shared.host.clock.monotonicMs()
    await this.#rounds.run(() => this.#verifyBase())
    await this.#checks.run(() => this.#checkObjects())
  }

  /**
   * Uploads all records that are decided now, and returns the history for a fork; null if the log has always been empty.
   * Errors: as {@link sync}; INVALID_REQUEST if this partition is itself a fork that still borrows objects.
   */
  async describeOrigin(): Promise<PartitionOrigin | null> {
    const { history, partition } = this
    const where = { topic: partition.topic, partition: partition.partition }
    if (history.mode !== 'copy')
      throw new StratalogError('INVALID_REQUEST', 'the topic does not upload its records', where)
    if (history.keepsWholeLog) throw new StratalogError('INVALID_REQUEST', 'the topic is compacted', where)
    if (history.pointer?.isBorrowing) {
      const message = 'the topic is a fork that is still copying the objects of its source'
      throw new StratalogError('INVALID_REQUEST', message, { ...where, hint: 'Fork it when the copy has finished.' })
    }
    await this.sync()
    // Deletions are applied by a round, and a new leader must confirm a manifest before it is used.
    if (history.decidedEnd > 0) await this.#rounds.run(() => this.#runRound())
    const { pointer } = history
    if (pointer === null || pointer.endOffset === 0) return null
    return originAt(pointer, await this.#shared.cache.manifest(this.#store, pointer))
  }

  /**
   * Stores a pointer from the leader. The first one of each leader is accepted only if its manifest is in this broker's
   * bucket, so that a broker with another bucket cannot make others trim.
   * @returns whether this replica now has this pointer or a later one. Errors: the store's.
   */
  async accept(pointer: Pointer): Promise<boolean> {
    const { history } = this
    const hasSameWriter = history.isShared && epochOfStamp(history.pointer!.stamp) === epochOfStamp(pointer.stamp)
    if (!hasSameWriter && pointer.stamp > (history.pointer?.stamp ?? '')) await this.#verify(pointer)
    const own = history.pointer
    if (own !== null && own.stamp > pointer.stamp) return true
    if (own?.stamp === pointer.stamp && own.sweepFromMs === pointer.sweepFromMs && history.isShared) return true
    // While a leader uploads the log again, this replica's older pointer is the only one that covers its removed segments.
    const hasRemoteOnly = history.logStartOffset < history.localStartOffset
    if (hasRemoteOnly && pointer.endOffset > 0 && pointer.endOffset < history.localStartOffset) return false
    await history.storePointer(pointer, true)
    this.#pendingSinceMs = null
    this.#trimIfDue(this.#shared.host.diskPressure())
    return true
  }

  /** Records that a majority of the replicas has accepted this leader's pointer. Errors: those of the Raft state. */
  async markShared(): Promise<void> {
    const { history } = this
    if (history.pointer === null || history.isShared) return
    await history.storePointer(history.pointer, true)
    this.#trimIfDue(this.#shared.host.diskPressure())
  }

  /** Uploads a lost object again, in any role. Returns whether the log had its records. Errors: the store's; disk errors. */
  async repair(object: LostObject): Promise<boolean> {
    const { budget, limits, signal } = this.#shared
    return await repairObject({ store: this.#store, log: this.history, budget, limits, signal }, object)
  }

  /** Cancels the requests of rounds and sweeps. */
  stopLeading(): void {
    this.#writerAbort?.abort()
    this.#rounds.reset()
    this.#sweeps.reset()
    this.#checks.reset()
    this.lastCheckMs = Number.NEGATIVE_INFINITY
    this.#hasRoundFailed = false
    this.#missingCount = 0
    this.#copyProblem = null
  }

  status(): TieredReplicaStatus {
    const { history, partition } = this
    const { pointer, mode, logStartOffset } = history
    const [problemKind = 'bucket-upkeep-failing', problem = null] = this.#worstProblem() ?? []
    return {
      topic: partition.topic,
      topicId: this.#topicId,
      partition: partition.partition,
      isLeader: partition.isServing,
      mode,
      logStartOffset,
      localStartOffset: partition.localStartOffset,
      remoteEndOffset: pointer?.endOffset ?? null,
      remoteBytes: pointer?.bytes ?? 0,
      objectCount: pointer?.objectCount ?? 0,
      pendingBytes: mode === 'copy' ? history.pendingBytes : 0,
      pendingAgeMs: this.#pendingAgeMs,
      uploadIntervalMs: history.config.remoteUploadIntervalMs,
      problem,
      problemKind,
    }
  }

  #worstProblem(): readonly [ReportedProblemKind, string | null] | undefined {
    const problemOf = (cause: ReplicaTask['cause']): string | null =>
      [this.#rounds, this.#trims, this.#checks].find((task) => task.problem !== null && task.cause === cause)
        ?.problem ?? null
    const candidates: readonly (readonly [ReportedProblemKind, string | null])[] = [
      ['history-diverged', problemOf('divergence')],
      ['objects-lost', problemOf('loss')],
      ['objects-lost', this.#missingCount > 0 ? this.#missingText : null],
      ['uploads-stopped', this.#rounds.problem ?? this.#copyProblem],
      ['bucket-upkeep-failing', this.#trims.problem ?? this.#sweeps.problem ?? this.#checks.problem],
      ['bucket-upkeep-failing', this.history.hasOtherPolicy ? OTHER_POLICY : null],
    ]
    return candidates.find(([, problem]) => problem !== null)
  }

  get #name(): TopicIdPartition {
    return { topicId: this.#topicId, partition: this.partition.partition }
  }

  get #missingText(): string {
    return `${this.#missingCount} objects that the manifest names are missing from ${this.#store.url}`
  }

  get #pendingAgeMs(): number {
    return this.#pendingSinceMs === null ? 0 : Math.round(this.#shared.host.clock.monotonicMs() - this.#pendingSinceMs)
  }

  get #sweepDueMs(): number | null {
    const fromMs = this.history.pointer?.sweepFromMs ?? null
    if (fromMs === null || !this.#sweeps.isReady) return null
    return Math.max(fromMs + this.#shared.options.deleteDelayMs, this.#sweepNotBeforeMs)
  }

  #isRoundDue(pendingBytes: number, pressure: DiskPressure): boolean {
    const { history } = this
    const { pointer, mode, config } = history
    const { host, roundLimits } = this.#shared
    const endOffset = pointer?.endOffset ?? 0
    const inputs = {
      ...this.#retention(),
      mode,
      nowMs: host.clock.nowMs(),
      expiryTimeMs: expiryTimeMs(host.clock),
      pointer,
      pendingBytes,
      pendingAgeMs: this.#pendingAgeMs,
      uploadIntervalMs: config.remoteUploadIntervalMs,
      isTrimBlocked: history.isBlockedByUpload(pressure),
      isRewriteDue: this.#compaction() === 'rewrite',
      isCopyStalled: this.#copyProblem !== null,
      isDiskShort: pressure !== 'none',
      deletedEnd: pointer?.mirror === undefined ? history.deletedEnd : history.earliestOffset,
      localBytes: history.bytesFrom(endOffset),
      sweepDueMs: this.#sweepDueMs,
      sinceLastRoundMs: host.clock.monotonicMs() - this.#lastRoundMs,
    }
    return history.isPointerLost || isRoundDue(inputs, roundLimits)
  }

  #retention(): Retention {
    const { config, pointer } = this.history
    const { image, clock } = this.#shared.host
    // A mirror begins where the log does, so the log's own retention applies to it.
    if (pointer?.mirror !== undefined) return NO_RETENTION
    return historyRetention(config, image().topicsById.get(this.#topicId), expiryTimeMs(clock))
  }

  #compaction(): HistoryPolicy['compaction'] {
    const { history } = this
    const { host, roundLimits } = this.#shared
    if (!isCompacted(history.config)) return undefined
    if (history.hasOtherPolicy) return 'append'
    if (this.#missingCount > 0) return 'rewrite'
    return isRewriteDue(history.pointer, history.compactedLog, host.clock.nowMs(), roundLimits) ? 'rewrite' : 'append'
  }

  /** Runs a round unless the bucket's current manifest is the pointer's, and agrees with the log. */
  async #verifyBase(overwrites = false): Promise<void> {
    if (this.history.mode === 'delete') return await this.#runRound()
    const verify = (): Promise<boolean> => this.#currentWriter().verify(this.#policy())
    const isVerified = await this.#shared.roundSlots.run(verify).catch((error: unknown) => {
      if (overwrites && isStratalogError(error)) return false
      this.#transferIfBehind(error)
      throw error
    })
    if (!isVerified || this.#hasRoundFailed) await this.#runRound({ overwrites })
  }

  /** Lists the objects, and has the missing ones uploaded again. */
  async #checkObjects(): Promise<void> {
    const { history } = this
    const { pointer } = history
    if (pointer === null) return
    const missing = await this.stored.findMissing(pointer).catch((error: unknown) => {
      if (isLostObject(error) && history.mode === 'copy' && history.logStartOffset >= history.localStartOffset)
        return null
      throw error
    })
    // A sweep may have deleted an object that a later manifest has replaced.
    if (missing?.length !== 0 && history.pointer?.stamp !== pointer.stamp) return await this.#checkObjects()
    if (missing === null || (missing.length > 0 && pointer.mirror !== undefined && history.mode === 'copy')) {
      await this.#rounds.run(() => this.#runRound({ restarts: true }))
      this.#missingCount = 0
    } else this.#missingCount = missing.length - (await this.#repairAll(missing.slice(-REPAIRS_MAX)))
  }

  /** Returns the number of objects that a replica has uploaded again. */
  async #repairAll(objects: readonly LostObject[]): Promise<number> {
    let count = 0
    for (const object of objects) if (await this.#shared.repair(this.#name, object)) count++
    return count
  }

  async #runRound(repair: Repair = {}): Promise<void> {
    const { history } = this
    const { host, cache, roundSlots, onPointerChanged } = this.#shared
    await roundSlots.run(async () => {
      const writer = this.#currentWriter()
      const isSweepDue = host.clock.nowMs() >= (this.#sweepDueMs ?? Number.POSITIVE_INFINITY)
      const { decidedEnd } = history
      const startMs = host.clock.monotonicMs()
      this.#lastRoundMs = startMs
      const { pointer, manifest } = await this.#write(writer, isSweepDue, repair)
      cache.addManifest(this.#store, pointer, manifest)
      if (pointer.endOffset >= decidedEnd) this.#pendingSinceMs = startMs
      await this.#storeOwnPointer(pointer)
      if (isSweepDue) this.#sweeps.start(() => this.#sweep(writer, manifest))
    })
    onPointerChanged(this)
  }

  async #write(writer: HistoryWriter, mustWrite: boolean, repair: Repair): Promise<RoundResult> {
    const policy = { ...this.#policy(), ...repair }
    // A mirror that begins again must have the whole log at once.
    if (policy.compaction !== undefined && (repair.overwrites || repair.restarts)) policy.compaction = 'rewrite'
    this.history.isRewriting = policy.compaction === 'rewrite'
    try {
      const result = await writer.runRound(policy, mustWrite)
      this.#hasRoundFailed = false
      if (policy.compaction === 'rewrite' && policy.mode === 'copy') this.#missingCount = 0
      this.#copyProblem = result.copyError ? `copying the borrowed objects fails: ${result.copyError.message}` : null
      return result
    } catch (error) {
      this.#hasRoundFailed = true
      this.#transferIfBehind(error)
      throw error
    } finally {
      this.history.isRewriting = false
    }
  }

  #policy(): HistoryPolicy {
    const { mode, config } = this.history
    const finishedEnd = (wantedEnd: number): Promise<number> => this.#shared.host.finishedEnd(this.#name, wantedEnd)
    const expirableEnd = config.unfinishedJobs === 'keep' ? finishedEnd : undefined
    return { mode, ...this.#retention(), compaction: this.#compaction(), expirableEnd }
  }

  /** Errors: the error for clients if this replica does not lead. */
  #currentWriter(): HistoryWriter {
    const { partition, history } = this
    const { host, budget, limits, signal } = this.#shared
    const state = partition.state()
    if (state.kind === 'unavailable') throw state.error
    if (signal.aborted) throw new StratalogError('SHUTTING_DOWN')
    const { leaderEpoch } = partition.bounds()
    if (this.#writer?.leaderEpoch === leaderEpoch) return this.#writer
    const { clusterId } = host.image()
    invariant(clusterId !== null, 'a partition exists before its cluster')
    this.#writerAbort?.abort()
    this.#writerAbort = new AbortController()
    this.#writer = new HistoryWriter({
      store: this.#store,
      log: history.leaderLog(leaderEpoch),
      budget,
      limits,
      signal: this.#writerAbort.signal,
      identity: { clusterId, topic: partition.topic, topicId: this.#topicId, partition: partition.partition },
      leaderEpoch,
      origin: this.#shared.originOf(this.#name),
      nowMs: () => host.clock.nowMs(),
      expiryTimeMs: () => expiryTimeMs(host.clock),
      guardDecoding: withDecompressionLimit,
    })
    return this.#writer
  }

  /** Stores a pointer that this replica's writer has confirmed, unless a later leader's has arrived meanwhile. */
  async #storeOwnPointer(pointer: Pointer): Promise<void> {
    const { history } = this
    const before = history.pointer
    if (before === pointer || (before !== null && before.stamp > pointer.stamp)) return
    const hasSameWriter = before !== null && epochOfStamp(before.stamp) === epochOfStamp(pointer.stamp)
    await history.storePointer(pointer, hasSameWriter && history.isShared)
  }

  async #sweep(writer: HistoryWriter, manifest: Manifest): Promise<void> {
    const { host, options, signal, sweepSlots, onPointerChanged } = this.#shared
    const { bucket, deleteDelayMs } = options
    const lender = { ...locationOf(host.image(), this.#name.topicId), ...this.#name }
    if (await isBorrowed(bucket, host.image(), lender, signal)) {
      this.#sweepNotBeforeMs = host.clock.nowMs() + deleteDelayMs
      return
    }
    const result = await sweepSlots.run(() => writer.sweep(manifest, deleteDelayMs))
    if (result.kind === 'early') {
      this.#sweepNotBeforeMs = host.clock.nowMs() + result.remainingMs
      return
    }
    this.#missingCount = result.missingCount
    await this.#storeOwnPointer(result.pointer)
    onPointerChanged(this)
    if (manifest.mirror !== undefined) return
    const repairedCount = await this.#repairAll(result.missing)
    this.#missingCount = Math.max(0, this.#missingCount - repairedCount)
  }

  /** Lets a replica lead that may still have the records which the bucket lacks. */
  #transferIfBehind(error: unknown): void {
    if (!isStratalogError(error) || error.metadata['conflict'] !== 'behind') return
    const { clock, brokerId } = this.#shared.host
    if (clock.monotonicMs() - this.#lastTransferMs < TRANSFER_INTERVAL_MS) return
    this.#lastTransferMs = clock.monotonicMs()
    const successor = bestSuccessor(this.partition, brokerId, () => true)
    if (successor !== null) this.partition.transferLeadership(successor)
  }

  #trimIfDue(pressure: DiskPressure): void {
    const { history } = this
    const wantedStart = history.wantedLocalStart(pressure, history.uploadedEnd)
    if (!this.#trims.isReady) return
    if (wantedStart <= history.localStartOffset) {
      this.#trims.reset()
      return
    }
    const isVerified = this.#writer?.leaderEpoch === this.partition.bounds().leaderEpoch && this.#writer.isVerified
    if (this.partition.isServing && !isVerified) return
    this.#trims.start(async () => {
      await this.stored.assertStoredBelow(wantedStart)
      await history.trim(pressure, wantedStart)
    })
  }

  /** Reads the pointer's manifest from the bucket, not from the cache. */
  async #verify(pointer: Pointer): Promise<void> {
    const { verificationSlots, storeOf, signal } = this.#shared
    const store = storeOf({ ...this.#name, pointer })
    await verificationSlots.run(() => readManifest(store, pointer, { signal }))
  }
}

/** The shared resources, for the parts of tiered storage that work across replicas. */
export interface TieringContext extends SharedTiering {
  /** Returns null if this broker has no tiered replica of the partition. */
  readonly replicaOf: (partition: TopicIdPartition) => TieredReplica | null
}
