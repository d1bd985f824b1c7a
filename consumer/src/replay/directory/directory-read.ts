/**
 * Reads a split (one offset range of a replay) directly from a partition's segment files, in order.
 *
 * An open file is read to its end even if it is deleted or replaced meanwhile, because its committed records do not
 * change. If the next file is missing, the directory is listed again: either retention has deleted the file, or it is
 * lost.
 */

import { throwIfAborted } from '@stratalog/client'
import { batchCorrupt, rangeDeleted, sourceEndsEarly, topicRecreated } from '../errors.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { SourceChunk, SourceReadOptions } from '../source.ts'
import { AbortedTransactionFilter, type ScannedSegments } from './aborted-transactions.ts'
import type { DataDirectory, FoundPartition } from './data-directory.ts'
import { findBatch } from './header-walk.ts'
import { type PartitionState, partitionState } from './partition-bounds.ts'
import { epochAt, type SegmentFile } from './partition-files.ts'
import { findNextValidBatch } from './resync.ts'
import { openIfExists, type SegmentHandle } from './segment-handle.ts'
import { type ScanOptions, scanSegment } from './segment-scan.ts'

const KIB = 1024
const CHUNK_BYTES_MAX = 1024 * KIB
const CHUNK_BYTES_MIN = 32 * KIB
/** Maximum attempts to open a listed file. Retention may delete it between the listing and the open. */
const ATTEMPTS_MAX = 10

export async function* readDirectory(
  dataDir: DataDirectory,
  split: ReplaySplit,
  options: SourceReadOptions,
  unsafeToLogEnd: boolean,
): AsyncGenerator<SourceChunk, void, undefined> {
  let offset = options.fromOffset
  let minEpoch = 0
  let attempts = 0
  const scanned: ScannedSegments = new Map()
  while (offset < split.endOffset) {
    throwIfAborted(options.signal)
    const state = await readCheckedState(dataDir, split, unsafeToLogEnd)
    if (offset < state.logStartOffset) throw rangeDeleted(split, offset, state.logStartOffset)
    const index = state.segments.findLastIndex(({ baseOffset }) => baseOffset <= offset)
    const segment = state.segments[index]
    const file = segment === undefined ? null : await openIfExists(segment)
    if (segment === undefined || file === null) {
      if (++attempts < ATTEMPTS_MAX) continue
      const chunk = missingFileChunk(split, offset, state, segment?.path ?? state.directory)
      if (!options.skipCorrupt) throw chunk.corrupt.error
      offset = chunk.nextOffset
      yield chunk
      continue
    }
    attempts = 0
    try {
      // The topic may have been created again before the file was opened.
      await checkTopic(dataDir, split)
      const nextBaseOffset = state.segments[index + 1]?.baseOffset ?? state.committedEnd
      const range: SegmentRange = {
        segment,
        endOffset: Math.min(nextBaseOffset, split.endOffset),
        nextBaseOffset,
        minEpoch,
      }
      const aborted = new AbortedTransactionFilter(state, offset, nextBaseOffset, scanned)
      for await (const chunk of readSegment(file, split, { ...state, aborted }, range, offset, options)) {
        offset = chunk.nextOffset
        minEpoch = chunk.leaderEpoch
        yield chunk
        throwIfAborted(options.signal)
      }
    } finally {
      await file.close()
    }
  }
}

/** Reports the range from `position` to the next file as corrupt. */
function missingFileChunk(
  split: ReplaySplit,
  offset: number,
  { segments, committedEnd }: PartitionState,
  path: string,
): SourceChunk & { readonly corrupt: NonNullable<SourceChunk['corrupt']> } {
  const next = segments.find(({ baseOffset }) => baseOffset > offset)?.baseOffset ?? committedEnd
  const error = batchCorrupt(split, offset, 'the segment file that should hold it is missing', { path, position: 0 })
  const corrupt = { startOffset: offset, error }
  return { bytes: Buffer.alloc(0), batches: [], nextOffset: Math.min(next, split.endOffset), file: null, corrupt }
}

