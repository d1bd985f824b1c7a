/**
 * The readable range of a partition in a data directory: from its log start to the end that the broker knew to be
 * committed.
 *
 * The committed end comes from the broker's file of committed offsets. Everything below it was written to this disk, so
 * corruption there is an error. Data after the committed end may be incomplete or uncommitted, and is not read.
 *
 * A log may end before the committed end in one valid case: the replica was replaced by a new one that has not caught
 * up yet. So if the log ends with a complete batch, and nothing shows that it was ever longer, its end is used instead.
 *
 * The log start comes from the checkpoint, not from the files. A broker advances the log start before it deletes a
 * segment. If the first file starts after the log start, a file has been lost.
 */

import type { StratalogError } from '@stratalog/proto'
import { type Corruption, findCorruption, type LogCheckpoint } from '@stratalog/proto/segment-files'
import { partitionError } from '../errors.ts'
import type { OffsetRange } from '../gap.ts'
import type { SourceBounds } from '../source.ts'
import type { DataDirectory, FoundPartition } from './data-directory.ts'
import { floorPosition, headerAt, isValidBatch, walkHeaders } from './header-walk.ts'
import { missingRanges } from './missing-ranges.ts'
import {
  listSegments,
  readCheckpoint,
  readRecoveryPoint,
  type SegmentFile,
  segmentBaseOffsets,
} from './partition-files.ts'
import { type SegmentHandle, segmentBytes, withFile } from './segment-handle.ts'
import { scanSegment } from './segment-scan.ts'

const SCAN_CHUNK_BYTES = 1024 * 1024
/**
 * Maximum attempts to list the files while the checkpoint keeps changing. A broker writes a checkpoint whenever it
 * creates or deletes a segment.
 */
const ATTEMPTS_MAX = 10

/** A partition's files at one moment. */
export interface PartitionState {
  readonly directory: string
  readonly logStartOffset: number
  /** The end of the committed records (exclusive). */
  readonly committedEnd: number
  /** The segment files, ascending; some may lie below the log start. */
  readonly segments: readonly SegmentFile[]
  readonly checkpoint: LogCheckpoint | null
  /** Ranges whose files are missing, ascending. */
  readonly missing: readonly OffsetRange[]
  /** Set if the newest records may have been lost with the journal. */
  readonly journalLoss: StratalogError | null
}

/**
 * Reads a partition's files and bounds.
 * @param unsafeToLogEnd read to the end of the log, even if the recorded committed end is earlier or missing.
 * Errors: OFFSET_NOT_AVAILABLE when the committed end is unknown; CORRUPT_MESSAGE when the journal is lost.
 */
export async function partitionState(
  dataDir: DataDirectory,
  partition: FoundPartition,
  unsafeToLogEnd: boolean,
): Promise<PartitionState> {
  const journalLoss = await dataDir.journal.findLoss(partition, partition.directory)
  if (journalLoss !== null && !unsafeToLogEnd) throw journalLoss
  // Read the committed offsets before listing the files, so that the files contain at least those offsets.
  const committed = await dataDir.committed(partition)
  const { checkpoint, segments: files } = await consistentFiles(partition.directory)
  const segments = await dataDir.journal.complete(partition.directory, checkpoint, files)
  // A directory copied from Kafka has neither a checkpoint nor committed offsets. Its log starts at the first segment.
  const isLogStartRecorded = checkpoint !== null || committed !== null
  const logStartOffset = isLogStartRecorded
    ? Math.max(checkpoint?.logStartOffset ?? 0, committed?.logStartOffset ?? 0)
    : (segments[0]?.baseOffset ?? 0)
  let committedEnd = committed?.committedEnd ?? null
  const recoveryPoint = await readRecoveryPoint(partition.directory, checkpoint?.generation ?? null)
  const flushedEnd = Math.max(checkpoint?.flushedEndOffset ?? 0, recoveryPoint, logStartOffset)
  if (unsafeToLogEnd) {
    committedEnd = Math.max(committedEnd ?? 0, flushedEnd, await endOfValidBatches(segments))
  } else if (committedEnd !== null && !isLastFileMissing(checkpoint, segments)) {
    committedEnd = Math.min(committedEnd, Math.max(flushedEnd, await clampToCleanLogEnd(segments, committedEnd)))
  }
  if (committedEnd === null) throw committedEndUnknownError(dataDir, partition)
  committedEnd = Math.max(committedEnd, logStartOffset)
  const bases = segments.map(({ baseOffset }) => baseOffset)
  const missing = missingRanges(logStartOffset, committedEnd, bases, segmentBaseOffsets(checkpoint))
  return { directory: partition.directory, logStartOffset, committedEnd, segments, checkpoint, missing, journalLoss }
}

/** Reads a consistent pair of checkpoint and file list, although a broker may write between the reads. */
async function consistentFiles(
  directory: string,
): Promise<{ readonly checkpoint: LogCheckpoint | null; readonly segments: readonly SegmentFile[] }> {
  let checkpoint = await readCheckpoint(directory)
  for (let attempts = 1; ; attempts++) {
    const segments = await listSegments(directory)
    const after = await readCheckpoint(directory)
    if (after?.generation === checkpoint?.generation || attempts === ATTEMPTS_MAX)
      return { checkpoint: after, segments }
    checkpoint = after
  }
}

