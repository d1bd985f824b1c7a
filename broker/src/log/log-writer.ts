/**
 * Writes and syncs the appended batches of a log, with group commit, and starts new segments.
 *
 * Batches that are appended during an fdatasync wait in memory and form a *group*, which shares the next write and
 * fdatasync. Small groups are written on the main thread, because a write into the page cache takes microseconds and is
 * cheaper than using the thread pool. Large groups are written on the thread pool while the previous group is being
 * synced, so that the disk is always syncing.
 * While the broker has a journal, a small group is copied to it instead, and its segment is synced later.
 * Invariant: a flush resolves only after all batches before it are durable (with `flush.policy=replicated`: after their
 * write).
 * Invariant: after a failed write or sync, nothing is acknowledged and no sync is retried. The only exception is a
 * write that failed for lack of disk space, file handles or memory: it is retried after its bytes were truncated.
 * A *step* is a task in the serial queue `core.steps`, so steps never overlap. A step that waits for the syncs of a
 * checkpoint writes the groups that arrive meanwhile, so that maintenance delays no acknowledgement.
 */
import { InvariantError, invariant, type Offset, toOffset } from '@stratalog/proto'
import { lastOffsetOf } from '@stratalog/proto/records'
import { shortageOf } from '../storage/file-system.ts'
import type { Checkpointer } from './checkpointer.ts'
import { JournaledWrites, syncSegmentFile } from './journal/journaled-writes.ts'
import type { LogCore } from './log-core.ts'
import { LogClosedError, LogDiskFullError, LogFlushSupersededError, LogIoError } from './log-errors.ts'
import { removeSegment } from './log-truncation.ts'
import type { FileLease } from './open-file-cache.ts'
import { Segment } from './segment.ts'

interface FlushWaiter {
  readonly targetOffset: Offset
  readonly resolve: (flushedEndOffset: Offset) => void
  readonly reject: (error: Error) => void
}

export class LogWriter {
  readonly #core: LogCore
  readonly #checkpointer: Checkpointer
  /** Null for a log that never uses the journal. */
  readonly #journaled: JournaledWrites | null
  /** The waiting flushes, in ascending order of target offset. */
  #waiters: FlushWaiter[] = []
  #isWriteLoopRunning = false
  /**
   * Keeps the active segment's file open until it is synced, because the kernel reports errors only to descriptors that
   * were open during the write.
   */
  #activeLease: FileLease | null = null
  /** Whether a write to the active file is in flight. */
  #isWriting = false
  /** Whether a step is waiting for a sync, during which the next group may be written. */
  #isSyncing = false
  /** The write that runs during the sync; resolves to null if it succeeds. */
  #parallelWrite: Promise<{ readonly error: unknown } | null> | null = null
  #backgroundSync: Promise<void> | null = null
  /** Whether a failed write was truncated without a sync, so that its bytes could reappear after a power loss. */
  #hasUnsyncedTruncation = false
  /** Whether the active file was synced since the log was opened. Until then, recovery's truncation is not durable. */
  #isLengthDurable = false
  #hasRolled = false
  #cancelTimer: (() => void) | null = null
  /** Set while {@link writeAlongside} waits for batches. */
  #onWake: (() => void) | null = null

