/**
 * The log of one partition, which is also its Raft log: batches in segment files, appended at the end, flushed in
 * groups, read by offset or timestamp, truncated at either end.
 *
 * LogWriter, LogReader, LogTrimming, Checkpointer, log-recovery and log-truncation do the work; LogCore is their shared
 * state, with its invariants. Layout on disk: docs/log-format.md "Segment files".
 *
 * Only the partition's Raft group appends and truncates. Reads, getters and maintenance may run at any time.
 */
import { InvariantError, invariant, type LeaderEpoch, type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import type { EpochEntry } from '@stratalog/proto/segment-files'
import type { Checkpointer } from './checkpointer.ts'
import { Compaction, type CompactionReport, type CompactionRound } from './compaction/compaction.ts'
import { type CompactionConfig, type CompactionPlan, planCompaction } from './compaction/compaction-plan.ts'
import { CopyPages } from './copy-pages.ts'
import type { DeletionRequest } from './deletion-requests.ts'
import { DELETED_DIRECTORY_SUFFIX } from './file-names.ts'
import type { LeaderEpochCache } from './leader-epoch-cache.ts'
import type { LogConfig } from './log-config.ts'
import { LogCore, type LogState, type PartitionLogOptions } from './log-core.ts'
import { LogClosedError, LogDiskFullError, LogError, LogIoError, LogOffsetOutOfRangeError } from './log-errors.ts'
import { LogReader, type ReadResult, type TimestampHit } from './log-reader.ts'
import { recoverLog } from './log-recovery.ts'
import { type ScrubCursor, type ScrubStep, scrubLog } from './log-scrub.ts'
import { LogTrimming } from './log-trimming.ts'
import { resetLog, truncateLog } from './log-truncation.ts'
import { LogWriter } from './log-writer.ts'
import { expiredBytes, type RetentionResult, retentionStart } from './retention.ts'
import type { Segment } from './segment.ts'
import type { ReadOptions } from './segment-read.ts'
import { type LogSplit, splitPoints } from './split-points.ts'
import { TransactionReads } from './transaction-reads.ts'
import { writtenBytesPerSecond } from './write-rate.ts'

export interface SegmentInfo extends Pick<Segment, 'baseOffset' | 'endOffset' | 'sizeBytes' | 'maxTimestamp'> {
  readonly active: boolean
}

export class PartitionLog {
  readonly transactions: TransactionReads
  readonly #core: LogCore
  readonly #reader: LogReader
  readonly #checkpointer: Checkpointer
  readonly #writer: LogWriter
  #copyPages: CopyPages | null = null
  #compaction: { readonly round: Compaction; readonly ended: Promise<unknown> } | null = null

  private constructor(core: LogCore, checkpointer: Checkpointer) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#reader = new LogReader(core)
    this.transactions = new TransactionReads(core, (segment) => this.#reader.repair(segment))
    this.#writer = new LogWriter(core, checkpointer)
  }

  /**
   * Recovers the log after a crash; creates the directory if needed.
   *
   * Reads a few small files and, after a crash, at most what was written since the last checkpoint; sealed segments are
   * not opened. Errors: LOG_SEGMENT_CORRUPT (the partition must not serve), LOG_IO_FAILED.
   */
  static async open(options: PartitionLogOptions): Promise<PartitionLog> {
    const core = new LogCore(options)
    try {
      const { checkpointer, due, report } = await recoverLog(core)
      const log = new PartitionLog(core, checkpointer)
      await log.#replayState()
      if (due === 'checkpoint') await log.#writer.checkpoint()
      // The replica may acknowledge the scanned batches from now on: the next start must notice their loss.
      else if (due === 'recovery-point') await checkpointer.writeRecoveryPoint()
      core.checkInvariants()
      options.listener?.onRecovered?.(report)
      return log
    } catch (error) {
      // The caller may rename the directory and create another with its name.
      options.openFiles.forgetFolder(options.directory)
      if (error instanceof LogError || error instanceof InvariantError) throw error
      throw new LogIoError(options.directory, 'open', core.flushedEndOffset, error)
    }
  }

  get directory(): string {
    return this.#core.directory
  }

  /** First offset of the log, a batch boundary: where replication begins. */
  get logStartOffset(): Offset {
    return this.#core.logStartOffset
  }

  /** First offset for clients: {@link logStartOffset}, or the end of deletions on request. */
  get readableFrom(): Offset {
    return this.#core.readableFrom
  }

  /**
   * The offset where a reader at `offset` resumes: at {@link readableFrom} if only control batches were deleted in
   * between, else at `offset`.
   */
  resumeOffset(offset: number): number {
    const { readableFrom, controlRuns } = this.#core
    return offset < readableFrom && controlRuns.visibleEnd(readableFrom) <= offset ? readableFrom : offset
  }

  /** Exclusive. */
  get logEndOffset(): Offset {
    return this.#core.logEndOffset
  }

  /** End of what is in the page cache (exclusive). */
  get writtenEndOffset(): Offset {
    return this.#core.writtenEndOffset
  }

  /** End of what is durable (exclusive), whatever the flush policy. */
  get flushedEndOffset(): Offset {
    return this.#core.flushedEndOffset
  }

  /** Epoch of the last batch, 0 if none. */
  get lastEpoch(): LeaderEpoch {
    return this.#core.epochs.latestEpoch
  }

  /** Includes pending batches. Read only. */
  get epochs(): LeaderEpochCache {
    return this.#core.epochs
  }

  /** Increased when compaction replaces a part of the log: earlier reads may contain removed records. */
  get replacementCount(): number {
    return this.#core.replacementCount
  }

  get state(): LogState {
    return this.#core.state
  }

  /** Without pending batches. */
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
      active: segment === this.#core.activeSegment,
    }))
  }

  /**
   * Appends batches, one whole batch a buffer, with contiguous offsets from {@link logEndOffset} on and epochs that do
   * not decrease (asserted). The log owns the bytes from now on.
   * Durability: memory; await {@link flush}. No I/O in the call. Errors: LOG_DISK_FULL, LOG_IO_FAILED, LOG_CLOSED; then
   * nothing was appended.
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
      core.follow(batch, 0, core.logEndOffset, endOffset)
      core.tail.push(batch)
      core.logEndOffset = endOffset
    }
    if (core.tail.pendingBytes >= core.config.groupBytesMax) this.#writer.wake()
  }

  /**
   * Resolves once everything appended before the call is durable (policy `replicated`: in the page cache, with a sync
   * within `backgroundSyncDelayMs`). Concurrent calls share one write and fdatasync.
   * @returns the end (exclusive) up to which that holds. On a full disk it waits for space. Errors: LOG_IO_FAILED
   * (final), LOG_FLUSH_SUPERSEDED after a truncation, LOG_CLOSED.
   */
  flush(): Promise<Offset> {
    return this.#writer.flush()
  }

  /** Syncs what was appended, whatever the flush policy. Disk errors only change the {@link state}. */
  sync(): Promise<void> {
    return this.#core.steps.run(() => this.#ignoreDiskErrors(() => this.#writer.drain()))
  }

  /**
   * Reads whole batches from the one with `from` on that end below `endOffset`.
   * @param maxBytes exceeded only by a larger first batch. @param memory for what comes from files.
   * Errors: LOG_OFFSET_OUT_OF_RANGE, LOG_SEGMENT_CORRUPT, LOG_CLOSED.
   */
  read(from: Offset, endOffset: Offset, maxBytes: number, options?: ReadOptions): Promise<ReadResult> {
    return this.#reader.read(from, endOffset, maxBytes, options)
  }

  /** As {@link read}, synchronously from memory; null if the batch at `from` is not in memory. */
  readCached(from: Offset, endOffset: Offset, maxBytes: number): readonly Buffer[] | null {
    const core = this.#core
    if (core.state.kind === 'failed' || core.state.kind === 'closed') return null
    const chunks = core.tail.read(from, endOffset, maxBytes)
    return chunks === null || chunks.length === 0 ? null : chunks
  }

  /** Drops written batches from memory, all or those below an offset, unless {@link read} was called recently: the page cache suffices. */
  dropUnread(endOffset?: Offset): void {
    this.#core.tail.evictUnread(endOffset)
  }

  /** Called after a follower has written replicated batches, which are rarely read here. */
  onCopied(): void {
    this.dropUnread()
    if (!CopyPages.isNeededBy(this.#core)) return
    this.#copyPages ??= new CopyPages(this.#core)
    this.#copyPages.advance()
  }

  /** Checks a piece of the files below the flushed end, see log-scrub.ts. Errors: LOG_SEGMENT_CORRUPT, LOG_CLOSED. */
  scrub(from: ScrubCursor | null, buffer: Buffer): Promise<ScrubStep> {
    return scrubLog(this.#core, from, buffer)
  }

  /**
   * The first data record below `endOffset` whose timestamp is at least `timestampMs`, or null.
   * Errors: as {@link read}. Source: Kafka UnifiedLog.fetchOffsetByTimestamp.
   */
  offsetForTimestamp(timestampMs: number, endOffset: Offset): Promise<TimestampHit | null> {
    return this.#reader.offsetForTimestamp(timestampMs, endOffset)
  }

  /** Greatest timestamp of the readable data records below `endOffset`; -1 if none. Errors: as {@link read}. */
  greatestTimestamp(endOffset: Offset): Promise<number> {
    return this.#reader.greatestTimestamp(endOffset)
  }

  /** Base offset of the batch with `offset`; at the log end the offset itself. Errors: as {@link read}. */
  batchOffsetAt(offset: number): Promise<Offset> {
    return this.#reader.batchOffsetAt(toOffset(offset))
  }

  /**
   * Splits `[start, end)` into pieces of about `targetBytes`; see split-points.ts. Errors: LOG_OFFSET_OUT_OF_RANGE,
   * those of the file system, LOG_CLOSED.
   */
  async splits(start: number, end: number, targetBytes: number): Promise<LogSplit[]> {
    const core = this.#core
    this.#core.assertReadable()
    if (start < core.logStartOffset || end > core.logEndOffset) {
      throw new LogOffsetOutOfRangeError(start, core.logStartOffset, core.logEndOffset)
    }
    return await splitPoints(core, toOffset(start), toOffset(end), targetBytes)
  }

  /**
   * The end of the log that clients see if the high watermark is `endOffset`: control batches right below it do not
   * count. O(1); exact for high watermarks since the last few leader changes.
   */
  visibleEnd(endOffset: Offset): Offset {
    return toOffset(Math.max(this.#core.logStartOffset, this.#core.controlRuns.visibleEnd(endOffset)))
  }

  /** Offsets from the first readable one to `endOffset`, without those of the newest control batches. */
  recordCount(endOffset: number): number {
    const { readableFrom, controlRuns } = this.#core
    return endOffset - readableFrom - controlRuns.countFrom(readableFrom)
  }

  /**
   * The range of the records below `endOffset` for clients of the Kafka protocol: without the control batches at either
   * side. The start is never beyond the end, also if retention has deleted all but newer control batches; so neither
   * goes back when the first record after them comes. O(1).
   */
  recordRange(endOffset: Offset): { readonly start: Offset; readonly end: Offset } {
    const { readableFrom, controlRuns } = this.#core
    const end = controlRuns.visibleEnd(toOffset(Math.max(readableFrom, endOffset)))
    return { start: toOffset(Math.min(controlRuns.endOfRunAt(readableFrom), end)), end }
  }

  /**
   * Drops everything at or beyond `endOffset`, a batch boundary (asserted); nothing may be appended until it resolves.
   * Flushes that wait for dropped batches reject immediately; none completes later with an end beyond it.
   *
   * Durable when it resolves; on a full disk it waits for space. Errors: LOG_IO_FAILED, LOG_CLOSED.
   * @param options.replay rebuilds the derived state, as at open. Default false: the caller adjusts its state itself.
   */
  async truncateTo(endOffset: Offset, options: { readonly replay?: boolean } = {}): Promise<void> {
    const core = this.#core
    if (endOffset >= core.logEndOffset) return
    await this.#withoutAppends(endOffset, async () => {
      await this.#writer.settle({ keepsFile: true })
      await this.#writer.guard(() => truncateLog(core, this.#checkpointer, endOffset))
      if (options.replay === true) await this.#replayState()
    })
    this.#writer.wake()
  }

  /**
   * Empties the log and restarts it at `startOffset`, for a follower whose leader has nothing older.
   * @param previous epoch of the batch before `startOffset`, and an offset at which it had begun; null if there is
   * none. Durable when it resolves.
   */
  async resetTo(startOffset: Offset, previous: EpochEntry | null): Promise<void> {
    const core = this.#core
    await this.#withoutAppends(toOffset(0), async () => {
      await this.#writer.settle({ keepsFile: false })
      await this.#writer.guard(() => resetLog(core, this.#checkpointer, startOffset, previous))
    })
  }

  #trimming(): LogTrimming {
    return new LogTrimming(this.#core, this.#checkpointer, this.#writer)
  }

  deleteTo(logStartOffset: Offset): Promise<RetentionResult> {
    return this.#trimming().deleteTo(logStartOffset)
  }

  /** Requests to delete records that are not carried out yet, committed or not. */
  get deletionRequests(): readonly DeletionRequest[] {
    return this.#core.deletions.requests
  }

  /**
   * Hides records below `beforeOffset` from readers, after a committed request. In memory; see {@link
   * carryOutDeletions}. @returns whether that changed anything.
   */
  deleteRecords(beforeOffset: number): boolean {
    return this.#core.deletions.takeEffect(beforeOffset)
  }

  /** Whether {@link carryOutDeletions} has anything to do. */
  hasDeletionsDue(committedEnd: Offset): boolean {
    return this.#core.deletions.isDue(committedEnd)
  }

  carryOutDeletions(committedEnd: Offset): Promise<RetentionResult> {
    return this.#trimming().carryOutDeletions(committedEnd)
  }

  enforceRetention(
    nowMs: number,
    highWatermark: Offset,
    leaderStart = 0,
    keptFrom: number = highWatermark,
  ): Promise<RetentionResult> {
    return this.#trimming().enforceRetention(nowMs, highWatermark, leaderStart, keptFrom)
  }

  /** See {@link retentionStart}. */
  expiredEnd(nowMs: number, highWatermark: Offset, leaderStart: number): Offset | null {
    return retentionStart(this.#core.segments, this.#core.config, nowMs, highWatermark, leaderStart)
  }

  /** Bytes that retention would delete now with these settings, and not with the present ones. */
  expiringBytes(config: LogConfig, nowMs: number, highWatermark: Offset): number {
    const { segments, config: present } = this.#core
    const expired = expiredBytes(segments, config, nowMs, highWatermark)
    return Math.max(0, expired - expiredBytes(segments, present, nowMs, highWatermark))
  }

  dependsOnLeader(nowMs: number, highWatermark: Offset): boolean {
    return this.#trimming().dependsOnLeader(nowMs, highWatermark)
  }

  /** Plans the compaction below `committedEnd`, which is committed and durable. Cheap. */
  compactionPlan(config: CompactionConfig, committedEnd: Offset): CompactionPlan {
    const { segments, cleanedEnd, logStartOffset, options } = this.#core
    const from = toOffset(Math.max(cleanedEnd, logStartOffset))
    return planCompaction(segments, from, config, options.clock.nowMs(), committedEnd)
  }

  /**
   * Runs one round, see compaction.ts. One at a time; appends, flushes and reads continue.
   * Errors: see Compaction.run. All but LOG_IO_FAILED leave the log usable.
   */
  async compact(round: CompactionRound): Promise<CompactionReport> {
    const core = this.#core
    invariant(this.#compaction === null, 'two concurrent rounds of compaction')
    this.#core.assertReadable()
    if (core.closing) throw new LogClosedError(core.directory)
    const compaction = new Compaction(core, this.#checkpointer, this.#writer, this.#reader, round)
    const report = compaction.run()
    this.#compaction = { round: compaction, ended: report.catch(() => undefined) }
    try {
      return await report
    } finally {
      this.#compaction = null
    }
  }

  /** Ends a running round early, with LOG_CLOSED. */
  abortCompaction(): void {
    this.#compaction?.round.abort()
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

  /** Takes effect at the next append, roll or retention. */
  updateConfig(config: LogConfig): void {
    this.#core.config = config
  }

  /**
   * Flushes, and writes a checkpoint if recovery would otherwise read much. Disk errors are ignored: recovery then
   * reads more. May be called again.
   */
  async close(): Promise<void> {
    const core = this.#core
    core.closing = true
    await this.#endCompaction()
    await core.steps.run(async () => {
      if (core.state.kind === 'closed') return
      await this.#ignoreDiskErrors(async () => {
        await this.#writer.drain()
        if (this.#checkpointer.isDueAtClose) await this.#writer.checkpoint()
      })
      await this.#end()
    })
  }

  /** Deletes the directory, which is first renamed with the suffix `.deleted`: a later start completes the deletion. */
  async delete(): Promise<void> {
    const core = this.#core
    core.closing = true
    await this.#endCompaction()
    await core.steps.run(() => this.#end())
    if (!this.#checkpointer.isFolderBegun) return
    const renamed = core.directory + DELETED_DIRECTORY_SUFFIX
    await core.fileSystem.removeDirectory(renamed)
    await core.fileSystem.rename(core.directory, renamed)
    await core.fileSystem.removeDirectory(renamed)
  }

  /** For tests and simulation. */
  checkInvariants(): void {
    this.#core.checkInvariants()
  }

  /** Rejects flushes beyond `endOffset`, then makes a change during which nothing may be appended. */
  async #withoutAppends(endOffset: Offset, change: () => Promise<void>): Promise<void> {
    const core = this.#core
    invariant(core.truncatingTo === null, 'two concurrent truncations')
    core.truncatingTo = endOffset
    this.#writer.supersede(endOffset)
    try {
      await core.steps.run(async () => {
        core.assertReadable()
        await change()
      })
    } finally {
      core.truncatingTo = null
    }
  }

  async #endCompaction(): Promise<void> {
    this.abortCompaction()
    await this.#compaction?.ended
  }

  /** Runs `work` in a step unless the log has failed. A disk error ends it and is left in the log's state. */
  async #ignoreDiskErrors(work: () => Promise<void>): Promise<void> {
    const { kind } = this.#core.state
    if (kind === 'failed' || kind === 'closed') return
    try {
      await work()
    } catch (error) {
      if (!(error instanceof LogIoError || error instanceof LogDiskFullError)) throw error
    }
  }

  async #end(): Promise<void> {
    const core = this.#core
    await this.#writer.close()
    core.tail.clear()
    for (const segment of core.segments) segment.forget()
    this.#checkpointer.close()
  }

  /** Rebuilds the producer state from the newest snapshot and the headers of all later batches. */
  async #replayState(): Promise<void> {
    const core = this.#core
    const { derivedState } = core.options
    if (derivedState === undefined) return
    const snapshot = await this.#checkpointer.snapshots.newestAt(core.logEndOffset)
    derivedState.onRecoveredSnapshot(snapshot)
    const from = toOffset(Math.max(snapshot?.offset ?? 0, core.logStartOffset))
    await this.#reader.replayHeaders(from, core.logEndOffset, (header) => derivedState.onRecoveredBatch(header))
  }
}
