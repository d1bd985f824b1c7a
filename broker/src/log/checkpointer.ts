/**
 * Writes the recovery checkpoint and the files that must be durable before it: indexes, state snapshot and epoch file.
 *
 * The checkpoint records the segments, epochs, log start and flushed end. It is replaced by one rename, so these change
 * atomically. It is written after a roll, every `checkpointIntervalBytes`, and at close if much was written
 * since the last checkpoint. A truncation is recorded in it first, so that startup can complete the truncation after a
 * crash.
 *
 * The checkpoint holds the *scan start*: the position from which recovery verifies the log. The *recovery point* is a
 * separate small file that records the flushed end after each flush.
 *
 * Write order: log bytes (synced by the caller), indexes, state snapshot, `leader-epoch-checkpoint`, `log-checkpoint`.
 * After a crash in between, the old checkpoint applies and everything newer is untrusted. Every method runs in a step
 * (LogCore.steps) and may be retried after an error.
 *
 * A *pending roll* has begun a segment that the checkpoint does not have yet. Recovery finds it by scanning.
 */
import { join } from 'node:path'
import { invariant } from '@stratalog/proto'
import {
  digestEpochs,
  encodeEpochCheckpoint,
  encodeLogCheckpoint,
  LEADER_EPOCH_CHECKPOINT_FILE,
  LOG_CHECKPOINT_FILE,
  LOG_CHECKPOINT_VERSION,
  type LogCheckpoint,
  type RecoveryPoint,
  type RedoOperation,
  type ScanStart,
} from '@stratalog/proto/segment-files'
import { shortageOf } from '../storage/file-system.ts'
import { writeNewFile } from '../storage/new-file.ts'
import type { LogCore } from './log-core.ts'
import type { RecoveryInputs } from './recovery-inputs.ts'
import { RecoveryPointWriter } from './recovery-point-writer.ts'
import { type Segment, scanStartAtBase } from './segment.ts'
import type { StateSnapshotFiles } from './state-snapshot-files.ts'

const SCAN_ALL: ScanStart = scanStartAtBase(0)

export class Checkpointer {
  readonly snapshots: StateSnapshotFiles
  readonly #core: LogCore
  readonly #recoveryPoints: RecoveryPointWriter
  /** The number of the last checkpoint written. Each recovery point names the generation that it belongs to. */
  #generation: number
  #scanStart: ScanStart
  /** Null if the checkpoint has no token, or is being replaced, or a failed write has left it unknown. */
  #journalToken: string | null
  /** See LogCheckpoint.mustReplaceToken. */
  #mustReplaceToken: boolean
  /** Whether the token also covers the segment of the pending roll. */
  #tokenSpansRoll = false
  /** Whether the log is from a release without a journal, and its checkpoint has not been rewritten yet. */
  #predatesJournal: boolean
  #writtenEpochVersion: number | null = null
  /** Whether creation of the directory has started. It may be incomplete. */
  #hasBegunCreatingDirectory: boolean
  /** Whether the directory is known to be complete. */
  #isDirectoryCreated: boolean
  /** Whether the directory has a checkpoint, and therefore a segment file to write to. */
  #hasFiles: boolean

  /**
   * @param lastCheckpoint the directory's checkpoint; null for an empty log without files.
   * @param epochFileIsCurrent whether the epoch file equals the epoch cache.
   */
  constructor(
    core: LogCore,
    inputs: Pick<RecoveryInputs, 'snapshots' | 'recoveryPointSequence'>,
    lastCheckpoint: Pick<LogCheckpoint, 'generation' | 'scan' | 'journalToken' | 'mustReplaceToken'> | null,
    epochFileIsCurrent: boolean,
  ) {
    this.#core = core
    this.snapshots = inputs.snapshots
    this.#generation = lastCheckpoint?.generation ?? 0
    this.#scanStart = lastCheckpoint?.scan ?? SCAN_ALL
    this.#journalToken = lastCheckpoint?.journalToken ?? null
    this.#mustReplaceToken = lastCheckpoint?.mustReplaceToken === true && this.#journalToken !== null
    this.#predatesJournal = lastCheckpoint !== null && this.#journalToken === null
    this.#recoveryPoints = new RecoveryPointWriter(core, inputs.recoveryPointSequence)
    if (epochFileIsCurrent) this.#writtenEpochVersion = core.epochs.version
    this.#hasBegunCreatingDirectory = core.options.isUnwritten !== true
    this.#isDirectoryCreated = this.#hasBegunCreatingDirectory
    this.#hasFiles = lastCheckpoint !== null
  }

  get hasBegunCreatingDirectory(): boolean {
    return this.#hasBegunCreatingDirectory
  }

  /** Whether the log may change without {@link prepareWrites}. */
  get isWritable(): boolean {
    return this.#hasFiles && !this.#mustReplaceToken
  }

