/**
 * Opens a log and repairs it after a crash. After a clean stop, recovery reads a few small files. After a crash, it
 * also verifies the batches since the last checkpoint. The *scan segment* is the segment in which that verification
 * starts. The *recovery point* is a small file that records how far the log was flushed after the checkpoint.
 *
 * ```
 *  sealed segments   | scan segment                              (later segments, after a crash while rolling)
 *  trusted: stat only| trusted    ^ scan.offset ... verified ... ^ flushed end ... verified ... ^ first invalid byte
 *                                  bad bytes here are an error      bad bytes here are a torn write: truncated
 * ```
 * Invariant: after recovery, every scanned batch is valid, and the epoch cache, the indexes and the control runs
 * (ranges of consecutive control batches) match the log. All of this is durable. A second recovery gives the same log.
 */

import { dirname } from 'node:path'
import { type Offset, toLeaderEpoch, toOffset } from '@stratalog/proto'
import { lastOffsetOf } from '@stratalog/proto/records'
import {
  decodeEpochCheckpoint,
  digestEpochs,
  type EpochEntry,
  encodeEpochCheckpoint,
  findBatchFault,
  type LogCheckpoint,
  type SealedSegment,
} from '@stratalog/proto/segment-files'
import { removeIfExists } from '../storage/file-system.ts'
import { type ScanEnd, scanBatches } from './batch-scan.ts'
import { Checkpointer } from './checkpointer.ts'
import { ControlRuns } from './control-runs.ts'
import { DeletionRequests } from './deletion-requests.ts'
import { segmentFilePath } from './file-names.ts'
import type { JournaledEnd } from './journal/journal-replay.ts'
import type { LogCore, RecoveryReport } from './log-core.ts'
import { LogSegmentCorruptError } from './log-errors.ts'
import { LogTransactions } from './log-transactions.ts'
import { type RecoveryInputs, readRecoveryInputs } from './recovery-inputs.ts'
import { restoreRecoveryPoint } from './recovery-point-writer.ts'
import { rewrite } from './rewrite.ts'
import { Segment, scanStartAtBase } from './segment.ts'
import { StateSnapshotFiles } from './state-snapshot-files.ts'

/**
 * If recovery scans more than this, it writes a checkpoint. Repeating such a scan at the next startup would take longer
 * than the checkpoint's syncs.
 */
const RESCANNED_BYTES_MAX = 8 * 1024 * 1024

/**
 * The write that is due after the producer state is rebuilt and before the first append:
 * - `checkpoint`: a full checkpoint.
 * - `recovery-point`: only the recovery point, which is enough if the scanned part is short.
 * - `nothing`: the files are already current.
 */
export type RequiredWrite = 'checkpoint' | 'recovery-point' | 'nothing'

export interface RecoveredLog {
  readonly checkpointer: Checkpointer
  readonly dueWrite: RequiredWrite
  readonly report: RecoveryReport
}

/**
 * Recovers the log from its directory and initialises `core` with its state.
 * Errors: LOG_SEGMENT_CORRUPT for corruption below the flushed end; file system errors.
 */
export async function recoverLog(core: LogCore): Promise<RecoveredLog> {
  const { directory, fileSystem } = core
  if (core.options.isUnwritten === true) return emptyLog(core, new StateSnapshotFiles(directory, fileSystem, []))
  await fileSystem.makeDirectory(directory)
  const journaledEnd = core.journal === null ? null : await core.journal.prepareOpen(directory)
  await restoreRecoveryPoint(core)
  const found = await readRecoveryInputs(directory, fileSystem)
  const flushedEndOffset = Math.max(found.flushedEndOffset, core.options.knownFlushedEnd ?? 0)
  const mayEndEarly = core.options.dropUnflushed !== true && core.options.hasLostJournal?.() === true
  // Without the journal, only what lies before the scan start is known to be in the segments.
  const inputs: RecoveryInputs = mayEndEarly
    ? { ...found, flushedEndOffset: found.checkpoint?.scan.offset ?? 0, recoveryPoint: null }
    : { ...found, flushedEndOffset }
  if (inputs.checkpoint !== null) {
    const checkpoint: LogCheckpoint = mayEndEarly ? { ...inputs.checkpoint, mustReplaceToken: true } : inputs.checkpoint
    const recovered = await new Recovery(core, inputs, checkpoint).run(journaledEnd)
    // The stored flushed end may lie beyond the log.
    return mayEndEarly ? { ...recovered, dueWrite: 'checkpoint' } : recovered
  }
  await fileSystem.syncDirectory(dirname(directory))
  await inputs.snapshots.removeBeyond(0)
  const created = emptyLog(core, inputs.snapshots, inputs.recoveryPointSequence)
  await created.checkpointer.createFiles()
  return created
}