/** Reads the partition's state, and checks that its files belong to the planned topic and reach the split's end. */
async function readCheckedState(
  dataDir: DataDirectory,
  split: ReplaySplit,
  unsafeToLogEnd: boolean,
): Promise<PartitionState> {
  const state = await partitionState(dataDir, await checkTopic(dataDir, split), unsafeToLogEnd)
  if (split.endOffset > state.committedEnd) throw sourceEndsEarly(split, split.endOffset, state.committedEnd)
  return state
}

async function checkTopic(dataDir: DataDirectory, split: ReplaySplit): Promise<FoundPartition> {
  const location = await dataDir.partition(split.topic, split.partition)
  if (location.topicId !== split.topicId) throw topicRecreated(split, location.topicId)
  return location
}

interface SegmentRange {
  readonly segment: SegmentFile
  /** The end of the range to read (exclusive). */
  readonly endOffset: number
  /** Base offset of the next segment. Unless it is corrupt, this segment reaches up to that offset. */
  readonly nextBaseOffset: number
  /** Epoch of the last batch before this segment. */
  readonly minEpoch: number
}

/** A chunk with the leader epoch of its last batch. */
interface DirectoryChunk extends SourceChunk {
  readonly leaderEpoch: number
}

/** Yields the batches from the one that holds `fromOffset` to the end of the range. Reaches the end, or throws. */
async function* readSegment(
  file: SegmentHandle,
  split: ReplaySplit,
  state: PartitionState & { readonly aborted: AbortedTransactionFilter },
  { segment, endOffset, nextBaseOffset, minEpoch }: SegmentRange,
  fromOffset: number,
  options: SourceReadOptions,
): AsyncGenerator<DirectoryChunk, void, undefined> {
  const first = await findBatch(file, segment, fromOffset)
  // If an index entry or a batch before `fromOffset` is corrupt, the file is read from its start.
  let location =
    first !== null && first.header.baseOffset <= fromOffset
      ? { position: first.position, offset: first.header.baseOffset }
      : { position: 0, offset: segment.baseOffset }
  const chunkBytes = Math.min(CHUNK_BYTES_MAX, Math.max(CHUNK_BYTES_MIN, options.prefetchBytes / 2))
  // The CRC does not cover the leader epoch. With `skipCorrupt` the epoch is not checked, so that no records are
  // skipped merely because of a wrong epoch.
  const knownEpochAt = (offset: number): number | null => epochAt(state.checkpoint, offset)
  let leaderEpoch = minEpoch
  while (location.offset < endOffset) {
    let corruption: { readonly position: number; readonly offset: number; readonly reason: string } | null = null
    const scan: ScanOptions = {
      position: location.position,
      expectedOffset: location.offset,
      endOffset,
      chunkBytes,
      minEpoch: options.skipCorrupt ? null : leaderEpoch,
      epochAt: knownEpochAt,
    }
    for await (const step of scanSegment(file, scan)) {
      if (step.kind === 'corruption') {
        corruption = step
        break
      }
      const { bytes, batches, nextOffset, position } = step
      location = { position: position + bytes.length, offset: nextOffset }
      leaderEpoch = step.leaderEpoch
      if (nextOffset <= fromOffset) continue
      const kept = await state.aborted.omitAborted(bytes, batches)
      yield { bytes, batches: kept, nextOffset, file: { path: segment.path, position }, corrupt: null, leaderEpoch }
    }
    if (location.offset >= endOffset) return
    const corruptBatch = corruption ?? { ...location, reason: 'the file ends before it' }
    const error = batchCorrupt(split, corruptBatch.offset, corruptBatch.reason, {
      path: segment.path,
      position: corruptBatch.position,
    })
    const next = await findNextValidBatch(file, corruptBatch.position, corruptBatch.offset, nextBaseOffset)
    location = next ?? { position: corruptBatch.position, offset: nextBaseOffset }
    // Corruption before the requested offsets does not matter.
    if (location.offset <= fromOffset) continue
    if (!options.skipCorrupt) throw error
    const startOffset = Math.max(corruptBatch.offset, fromOffset)
    const nextOffset = Math.min(location.offset, endOffset)
    const corrupt = { startOffset, error }
    yield { bytes: Buffer.alloc(0), batches: [], nextOffset, file: null, corrupt, leaderEpoch }
  }
}
