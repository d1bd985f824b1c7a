/**
 * The log of one partition, which is also its Raft log. It stores record batches in segment files. Batches are appended
 * at the end, flushed by group commit, and read by offset or timestamp. The log can be truncated at either end.
 *
 * The work is done by LogWriter, LogReader, LogTrimming, Checkpointer, CompactionRunner, log-recovery, log-truncation
 * and log-shutdown. They share a LogCore, which lists the invariants. Layout on disk: docs/log-format.md "Segment
 * files".
 *
 * Only the partition's Raft group appends and truncates. Reads, getters and maintenance may run at any time.
 */
import { InvariantError, invariant, type LeaderEpoch, type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { EpochEntry } from '@stratalog/proto/segment-files'
import { expiryTimeMs } from '../runtime/clock.ts'
import { BatchParts } from './batch-parts.ts'
import type { BatchRange } from './batch-range.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { CompactionReport, CompactionRound } from './compaction/compaction.ts'
import { type CompactionConfig, type CompactionPlan, planCompaction } from './compaction/compaction-plan.ts'
import { CompactionRunner } from './compaction/compaction-runner.ts'
import type { DeletionRequest } from './deletion-requests.ts'
import { FollowerPageEviction } from './follower-page-eviction.ts'
import type { LeaderEpochCache } from './leader-epoch-cache.ts'
import type { LogConfig } from './log-config.ts'
import { LogCore, type LogState, type PartitionLogOptions, type RemoteRange, type StartState } from './log-core.ts'
import { LogError, LogIoError, LogOffsetOutOfRangeError, type LogSegmentCorruptError } from './log-errors.ts'
import { LogReader, type ReadResult, type TimestampHit } from './log-reader.ts'
import { recoverLog } from './log-recovery.ts'
import { type ScrubCursor, type ScrubStep, scrubLog } from './log-scrub.ts'
import { closeLog, deleteLog, prepareLogFiles, syncLog } from './log-shutdown.ts'
import { LogTrimming } from './log-trimming.ts'
import { resetLog, truncateLog } from './log-truncation.ts'
import { type FlushListener, LogWriter } from './log-writer.ts'
import type { RepairTarget } from './repair/corrupt-range.ts'
import { CorruptionHandler } from './repair/corruption-handler.ts'
import { OpenLogTarget } from './repair/open-log-target.ts'
import { expiredBytes, logStartAfterRetention, type RetentionLimits, type RetentionResult } from './retention.ts'
import type { Segment } from './segment.ts'
import type { ReadOptions } from './segment-read.ts'
import { type LogSplit, splitPoints } from './split-points.ts'
import { recordsEndBelow } from './start-gaps.ts'
import { TransactionReads } from './transaction-reads.ts'
import { writtenBytesPerSecond } from './write-rate.ts'

export interface SegmentInfo
  extends Pick<Segment, 'baseOffset' | 'endOffset' | 'sizeBytes' | 'maxTimestamp' | 'oldestMs' | 'newestMs'> {
  readonly active: boolean
}

export class PartitionLog {
  readonly transactions: TransactionReads
  readonly #core: LogCore
  readonly #reader: LogReader
  readonly #checkpointer: Checkpointer
  readonly #writer: LogWriter
  #pageEviction: FollowerPageEviction | null = null
  /** Created by the first compaction round. */
  #compactions: CompactionRunner | null = null

  private constructor(core: LogCore, checkpointer: Checkpointer) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#reader = new LogReader(core)
    this.transactions = new TransactionReads(core)
    this.#writer = new LogWriter(core, checkpointer)
  }

  /**
   * Opens the log, and recovers it after a crash. Creates the directory if needed.
   *
   * Reads a few small files and, after a crash, at most what was written since the last checkpoint; sealed segments are
   * not opened. Errors: LOG_SEGMENT_CORRUPT (the partition must not serve), LOG_IO_FAILED.
   */
  static async open(options: PartitionLogOptions): Promise<PartitionLog> {
    const core = new LogCore(options)
    let log: PartitionLog | undefined
    try {
      const { checkpointer, dueWrite, report } = await recoverLog(core)
      log = new PartitionLog(core, checkpointer)
      await log.#replayState()
      if (dueWrite === 'checkpoint') await log.#writer.checkpoint()
      // The replica may acknowledge the scanned batches from now on, so the next startup must detect their loss.
      else if (dueWrite === 'recovery-point') await checkpointer.writeRecoveryPoint()
      core.checkInvariants()
      options.listener?.onRecovered?.(report)
      return log
    } catch (error) {
      // After a full disk the writer would retry, and overwrite the checkpoint of a log that was opened later.
      if (log !== undefined) await log.#writer.close()
      // The caller may rename the directory and create another with its name.
      options.openFiles.invalidateDirectory(options.directory)
      if (error instanceof LogError || error instanceof InvariantError) throw error
      throw new LogIoError(options.directory, 'open', core.flushedEndOffset, error)
    }
  }

  get directory(): string {
    return this.#core.directory
  }

  /** First offset on this disk, always a batch boundary. Replication starts here; clients see {@link earliestOffset}. */
  get localStartOffset(): Offset {
    return this.#core.localStartOffset
  }

  /**
   * First offset that clients can read: {@link localStartOffset}, lower if the bucket has the preceding records, or higher
   * after a deletion request.
   */
  get readableFrom(): Offset {
    return this.#core.readableFrom
  }

  /** The offset after the last deleted record, which clients see as the start of the log; see start-gaps.ts. */
  get earliestOffset(): Offset {
    return this.#core.earliestOffset
  }

  /** The offset after the last record below {@link localStartOffset}, whether deleted or in the bucket. */
  get localEarliestOffset(): Offset {
    return this.#core.gapStartAt(this.localStartOffset)
  }

  get startGaps(): LogCore['startGaps'] {
    return this.#core.startGaps
  }

  /** Like {@link readableFrom}, but ignores the bucket. */
  get localReadableFrom(): Offset {
    return this.#core.localReadableFrom
  }

  /** The offset below which records were deleted on request. */
  get deletedEnd(): Offset {
    return this.#core.deletions.deletedEnd
  }

  /** Exclusive end of the offsets that readers can get from the bucket; 0 for none. */
  get remoteEndOffset(): number {
    return this.#core.remoteRange?.endOffset ?? 0
  }

  /** Sets the offsets that readers can get from the bucket; null for none. Changes memory only. */
  setRemoteRange(range: RemoteRange | null): void {
    this.#core.remoteRange = range
  }

  /**
   * Returns the offset at which a reader at `offset` resumes: {@link readableFrom} if no record lay between the two, and
   * otherwise `offset`.
   */
  resumeOffset(offset: number): number {
    const { readableFrom, controlRuns } = this.#core
    if (offset >= readableFrom) return offset
    // Release 0.3.0 may have deleted records up to an offset that follows control batches.
    return offset >= Math.min(this.earliestOffset, controlRuns.visibleEnd(readableFrom)) ? readableFrom : offset
  }

  /** The offset at which the next batch is appended. */
  get logEndOffset(): Offset {
    return this.#core.logEndOffset
  }

  /** Exclusive end of the data that was written to the page cache. */
  get writtenEndOffset(): Offset {
    return this.#core.writtenEndOffset
  }

  /** Exclusive end of the durable data, under any flush policy. */
  get flushedEndOffset(): Offset {
    return this.#core.flushedEndOffset
  }

  /** Exclusive end of the data for which {@link flush} would resolve. */
  get acknowledgedEnd(): Offset {
    return this.#core.acknowledgedEnd
  }

  /** Epoch of the last batch, 0 if none. */
  get lastEpoch(): LeaderEpoch {
    return this.#core.epochs.latestEpoch
  }

  /** The leader epochs, including those of batches that are not written yet. Must not be modified. */
  get epochs(): LeaderEpochCache {
    return this.#core.epochs
  }

  /** Exclusive end of the compacted part; 0 if the log was never compacted. */
  get cleanedEnd(): Offset {
    return this.#core.cleanedEnd
  }

  /** When each compacted segment was first compacted, in ms since 1970. */
  get compactedAtMs(): number[] {
    return this.#core.segments.flatMap(({ cleaned }) => cleaned?.atMs ?? [])
  }

  /** Incremented when compaction replaces a segment. Reads that began earlier may contain removed records. */
  get replacementCount(): number {
    return this.#core.replacementCount
  }

  get state(): LogState {
    return this.#core.state
  }

  /** Total size of the segment files, excluding batches that are not written yet. */
  get sizeBytes(): number {
    let sizeBytes = 0
    for (const segment of this.#core.segments) sizeBytes += segment.sizeBytes
    return sizeBytes
  }

  get writtenBytesPerSecond(): number {
    return writtenBytesPerSecond(this.#core.segments, this.#core.options.clock.nowMs())
  }

  /** Oldest first; the last one is active. */
  get segments(): SegmentInfo[] {
    return this.#core.segments.map((segment) => ({
      baseOffset: segment.baseOffset,
      endOffset: segment.endOffset,
      sizeBytes: segment.sizeBytes,
      maxTimestamp: segment.maxTimestamp,
      oldestMs: segment.oldestMs,
      newestMs: segment.newestMs,
      active: segment === this.#core.activeSegment,
    }))
  }

  /**
   * Appends batches to memory, without I/O; await {@link flush} for durability. The log takes ownership of the bytes.
   * @param batches one whole batch per buffer, with contiguous offsets from {@link logEndOffset} and non-decreasing
   * epochs (asserted).
   * Errors: LOG_DISK_FULL, LOG_IO_FAILED, LOG_CLOSED; in these cases nothing is appended.
   */
  append(batches: readonly Buffer[]): void {
    const core = this.#core
    core.assertAppendable()
    invariant(core.truncatingTo === null, 'append while a truncation is in progress')
    for (const batch of batches) {
      const baseOffset = baseOffsetOf(batch, 0)
      invariant(baseOffset === core.logEndOffset, () => `append at ${baseOffset}, the log ends at ${core.logEndOffset}`)
      invariant(sizeOf(batch, 0) === batch.length, () => `a buffer of ${batch.length} bytes is not one whole batch`)
      const endOffset = toOffset(lastOffsetOf(batch, 0) + 1)
      core.trackBatch(batch, 0, core.logEndOffset, endOffset)
      core.tail.push(batch)
      core.logEndOffset = endOffset
    }
    if (core.tail.pendingBytes >= core.config.writeGroupBytesMax) this.#writer.wake()
  }

  /**
   * Resolves once everything appended before the call is durable. With `flush.policy=replicated`, it resolves once the
   * data is in the page cache, and a sync follows within `backgroundSyncDelayMs`. Concurrent calls share one write and
   * fdatasync. On a full disk it waits for space.
   * @returns the end offset (exclusive) of the flushed data.
   * Errors: LOG_IO_FAILED (final), LOG_FLUSH_SUPERSEDED after a truncation, LOG_CLOSED.
   */
  flush(): Promise<Offset> {
    return this.#writer.flush()
  }

  /** Like {@link flush} without a promise: reports to the listener, which replaces that of an earlier call. */
  flushTo(listener: FlushListener): void {
    this.#writer.flushTo(listener)
  }

  /** Syncs what was appended, whatever the flush policy. Disk errors only change the {@link state}. */
  sync(): Promise<void> {
    return syncLog(this.#core, this.#writer)
  }

  /**
   * Reads whole batches that end at or below `endOffset`, starting with the one that contains `from`.
   * @param maxBytes exceeded only if the first batch is larger.
   * Errors: LOG_OFFSET_OUT_OF_RANGE, LOG_SEGMENT_CORRUPT, LOG_REPAIR_PENDING, LOG_CLOSED.
   */
  read(from: Offset, endOffset: Offset, maxBytes: number, options?: ReadOptions): Promise<ReadResult> {
    return this.#reader.read(from, endOffset, maxBytes, options)
  }

  /** Like {@link read}, for batches that are in memory. Returns null if they are not. */
  readRecent(from: Offset, endOffset: Offset, maxBytes: number): ReadResult | null {
    return this.#reader.readCached(from, endOffset, maxBytes)
  }

  /** Like {@link read}, for batches that can be sent from the page cache. Returns or resolves to null if they cannot. */
  findRange(from: Offset, endOffset: Offset, maxBytes: number): Promise<BatchRange | null> | null {
    return this.#reader.findRange(from, endOffset, maxBytes)
  }

  get batchParts(): BatchParts {
    return new BatchParts(this.#core)
  }

  /** As {@link read}, synchronously from memory; null if the batch at `from` is not in memory. */
  readCached(from: Offset, endOffset: Offset, maxBytes: number): readonly Buffer[] | null {
    const core = this.#core
    if (core.state.kind === 'failed' || core.state.kind === 'closed') return null
    const chunks = core.tail.read(from, endOffset, maxBytes)
    return chunks === null || chunks.length === 0 ? null : chunks
  }

  /**
   * Evicts written batches from the tail cache (the in-memory copy of the newest batches), unless {@link read} was
   * called recently. Later reads are served from the page cache.
   * @param endOffset if given, only batches below it are evicted.
   */
  evictTailIfUnread(endOffset?: Offset): void {
    this.#core.tail.evictUnread(endOffset)
  }

  /** Called after this follower has written replicated batches. Evicts them from caches, as they are rarely read. */
  onFollowerWrite(): void {
    this.evictTailIfUnread()
    if (!FollowerPageEviction.isNeededBy(this.#core)) return
    this.#pageEviction ??= new FollowerPageEviction(this.#core)
    this.#pageEviction.advance()
  }

  /**
   * Verifies one chunk of the files below the flushed end; see log-scrub.ts. Errors: LOG_SEGMENT_CORRUPT, LOG_CLOSED.
   */
  scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
    return scrubLog(this.#core, from, buffer)
  }

  /** Gives access to the corrupt batches that `error` reports, for their repair. */
  repairTarget(error: LogSegmentCorruptError): RepairTarget {
    return new OpenLogTarget(this.#core, this.#writer, error)
  }

  /**
   * The first data record below `endOffset` whose timestamp is at least `timestampMs`, or null.
   * Errors: as {@link read}. Source: Kafka UnifiedLog.fetchOffsetByTimestamp.
   */
  offsetForTimestamp(timestampMs: number, endOffset: Offset): Promise<TimestampHit | null> {
    return this.#core.searchSegments(() => this.#reader.offsetForTimestamp(timestampMs, endOffset))
  }

  /** Greatest timestamp of the readable data records below `endOffset`; -1 if none. Errors: as {@link read}. */
  greatestTimestamp(endOffset: Offset): Promise<number> {
    return this.#core.searchSegments(() => this.#reader.greatestTimestamp(endOffset))
  }

  /** Base offset of the batch that contains `offset`, or `offset` itself at the log end. Errors: as {@link read}. */
  batchOffsetAt(offset: number): Promise<Offset> {
    return this.#reader.batchOffsetAt(toOffset(offset))
  }

  /** Returns the lowest offset that deletes the same records as `offset` does. Errors: as {@link read}. */
  deletionEndFor(offset: number): Promise<Offset> {
    return recordsEndBelow(this.#core, this.#reader, offset, { stopsAtEmptyBatch: true, skipsRepair: false })
  }

  /**
   * Splits `[start, end)` into pieces of about `targetBytes`; see split-points.ts. Errors: LOG_OFFSET_OUT_OF_RANGE,
   * LOG_CLOSED, file system errors.
   */
  async splits(start: number, end: number, targetBytes: number): Promise<LogSplit[]> {
    const core = this.#core
    this.#core.assertReadable()
    if (start < core.localStartOffset || end > core.logEndOffset) {
      throw new LogOffsetOutOfRangeError(start, core.localStartOffset, core.logEndOffset)
    }
    return await core.searchSegments(() => splitPoints(core, toOffset(start), toOffset(end), targetBytes))
  }

  /**
   * Returns the end of the log as clients see it when the high watermark is `endOffset`. Control batches directly below
   * the high watermark are excluded. O(1); exact for any high watermark since the last few leader changes.
   */
  visibleEnd(endOffset: Offset): Offset {
    const { localStartOffset, earliestOffset, controlRuns } = this.#core
    return toOffset(Math.max(Math.min(localStartOffset, earliestOffset, endOffset), controlRuns.visibleEnd(endOffset)))
  }

  /** Number of offsets from {@link readableFrom} to `endOffset`, excluding those of recent control batches. */
  recordCount(endOffset: number): number {
    const { readableFrom, controlRuns } = this.#core
    return Math.max(0, endOffset - readableFrom - controlRuns.countBetween(readableFrom, endOffset))
  }

  /** Returns the range of records below `endOffset` for Kafka clients, excluding trailing control batches. O(1). */
  recordRange(endOffset: Offset): { readonly start: Offset; readonly end: Offset } {
    const { readableFrom, earliestOffset, controlRuns } = this.#core
    const end = controlRuns.visibleEnd(toOffset(Math.max(readableFrom, endOffset)))
    return { start: toOffset(Math.min(earliestOffset, end)), end }
  }

  /**
   * Drops everything at or beyond `endOffset`, a batch boundary (asserted); nothing may be appended until it resolves.
   * Flushes that wait for dropped batches are rejected immediately. No pending flush resolves with an offset beyond
   * `endOffset`.
   *
   * Durable when it resolves; on a full disk it waits for space. Errors: LOG_IO_FAILED, LOG_CLOSED.
   * @param options.replay whether to rebuild the producer state from the log, as {@link open} does. By default, the
   * caller adjusts that state itself.
   */
  async truncateTo(endOffset: Offset, options: { readonly replay?: boolean } = {}): Promise<void> {
    const core = this.#core
    if (endOffset >= core.logEndOffset) return
    await this.#withoutAppends(endOffset, async () => {
      await this.#writer.releaseFile({ syncsFirst: true })
      return await this.#writer.guardIo(async () => {
        const corruption = await truncateLog(core, this.#checkpointer, endOffset)
        // Corruption that the replay finds fails the log, and is repaired when the log is reopened.
        if (corruption === null && options.replay === true) await this.#replayState()
        return corruption
      })
    })
  }

  /**
   * Empties the log and restarts it at `startOffset`, for a follower whose leader has nothing older. Durable when it
   * resolves.
   * @param previous the epoch of the batch before `startOffset`, and an offset within that epoch; null if there is no
   * such batch.
   * @param state if given, it replaces the derived state. Otherwise the caller resets that state itself.
   */
  async resetTo(startOffset: Offset, previous: EpochEntry | null, state: StartState | null = null): Promise<void> {
    const core = this.#core
    await this.#withoutAppends(toOffset(0), async () => {
      await this.#writer.releaseFile({ syncsFirst: false })
      await this.#writer.guardIo(() => resetLog(core, this.#checkpointer, startOffset, previous, state))
      if (state !== null)
        core.options.derivedState?.onRecoveredSnapshot({ offset: startOffset, bytes: state.producers })
      return null
    })
  }

  #trimming(): LogTrimming {
    return new LogTrimming(this.#core, this.#checkpointer, this.#writer, this.#reader)
  }

  /** Deletes the segments below the new log start; see {@link LogTrimming.deleteTo}. */
  deleteTo(localStartOffset: Offset): Promise<RetentionResult> {
    return this.#trimming().deleteTo(localStartOffset)
  }

  /** Deletion requests, committed or not, that have not been carried out yet. */
  get deletionRequests(): readonly DeletionRequest[] {
    return this.#core.deletions.requests
  }

  /**
   * Hides records below `beforeOffset` from readers, after a deletion request was committed. Changes memory only; see
   * {@link executeDeletions}.
   * @returns whether that changed anything.
   */
  deleteRecords(beforeOffset: number): boolean {
    return this.#core.deletions.applyDeletion(beforeOffset)
  }

  /** Whether {@link executeDeletions} has anything to do. */
  hasDeletionsDue(committedEnd: Offset): boolean {
    return this.#core.deletions.hasDue(committedEnd)
  }

  /** Deletes the segments that committed deletion requests cover; see {@link LogTrimming.executeDeletions}. */
  executeDeletions(committedEnd: Offset): Promise<RetentionResult> {
    return this.#trimming().executeDeletions(committedEnd)
  }

  /** Deletes the segments that exceed the retention time or size; see {@link LogTrimming.enforceRetention}. */
  enforceRetention(
    nowMs: number,
    highWatermark: Offset,
    leaderStart = 0,
    keptFrom: number = highWatermark,
  ): Promise<RetentionResult> {
    return this.#trimming().enforceRetention(nowMs, highWatermark, leaderStart, keptFrom)
  }

  /** The log start after retention, or null if nothing expires. See {@link logStartAfterRetention}. */
  startAfterRetention(nowMs: number, highWatermark: Offset, leaderStart: number): Offset | null {
    return logStartAfterRetention(this.#core.segments, this.#core.config, nowMs, highWatermark, leaderStart)
  }

  /** Whether a record below `endOffset` is known to count as written at `sinceMs` or later. */
  hasArrivedSince(sinceMs: number, endOffset: number): boolean {
    return this.#core.segments.some((segment) => {
      const timeMs = segment.endOffset <= endOffset ? segment.newestMs : segment.oldestMs
      return segment.baseOffset < endOffset && timeMs !== null && timeMs >= sinceMs
    })
  }

  /** Deletes the segments that exceed these limits and end at or below `uploadedEnd`, which must be committed. */
  enforceLocalRetention(limits: RetentionLimits, nowMs: number, uploadedEnd: Offset): Promise<RetentionResult> {
    return this.#trimming().enforceLocalRetention(limits, nowMs, uploadedEnd)
  }

  /** The log start after {@link enforceLocalRetention}, or null if it would delete nothing. */
  startAfterLocalRetention(limits: RetentionLimits, nowMs: number, uploadedEnd: Offset): Offset | null {
    return logStartAfterRetention(this.#core.segments, limits, nowMs, uploadedEnd)
  }

  /** The additional bytes that retention would delete now with `config`, compared with the current settings. */
  expiringBytes(config: LogConfig, nowMs: number, highWatermark: Offset): number {
    const { segments, config: current } = this.#core
    const expired = expiredBytes(segments, config, nowMs, highWatermark)
    return Math.max(0, expired - expiredBytes(segments, current, nowMs, highWatermark))
  }

  /** Whether the leader's log start could make retention delete more. */
  retentionDependsOnLeader(nowMs: number, highWatermark: Offset): boolean {
    return this.#trimming().retentionDependsOnLeader(nowMs, highWatermark)
  }

  /** Plans a compaction round below `committedEnd`, the end of the committed and durable data. Cheap. */
  compactionPlan(config: CompactionConfig, committedEnd: Offset): CompactionPlan {
    const { segments, cleanedEnd, localStartOffset, options } = this.#core
    const from = toOffset(Math.max(cleanedEnd, localStartOffset))
    return planCompaction(segments, from, config, expiryTimeMs(options.clock), committedEnd)
  }

  /**
   * Runs one compaction round (see compaction.ts). Only one may run at a time; appends, flushes and reads continue.
   * Errors: see Compaction.run. All but LOG_IO_FAILED leave the log usable.
   */
  compact(round: CompactionRound): Promise<CompactionReport> {
    this.#compactions ??= new CompactionRunner(this.#core, this.#checkpointer, this.#writer, this.#reader)
    return this.#compactions.run(round)
  }

  /** Makes the running round, if any, fail with LOG_CLOSED. */
  abortCompaction(): void {
    this.#compactions?.abort()
  }

  /** Begins a new segment unless the active one is empty. Errors: LOG_DISK_FULL, LOG_IO_FAILED, LOG_CLOSED. */
  roll(): Promise<void> {
    return this.#core.steps.run(() => {
      this.#core.assertReadable()
      return this.#writer.roll()
    })
  }

  /** Flushes, then moves the checkpoint to the log end. */
  checkpoint(): Promise<void> {
    return this.#core.steps.run(() => this.#writer.checkpoint())
  }

  /** Creates the files that the first write needs. An I/O error changes the log's state, as for a write. */
  prepareFiles(): Promise<void> {
    return prepareLogFiles(this.#core, this.#checkpointer, this.#writer)
  }

  /** Replaces the settings. They take effect at the next append, roll or retention. */
  updateConfig(config: LogConfig): void {
    this.#core.config = config
  }

  /**
   * Flushes, and writes a checkpoint if much was written since the last one. Disk errors are ignored, because they only
   * make the next recovery read more. Idempotent.
   */
  async close(): Promise<void> {
    this.#core.isClosing = true
    await this.#compactions?.stop()
    await closeLog(this.#core, this.#checkpointer, this.#writer)
  }

  /**
   * Deletes the directory. It is first renamed with the suffix `.deleted`, so that the next startup can finish the
   * deletion after a crash.
   */
  async delete(): Promise<void> {
    this.#core.isClosing = true
    await this.#compactions?.stop()
    await deleteLog(this.#core, this.#checkpointer, this.#writer)
  }

  /** For tests and simulation. */
  checkInvariants(): void {
    this.#core.checkInvariants()
  }

  /**
   * Rejects flushes beyond `endOffset`, then makes a change during which nothing may be appended. If the change returns
   * corruption, it is repeated after the repair. The log fails if the repair does.
   */
  async #withoutAppends(endOffset: Offset, change: () => Promise<LogSegmentCorruptError | null>): Promise<void> {
    const core = this.#core
    invariant(core.truncatingTo === null, 'two concurrent truncations')
    core.truncatingTo = endOffset
    this.#writer.rejectFlushesBeyond(endOffset)
    try {
      const handler = new CorruptionHandler(core)
      for (;;) {
        const corruption = await core.steps.run(() => {
          core.assertReadable()
          return change()
        })
        if (corruption === null) return
        await this.#writer.guardIo(() => handler.handle(corruption))
      }
    } finally {
      core.truncatingTo = null
      this.#writer.wake()
    }
  }

  /** Rebuilds the producer state from the newest snapshot and the headers of all later batches. */
  async #replayState(): Promise<void> {
    const core = this.#core
    const { derivedState } = core.options
    if (derivedState === undefined) return
    const snapshot = await this.#checkpointer.snapshots.newestAtOrBelow(core.logEndOffset)
    derivedState.onRecoveredSnapshot(snapshot)
    const from = toOffset(Math.max(snapshot?.offset ?? 0, core.localStartOffset))
    await this.#reader.replayHeaders(from, core.logEndOffset, (header) => derivedState.onRecoveredBatch(header))
  }
}