/** Initialises an empty log in memory, without creating its files. */
function emptyLog(core: LogCore, snapshots: StateSnapshotFiles, recoveryPointSequence = 0): RecoveredLog {
  core.segments = [
    Segment.fromScanStart(core.directory, scanStartAtBase(0), core.openFiles, core.options.clock.nowMs()),
  ]
  const checkpointer = new Checkpointer(core, { snapshots, recoveryPointSequence }, null, true)
  const report = { scannedBytes: 0, truncatedBytes: 0, truncatedReason: null, logEndOffset: toOffset(0) }
  return { checkpointer, dueWrite: 'nothing', report }
}

class Recovery {
  readonly #core: LogCore
  readonly #inputs: RecoveryInputs
  readonly #checkpoint: LogCheckpoint
  /** Base offsets of the existing `.log` files, ascending. */
  #logBaseOffsets: readonly number[]
  #scannedBytes = 0
  /** The number of sealed segments before the scan segment. */
  #sealedCount = 0
  /** By segment base offset, the file position of the first batch that might be unsynced. */
  readonly #unsyncedFrom = new Map<Offset, number>()
  /**
   * Whether files were created or removed. A checkpoint is then due, because its directory sync makes those changes
   * durable.
   */
  #directoryEntriesChanged = false
  /**
   * Whether some records have an unknown age. Their age then counts from this startup, and a checkpoint must record
   * that time.
   */
  #isAgeUnknown = false
  /** The offset below which the arrival times of the scan segment's batches are known. */
  #knownTimesEndOffset = 0

  constructor(core: LogCore, inputs: RecoveryInputs, checkpoint: LogCheckpoint) {
    this.#core = core
    this.#inputs = inputs
    this.#checkpoint = checkpoint
    this.#logBaseOffsets = inputs.logBaseOffsets
  }

