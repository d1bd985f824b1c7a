/**
 * A log's part in the commit loop: writes its appended batches, flushes them, and starts new segments.
 *
 * The batches that wait in memory form a *group*. In each round, {@link LogWriter.advance} writes it on the main
 * thread, because a write into the page cache takes microseconds, and copies it to the journal. That path allocates no
 * promise. A large group is written on the thread pool, also during the previous flush, and is synced in its segment.
 * Everything else is a *step* (LogCore.steps), which takes the log out of the loop. A step that waits for the syncs of
 * a roll or a checkpoint lets it back in meanwhile, so that maintenance delays no acknowledgement.
 *
 * Invariant: at most one write and one flush are in flight.
 * Invariant: a flush is acknowledged only after all batches before it are durable (with `flush.policy=replicated`:
 * after their write).
 * Invariant: after a failed write or sync, nothing is acknowledged and no sync is retried. The only exception is a
 * write that failed for lack of disk space, file handles or memory: it is retried after its bytes were truncated.
 */
import { InvariantError, invariant, type Offset, toOffset } from '@stratalog/proto'
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import { type FileHandle, shortageOf } from '../storage/file-system.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { RoundLog } from './commit-loop.ts'
import { JournaledWrites, type JournalingWriter, syncSegmentFile } from './journal/journaled-writes.ts'
import type { LogCore } from './log-core.ts'
import { LogClosedError, LogDiskFullError, LogFlushSupersededError, LogIoError } from './log-errors.ts'
import type { FileLease } from './open-file-cache.ts'
import { Segment } from './segment.ts'

export interface FlushListener {
  /** Called when PartitionLog.acknowledgedEnd may have advanced. */
  onFlushed(): void
  /** Called with LOG_IO_FAILED or LOG_CLOSED. */
  onFlushFailed(error: Error): void
}

interface FlushWaiter {
  readonly targetOffset: Offset
  readonly resolve: (flushedEndOffset: Offset) => void
  readonly reject: (error: Error) => void
}

export class LogWriter implements RoundLog, JournalingWriter {
  readonly #core: LogCore
  readonly #checkpointer: Checkpointer
  /** Null for a log that never uses the journal. */
  readonly #journaled: JournaledWrites | null
  #listener: FlushListener | null = null
  /** The waiting flushes, in ascending order of target offset. */
  #waiters: FlushWaiter[] = []
  /** The log end when a flush was last requested. */
  #requestedEnd = 0
  /**
   * Keeps the active segment's file open until it is synced, because the kernel reports errors only to descriptors that
   * were open during the write.
   */
  #activeLease: FileLease | null = null
  /** Whether the log waits for a round. */
  #isDirty = false
  #isWriting = false
  /** The end of the flush in flight; null if there is none. */
  #flushingEnd: Offset | null = null
  /** With `flush.policy=replicated`: whether the time for a flush has come. */
  #isBackgroundFlushDue = false
  /** Whether the running step lets the loop write. */
  #isAlongside = false
  /** Wakes those who wait for the write or the flush in flight. */
  #onSettled: (() => void)[] = []
  /** Whether a failed write was truncated without a sync, so that its bytes could reappear after a power loss. */
  #hasUnsyncedTruncation = false
  /** Whether the active file was synced since the log was opened. Until then, recovery's truncation is not durable. */
  #isLengthDurable = false
  /** Whether the active segment is the one that recovery has found. */
  #isSegmentRecovered: boolean
  #cancelBackgroundFlush: (() => void) | null = null
  #cancelRetry: (() => void) | null = null

  constructor(core: LogCore, checkpointer: Checkpointer) {
    this.#core = core
    this.#checkpointer = checkpointer
    this.#journaled = core.journal && new JournaledWrites(core, core.journal, this)
    this.#isSegmentRecovered = core.options.isUnwritten !== true
    core.steps.writer = this
  }

