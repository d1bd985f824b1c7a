/**
 * The state of one open log, shared by the classes and functions that work on it.
 *
 * ```
 *  localStartOffset ......... flushedEndOffset ......... writtenEndOffset ......... logEndOffset
 *                  durable                  page cache                  memory
 * ```
 * Durable bytes are synced in the segment or copied to the journal.
 * Invariant: localStartOffset <= flushedEndOffset <= writtenEndOffset <= logEndOffset; only a truncation moves an end
 * back.
 * Invariant: `segments` is contiguous, ascending and never empty; the last one is active and ends at writtenEndOffset.
 *
 * Appended batches are written by the broker's commit loop. Any other change of files or segments is a *step*: one task
 * in the serial queue `steps`, during which the log is out of that loop.
 */
import { invariant, type Offset, toLeaderEpoch, toOffset } from '@stratalog/proto'
import { type BatchHeader, isControl, isTransactional, leaderEpochOf } from '@stratalog/proto/records'
import type { StartGap, StoredTransaction } from '@stratalog/proto/segment-files'
import { type Clock, sleepOn } from '../runtime/clock.ts'
import { type Semaphore, SerialQueue } from '../runtime/semaphore.ts'
import { type FileSystem, shortageOf } from '../storage/file-system.ts'
import { CommitLoop } from './commit-loop.ts'
import { ControlRuns } from './control-runs.ts'
import { DeletionRequests } from './deletion-requests.ts'
import type { Journal } from './journal/journal.ts'
import { LeaderEpochCache } from './leader-epoch-cache.ts'
import type { LogConfig } from './log-config.ts'
import {
  LogClosedError,
  LogDiskFullError,
  type LogIoError,
  LogOffsetOutOfRangeError,
  type LogSegmentCorruptError,
} from './log-errors.ts'
import { LogTransactions } from './log-transactions.ts'
import { lowerBound } from './lower-bound.ts'
import type { OpenFileCache } from './open-file-cache.ts'
import type { Segment } from './segment.ts'
import type { SharedRecoveryPoints } from './shared-recovery-points.ts'
import { TailCache, TailCacheBudget } from './tail-cache.ts'

/** The producer state as the partition encodes it. */
export interface StateSnapshot {
  /** The snapshot covers all batches below this offset. */
  readonly offset: Offset
  readonly bytes: Buffer
}

/** The state at the start of a log that is reset, which the batches below that start had established. */
export interface StartState {
  /** The offset below which records were deleted on request. */
  readonly deletedEnd: number
  /** The end of the last batch below the start that readers see. Only control batches follow it. */
  readonly visibleEnd: number
  /** Default: the control batches that follow `visibleEnd`. */
  readonly startGaps?: readonly StartGap[] | undefined
  /** The transactions that are open at the start, which retention or a deletion has passed. Default: none. */
  readonly transactions?: readonly StoredTransaction[] | undefined
  /** A snapshot of the derived state. */
  readonly producers: Buffer
}

/** The offsets that a partition's bucket holds. The end is exclusive. */
export interface RemoteRange {
  readonly startOffset: number
  readonly endOffset: number
}

/** Whether a log accepts appends, and if not, why. */
export type LogState =
  | { readonly kind: 'open' }
  /**
   * Out of disk space, file handles or memory. Appends are rejected, flushes wait for a successful write, reads work.
   */
  | { readonly kind: 'disk-full'; readonly error: LogDiskFullError }
  /** A final state. Nothing more is acknowledged, but durable data can be read. */
  | { readonly kind: 'failed'; readonly error: LogIoError }
  | { readonly kind: 'closed' }

export interface RecoveryReport {
  /** Bytes read to verify the end of the log; 0 after a clean stop. */
  readonly scannedBytes: number
  /** Bytes truncated after the last valid batch. */
  readonly truncatedBytes: number
  readonly truncatedReason: string | null
  readonly logEndOffset: Offset
}

export interface LogListener {
  onStateChange?(state: LogState): void
  /**
   * Called when a read or a scrub finds corruption below the flushed end. Resolves with true if batches were repaired,
   * and with false if none was found to be corrupt; the read is then repeated. A rejection fails the read.
   */
  repair?(error: LogSegmentCorruptError): Promise<boolean>
  /** Called for corruption below the flushed end that {@link repair} does not handle. The replica must stop serving. */
  onCorruption?(error: LogSegmentCorruptError): void
  onRecovered?(report: RecoveryReport): void
  /** @param writtenEndOffset exclusive end of the data in the page cache. */
  onWritten?(writtenEndOffset: Offset, sizeBytes: number): void
  /** @param flushedEndOffset exclusive end of the durable data. */
  onFlushed?(flushedEndOffset: Offset): void
  /** Durably creates the directory of an unwritten log before the first write. Called again after an error. */
  createDirectory?(): Promise<void>
}

