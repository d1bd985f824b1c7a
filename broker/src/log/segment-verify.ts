/**
 * Verifies segment files for `stratalog segment verify`.
 *
 * The checks of the `.log` file are: sizes, magic bytes, contiguous offsets, CRCs, and epochs against the checkpoint.
 * Nothing may be missing before the next segment, or before the offset up to which the log was fsynced. Every index
 * entry must refer to an existing batch, and the `.txnindex` and the epoch file must match the batches. An incomplete
 * last batch is accepted if it may be a torn or ongoing write. No file is modified.
 */
import { basename, dirname, join } from 'node:path'
import { toLeaderEpoch, toOffset } from '@stratalog/proto'
import { lastOffsetOf, leaderEpochOf, maxTimestampOf, recordCountOf } from '@stratalog/proto/records'
import {
  AbortMarkerCollector,
  decodeEpochCheckpoint,
  findBatchFault,
  findCorruption,
  LEADER_EPOCH_CHECKPOINT_FILE,
  OFFSET_INDEX_ENTRY_BYTES,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  TIME_INDEX_ENTRY_BYTES,
} from '@stratalog/proto/segment-files'
import { type FileSystem, readIfExists } from '../storage/file-system.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { findAbortedIndexFault } from './aborted-index-verify.ts'
import { scanBatches, segmentBytes } from './batch-scan.ts'
import { segmentFilePath } from './file-names.ts'
import { findLostJournal, openRecoveredSegment, type ReadableFile } from './journal/recovered-files.ts'
import { segmentPaths } from './segment-dump.ts'
import { SyncedState } from './synced-state.ts'

export interface SegmentProblem {
  readonly path: string
  /** Byte position in the file. */
  readonly position: number
  readonly reason: string
}

export interface SegmentVerdict {
  readonly path: string
  readonly baseOffset: number
  /** End of the last valid batch (exclusive). */
  readonly endOffset: number
  readonly sizeBytes: number
  readonly batchCount: number
  readonly recordCount: number
  /** Bytes after the last valid batch. If no problem is reported, they are a torn or ongoing write. */
  readonly incompleteBytes: number
  readonly problems: readonly SegmentProblem[]
}

export interface VerifyReport {
  /** Whether no problem was found. */
  readonly sound: boolean
  readonly segments: readonly SegmentVerdict[]
  /** Problems of the segments, then those of the directory. */
  readonly problems: readonly SegmentProblem[]
}

export interface SegmentVerifyOptions {
  /** Default: the real file system. */
  readonly fileSystem?: FileSystem
}

/**
 * Verifies one segment if `path` is its `.log` or index file, or all segments if `path` is a directory.
 * Errors: NOT_A_SEGMENT, file system errors. Corruption is reported in the result.
 */
export async function verifySegment(path: string, options: SegmentVerifyOptions = {}): Promise<VerifyReport> {
  const fileSystem = options.fileSystem ?? new NodeFileSystem()
  const paths = await segmentPaths(path, fileSystem)
  const isSingleFile = paths.length === 1 && paths[0]!.path === path
  const directory = isSingleFile ? dirname(path) : path
  const synced = await SyncedState.read(directory, fileSystem)
  const sizeOf = (baseOffset: number): Promise<number> => fileSystem.size(segmentFilePath(directory, baseOffset, 'log'))
  const baseOffsets: number[] = []
  for (const baseOffset of new Set(paths.map((file) => file.baseOffset)))
    if (isSingleFile || !(await synced.isMerged(baseOffset, sizeOf))) baseOffsets.push(baseOffset)
  const followingBaseOffset = isSingleFile ? await findNextBaseOffset(directory, baseOffsets[0]!, fileSystem) : null
  const segments: SegmentVerdict[] = []
  const epochStarts = new Map<number, number>()
  for (const [index, baseOffset] of baseOffsets.entries()) {
    const nextBaseOffset = baseOffsets[index + 1] ?? followingBaseOffset
    const options = { fileSystem, directory, baseOffset, nextBaseOffset, synced, epochStarts }
    segments.push(await new SegmentCheck(options).run())
  }
  const checked = withEpochDigestChecked(segments, synced, epochStarts)
  const problems = checked.flatMap((segment) => segment.problems)
  if (!isSingleFile) problems.push(...(await checkEpochFile(fileSystem, directory, segments, epochStarts)))
  const lost = await findLostJournal(fileSystem, directory)
  if (lost !== null) problems.push({ ...lost, position: 0 })
  return { sound: problems.length === 0, segments: checked, problems }
}

/** Base offset of the segment after the one at `baseOffset`; null if that is the last. */
async function findNextBaseOffset(
  directory: string,
  baseOffset: number,
  fileSystem: FileSystem,
): Promise<number | null> {
  const siblings = await segmentPaths(directory, fileSystem)
  return siblings.find((file) => file.baseOffset > baseOffset)?.baseOffset ?? null
}