  flush(): Promise<Offset> {
    const core = this.#core
    const error = core.stateError()
    if (error !== null && !(error instanceof LogDiskFullError)) return Promise.reject(error)
    if (core.acknowledgedEnd >= core.logEndOffset) return Promise.resolve(core.acknowledgedEnd)
    this.#requestFlush()
    return new Promise<Offset>((resolve, reject) => {
      this.#waiters.push({ targetOffset: core.logEndOffset, resolve, reject })
    })
  }

  /** Call it directly after an append. */
  flushTo(listener: FlushListener): void {
    this.#listener = listener
    this.#requestFlush()
  }

  /** Joins the next round. */
  wake(): void {
    if (this.#isDirty) return
    this.#isDirty = true
    this.#core.commitLoop.markDirty(this)
  }

  advance(): number {
    const core = this.#core
    this.#isDirty = false
    const { kind } = core.state
    if (kind === 'failed' || kind === 'closed' || core.truncatingTo !== null) return 0
    if (!core.steps.isIdle && !this.#isAlongside) return 0
    const wantsWrite = kind === 'open' && this.#wantsWrite()
    const needsSegment = wantsWrite && (!this.#checkpointer.isWritable || this.#mustRoll())
    const writtenBytes = wantsWrite && !needsSegment ? this.#startWrite() : 0
    if (this.#flushingEnd === null && core.flushedEndOffset < core.writtenEndOffset) this.#startFlushIfDue()
    if (core.state.kind === 'open' && core.steps.isIdle && (needsSegment || this.#isCheckpointDue())) this.#maintain()
    return writtenBytes
  }

  acknowledge(): void {
    const core = this.#core
    if (core.state.kind === 'failed' || core.state.kind === 'closed') return
    core.options.sharedPoints?.write()
    const end = core.acknowledgedEnd
    const safeEnd = core.config.flushPolicy === 'fsync' ? core.flushedEndOffset : core.writtenEndOffset
    invariant(end <= safeEnd, 'a batch must not be acknowledged before its flush policy is met')
    while (this.#waiters.length > 0 && this.#waiters[0]!.targetOffset <= end) this.#waiters.shift()!.resolve(end)
    this.#listener?.onFlushed()
  }

  onJournaled(isDurable: boolean): void {
    invariant(this.#flushingEnd !== null, 'a journal entry must belong to the flush in flight')
    if (this.#core.state.kind === 'failed') this.#endFlush()
    else if (!isDurable) this.#finishFlush(this.#syncActiveFile())
    else {
      const recording = this.#advanceFlushedEnd(this.#flushingEnd)
      if (recording === null) this.#onFlushed()
      else this.#finishFlush(recording)
    }
  }

  /** Resolves when no write is in flight, nor a flush that an acknowledgement waits for; null if that is so now. */
  settled(): Promise<void> | null {
    const isFlushAwaited = this.#flushingEnd !== null && this.#core.config.flushPolicy === 'fsync'
    return this.#isWriting || isFlushAwaited ? this.#quiesce() : null
  }

  /** Retries a write after the disk was full. Called by a timer and after segments were deleted. */
  retryAfterDiskFull(): void {
    if (this.#core.state.kind === 'disk-full') this.#maintain()
  }

  /** Rejects flushes that wait for truncated offsets. */
  rejectFlushesBeyond(truncatedTo: Offset): void {
    const superseded = this.#waiters.filter((waiter) => waiter.targetOffset > truncatedTo)
    this.#waiters = this.#waiters.filter((waiter) => waiter.targetOffset <= truncatedTo)
    this.#requestedEnd = Math.min(this.#requestedEnd, truncatedTo)
    for (const waiter of superseded) waiter.reject(new LogFlushSupersededError(waiter.targetOffset, truncatedTo))
  }

  /** Writes and syncs all pending batches. Must run in a step. Errors: LOG_IO_FAILED, LOG_DISK_FULL. */
  async drain(): Promise<void> {
    await this.guardIo(async () => {
      while (this.#core.tail.pendingCount > 0) {
        await this.#prepareSegment()
        await this.#writeGroup()
      }
      await this.#sync()
      if (this.#checkpointer.hasPendingRoll) await this.#checkpointer.completeRoll()
    })
  }

  /**
   * Runs `maintenance`, and meanwhile lets the loop write the groups that fit the active segment. Must run in a step.
   * Rejects with the error of `maintenance`; a failed write only changes the log's state.
   */
  async writeAlongside(maintenance: () => Promise<void>): Promise<void> {
    this.#isAlongside = true
    this.wake()
    try {
      await maintenance()
    } finally {
      this.#isAlongside = false
      await this.settled()
    }
  }

  /**
   * Stops background syncs and releases the active file. Must run in a step, before batches are removed.
   *
   * @param syncsFirst false if the file is about to be deleted. Otherwise it must be true, because a write-back
   * error may be lost once the file is closed.
   */
  async releaseFile({ syncsFirst }: { readonly syncsFirst: boolean }): Promise<void> {
    await this.#quiesce()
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
      await this.#checkpointer.prepareWrites()
      await this.#roll()
      await this.#checkpointIfDue()
    })
  }

  /** Rejects all waiting flushes. The files stay as they are. */
  async close(): Promise<void> {
    await this.#quiesce()
    await this.#journaled?.syncSegment()
    this.#cancelBackgroundFlush?.()
    this.#cancelRetry?.()
    const error = this.#core.stateError() ?? new LogClosedError(this.#core.directory)
    this.#core.setState({ kind: 'closed' })
    this.#rejectFlushes(error)
    this.#releaseActiveFile()
  }

  /**
   * Runs an I/O operation. If it fails, the log's state becomes `disk-full` for a lack of disk space, file handles or
   * memory, and `failed` for any other I/O error.
   */
  async guardIo<T>(operation: () => Promise<T>): Promise<T> {
    try {
      return await operation()
    } catch (error) {
      throw this.#onIoError(error)
    }
  }

  fail(cause: unknown): LogIoError {
    const core = this.#core
    const operation = (cause as { syscall?: string } | null)?.syscall ?? 'write'
    const error = new LogIoError(core.activeSegment.logPath, operation, toOffset(core.flushedEndOffset), cause)
    core.setState({ kind: 'failed', error })
    this.#rejectFlushes(error)
    core.tail.clear()
    return error
  }

  #requestFlush(): void {
    this.#requestedEnd = this.#core.logEndOffset
    // Otherwise the end of the write or flush wakes the log.
    if (this.#wantsWrite() || !(this.#isWriting || this.#flushingEnd !== null)) this.wake()
  }

  #wantsWrite(): boolean {
    const { tail, config, writtenEndOffset, flushedEndOffset } = this.#core
    if (this.#isWriting || tail.pendingCount === 0) return false
    if (this.#requestedEnd <= writtenEndOffset && tail.pendingBytes < config.writeGroupBytesMax) return false
    if (config.flushPolicy !== 'fsync' || flushedEndOffset === writtenEndOffset) return true
    // One large group is written during a flush, so that the disk is always syncing.
    return this.#flushingEnd === writtenEndOffset && !this.#isSmall(tail.pendingBytes)
  }

  /** Whether a group of this size is written on the main thread. */
  #isSmall(sizeBytes: number): boolean {
    return sizeBytes <= this.#core.config.inlineWriteBytesMax || this.#suitsJournal(sizeBytes)
  }

  #suitsJournal(sizeBytes: number): boolean {
    const { journal } = this.#core
    return journal?.isInUse === true && journal.fits(sizeBytes) && this.#checkpointer.journalToken !== null
  }

  /** Returns the bytes that were written on this thread. */
  #startWrite(): number {
    const core = this.#core
    const { activeSegment, tail, config, openFiles } = core
    invariant(!this.#isWriting, 'only one write may be in flight')
    // While the frame before its own is in flight, the group may as well grow.
    const isJournaled = config.flushPolicy === 'fsync' && this.#suitsJournal(tail.pendingBytes)
    if (isJournaled && core.journal!.wakeAfterFrame(this)) return 0
    this.#activeLease ??= openFiles.acquireIfOpen(activeSegment.logPath)
    const file = this.#activeLease?.file
    if (file === undefined || file.writesBlock || !this.#isSmall(tail.pendingBytes)) {
      this.#finishWrite(this.#writeGroup())
      return 0
    }
    const { group, sizeBytes } = this.#nextGroup(file)
    try {
      file.writeSync(group, activeSegment.sizeBytes)
    } catch (error) {
      this.#finishWrite(this.#undoWrite(file, error))
      return 0
    }
    this.#onGroupWritten(group, sizeBytes)
    if (tail.pendingCount > 0 && config.flushPolicy !== 'fsync') this.wake()
    return sizeBytes
  }

  /** Leaves the loop until an asynchronous write has ended. */
  #finishWrite(writing: Promise<void>): void {
    this.#isWriting = true
    void this.guardIo(() => writing)
      .catch(rethrowIfBroken)
      .finally(() => {
        this.#isWriting = false
        this.#notifySettled()
        this.wake()
      })
  }

  /** Writes the next group of pending batches, of which at least one must fit the active segment. */
  async #writeGroup(): Promise<void> {
    const file = await this.#activeFile()
    const { activeSegment, config } = this.#core
    const { group, sizeBytes } = this.#nextGroup(file)
    try {
      if (sizeBytes <= config.inlineWriteBytesMax && !file.writesBlock) file.writeSync(group, activeSegment.sizeBytes)
      else await file.write(group, activeSegment.sizeBytes)
    } catch (error) {
      await this.#undoWrite(file, error)
    }
    this.#onGroupWritten(group, sizeBytes)
  }

  /** Truncates what a failed write has left if it can be retried, and rejects with its error. */
  async #undoWrite(file: FileHandle, error: unknown): Promise<never> {
    if (shortageOf(error) === null) throw error
    await file.truncate(this.#core.activeSegment.sizeBytes).catch((cause: unknown) => {
      throw this.fail(cause)
    })
    this.#hasUnsyncedTruncation = true
    throw error
  }

  /** The next pending batches, as many as fit a group and the active segment, at least one. */
  #nextGroup(file: FileHandle): { group: Buffer[]; sizeBytes: number } {
    const { activeSegment, config, tail } = this.#core
    invariant(file.path === activeSegment.logPath, 'the open file must be that of the active segment')
    const availableBytes = Math.min(config.writeGroupBytesMax, config.segmentBytesMax - activeSegment.sizeBytes)
    const group: Buffer[] = []
    let sizeBytes = 0
    for (let batch = tail.pendingAt(0); batch !== undefined; batch = tail.pendingAt(group.length)) {
      const fits = sizeBytes + batch.length <= availableBytes && activeSegment.canHold(lastOffsetOf(batch, 0))
      if (group.length > 0 && !fits) break
      group.push(batch)
      sizeBytes += batch.length
    }
    return { group, sizeBytes }
  }

  #onGroupWritten(group: readonly Buffer[], sizeBytes: number): void {
    const core = this.#core
    if (core.state.kind === 'failed') throw core.state.error
    invariant(baseOffsetOf(group[0]!, 0) === core.writtenEndOffset, 'a write must begin at the written end')
    const { activeSegment, config, options } = core
    const nowMs = options.clock.nowMs()
    for (const batch of group) activeSegment.addBatch(batch, 0, config.indexIntervalBytes, nowMs)
    core.writtenEndOffset = activeSegment.endOffset
    this.#journaled?.onWritten(group, sizeBytes)
    core.tail.markWritten(group.length)
    if (core.state.kind !== 'open') core.setState({ kind: 'open' })
    options.listener?.onWritten?.(core.writtenEndOffset, sizeBytes)
    if (config.flushPolicy !== 'fsync') core.commitLoop.markFlushed(this)
  }

  /** Makes everything that was written durable, through the journal if possible. */
  #startFlushIfDue(): void {
    const core = this.#core
    if (core.config.flushPolicy !== 'fsync' && !this.#isBackgroundFlushDue) {
      this.#cancelBackgroundFlush ??= core.options.clock.schedule(core.config.backgroundSyncDelayMs, () => {
        this.#cancelBackgroundFlush = null
        this.#isBackgroundFlushDue = core.flushedEndOffset < core.writtenEndOffset
        this.wake()
      })
      return
    }
    invariant(this.#flushingEnd === null, 'only one flush may be in flight')
    this.#isBackgroundFlushDue = false
    this.#flushingEnd = core.writtenEndOffset
    // The journal cannot make a truncation durable.
    const isAppendOnly = this.#isLengthDurable && !this.#hasUnsyncedTruncation
    if (isAppendOnly && this.#journaled?.append(this.#checkpointer.journalToken)) return
    this.#finishFlush(this.#syncActiveFile())
  }

  /** Leaves the loop until an asynchronous flush has ended. */
  #finishFlush(flushing: Promise<unknown>): void {
    void this.guardIo(() => flushing).then(
      () => this.#onFlushed(),
      (error: unknown) => {
        this.#endFlush()
        rethrowIfBroken(error)
      },
    )
  }