/** State that is derived from the batches of a log and can be rebuilt from them. */
export interface DerivedState {
  /**
   * Receives the newest valid snapshot, before any call of {@link onRecoveredBatch}. Called when the log is opened, and
   * after a truncation with the `replay` option. Null means that there is no snapshot and the state starts empty.
   */
  onRecoveredSnapshot(snapshot: StateSnapshot | null): void
  /** Called with the header of every batch from the snapshot's offset, or the log start, to the log end. */
  onRecoveredBatch(header: BatchHeader): void
  /**
   * Returns a snapshot of exactly the batches below `endOffset`, the current log end. Called at segment rolls, at
   * checkpoints, on close, and just before {@link PartitionLog.open} resolves.
   */
  takeSnapshot(endOffset: Offset): Buffer
}

export interface PartitionLogOptions {
  /** `<topic>-<partition>` directory; created if missing. */
  readonly directory: string
  /**
   * Whether the log was never written and has no directory. If true, the listener creates the directory at the first
   * write. If false (the default), the directory is created immediately.
   */
  readonly isUnwritten?: boolean
  readonly fileSystem: FileSystem
  readonly config: LogConfig
  /** Limits the number of concurrent fdatasync calls. */
  readonly flusher: Semaphore
  readonly openFiles: OpenFileCache
  /** Takes the recovery point after each flush. Default: the log's own file does. */
  readonly sharedPoints?: SharedRecoveryPoints | undefined
  /** Default: a loop for this log alone. A log with a journal must use the journal's loop. */
  readonly commitLoop?: CommitLoop | undefined
  /** Makes small writes durable. Default: every flush syncs the segment. */
  readonly journal?: Journal | undefined
  /** Whether flushed batches may have been lost with the journal, so that the log may end early. Asked after its replay. */
  readonly hasLostJournal?: () => boolean
  /** The memory budget for caching the newest batches, shared by all partitions. Default: 1 MiB for this log. */
  readonly tailCacheBudget?: TailCacheBudget
  readonly clock: Pick<Clock, 'nowMs' | 'expiryTimeMs' | 'schedule'>
  readonly listener?: LogListener
  /** Known flushed end of the log. Invalid bytes below it are corruption, not a torn write. Default 0. */
  readonly knownFlushedEnd?: number
  /**
   * Whether to truncate everything beyond the flushed end, even if the page cache shows valid batches. Set after a
   * write or sync has failed in this process. Default false, which keeps the batches that a killed process wrote.
   */
  readonly dropUnflushed?: boolean
  readonly derivedState?: DerivedState
}

const NO_GAPS: readonly StartGap[] = []
const OPEN: LogState = { kind: 'open' }
const DEFAULT_TAIL_BYTES = 1024 * 1024

/** Runs the steps of a log one at a time, and keeps them apart from the writes of the commit loop. */
export class LogSteps {
  readonly #queue = new SerialQueue()
  #count = 0
  /** Null while the log is being recovered. */
  writer: { settled(): Promise<void> | null; wake(): void } | null = null

  /** Whether no step is running or waiting. */
  get isIdle(): boolean {
    return this.#count === 0
  }

  run<T>(step: () => Promise<T>): Promise<T> {
    this.#count++
    return this.#queue.run(async () => {
      try {
        await this.writer?.settled()
        return await step()
      } finally {
        if (--this.#count === 0) this.writer?.wake()
      }
    })
  }
}

