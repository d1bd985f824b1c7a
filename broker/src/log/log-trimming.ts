/** Removes the oldest part of a log: by retention, by committed deletion requests, or up to an offset. */
import { InvariantError, invariant, type Offset, toOffset } from '@stratalog/proto'
import { shortageOf } from '../storage/file-system.ts'
import type { Checkpointer } from './checkpointer.ts'
import type { LogCore } from './log-core.ts'
import { LogDiskFullError } from './log-errors.ts'
import type { LogReader } from './log-reader.ts'
import { removeIndexes, removeSegment } from './log-truncation.ts'
import type { LogWriter } from './log-writer.ts'
import { logStartAfterRetention, type RetentionLimits, type RetentionResult } from './retention.ts'
import type { Segment } from './segment.ts'
import { recordsEndBelow } from './start-gaps.ts'

interface Trim {
  readonly localStartOffset: Offset
  readonly removed: readonly Segment[]
  /** Resolves when their files are deleted. */
  readonly removal?: Promise<void>
}

export class LogTrimming {
  readonly #core: LogCore
  readonly #checkpointer: Checkpointer
  readonly #writer: LogWriter
  readonly #reader: LogReader

  constructor(core: LogCore, checkpointer: Checkpointer, writer: LogWriter, reader: LogReader) {
    this.#reader = reader
    this.#core = core
    this.#checkpointer = checkpointer
    this.#writer = writer
  }

  /** Deletes all segments below `localStartOffset`, which must not exceed the flushed end or the high watermark. */
  deleteTo(localStartOffset: Offset): Promise<RetentionResult> {
    return this.#trim(() => this.#deleteBelowIfNeeded(localStartOffset))
  }