  /** Durable when it resolves. */
  async prepareWrites(): Promise<void> {
    await this.createFiles()
    if (!this.#mustReplaceToken) return
    this.#journalToken = null
    await this.rewrite()
  }

  /** Creates the files that the first write needs. Durable when it resolves. */
  async createFiles(): Promise<void> {
    if (this.#hasFiles) return
    await this.#createDirectory()
    const { openFiles, activeSegment, segments } = this.#core
    await openFiles.create(activeSegment.logPath)
    await this.write(this.#scanStart, segments, null)
  }

  /** The token of the active segment; null if the log must bypass the journal. */
  get journalToken(): string | null {
    return this.hasPendingRoll && !this.#tokenSpansRoll ? null : this.#journalToken
  }

  /** Call it just before a roll, so that the new segment's writes continue under the token. */
  extendTokenOverRoll(): void {
    this.#tokenSpansRoll = true
  }

  get needsJournalToken(): boolean {
    return this.#predatesJournal && this.#core.journal?.isInUse === true
  }

  get hasPendingRoll(): boolean {
    return this.#scanStart.segmentBaseOffset !== this.#core.activeSegment.baseOffset
  }

  get scanOffset(): number {
    return this.#scanStart.offset
  }

  /** Bytes that recovery after a crash would read. */
  get bytesSinceCheckpoint(): number {
    return this.#core.activeSegment.sizeBytes - (this.hasPendingRoll ? 0 : this.#scanStart.position)
  }

  get isDueAtClose(): boolean {
    return this.bytesSinceCheckpoint > this.#core.config.closeWithoutCheckpointBytes
  }

  /** Records the flushed end. Returns null if that needs no waiting. */
  writeRecoveryPoint(): Promise<unknown> | null {
    return this.#recoveryPoints.write(this.#recoveryPoint())
  }

  /**
   * Moves the scan start to the end of the active segment, whose bytes must already be synced.
   * @param options.withSnapshot false after a truncation, when the producer state is not rebuilt yet.
   */
  async checkpoint({ withSnapshot = true }: { readonly withSnapshot?: boolean } = {}): Promise<void> {
    const { activeSegment, segments } = this.#core
    if (!this.#hasFiles) return await this.createFiles()
    const scan = await activeSegment.describeScanStart()
    await activeSegment.persistIndexes()
    if (withSnapshot) await this.#saveSnapshot()
    await this.write(scan, segments, null)
  }

  /**
   * Moves the scan start within a segment that may grow meanwhile. The token stays, because the segment has only grown.
   * @param scan the bytes below it must already be synced.
   */
  async advanceTo(scan: ScanStart): Promise<void> {
    const { activeSegment, segments } = this.#core
    await activeSegment.persistIndexes()
    await this.#saveSnapshot()
    await this.write(scan, segments, null, true)
  }

  /** Seals the segments before the active one, which may grow meanwhile. Their bytes must already be synced. */
  async completeRoll(): Promise<void> {
    const { activeSegment, segments } = this.#core
    await this.#saveSnapshot()
    await this.write(scanStartAtBase(activeSegment.baseOffset), segments, null, this.#tokenSpansRoll)
  }

  /**
   * Saves the producer state at the log start. A crash or a truncation can remove the later snapshots, and the batches
   * below the start can then no longer be replayed. Does nothing if the disk is full.
   */
  async saveStartSnapshot(): Promise<void> {
    const { options, localStartOffset } = this.#core
    if (options.derivedState === undefined || this.snapshots.offsets.includes(localStartOffset)) return
    try {
      await this.snapshots.save(localStartOffset, options.derivedState.takeSnapshot(localStartOffset), localStartOffset)
    } catch (error) {
      if (shortageOf(error) !== 'disk') throw error
    }
  }

  /**
   * Writes log start, segments and epochs without moving the scan start, for example after retention. The active segment
   * may grow meanwhile. A pending roll stays pending, because on a full disk retention must succeed first.
   */
  rewrite(): Promise<void> {
    const { segments } = this.#core
    const index = segments.findIndex(({ baseOffset }) => baseOffset === this.#scanStart.segmentBaseOffset)
    const scan = index === -1 ? scanStartAtBase(segments[0]!.baseOffset) : this.#scanStart
    return this.write(scan, segments.slice(0, Math.max(index, 0) + 1), null, this.#tokenSpansRoll)
  }

  /**
   * Seals the segments before the scan start, and writes the epoch file if it changed, and the checkpoint. Durable when
   * it resolves.
   * @param scan if it is new, so is the journal token, unless `keepsToken`. The bytes that have the old token must then
   * already be synced.
   * @param segments all segments up to the one that contains the scan start.
   * @param redo an operation that startup must complete if a crash interrupts it; null if there is none.
   */
  async write(
    scan: ScanStart,
    segments: readonly Segment[],
    redo: RedoOperation | null,
    keepsToken = false,
  ): Promise<void> {
    invariant(segments.at(-1)?.baseOffset === scan.segmentBaseOffset, 'the scan segment is not the last')
    const unsealed = segments.slice(0, -1).filter(({ sealedAtMs }) => sealedAtMs === null)
    try {
      for (const segment of unsealed) await segment.seal(this.#core.options.clock.nowMs())
      await this.#write(scan, segments, redo, keepsToken)
    } catch (error) {
      // Recovery may still scan these segments, so compaction must not replace them.
      for (const segment of unsealed) segment.sealedAtMs = null
      throw error
    }
  }

  async #write(
    scan: ScanStart,
    segments: readonly Segment[],
    redo: RedoOperation | null,
    keepsToken: boolean,
  ): Promise<void> {
    const core = this.#core
    await this.#createDirectory()
    await core.syncName()
    // Recovery does not need the epoch file of a new log, and writing it would delay the first record.
    if (this.#hasFiles) await this.#writeEpochs()
    const awaitsJournal = this.#mustReplaceToken && redo === null
    if (scan !== this.#scanStart && !keepsToken && !awaitsJournal) this.#journalToken = null
    const mustReplaceToken = this.#mustReplaceToken && this.#journalToken !== null
    const journalToken = this.#journalToken ?? core.journal?.newToken()
    const checkpoint = encodeLogCheckpoint({
      version: LOG_CHECKPOINT_VERSION,
      generation: this.#generation + 1,
      logStartOffset: core.localStartOffset,
      flushedEndOffset: core.flushedEndOffset,
      sealed: segments.slice(0, -1).map((segment) => segment.describeSealed()),
      scan,
      epochs: core.epochs.entries
        .filter((entry) => entry.startOffset < scan.offset)
        .map((entry) => [entry.epoch, entry.startOffset] as const),
      controlRuns: core.controlRuns.runs
        .filter((run) => run.start < scan.offset)
        .map((run) => [run.start, Math.min(run.end, scan.offset)] as const),
      startGaps: core.startGaps,
      ...(core.cleanedEnd === 0 ? {} : { cleanedEnd: core.cleanedEnd }),
      deletions: core.deletions.toStored(scan.offset),
      ...describeTransactions(core, scan.offset),
      ...(journalToken === undefined ? {} : { journalToken }),
      ...(mustReplaceToken && { mustReplaceToken }),
      redo,
    })
    const path = join(core.directory, LOG_CHECKPOINT_FILE)
    // The checkpoint of an empty log need not be written atomically, because recovery can do without it.
    const isEmptyLog = !this.#hasFiles && redo === null && scan.offset === 0
    await (isEmptyLog
      ? writeNewFile(core.fileSystem, path, checkpoint)
      : core.fileSystem.writeFileAtomic(path, checkpoint))
    this.#generation++
    this.#scanStart = scan
    this.#journalToken = journalToken ?? null
    this.#mustReplaceToken = mustReplaceToken
    this.#tokenSpansRoll &&= keepsToken && this.hasPendingRoll
    this.#predatesJournal = false
    this.#hasFiles = true
    // At startup, a recovery point of this generation proves that the checkpoint is durable.
    await this.#recoveryPoints.writeOwn(this.#recoveryPoint())
  }

  close(): Promise<void> {
    return this.#recoveryPoints.close()
  }

  #recoveryPoint(): RecoveryPoint {
    const { activeSegment, epochs, flushedEndOffset } = this.#core
    const { firstAppendMs, newestMs } = activeSegment
    return {
      generation: this.#generation,
      flushedEndOffset,
      epochDigest: digestEpochs(epochs.entries, this.#scanStart.offset, flushedEndOffset),
      // Recovery applies the times to the scan segment.
      times: firstAppendMs === null || this.hasPendingRoll ? null : { firstAppendMs, newestMs },
    }
  }

  async #createDirectory(): Promise<void> {
    if (this.#isDirectoryCreated) return
    this.#hasBegunCreatingDirectory = true
    await this.#core.options.listener?.createDirectory?.()
    this.#isDirectoryCreated = true
  }

  async #saveSnapshot(): Promise<void> {
    const { options, logEndOffset, localStartOffset } = this.#core
    if (options.derivedState === undefined || this.snapshots.offsets.at(-1) === logEndOffset) return
    await this.snapshots.save(logEndOffset, options.derivedState.takeSnapshot(logEndOffset), localStartOffset)
  }

  async #writeEpochs(): Promise<void> {
    const { directory, epochs, fileSystem } = this.#core
    const { version } = epochs
    if (this.#writtenEpochVersion === version) return
    const path = join(directory, LEADER_EPOCH_CHECKPOINT_FILE)
    await fileSystem.writeFileAtomic(path, encodeEpochCheckpoint(epochs.entries))
    this.#writtenEpochVersion = version
  }
}

function describeTransactions({ transactions }: LogCore, scanOffset: number): Pick<LogCheckpoint, 'transactions'> {
  const stored = transactions?.toStored(scanOffset) ?? []
  return stored.length === 0 ? {} : { transactions: stored }
}