export class LogCore {
  readonly options: PartitionLogOptions
  readonly directory: string
  readonly fileSystem: FileSystem
  readonly openFiles: OpenFileCache
  readonly journal: Journal | null
  readonly commitLoop: CommitLoop
  readonly steps: LogSteps = new LogSteps()
  /** Deletes the files of trimmed segments. A step that reuses their names, or ends the log, must wait for it. */
  readonly fileRemovals: SerialQueue = new SerialQueue()
  readonly epochs: LeaderEpochCache = new LeaderEpochCache()
  /** The newest runs of consecutive control batches, which readers never see. */
  controlRuns: ControlRuns = new ControlRuns()
  /** The requests to delete records, which are stored in the log as control batches. */
  deletions: DeletionRequests = new DeletionRequests()
  /** The transaction state of the log; null until the log has a transactional batch. */
  transactions: LogTransactions | null = null
  /** Exclusive end of the committed batches, as reported by the log's owner. */
  committedEnd: Offset = toOffset(0)
  readonly tail: TailCache
  config: LogConfig
  segments: Segment[] = []
  localStartOffset: Offset = toOffset(0)
  /** The gaps that end at the log start and at the start of `remoteRange`; see start-gaps.ts. */
  startGaps: readonly StartGap[] = NO_GAPS
  /** Set by the log's owner, which stores it. */
  remoteRange: RemoteRange | null = null
  flushedEndOffset: Offset = toOffset(0)
  writtenEndOffset: Offset = toOffset(0)
  logEndOffset: Offset = toOffset(0)
  /** Incremented by every truncation, so that reads in progress detect it and retry. */
  truncationCount = 0
  /** Incremented by every reset of the log. */
  resetCount = 0
  /** Exclusive end of the compacted part, in which each key occurs at most once. */
  cleanedEnd: Offset = toOffset(0)
  /** Segments below the log start whose files still exist, see log-trimming.ts. */
  undeletedSegments: Segment[] = []
  /** Incremented when compaction replaces a segment's file. Reads that began earlier may contain removed records. */
  replacementCount = 0
  /** The segment that compaction is now replacing. Meanwhile its path may refer to the old or the new file. */
  segmentBeingReplaced: Segment | null = null
  /** Serialises replacements and repairs of the index files of sealed segments. */
  readonly indexUpdateQueue: SerialQueue = new SerialQueue()
  /** The target offset of a running truncation or reset; null if none is running. Nothing may be appended meanwhile. */
  truncatingTo: Offset | null = null
  /**
   * Set while a truncation hides some of the batches that it keeps from their segment and its indexes. Readers wait for
   * it. If the truncation fails, it stays set and fails them too.
   */
  rewind: Promise<void> | null = null
  /** Set when the log starts to close. Operations then fail instead of waiting for disk space. */
  isClosing = false
  /** Whether the active segment's name may not be durable yet. */
  hasUnsyncedName = false
  #state: LogState = OPEN

  constructor(options: PartitionLogOptions) {
    this.options = options
    this.directory = options.directory
    this.fileSystem = options.fileSystem
    this.openFiles = options.openFiles
    this.journal = options.journal?.covers(options.directory) ? options.journal : null
    this.commitLoop = options.commitLoop ?? new CommitLoop()
    this.config = options.config
    this.tail = new TailCache(options.tailCacheBudget ?? new TailCacheBudget(DEFAULT_TAIL_BYTES))
  }

  get state(): LogState {
    return this.#state
  }

  /** First offset that clients can read, from this log or from the bucket; at most the log end. */
  get readableFrom(): Offset {
    const { remoteRange, localStartOffset } = this
    const isContiguous = remoteRange !== null && remoteRange.endOffset >= localStartOffset
    const needsBucket = isContiguous && remoteRange.startOffset !== this.gapStartAt(localStartOffset)
    return this.#skipDeleted(needsBucket ? Math.min(remoteRange.startOffset, localStartOffset) : localStartOffset)
  }

  /** The offset after the last deleted record. No record lies between it and {@link readableFrom}. */
  get earliestOffset(): Offset {
    return this.#skipDeleted(this.gapStartAt(this.readableFrom))
  }

  /** Returns the start of the gap that ends at `offset`; `offset` if there is none. */
  gapStartAt(offset: Offset): Offset {
    // A manifest of release 0.4.0 can have a visible end beyond its end, from which a fork derives an inverted gap.
    for (const [start, end] of this.startGaps) if (end === offset) return toOffset(Math.min(start, end))
    return offset
  }

  /** First offset that clients can read from this log: the log start, or higher after a deletion request. */
  get localReadableFrom(): Offset {
    return this.#skipDeleted(this.localStartOffset)
  }

  /** The end up to which a flush is complete under the log's policy. Offsets that are being truncated never count. */
  get acknowledgedEnd(): Offset {
    const end = this.config.flushPolicy === 'fsync' ? this.flushedEndOffset : this.writtenEndOffset
    return this.truncatingTo !== null && this.truncatingTo < end ? this.truncatingTo : end
  }

  get activeSegment(): Segment {
    return this.segments[this.segments.length - 1]!
  }