  constructor(core: LogCore, checkpointer: Checkpointer) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#journaled = core.journal && new JournaledWrites(core, core.journal, (cause) => this.#fail(cause))
  }

  flush(): Promise<Offset> {
    const core = this.#core
    const error = core.stateError()
    if (error !== null && !(error instanceof LogDiskFullError)) return Promise.reject(error)
    if (this.#acknowledgedEnd() >= core.logEndOffset) return Promise.resolve(this.#acknowledgedEnd())
    const flushed = new Promise<Offset>((resolve, reject) => {
      this.#waiters.push({ targetOffset: core.logEndOffset, resolve, reject })
    })
    this.wake()
    return flushed
  }

  /** Starts writing pending batches, unless a write is running or waits for disk space. */
  wake(): void {
    this.#onWake?.()
    if (this.#isSyncing) this.#writeDuringSync()
    if (this.#isWriteLoopRunning || this.#core.state.kind !== 'open') return
    this.#isWriteLoopRunning = true
    void this.#runWriteLoop()
  }

  /** Retries a write after the disk was full. Called by a timer and after segments were deleted. */
  retryAfterDiskFull(): void {
    if (this.#isWriteLoopRunning || this.#core.state.kind !== 'disk-full') return
    this.#isWriteLoopRunning = true
    void this.#runWriteLoop()
  }

  /** Rejects flushes that wait for truncated offsets. */
  rejectFlushesBeyond(truncatedTo: Offset): void {
    const superseded = this.#waiters.filter((waiter) => waiter.targetOffset > truncatedTo)
    this.#waiters = this.#waiters.filter((waiter) => waiter.targetOffset <= truncatedTo)
    for (const waiter of superseded) waiter.reject(new LogFlushSupersededError(waiter.targetOffset, truncatedTo))
  }

  /** Writes and syncs all pending batches. Must run in a step. Errors: LOG_IO_FAILED, LOG_DISK_FULL. */
  async drain(): Promise<void> {
    await this.guardIo(async () => {
      while (this.#core.tail.pendingCount > 0) {
        await this.#rollIfDue()
        await this.#writeGroup()
      }
      await this.#sync()
      this.#resolveWaiters()
      if (this.#checkpointer.hasPendingRoll) await this.#checkpointer.completeRoll()
    })
  }

  /**
   * Runs `maintenance`, and meanwhile writes and flushes the groups that fit the active segment. Must run in a step.
   * Rejects with the error of `maintenance`; a failed write only changes the log's state.
   */
  async writeAlongside(maintenance: () => Promise<void>): Promise<void> {
    const core = this.#core
    let isRunning = true
    const onSettled = (): void => {
      isRunning = false
      this.#onWake?.()
    }
    const done = maintenance()
    done.then(onSettled, onSettled)
    while (isRunning) {
      const isWritable = core.state.kind === 'open' && core.truncatingTo === null && this.#checkpointer.hasFiles
      if (isWritable && this.#hasWork() && !this.#mustRoll()) {
        await this.guardIo(() => this.#flushNextGroup()).catch(rethrowIfBroken)
      } else {
        await new Promise<void>((resolve) => {
          this.#onWake = resolve
        })
        this.#onWake = null
      }
    }
    await done
  }

  /**
   * Stops background syncs and releases the active file. Must run in a step, before batches are removed.
   *
   * @param syncsFirst false if the file is about to be deleted. Otherwise it must be true, because a write-back
   * error may be lost once the file is closed.
   */
  async releaseFile({ syncsFirst }: { readonly syncsFirst: boolean }): Promise<void> {
    this.#cancelTimer?.()
    this.#cancelTimer = null
    if (this.#backgroundSync !== null) await this.#backgroundSync
    // The journal's entries are needed until the checkpoint no longer has their token.
    if (syncsFirst || this.#journaled?.needsSync) await this.guardIo(() => this.#sync())
    this.#journaled?.forgetWrites()
    this.#releaseActiveFile()
  }

  /** Drains, then moves the checkpoint to the log end. Must run in a step. */
  async checkpoint(): Promise<void> {
    await this.drain()
    await this.guardIo(() => this.#checkpointer.checkpoint())
  }

  /** Drains, then begins a new segment unless the active one is empty. Must run in a step. */
  async roll(): Promise<void> {
    await this.drain()
    if (this.#core.activeSegment.sizeBytes === 0) return
    await this.guardIo(async () => {
      await this.#roll()
      await this.#checkpointIfDue()
    })
  }

  /** Rejects all waiting flushes. The files stay as they are. */
  async close(): Promise<void> {
    this.#cancelTimer?.()
    await this.#backgroundSync
    // The background sync may have scheduled another sync when it finished.
    this.#cancelTimer?.()
    if (this.#journaled !== null) await this.#journaled.syncSegment()
    const error = this.#core.stateError() ?? new LogClosedError(this.#core.directory)
    this.#core.setState({ kind: 'closed' })
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error)
    this.#releaseActiveFile()
  }

  async #runWriteLoop(): Promise<void> {
    const core = this.#core
    try {
      while (this.#hasWork()) await core.steps.run(() => this.#step())
    } catch (error) {
      rethrowIfBroken(error)
    } finally {
      this.#isWriteLoopRunning = false
    }
  }

  #hasWork(): boolean {
    const { state, tail, config } = this.#core
    if (state.kind === 'failed' || state.kind === 'closed') return false
    return state.kind === 'disk-full' || this.#waiters.length > 0 || tail.pendingBytes >= config.writeGroupBytesMax
  }

  async #step(): Promise<void> {
    const core = this.#core
    if (!this.#hasWork()) return
    await this.guardIo(async () => {
      // A group that was written during the last sync is acknowledged first.
      if (this.#acknowledgedEnd() === core.writtenEndOffset) await this.#rollIfDue()
      await this.#flushNextGroup()
      await this.#checkpointIfDue()
    })
    core.setState({ kind: 'open' })
  }

  async #flushNextGroup(): Promise<void> {
    const core = this.#core
    if (core.config.flushPolicy === 'fsync') await this.#writeAndSync()
    else {
      if (this.#hasWritableGroup()) await this.#writeGroup()
      this.#syncInBackground()
    }
    this.#resolveWaiters()
  }

  async #checkpointIfDue(): Promise<void> {
    const checkpointer = this.#checkpointer
    if (checkpointer.hasPendingRoll) await this.writeAlongside(() => checkpointer.completeRoll())
    if (checkpointer.bytesSinceCheckpoint >= this.#core.config.checkpointIntervalBytes) {
      await this.#sync()
      await checkpointer.checkpoint({ alongside: (io) => this.writeAlongside(io) })
    }
    if (checkpointer.needsJournalToken) await checkpointer.rewrite()
  }

  /** Syncs the group that was written during the last sync, or else writes and syncs the next one. */
  async #writeAndSync(): Promise<void> {
    const core = this.#core
    const nothingToSync = core.flushedEndOffset === core.writtenEndOffset
    if (nothingToSync && this.#hasWritableGroup()) await this.#writeGroup()
    if (this.#backgroundSync !== null) await this.#backgroundSync
    if (core.state.kind === 'failed') throw core.state.error
    if (core.flushedEndOffset === core.writtenEndOffset) return
    this.#isSyncing = true
    this.#writeDuringSync()
    let parallelWriteFailure: { readonly error: unknown } | null = null
    try {
      await this.#flushActiveFile()
      this.#resolveWaiters()
    } finally {
      this.#isSyncing = false
      parallelWriteFailure = await this.#parallelWrite
      this.#parallelWrite = null
    }
    if (parallelWriteFailure !== null) throw parallelWriteFailure.error
  }

  /** Writes the next group during the running sync, unless it needs a new segment. */
  #writeDuringSync(): void {
    const { tail, config, truncatingTo } = this.#core
    if (this.#parallelWrite !== null || truncatingTo !== null) return
    if (tail.pendingBytes <= config.inlineWriteBytesMax || this.#mustRoll()) return
    this.#parallelWrite = this.#writeGroup().then(
      () => null,
      (error: unknown) => ({ error }),
    )
  }

  /** Writes the next group of pending batches, of which at least one must fit the active segment. */
  async #writeGroup(): Promise<void> {
    const core = this.#core
    if (core.activeSegment.sizeBytes === 0) await this.#checkpointer.createFiles()
    const { group, sizeBytes } = this.#nextGroup()
    const active = core.activeSegment
    this.#activeLease ??= core.openFiles.acquireIfOpen(active.logPath) ?? (await core.openFiles.acquire(active.logPath))
    const { file } = this.#activeLease
    invariant(file.path === active.logPath, 'the open file must be that of the active segment')
    this.#isWriting = true
    try {
      if (sizeBytes <= core.config.inlineWriteBytesMax && !file.writesBlock) file.writeSync(group, active.sizeBytes)
      else await file.write(group, active.sizeBytes)
    } catch (error) {
      // Part of the group may be in the file.
      if (shortageOf(error) !== null) {
        await file.truncate(active.sizeBytes).catch((cause: unknown) => {
          throw this.#fail(cause)
        })
        this.#hasUnsyncedTruncation = true
      }
      throw error
    } finally {
      this.#isWriting = false
    }
    const nowMs = core.options.clock.nowMs()
    for (const batch of group) active.addBatch(batch, 0, core.config.indexIntervalBytes, nowMs)
    core.writtenEndOffset = active.endOffset
    this.#journaled?.onWritten(group, sizeBytes)
    core.tail.markWritten(group.length)
    core.setState({ kind: 'open' })
    core.options.listener?.onWritten?.(core.writtenEndOffset, sizeBytes)
  }

  #hasWritableGroup(): boolean {
    return this.#core.tail.pendingCount > 0 && !this.#mustRoll()
  }

  #mustRoll(): boolean {
    const { activeSegment, config, tail, options } = this.#core
    const first = tail.pendingAt(0)
    if (first === undefined || activeSegment.sizeBytes === 0) return false
    if (activeSegment.sizeBytes + first.length > config.segmentBytesMax) return true
    if (!activeSegment.canHold(lastOffsetOf(first, 0))) return true
    const { firstAppendMs } = activeSegment
    return firstAppendMs !== null && options.clock.nowMs() - firstAppendMs >= config.segmentMaxAgeMs
  }

  /** The next pending batches, as many as fit a group and the active segment, at least one. */
  #nextGroup(): { group: Buffer[]; sizeBytes: number } {
    const { activeSegment, config, tail } = this.#core
    const availableBytes = Math.min(config.writeGroupBytesMax, config.segmentBytesMax - activeSegment.sizeBytes)
    const group: Buffer[] = []
    let sizeBytes = 0
    for (let batch = tail.pendingAt(0); batch !== undefined; batch = tail.pendingAt(group.length)) {
      if (
        group.length > 0 &&
        (sizeBytes + batch.length > availableBytes || !activeSegment.canHold(lastOffsetOf(batch, 0)))
      ) {
        break
      }
      group.push(batch)
      sizeBytes += batch.length
    }
    return { group, sizeBytes }
  }

  async #rollIfDue(): Promise<void> {
    if (!this.#mustRoll()) return
    await this.#sync()
    await this.#roll()
  }

  /** Begins a new segment. The active one must be synced, and is sealed by the next checkpoint. */
  async #roll(): Promise<void> {
    const core = this.#core
    // A recovery may have truncated the file without a sync, or with one that failed, which no later sync makes up for.
    // The truncated bytes could then reappear after a power loss.
    if (!this.#hasRolled) {
      const { logPath, sizeBytes } = core.activeSegment
      await core.openFiles.withFile(logPath, (file) => file.truncate(sizeBytes))
      await this.#syncActiveFile()
    }
    const next = Segment.empty(core.directory, core.activeSegment.endOffset, core.openFiles)
    await core.openFiles.create(next.logPath)
    try {
      await core.fileSystem.syncDirectory(core.directory)
    } catch (error) {
      // The active segment may grow further. The empty file would hide those batches from readers of the directory.
      if (shortageOf(error) !== null) await removeSegment(core, next)
      throw error
    }
    core.segments = [...core.segments, next]
    this.#hasRolled = true
  }

  async #sync(): Promise<void> {
    const core = this.#core
    if (this.#backgroundSync !== null) await this.#backgroundSync
    if (core.state.kind === 'failed') throw core.state.error
    const isUnsynced = core.flushedEndOffset < core.writtenEndOffset || this.#journaled?.needsSync
    if (isUnsynced || this.#hasUnsyncedTruncation) await this.#syncActiveFile()
    this.#releaseActiveFile()
  }

  /** Makes everything that was written durable, through the journal if possible. */
  #flushActiveFile(): Promise<void> {
    // The journal cannot make a truncation durable.
    const isAppendOnly = this.#isLengthDurable && !this.#hasUnsyncedTruncation
    const appended = isAppendOnly ? this.#journaled?.append(this.#checkpointer.journalToken) : null
    return appended == null ? this.#syncActiveFile() : this.#awaitJournal(appended, this.#core.writtenEndOffset)
  }

  async #awaitJournal(appended: Promise<boolean>, endOffset: Offset): Promise<void> {
    const core = this.#core
    if (!(await appended)) return await this.#syncActiveFile()
    if (core.state.kind === 'failed') throw core.state.error
    await this.#advanceFlushedEnd(endOffset)
    this.#releaseIdleFile()
  }

  /** Runs one fdatasync for everything that was written, and then advances the flushed end offset. */
  async #syncActiveFile(): Promise<void> {
    const core = this.#core
    const { writtenEndOffset } = core
    this.#journaled?.forgetWrites()
    this.#activeLease ??= await core.openFiles.acquire(core.activeSegment.logPath)
    const { file } = this.#activeLease
    this.#hasUnsyncedTruncation = false
    await (this.#journaled?.sync(file, writtenEndOffset) ?? syncSegmentFile(core, file, (cause) => this.#fail(cause)))
    this.#isLengthDurable = true
    await this.#advanceFlushedEnd(writtenEndOffset)
    this.#releaseIdleFile()
  }

  #advanceFlushedEnd(endOffset: Offset): Promise<void> {
    this.#core.flushedEndOffset = endOffset
    this.#core.options.listener?.onFlushed?.(endOffset)
    return this.#checkpointer.writeRecoveryPoint()
  }

  #releaseIdleFile(): void {
    if (this.#core.flushedEndOffset === this.#core.writtenEndOffset && !this.#isWriting) this.#releaseActiveFile()
  }

  #releaseActiveFile(): void {
    this.#activeLease?.release()
    this.#activeLease = null
  }

  /** Schedules a sync of the written data, unless one is already scheduled or running. */
  #syncInBackground(): void {
    if (this.#backgroundSync !== null || this.#cancelTimer !== null) return
    this.#cancelTimer = this.#core.options.clock.schedule(this.#core.config.backgroundSyncDelayMs, () => {
      this.#cancelTimer = null
      void this.#core.steps.run(async () => this.#startBackgroundSync())
    })
  }

  /** Must run in a step. A sync that began within another step could hold the file of a segment which that one seals. */
  #startBackgroundSync(): void {
    const core = this.#core
    if (core.state.kind === 'failed' || core.state.kind === 'closed' || core.truncatingTo !== null) return
    if (this.#backgroundSync !== null || core.flushedEndOffset === core.writtenEndOffset) return
    this.#backgroundSync = this.guardIo(() => this.#flushActiveFile())
      .catch(rethrowIfBroken)
      .finally(() => {
        this.#backgroundSync = null
        // Writes during the sync need another one.
        if (core.flushedEndOffset < core.writtenEndOffset) this.#syncInBackground()
      })
  }

  #acknowledgedEnd(): Offset {
    const { config, flushedEndOffset, writtenEndOffset } = this.#core
    return config.flushPolicy === 'fsync' ? flushedEndOffset : writtenEndOffset
  }

  #resolveWaiters(): void {
    const { truncatingTo } = this.#core
    const acknowledgedEnd = this.#acknowledgedEnd()
    // Never acknowledge offsets that are about to be truncated.
    const end = truncatingTo !== null && truncatingTo < acknowledgedEnd ? truncatingTo : acknowledgedEnd
    let count = 0
    while (count < this.#waiters.length && this.#waiters[count]!.targetOffset <= end) count++
    for (const waiter of this.#waiters.splice(0, count)) waiter.resolve(end)
  }

  /**
   * Runs an I/O operation. If it fails, the log's state becomes `disk-full` for a lack of disk space, file handles or
   * memory, and `failed` for any other I/O error.
   */
  async guardIo<T>(operation: () => Promise<T>): Promise<T> {
    try {
      return await operation()
    } catch (error) {
      if (error instanceof InvariantError || error instanceof LogIoError || error instanceof LogDiskFullError)
        throw error
      throw shortageOf(error) === null ? this.#fail(error) : this.#enterDiskFull(error)
    }
  }

  #enterDiskFull(cause: unknown): LogDiskFullError {
    const core = this.#core
    const error = new LogDiskFullError(core.activeSegment.logPath, cause)
    core.setState({ kind: 'disk-full', error })
    this.#cancelTimer?.()
    this.#cancelTimer = core.options.clock.schedule(core.config.diskFullRetryMs, () => {
      this.#cancelTimer = null
      this.retryAfterDiskFull()
      // The retry and the background sync share one timer. If a write succeeded while the retry held the timer, it was
      // unable to schedule its sync, so do that now.
      if (core.state.kind === 'open' && core.flushedEndOffset < core.writtenEndOffset) this.#syncInBackground()
    })
    return error
  }

  #fail(cause: unknown): LogIoError {
    const core = this.#core
    const operation = (cause as { syscall?: string } | null)?.syscall ?? 'write'
    const error = new LogIoError(core.activeSegment.logPath, operation, toOffset(core.flushedEndOffset), cause)
    core.setState({ kind: 'failed', error })
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error)
    core.tail.clear()
    return error
  }
}

/** Other errors of the writer have been reported through the log's state. */
function rethrowIfBroken(error: unknown): void {
  if (error instanceof InvariantError) throw error
}