/** Adds a problem to the last segment if the newest batches' epochs differ from the digest stored at the last sync. */
function withEpochDigestChecked(
  segments: readonly SegmentVerdict[],
  synced: SyncedState,
  epochStarts: ReadonlyMap<number, number>,
): readonly SegmentVerdict[] {
  if (segments.some(({ problems }) => problems.length > 0)) return segments
  const last = segments.at(-1)!
  const found = Array.from(epochStarts, ([startOffset, epoch]) => ({
    epoch: toLeaderEpoch(epoch),
    startOffset: toOffset(startOffset),
  }))
  const reason = synced.checkEpochDigest(found, segments[0]!.baseOffset, last.endOffset)
  return reason === null
    ? segments
    : segments.with(-1, { ...last, problems: [{ path: last.path, position: 0, reason }] })
}

async function checkEpochFile(
  fileSystem: FileSystem,
  directory: string,
  segments: readonly SegmentVerdict[],
  epochStarts: ReadonlyMap<number, number>,
): Promise<SegmentProblem[]> {
  const path = join(directory, LEADER_EPOCH_CHECKPOINT_FILE)
  const bytes = await readIfExists(fileSystem, path)
  if (bytes === null) return []
  const entries = decodeEpochCheckpoint(bytes)
  if (entries === null) return [{ path, position: 0, reason: 'not an epoch checkpoint' }]
  const [first, last] = [segments[0]!, segments.at(-1)!]
  const problems: SegmentProblem[] = []
  for (const { epoch, startOffset } of entries) {
    if (startOffset < first.baseOffset || startOffset >= last.endOffset) continue
    const found = epochStarts.get(startOffset)
    const isFirst = startOffset === first.baseOffset
    if (found === epoch || (isFirst && found !== undefined && found >= epoch)) continue
    problems.push({ path, position: 0, reason: `epoch ${epoch} does not begin at offset ${startOffset}` })
  }
  return problems
}

interface SegmentCheckOptions {
  readonly fileSystem: FileSystem
  readonly directory: string
  readonly baseOffset: number
  /** Null for the last segment. */
  readonly nextBaseOffset: number | null
  readonly synced: SyncedState
  /** Leader epochs found in earlier segments, keyed by each epoch's start offset. This segment's are added to it. */
  readonly epochStarts: Map<number, number>
}

class SegmentCheck {
  readonly #fileSystem: FileSystem
  readonly #directory: string
  readonly #baseOffset: number
  readonly #nextBaseOffset: number | null
  readonly #isLast: boolean
  readonly #synced: SyncedState
  readonly #epochStarts: Map<number, number>
  readonly #path: string
  readonly #problems: SegmentProblem[] = []
  /**
   * Index entries that no batch has matched yet: offset index entries by position, time index entries by last offset.
   */
  readonly #unmatchedOffsetEntries = new Map<number, number>()
  readonly #unmatchedTimeEntries = new Map<number, number>()
  #endOffset: number
  #epoch = 0
  #batchCount = 0
  #recordCount = 0

  constructor({ fileSystem, directory, baseOffset, nextBaseOffset, synced, epochStarts }: SegmentCheckOptions) {
    this.#fileSystem = fileSystem
    this.#directory = directory
    this.#baseOffset = baseOffset
    this.#nextBaseOffset = nextBaseOffset
    this.#isLast = nextBaseOffset === null
    this.#synced = synced
    this.#epochStarts = epochStarts
    this.#path = segmentFilePath(directory, baseOffset, 'log')
    this.#endOffset = baseOffset
    this.#epoch = Math.max(0, ...epochStarts.values())
  }