/**
 * Whether the active segment's file is lost. That file normally exists as long as the log does, even if it is empty.
 */
function isLastFileMissing(checkpoint: LogCheckpoint | null, segments: readonly SegmentFile[]): boolean {
  const activeBaseOffset = checkpoint?.scan.segmentBaseOffset
  return activeBaseOffset !== undefined && !segments.some(({ baseOffset }) => baseOffset >= activeBaseOffset)
}

/** One offset after the log stands for the records that may have been lost with the journal, and reads as corrupt. */
export function readableEnd({ committedEnd, journalLoss }: PartitionState): number {
  return journalLoss === null ? committedEnd : committedEnd + 1
}

/** Returns the bounds without the control batches at the end, which readers do not see. */
export async function visibleBounds(state: PartitionState): Promise<SourceBounds> {
  const { logStartOffset, committedEnd, segments } = state
  if (state.journalLoss !== null) return { logStartOffset, visibleEnd: readableEnd(state) }
  let visibleEnd = committedEnd
  for (const segment of segments.toReversed()) {
    if (visibleEnd <= logStartOffset) break
    if (segment.baseOffset >= visibleEnd) continue
    const dataEnd = await withFile(segment, (file) => endOfData(file, segment, visibleEnd))
    if (dataEnd === null) return { logStartOffset, visibleEnd: committedEnd }
    visibleEnd = dataEnd
    if (dataEnd > segment.baseOffset) break
  }
  return { logStartOffset, visibleEnd: Math.max(visibleEnd, logStartOffset) }
}

/**
 * Returns the end offset of the segment's last data batch below `endOffset`, or the segment's base offset if there is
 * none. A corrupt control batch counts as a data batch. Returns null if the batches do not reach `endOffset`, so that
 * corruption does not look like the end of the log.
 */
async function endOfData(file: SegmentHandle, segment: SegmentFile, endOffset: number): Promise<number | null> {
  let end = endOffset
  while (end > segment.baseOffset) {
    let firstOffset: number | null = null
    let batchEndOffset: number | null = null
    let dataEnd: number | null = null
    for await (const located of walkHeaders(file, await floorPosition(file, segment, end - 1))) {
      const { header } = located
      if (header.baseOffset >= end) break
      firstOffset ??= header.baseOffset
      batchEndOffset = header.lastOffset + 1
      if (!header.control || !(await isValidBatch(file, located))) dataEnd = batchEndOffset
    }
    if (firstOffset === null || batchEndOffset !== end) return null
    if (dataEnd !== null) return dataEnd
    end = firstOffset
  }
  return segment.baseOffset
}

/**
 * Returns the end of the log if it ends with a complete batch before `endOffset`; otherwise `endOffset`, so that
 * reading reports the corruption.
 */
async function clampToCleanLogEnd(segments: readonly SegmentFile[], endOffset: number): Promise<number> {
  const last = segments.at(-1)
  if (last === undefined || last.baseOffset >= endOffset) return endOffset
  const clampedEnd = await withFile(last, async (file) => {
    let end = last.baseOffset
    let position = 0
    for await (const located of walkHeaders(file, await floorPosition(file, last, endOffset - 1))) {
      end = located.header.lastOffset + 1
      if (end >= endOffset) return endOffset
      position = located.position + located.header.sizeBytes
    }
    return position === (await file.stat()).size ? end : endOffset
  })
  return clampedEnd ?? endOffset
}

/**
 * Returns the end offset of the last segment, excluding a torn write at its end. Corruption earlier in the file does
 * not shorten the result, so that reading reports it.
 */
async function endOfValidBatches(segments: readonly SegmentFile[]): Promise<number> {
  const last = segments.at(-1)
  if (last === undefined) return 0
  const validEnd = await withFile(last, async (file) => {
    // Capture the file size before the scan, so that a batch that a running broker completes meanwhile does not look
    // corrupt.
    const bytes = await segmentBytes(file)
    let position = await floorPosition(file, last, Number.MAX_SAFE_INTEGER)
    let end = (position === 0 ? null : await headerAt(file, position))?.baseOffset ?? last.baseOffset
    for (;;) {
      const scan = scanSegment(file, {
        position,
        expectedOffset: null,
        endOffset: Number.MAX_SAFE_INTEGER,
        chunkBytes: SCAN_CHUNK_BYTES,
        minEpoch: 0,
        epochAt: () => null,
      })
      let invalidAt: number | null = null
      for await (const step of scan) {
        if (step.kind === 'batches') end = step.nextOffset
        else invalidAt = step.position
      }
      if (invalidAt === null) return end
      const corruption: Corruption | null = await findCorruption(bytes, invalidAt, end)
      if (corruption === null) return end
      if (corruption.next === null) return Math.max(end, corruption.endOffset)
      position = corruption.next.position
    }
  })
  return validEnd ?? last.baseOffset
}

function committedEndUnknownError(dataDir: DataDirectory, found: FoundPartition): StratalogError {
  const message = `${dataDir.path} does not record how far ${found.topic}-${found.partition} is committed`
  return partitionError('OFFSET_NOT_AVAILABLE', found, message, {
    hint:
      'A running broker records it once a second: copy that file, too, or start the broker once. To read to ' +
      'the end of the files, with records that the cluster may never have committed, choose unsafeToLogEnd.',
  })
}