  /** @param journaledEnd the end up to which the journal may be replayed again; null if it will not be. */
  async run(journaledEnd: JournaledEnd | null): Promise<RecoveredLog> {
    const core = this.#core
    const checkpoint = this.#checkpoint
    // If the process was killed between a checkpoint's rename and its directory sync, the rename is not durable yet.
    if (this.#inputs.recoveryPoint === null) await core.fileSystem.syncDirectory(core.directory)
    await this.#completeInterruptedOperation()
    await this.#removeLeftovers()
    for (const sealed of checkpoint.sealed) await this.#openSealedSegment(sealed)
    this.#sealedCount = core.segments.length
    await this.#removeMerged()
    core.localStartOffset = toOffset(checkpoint.logStartOffset)
    core.cleanedEnd = toOffset(checkpoint.cleanedEnd ?? 0)
    core.epochs.reset(
      checkpoint.epochs.map(([epoch, start]) => ({ epoch: toLeaderEpoch(epoch), startOffset: toOffset(start) })),
    )
    core.controlRuns = new ControlRuns(
      checkpoint.controlRuns.map(([start, end]) => ({ start: toOffset(start), end: toOffset(end) })),
    )
    core.startGaps = checkpoint.startGaps ?? [
      [core.controlRuns.visibleEnd(core.localStartOffset), core.localStartOffset],
    ]
    core.deletions = new DeletionRequests(checkpoint.deletions)
    if (checkpoint.transactions !== undefined) core.transactions = new LogTransactions(checkpoint.transactions)
    const scanEnd = await this.#scanSegments()
    const truncatedBytes = await this.#repairLogEnd(scanEnd)
    const { epochFile } = this.#inputs
    const { entries } = core.epochs
    const epochFileIsCurrent =
      epochFile.length === 0 ? entries.length === 0 : epochFile.equals(encodeEpochCheckpoint(entries))
    // A checkpoint with a new journal token keeps the entries of truncated batches from overwriting new ones.
    const hasStaleEntries = journaledEnd !== null && liesBeyond(journaledEnd, core.activeSegment)
    const { journalToken: _, ...withoutToken } = checkpoint
    const lastCheckpoint = hasStaleEntries ? withoutToken : checkpoint
    const checkpointer = new Checkpointer(core, this.#inputs, lastCheckpoint, epochFileIsCurrent)
    const report: RecoveryReport = {
      scannedBytes: this.#scannedBytes,
      truncatedBytes,
      truncatedReason: truncatedBytes > 0 ? (scanEnd.reason ?? 'segments after a gap') : null,
      logEndOffset: core.logEndOffset,
    }
    const needsCheckpoint =
      hasStaleEntries || this.#scannedBytes > RESCANNED_BYTES_MAX || (await this.#mustCheckpoint())
    const due = needsCheckpoint ? 'checkpoint' : this.#isRecoveryPointCurrent() ? 'nothing' : 'recovery-point'
    return { checkpointer, dueWrite: due, report }
  }

  /**
   * Whether a new checkpoint is needed. The most important reason is a completed truncation, which the next startup
   * would otherwise repeat. Other reasons are unsynced directory entries, unsealed segments, untrusted index entries,
   * and an epoch file that contradicts the log.
   */
  async #mustCheckpoint(): Promise<boolean> {
    const { redo, generation } = this.#checkpoint
    // The first checkpoint is written in place, so only a recovery point proves that its content was synced.
    const mayBeUnsynced = generation === 1 && this.#inputs.recoveryPoint === null
    if (
      redo !== null ||
      generation === 0 ||
      mayBeUnsynced ||
      this.#directoryEntriesChanged ||
      this.#isAgeUnknown ||
      this.#hasInterruptedRoll()
    )
      return true
    return !this.#epochFileMatches() || (await this.#hasUntrustedIndexEntries())
  }

  #epochFileMatches(): boolean {
    const { epochFile } = this.#inputs
    if (epochFile.length === 0) return true
    const { entries } = this.#core.epochs
    const isKnown = ({ epoch, startOffset }: EpochEntry): boolean =>
      entries.some((entry) => entry.epoch === epoch && entry.startOffset === startOffset)
    return decodeEpochCheckpoint(epochFile)?.every(isKnown) ?? false
  }