  /**
   * Executes the deletion requests below `committedEnd`: records them in the checkpoint and deletes their segments. The
   * log must be committed and flushed up to `committedEnd`. Durable when it resolves.
   */
  executeDeletions(committedEnd: Offset): Promise<RetentionResult> {
    const core = this.#core
    return this.#trim(async () => {
      core.assertReadable()
      if (!core.deletions.hasDue(committedEnd)) return this.#deleteBelowIfNeeded(core.localStartOffset)
      return this.#deleteBelow(toOffset(Math.max(core.localStartOffset, core.deletions.takeDue(committedEnd))))
    })
  }

  /**
   * Deletes segments below the high watermark that exceed the retention time or size. The active segment is deleted
   * only if all of it expired or was deleted on request. Also rolls an active segment older than `segmentMaxAgeMs`.
   * @param leaderStart the leader's log start offset, or 0 if it is unknown; see {@link logStartAfterRetention}.
   * @param retainFromOffset no record at or after this offset expires.
   */
  enforceRetention(
    nowMs: number,
    highWatermark: Offset,
    leaderStart: number,
    retainFromOffset: number,
  ): Promise<RetentionResult> {
    const core = this.#core
    const expirableEnd = toOffset(Math.min(highWatermark, retainFromOffset))
    return this.#trim(async () => {
      core.assertReadable()
      const start = this.#hasOnlyDeletedRecords(highWatermark)
        ? core.writtenEndOffset
        : logStartAfterRetention(core.segments, core.config, nowMs, expirableEnd, leaderStart)
      const { firstAppendMs } = core.activeSegment
      const tooOld = firstAppendMs !== null && nowMs - firstAppendMs >= core.config.segmentMaxAgeMs
      if (tooOld || start === core.writtenEndOffset) await this.#rollUnlessDiskFull()
      return this.#deleteBelowIfNeeded(
        toOffset(Math.min(start ?? core.localStartOffset, core.activeSegment.baseOffset)),
      )
    })
  }

  /** Deletes the segments that exceed the limits and end at or below `uploadedEnd`. */
  enforceLocalRetention(limits: RetentionLimits, nowMs: number, uploadedEnd: Offset): Promise<RetentionResult> {
    const core = this.#core
    return this.#trim(async () => {
      core.assertReadable()
      const start = logStartAfterRetention(core.segments, limits, nowMs, uploadedEnd) ?? core.localStartOffset
      if (start === core.writtenEndOffset) await this.#rollUnlessDiskFull()
      return this.#deleteBelowIfNeeded(toOffset(Math.min(start, core.activeSegment.baseOffset)))
    })
  }

  /** Whether the leader's log start could make retention delete more, and is therefore worth requesting. */
  retentionDependsOnLeader(nowMs: number, highWatermark: Offset): boolean {
    const { segments, config } = this.#core
    const startFor = (leaderStart: number): number | null =>
      logStartAfterRetention(segments, config, nowMs, highWatermark, leaderStart)
    return startFor(highWatermark) !== startFor(0)
  }

  /** Files are deleted after the step, because that can take hundreds of milliseconds, during which writes would wait. */
  async #trim(step: () => Promise<Trim>): Promise<RetentionResult> {
    const { localStartOffset, removed, removal } = await this.#core.steps.run(step)
    await removal
    const sizeBytes = removed.reduce((sum, segment) => sum + segment.sizeBytes, 0)
    return { localStartOffset, segmentCount: removed.length, sizeBytes }
  }

  /** Starts a new segment. If the disk is full, does nothing: the active segment stays until older ones are deleted. */
  async #rollUnlessDiskFull(): Promise<void> {
    if (this.#core.state.kind !== 'open') return
    try {
      await this.#writer.roll()
    } catch (error) {
      if (!(error instanceof LogDiskFullError)) throw error
    }
  }

  /** Whether the files hold only deleted records and control batches. */
  #hasOnlyDeletedRecords(highWatermark: Offset): boolean {
    const { deletions, segments, writtenEndOffset, logEndOffset, controlRuns } = this.#core
    if (deletions.deletedEnd <= segments[0]!.baseOffset) return false
    const isCommitted = highWatermark === writtenEndOffset && writtenEndOffset === logEndOffset
    return isCommitted && controlRuns.visibleEnd(writtenEndOffset) <= deletions.deletedEnd
  }

  async #deleteBelowIfNeeded(localStartOffset: Offset): Promise<Trim> {
    const core = this.#core
    core.assertReadable()
    invariant(
      localStartOffset <= core.flushedEndOffset,
      () => `deletion up to ${localStartOffset}, which is not durable`,
    )
    if (localStartOffset <= core.localStartOffset && core.undeletedSegments.length === 0) {
      return { localStartOffset: core.localStartOffset, removed: [] }
    }
    return this.#deleteBelow(localStartOffset)
  }

  /** Advances the log start and deletes all segments below it except the active one. */
  async #deleteBelow(localStartOffset: Offset): Promise<Trim> {
    const core = this.#core
    if (localStartOffset > core.localStartOffset) {
      const recordsEnd = await this.#recordsEndBelow(localStartOffset)
      const kept = core.startGaps.filter(([, end]) => end === core.remoteRange?.startOffset)
      core.startGaps = recordsEnd < localStartOffset ? [...kept, [recordsEnd, localStartOffset]] : kept
    }
    const firstKept = core.segments.findIndex((segment) => segment.endOffset > localStartOffset)
    const removed = core.segments.slice(0, firstKept === -1 ? core.segments.length - 1 : firstKept)
    core.localStartOffset = localStartOffset
    core.tail.dropBelow(localStartOffset)
    core.segments = core.segments.slice(removed.length)
    core.undeletedSegments.push(...removed)
    // Keep the leader epochs from the offset at which recovery starts to scan, because recovery verifies them against a
    // digest that is stored in the recovery point.
    core.epochs.dropBelow(toOffset(Math.min(localStartOffset, this.#checkpointer.scanOffset)))
    await this.#writer.guardIo(() => this.#writer.writeAlongside(() => this.#writeCheckpoint()))
    const unlisted = core.undeletedSegments.splice(0)
    return { localStartOffset, removed: unlisted, removal: core.fileRemovals.run(() => this.#removeFiles(unlisted)) }
  }

  /** Segments are deleted even if they cannot be read. */
  async #recordsEndBelow(offset: Offset): Promise<Offset> {
    try {
      return await recordsEndBelow(this.#core, this.#reader, offset, { stopsAtEmptyBatch: false, skipsRepair: true })
    } catch (error) {
      if (error instanceof InvariantError) throw error
      return this.#core.controlRuns.visibleEnd(offset)
    }
  }

  /**
   * Writes a checkpoint without the removed segments.
   *
   * Writing the checkpoint takes one or two free disk blocks. If the disk is full, the indexes of the removed segments
   * are deleted first. If that does not free enough, the call fails and may be repeated later.
   */
  async #writeCheckpoint(): Promise<void> {
    const core = this.#core
    // The removed records may be seconds old, so their producers can still retry them, or have open transactions.
    if (core.undeletedSegments.length > 0) await this.#checkpointer.saveStartSnapshot()
    try {
      await this.#checkpointer.rewrite()
    } catch (error) {
      if (shortageOf(error) !== 'disk') throw error
      for (const segment of core.undeletedSegments) await removeIndexes(core, segment)
      await this.#checkpointer.rewrite()
    }
  }

  /** After an error, the next trim deletes the remaining files. */
  async #removeFiles(segments: readonly Segment[]): Promise<void> {
    const core = this.#core
    const remaining = [...segments]
    try {
      await this.#writer.guardIo(async () => {
        for (; remaining.length > 0; remaining.shift()) await removeSegment(core, remaining[0]!)
      })
    } finally {
      core.undeletedSegments.unshift(...remaining)
    }
    this.#writer.retryAfterDiskFull()
  }
}