  #onFlushed(): void {
    const core = this.#core
    this.#endFlush()
    core.commitLoop.markFlushed(this)
    if (core.flushedEndOffset < core.logEndOffset) this.wake()
    else if (!this.#isWriting) this.#releaseActiveFile()
  }

  #endFlush(): void {
    this.#flushingEnd = null
    this.#notifySettled()
  }

  #notifySettled(): void {
    if (this.#onSettled.length > 0) for (const resolve of this.#onSettled.splice(0)) resolve()
  }

  /** Waits for the write and the flush in flight. Must run in a step, so that no other begins. */
  async #quiesce(): Promise<void> {
    while (this.#isWriting || this.#flushingEnd !== null)
      await new Promise<void>((resolve) => this.#onSettled.push(resolve))
  }

  /** Syncs all segments, and acknowledges. Must run in a step. */
  async #sync(): Promise<void> {
    const core = this.#core
    await this.#quiesce()
    if (core.state.kind === 'failed') throw core.state.error
    const isUnsynced = core.flushedEndOffset < core.writtenEndOffset || this.#journaled?.needsSync
    if (isUnsynced || this.#hasUnsyncedTruncation) await this.#syncActiveFile()
    this.#releaseActiveFile()
    this.acknowledge()
  }

  /** Runs one fdatasync for everything that was written, and then advances the flushed end offset. */
  async #syncActiveFile(): Promise<void> {
    const core = this.#core
    const { writtenEndOffset } = core
    invariant(core.state.kind !== 'failed', 'no sync may begin after a failed write or sync')
    // These writes can no longer be journaled, even if the sync does not begin.
    this.#isLengthDurable = false
    this.#journaled?.forgetWrites()
    const file = await this.#activeFile()
    if (core.hasUnsyncedName) await core.syncName()
    this.#hasUnsyncedTruncation = false
    await (this.#journaled?.sync(file, writtenEndOffset) ?? syncSegmentFile(core, file, this))
    this.#isLengthDurable = true
    await this.#advanceFlushedEnd(writtenEndOffset)
  }

  #advanceFlushedEnd(endOffset: Offset): Promise<unknown> | null {
    const core = this.#core
    invariant(
      core.flushedEndOffset <= endOffset && endOffset <= core.writtenEndOffset,
      'flushes must end in order, and cover only what is written',
    )
    core.flushedEndOffset = endOffset
    core.options.listener?.onFlushed?.(endOffset)
    return this.#checkpointer.writeRecoveryPoint()
  }

  async #activeFile(): Promise<FileHandle> {
    const { openFiles, activeSegment } = this.#core
    if (this.#activeLease !== null) return this.#activeLease.file
    const lease = await openFiles.acquire(activeSegment.logPath)
    // A write and a flush may both have waited.
    this.#releaseActiveFile()
    this.#activeLease = lease
    return lease.file
  }

  #releaseActiveFile(): void {
    this.#activeLease?.release()
    this.#activeLease = null
  }

  /** Starts a step that does whatever keeps the log from writing, and then the checkpoint that is due. */
  #maintain(): void {
    const core = this.#core
    const step = async (): Promise<void> => {
      const { kind } = core.state
      if (kind === 'failed' || kind === 'closed') return
      if (core.tail.pendingCount > 0) await this.#prepareSegment()
      if (kind === 'disk-full') {
        if (core.tail.pendingCount > 0) await this.#writeGroup()
        await this.#sync()
      }
      await this.#checkpointIfDue()
      if (kind === 'disk-full' && this.#cancelRetry === null) core.setState({ kind: 'open' })
    }
    this.#cancelRetry?.()
    this.#cancelRetry = null
    core.steps.run(() => this.guardIo(step)).catch(rethrowIfBroken)
  }

  async #prepareSegment(): Promise<void> {
    await this.#checkpointer.prepareWrites()
    if (this.#mustRoll()) await this.#roll()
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

  /**
   * Begins a new segment. The next checkpoint seals the old one. If the journal can cover both, this waits for no sync.
   */
  async #roll(): Promise<void> {
    const core = this.#core
    const checkpointer = this.#checkpointer
    const { logPath, sizeBytes, endOffset } = core.activeSegment
    // A recovery may have truncated the file without a sync, or with one that failed, which no later sync makes up for.
    // The truncated bytes could then reappear after a power loss.
    if (this.#isSegmentRecovered) {
      await this.#sync()
      await core.openFiles.withFile(logPath, (file) => file.truncate(sizeBytes))
      this.#hasUnsyncedTruncation = true
    }
    const isJournaled = this.#suitsJournal(0) && !checkpointer.hasPendingRoll
    if (!isJournaled || this.#hasUnsyncedTruncation || core.flushedEndOffset < endOffset) await this.#sync()
    const next = Segment.empty(core.directory, endOffset, core.openFiles)
    await core.openFiles.create(next.logPath)
    await this.#quiesce()
    this.#releaseActiveFile()
    this.#journaled?.onRolled()
    if (isJournaled) checkpointer.extendTokenOverRoll()
    core.segments = [...core.segments, next]
    core.hasUnsyncedName = true
    this.#isSegmentRecovered = false
  }

  #isCheckpointDue(): boolean {
    const { hasPendingRoll, needsJournalToken, bytesSinceCheckpoint } = this.#checkpointer
    return hasPendingRoll || needsJournalToken || bytesSinceCheckpoint >= this.#core.config.checkpointIntervalBytes
  }

  async #checkpointIfDue(): Promise<void> {
    const core = this.#core
    const checkpointer = this.#checkpointer
    if (checkpointer.hasPendingRoll) {
      await this.writeAlongside(async () => {
        await this.#journaled?.syncRolled()
        await checkpointer.completeRoll()
      })
    }
    if (checkpointer.bytesSinceCheckpoint >= core.config.checkpointIntervalBytes) {
      if (core.flushedEndOffset < core.writtenEndOffset) await this.#sync()
      const scan = await core.activeSegment.describeScanStart()
      await this.writeAlongside(async () => {
        await this.#journaled?.syncSegment()
        core.assertReadable()
        await checkpointer.advanceTo(scan)
      })
    }
    if (checkpointer.needsJournalToken) await checkpointer.rewrite()
  }

  #rejectFlushes(error: Error): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error)
    this.#listener?.onFlushFailed(error)
  }

  #onIoError(cause: unknown): Error {
    if (cause instanceof InvariantError || cause instanceof LogIoError || cause instanceof LogDiskFullError)
      return cause
    if (shortageOf(cause) === null) return this.fail(cause)
    const core = this.#core
    const error = new LogDiskFullError(core.activeSegment.logPath, cause)
    core.setState({ kind: 'disk-full', error })
    this.#cancelRetry?.()
    this.#cancelRetry = core.options.clock.schedule(core.config.diskFullRetryMs, () => {
      this.#cancelRetry = null
      this.retryAfterDiskFull()
    })
    return error
  }
}

/** Other errors of the writer have been reported through the log's state. */
function rethrowIfBroken(error: unknown): void {
  if (error instanceof InvariantError) throw error
}