  /** Whether the recovery point is current, in which case startup need not write anything. */
  #isRecoveryPointCurrent(): boolean {
    const { recoveryPoint } = this.#inputs
    const { logEndOffset, activeSegment } = this.#core
    if (recoveryPoint?.flushedEndOffset !== logEndOffset) return false
    return recoveryPoint.times !== null || activeSegment.sizeBytes === 0
  }

  /** Completes an interrupted truncation or reset. */
  async #completeInterruptedOperation(): Promise<void> {
    const { redo, scan } = this.#checkpoint
    if (redo === null) return
    const isReset = redo.kind === 'reset'
    const removed = this.#logBaseOffsets.filter((base) => isReset || base > scan.segmentBaseOffset)
    for (const base of removed.toReversed()) await this.#removeSegment(base)
    if (redo.kind === 'truncate')
      await this.#truncateFile(segmentFilePath(this.#core.directory, scan.segmentBaseOffset, 'log'), redo.position)
    await this.#removeSnapshotsBeyond(redo.kind === 'truncate' ? redo.endOffset : -1)
    await this.#core.fileSystem.syncDirectory(this.#core.directory)
  }

  /** Deletes segments that retention had removed, and index files without a log. */
  async #removeLeftovers(): Promise<void> {
    const { sealed, scan } = this.#checkpoint
    const firstBase = sealed[0]?.baseOffset ?? scan.segmentBaseOffset
    for (const base of this.#logBaseOffsets) if (base < firstBase) await this.#removeSegment(base)
    const known = new Set([
      ...this.#logBaseOffsets,
      ...sealed.map((segment) => segment.baseOffset),
      scan.segmentBaseOffset,
    ])
    for (const base of this.#inputs.indexBaseOffsets) if (!known.has(base)) await this.#removeSegment(base)
  }

  /** Deletes the segments that compaction has merged into an earlier one. */
  async #removeMerged(): Promise<void> {
    const { segments } = this.#core
    const opened = new Set<number>(segments.map(({ baseOffset }) => baseOffset))
    for (const base of new Set([...this.#logBaseOffsets, ...this.#inputs.indexBaseOffsets]))
      if (!opened.has(base) && base < (segments.at(-1)?.endOffset ?? 0)) await this.#removeSegment(base)
  }

  async #openSealedSegment(sealed: SealedSegment): Promise<void> {
    const { directory, fileSystem, openFiles, segments } = this.#core
    if (sealed.baseOffset < (segments.at(-1)?.endOffset ?? 0)) return
    const path = segmentFilePath(directory, sealed.baseOffset, 'log')
    const sizeBytes = this.#logBaseOffsets.includes(sealed.baseOffset) ? await fileSystem.size(path) : null
    if (sizeBytes === null) throw new LogSegmentCorruptError(path, sealed.baseOffset, 0, 'the file is missing')
    const trusted = await this.#resolveInterruptedReplacement(sealed, sizeBytes)
    if (sizeBytes !== trusted.sizeBytes) {
      const reason = `the file has ${sizeBytes} bytes, ${sealed.sizeBytes} were sealed`
      throw new LogSegmentCorruptError(path, sealed.baseOffset, Math.min(sizeBytes, sealed.sizeBytes), reason)
    }
    // The directory was copied here, and the age of its records is unknown.
    if (trusted.newestMs === undefined && trusted.sealedAtMs === 0) this.#isAgeUnknown = true
    segments.push(Segment.sealed(directory, trusted, openFiles, this.#core.options.clock.nowMs()))
  }

  /**
   * Determines from the file size whether an interrupted compaction left the old or the compacted file. Deletes the
   * indexes, because they may belong to the other file.
   */
  async #resolveInterruptedReplacement(sealed: SealedSegment, sizeBytes: number): Promise<SealedSegment> {
    const { replacement, ...before } = sealed
    if (replacement === undefined) return sealed
    const { directory, fileSystem, openFiles } = this.#core
    for (const kind of ['index', 'timeindex', 'txnindex'] as const) {
      const path = segmentFilePath(directory, sealed.baseOffset, kind)
      openFiles.invalidate(path)
      openFiles.indexes.invalidate(path)
      await removeIfExists(fileSystem, path)
    }
    // The checkpoint must not refer to a file whose rename is not durable.
    await fileSystem.syncDirectory(directory)
    this.#directoryEntriesChanged = true
    return sizeBytes === replacement.sizeBytes ? { ...before, ...replacement } : before
  }

  /** Scans from the checkpoint to the first invalid batch or the end of the last segment. */
  async #scanSegments(): Promise<ScanEnd> {
    const core = this.#core
    const { scan } = this.#checkpoint
    let segment = Segment.fromScanStart(core.directory, scan, core.openFiles, core.options.clock.nowMs())
    this.#restoreTimes(segment)
    if (!this.#logBaseOffsets.includes(scan.segmentBaseOffset)) await this.#createScanSegment(segment)
    for (;;) {
      core.segments.push(segment)
      const scanEnd = await this.#scanSegment(segment)
      if (scanEnd.reason !== null) return scanEnd
      // Continue if a segment follows without a gap. It was created by a roll whose checkpoint was not written.
      if (!this.#logBaseOffsets.includes(segment.endOffset) || segment.sizeBytes === 0) return scanEnd
      segment = Segment.empty(core.directory, segment.endOffset, core.openFiles)
    }
  }

  async #createScanSegment(segment: Segment): Promise<void> {
    const { flushedEndOffset } = this.#inputs
    if (segment.sizeBytes > 0 || flushedEndOffset > segment.baseOffset) {
      throw new LogSegmentCorruptError(segment.logPath, segment.baseOffset, 0, 'the file is missing')
    }
    await this.#core.openFiles.create(segment.logPath)
    this.#logBaseOffsets = [...this.#logBaseOffsets, segment.baseOffset].sort((left, right) => left - right)
    this.#directoryEntriesChanged = true
  }

  async #scanSegment(segment: Segment): Promise<ScanEnd> {
    const { fileSystem, openFiles } = this.#core
    const fileBytes = await fileSystem.size(segment.logPath)
    if (fileBytes < segment.sizeBytes) return { position: fileBytes, reason: `the file has ${fileBytes} bytes` }
    if (fileBytes === segment.sizeBytes) return { position: fileBytes, reason: null }
    const scanEnd = await openFiles.withFile(segment.logPath, (file) =>
      scanBatches(file, segment.sizeBytes, fileBytes, (buffer, at, sizeBytes) =>
        this.#recoverBatch(segment, buffer, at, sizeBytes),
      ),
    )
    this.#scannedBytes += scanEnd.scannedBytes
    return scanEnd
  }

  /** Adds the batch to the log's state, or returns why it is invalid. */
  #recoverBatch(segment: Segment, buffer: Buffer, at: number, sizeBytes: number): string | null {
    const core = this.#core
    const baseOffset = segment.endOffset
    if (core.options.dropUnflushed === true && baseOffset >= this.#inputs.flushedEndOffset) return 'its sync has failed'
    const fault = findBatchFault(buffer, at, sizeBytes, baseOffset, core.epochs.latestEpoch)
    if (fault !== null) return fault
    core.trackBatch(buffer, at, baseOffset, toOffset(lastOffsetOf(buffer, at) + 1))
    if (baseOffset >= this.#inputs.flushedEndOffset && !this.#unsyncedFrom.has(segment.baseOffset)) {
      this.#unsyncedFrom.set(segment.baseOffset, segment.sizeBytes)
    }
    // The arrival times of earlier batches were restored from the recovery point.
    const arrivedMs = baseOffset < this.#knownTimesEndOffset ? null : core.options.clock.nowMs()
    segment.addBatch(buffer, at, core.config.indexIntervalBytes, arrivedMs)
    return null
  }

  /** Restores the scan segment's timestamps from the recovery point, if the segment had batches at that flush. */
  #restoreTimes(segment: Segment): void {
    const { recoveryPoint } = this.#inputs
    if (recoveryPoint === null || recoveryPoint.times === null) return
    if (recoveryPoint.flushedEndOffset <= segment.baseOffset) return
    this.#knownTimesEndOffset = recoveryPoint.flushedEndOffset
    segment.firstAppendMs = recoveryPoint.times.firstAppendMs
    segment.newestMs = recoveryPoint.times.newestMs
  }

  /**
   * Truncates a torn write at the end, or reports corruption; syncs what was scanned.
   * @returns truncated bytes.
   */
  async #repairLogEnd(scanEnd: ScanEnd): Promise<number> {
    const core = this.#core
    const { activeSegment, fileSystem } = core
    const { endOffset, logPath, sizeBytes } = activeSegment
    const { flushedEndOffset } = this.#inputs
    if (endOffset < flushedEndOffset || scanEnd.position < sizeBytes) {
      const reason = `${scanEnd.reason ?? 'the log ends early'}; it was synced up to offset ${flushedEndOffset}`
      throw new LogSegmentCorruptError(logPath, endOffset, scanEnd.position, reason)
    }
    this.#checkEpochDigest(logPath)
    const tornBytes = (await fileSystem.size(logPath)) - sizeBytes
    let truncatedBytes = tornBytes
    for (const base of this.#logBaseOffsets.toReversed()) {
      if (base <= activeSegment.baseOffset) break
      truncatedBytes += await fileSystem.size(segmentFilePath(core.directory, base, 'log'))
      await this.#removeSegment(base)
    }
    if (tornBytes > 0) await this.#truncateFile(logPath, sizeBytes)
    await this.#removeSnapshotsBeyond(endOffset)
    if (this.#scannedBytes > 0 || this.#hasInterruptedRoll()) await this.#syncScanned()
    core.flushedEndOffset = endOffset
    core.writtenEndOffset = endOffset
    core.logEndOffset = endOffset
    return truncatedBytes
  }

  /** Checks that the scanned epochs equal those that were flushed. */
  #checkEpochDigest(path: string): void {
    const { recoveryPoint } = this.#inputs
    if (recoveryPoint === null) return
    const { offset, position } = this.#checkpoint.scan
    const found = digestEpochs(this.#core.epochs.entries, offset, recoveryPoint.flushedEndOffset)
    if (found === recoveryPoint.epochDigest) return
    throw new LogSegmentCorruptError(
      path,
      offset,
      position,
      'the leader epochs after the scan start differ from those that were flushed',
    )
  }

  /** Whether a roll was interrupted: segments follow the scan segment. */
  #hasInterruptedRoll(): boolean {
    return this.#core.segments.length > this.#sealedCount + 1
  }

  /** Whether the size of one of the active segment's index files differs from the size that the checkpoint covers. */
  async #hasUntrustedIndexEntries(): Promise<boolean> {
    const { fileSystem, activeSegment } = this.#core
    const { offsetIndex, timeIndex, abortedIndex } = activeSegment
    for (const { path, persistedBytes } of [offsetIndex, timeIndex, ...(abortedIndex === null ? [] : [abortedIndex])]) {
      if ((await fileSystem.exists(path)) && (await fileSystem.size(path)) !== persistedBytes) return true
    }
    return false
  }

  /**
   * Syncs the scanned batches beyond the flushed end, which a killed process has left in the page cache.
   *
   * They are rewritten first, because after a failed sync the kernel marks their pages as clean, and another sync would
   * succeed without writing them.
   */
  async #syncScanned(): Promise<void> {
    const { segments, openFiles, options } = this.#core
    const scanned = segments.slice(this.#sealedCount)
    for (const segment of scanned) {
      const from = this.#unsyncedFrom.get(segment.baseOffset)
      if (from !== undefined) {
        await openFiles.withFile(segment.logPath, async (file) => {
          await rewrite(file, from, segment.sizeBytes)
          await file.datasync()
        })
      }
      if (segment !== segments.at(-1)) await segment.seal(options.clock.nowMs())
    }
  }

  async #truncateFile(path: string, length: number): Promise<void> {
    await this.#core.openFiles.withFile(path, async (file) => {
      await file.truncate(length)
      await file.datasync()
    })
  }

  async #removeSegment(base: number): Promise<void> {
    const { directory, fileSystem, openFiles } = this.#core
    for (const path of Segment.paths(directory, base)) {
      openFiles.invalidate(path)
      await removeIfExists(fileSystem, path)
    }
    this.#logBaseOffsets = this.#logBaseOffsets.filter((other) => other !== base)
    this.#directoryEntriesChanged = true
  }

  async #removeSnapshotsBeyond(endOffset: number): Promise<void> {
    if (await this.#inputs.snapshots.removeBeyond(endOffset)) this.#directoryEntriesChanged = true
  }
}

function liesBeyond({ segmentBaseOffset, position }: JournaledEnd, { baseOffset, sizeBytes }: Segment): boolean {
  return segmentBaseOffset === baseOffset ? position > sizeBytes : segmentBaseOffset > baseOffset
}