  /** Updates epochs, transactions, control runs and deletion requests for the log's newest batch, at `buffer[at]`. */
  trackBatch(buffer: Buffer, at: number, start: Offset, end: Offset): void {
    this.epochs.assign(toLeaderEpoch(leaderEpochOf(buffer, at)), start)
    const inTransaction = isTransactional(buffer, at)
    if (inTransaction) {
      this.transactions ??= new LogTransactions()
      // Abort markers stay visible, because Kafka clients need them to move past aborted records.
      if (this.transactions.append(buffer, at) !== null) return
    }
    if (!isControl(buffer, at)) return
    this.controlRuns.add(start, end, this.committedEnd)
    if (!inTransaction) this.deletions.maybeAdd(buffer, at)
  }

  /** Changes the state and notifies the listener. `failed` and `closed` are final, but a failed log can be closed. */
  setState(state: LogState): void {
    if (this.#state.kind === state.kind || this.#state.kind === 'closed') return
    if (this.#state.kind === 'failed' && state.kind !== 'closed') return
    this.#state = state
    this.options.listener?.onStateChange?.(state)
  }

  /** Errors: LOG_IO_FAILED, LOG_DISK_FULL, LOG_CLOSED. */
  assertAppendable(): void {
    if (this.#state.kind === 'open') return
    throw this.stateError() ?? new LogClosedError(this.directory)
  }

  /** Errors: LOG_IO_FAILED, LOG_CLOSED. */
  assertReadable(): void {
    const error = this.stateError()
    if (error !== null && !(error instanceof LogDiskFullError)) throw error
  }

  /** The error with which appends are rejected, or null. */
  stateError(): LogIoError | LogDiskFullError | LogClosedError | null {
    const state = this.#state
    if (state.kind === 'open') return null
    return state.kind === 'closed' ? new LogClosedError(this.directory) : state.error
  }

  /** Index of the last segment with baseOffset <= offset; -1 if none. */
  segmentIndexAt(offset: number): number {
    return lowerBound(0, this.segments.length, (index) => this.segments[index]!.baseOffset <= offset) - 1
  }

  /** Makes the name of a new active segment durable. It must be before anything relies on the file's own content. */
  async syncName(): Promise<void> {
    while (this.hasUnsyncedName) {
      const segment = this.activeSegment
      await this.fileSystem.syncDirectory(this.directory)
      if (segment === this.activeSegment) this.hasUnsyncedName = false
    }
  }

  /** Whether the segment is still in the log and has not been replaced. Waits for a running replacement first. */
  async containsSegment(segment: Segment): Promise<boolean> {
    if (this.segmentBeingReplaced !== null) await this.indexUpdateQueue.run(async () => undefined)
    return this.segments.includes(segment)
  }

  /**
   * Runs a search of the segments and their indexes. Repeats it if a truncation has overlapped it, or if a segment that
   * it needed was removed meanwhile.
   */
  async searchSegments<T>(search: () => Promise<T>): Promise<T> {
    for (;;) {
      while (this.rewind !== null) await this.rewind
      const { truncationCount, localStartOffset } = this
      try {
        const found = await search()
        if (this.truncationCount === truncationCount) return found
      } catch (error) {
        const hasChanged = this.truncationCount !== truncationCount || this.localStartOffset !== localStartOffset
        if (!(error instanceof LogOffsetOutOfRangeError && hasChanged)) throw error
      }
    }
  }

  /** Retries the operation while it fails for lack of disk space, file handles or memory, unless the log is closing. */
  async retryWhileDiskFull<T>(operation: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await operation()
        if (this.#state.kind === 'disk-full') this.setState(OPEN)
        return result
      } catch (cause) {
        if (shortageOf(cause) === null || this.isClosing) throw cause
        this.setState({ kind: 'disk-full', error: new LogDiskFullError(this.directory, cause) })
        await sleepOn(this.options.clock, this.config.diskFullRetryMs)
      }
    }
  }

  #skipDeleted(offset: number): Offset {
    return toOffset(Math.max(offset, Math.min(this.deletions.deletedEnd, this.logEndOffset)))
  }

  checkInvariants(): void {
    const { localStartOffset, flushedEndOffset, writtenEndOffset, logEndOffset, segments } = this
    invariant(localStartOffset <= flushedEndOffset, 'flushed end below log start')
    invariant(flushedEndOffset <= writtenEndOffset, 'flushed end beyond the written end')
    invariant(writtenEndOffset <= logEndOffset, 'written end beyond the log end')
    invariant(segments.length > 0, 'no segment')
    invariant(this.activeSegment.endOffset === writtenEndOffset, 'the active segment does not end at the written end')
    for (const [index, segment] of segments.entries()) {
      const next = segments[index + 1]
      invariant(next === undefined || next.baseOffset === segment.endOffset, 'gap between segments')
    }
  }
}