  async run(): Promise<SegmentVerdict> {
    // Indexes are loaded first, so that every entry refers to a batch that a running broker has already written.
    await this.#loadIndexes()
    const abortedIndexPath = segmentFilePath(this.#directory, this.#baseOffset, 'txnindex')
    const abortedIndex = await readIfExists(this.#fileSystem, abortedIndexPath)
    const markers = new AbortMarkerCollector(abortedIndex ?? Buffer.alloc(0))
    const file = await openRecoveredSegment(this.#fileSystem, this.#path)
    try {
      const sizeBytes = await file.size()
      const end = await this.#checkLog(file, sizeBytes, markers)
      if (abortedIndex !== null) this.#checkAbortedIndex(abortedIndexPath, abortedIndex, markers)
      this.#reportUnmatchedIndexEntries()
      return {
        path: this.#path,
        baseOffset: this.#baseOffset,
        endOffset: this.#endOffset,
        sizeBytes,
        batchCount: this.#batchCount,
        recordCount: this.#recordCount,
        incompleteBytes: sizeBytes - end,
        problems: this.#problems,
      }
    } finally {
      await file.close()
    }
  }

  /** @returns the position after the last valid batch. */
  async #checkLog(file: ReadableFile, sizeBytes: number, markers: AbortMarkerCollector): Promise<number> {
    let isCompleteButInvalid = false
    const { position, reason } = await scanBatches(file, 0, sizeBytes, (buffer, at, batchBytes, filePosition) => {
      const fault =
        findBatchFault(buffer, at, batchBytes, this.#endOffset, this.#epoch) ??
        this.#synced.checkEpoch(this.#endOffset, leaderEpochOf(buffer, at))
      isCompleteButInvalid = fault !== null
      if (fault !== null) return fault
      this.#acceptBatch(buffer, at, filePosition)
      markers.visit(buffer, at)
      return null
    })
    // A whole but invalid batch is never a write in progress; nothing after it can be checked.
    if (reason !== null && (isCompleteButInvalid || !this.#isLast)) this.#addProblem(this.#path, position, reason)
    else if (reason !== null) {
      const corruption = await findCorruption(segmentBytes(file, sizeBytes), position, this.#endOffset)
      if (corruption !== null) this.#addProblem(this.#path, position, `${reason}; ${corruption.evidence}`)
    }
    this.#checkEnd(position)
    return position
  }

  /** Checks that the valid batches reach the next segment, or the offset up to which the log was synced. */
  #checkEnd(position: number): void {
    const [end, next, syncedEnd] = [this.#endOffset, this.#nextBaseOffset, this.#synced.endOffset]
    if (next !== null && next !== end) {
      this.#addProblem(this.#path, position, `ends at offset ${end}, the next segment begins at ${next}`)
    } else if (next === null && end < syncedEnd) {
      this.#addProblem(this.#path, position, `the log ends at offset ${end}; it was synced up to offset ${syncedEnd}`)
    }
  }

  #acceptBatch(buffer: Buffer, at: number, position: number): void {
    const lastOffset = lastOffsetOf(buffer, at)
    const epoch = leaderEpochOf(buffer, at)
    if (epoch > this.#epoch || this.#epochStarts.size === 0) this.#epochStarts.set(this.#endOffset, epoch)
    this.#epoch = epoch
    if (this.#unmatchedOffsetEntries.get(position) === lastOffset) this.#unmatchedOffsetEntries.delete(position)
    if (this.#unmatchedTimeEntries.get(lastOffset) === maxTimestampOf(buffer, at))
      this.#unmatchedTimeEntries.delete(lastOffset)
    this.#endOffset = lastOffset + 1
    this.#batchCount++
    this.#recordCount += recordCountOf(buffer, at)
  }

  /** Reads both indexes; their keys must ascend. */
  async #loadIndexes(): Promise<void> {
    await this.#loadIndex('index', OFFSET_INDEX_ENTRY_BYTES, (bytes, at) => {
      const { lastOffset, position } = readOffsetIndexEntry(bytes, at, this.#baseOffset)
      this.#unmatchedOffsetEntries.set(position, lastOffset)
      return ['offset', lastOffset]
    })
    await this.#loadIndex('timeindex', TIME_INDEX_ENTRY_BYTES, (bytes, at) => {
      const { timestamp, lastOffset } = readTimeIndexEntry(bytes, at, this.#baseOffset)
      this.#unmatchedTimeEntries.set(lastOffset, timestamp)
      return ['timestamp', timestamp]
    })
  }

  async #loadIndex(
    kind: 'index' | 'timeindex',
    entryBytes: number,
    visit: (bytes: Buffer, at: number) => [field: string, key: number],
  ): Promise<void> {
    const path = segmentFilePath(this.#directory, this.#baseOffset, kind)
    const bytes = (await readIfExists(this.#fileSystem, path)) ?? Buffer.alloc(0)
    const wholeBytes = bytes.length - (bytes.length % entryBytes)
    if (wholeBytes < bytes.length && !this.#isLast) this.#addProblem(path, wholeBytes, 'the last entry is incomplete')
    let previous = -1
    for (let at = 0; at < wholeBytes; at += entryBytes) {
      const [field, key] = visit(bytes, at)
      if (key <= previous) this.#addProblem(path, at, `${field} ${key} follows ${previous}`)
      previous = key
    }
  }

  #checkAbortedIndex(path: string, file: Buffer, markers: AbortMarkerCollector): void {
    // The markers after a corrupt batch are unknown.
    if (this.#problems.some((problem) => problem.path === this.#path)) return
    const indexedEnd = this.#synced.indexedEndOffset ?? this.#nextBaseOffset ?? 0
    const fault = findAbortedIndexFault(file, markers, indexedEnd)
    if (fault !== null) this.#addProblem(path, fault.position, fault.reason)
  }

  #reportUnmatchedIndexEntries(): void {
    const name = basename(this.#path)
    for (const [position, lastOffset] of this.#unmatchedOffsetEntries) {
      const reason = `no batch at byte ${position} of ${name} ends at offset ${lastOffset}`
      this.#addProblem(segmentFilePath(this.#directory, this.#baseOffset, 'index'), 0, reason)
    }
    for (const [lastOffset, timestamp] of this.#unmatchedTimeEntries) {
      const reason = `no batch of ${name} ends at offset ${lastOffset} with timestamp ${timestamp}`
      this.#addProblem(segmentFilePath(this.#directory, this.#baseOffset, 'timeindex'), 0, reason)
    }
  }

  #addProblem(path: string, position: number, reason: string): void {
    this.#problems.push({ path, position, reason })
  }
}
