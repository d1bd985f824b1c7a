/**
 * Reads a split (one offset range of a replay) directly from a partition's segment files, in order.
 *
 * An open file is read to its end even if it is deleted or replaced meanwhile, because its committed records do not
 * change. If the next file is missing, the directory is listed again: either retention has deleted the file, or it is
 * lost.
 */

import { readFile } from 'node:fs/promises'
import { throwIfAborted } from '@stratalog/client'
import { AbortedBatches, type AbortedTransaction, type BatchView } from '@stratalog/proto/records'
import {
  AbortMarkerCollector,
  decodeAbortedIndex,
  type SealedSegment,
  verifiedAbortedIndex,
} from '@stratalog/proto/segment-files'
import { batchCorrupt, rangeDeleted, sourceEndsEarly, topicRecreated } from '../errors.ts'
import type { ReplaySplit } from '../manifest.ts'
import { emptyChunk, type PartitionOffsetRange, type SourceChunk, type SourceReadOptions } from '../source.ts'
import type { DataDirectory, FoundPartition } from './data-directory.ts'
import { findBatch, isValidBatch, type LocatedHeader, walkAllHeaders } from './header-walk.ts'
import { type PartitionState, partitionState, readableEnd } from './partition-bounds.ts'
import { epochAt, type SegmentFile, withFallbackIfMissing } from './partition-files.ts'
import { findNextValidBatch } from './resync.ts'
import { openIfExists, type SegmentHandle, withFile } from './segment-handle.ts'
import { type ScanOptions, scanSegment } from './segment-scan.ts'

const NO_BYTES: Buffer = Buffer.alloc(0)

/**
 * The aborted transactions of the segments that were scanned in full, by base offset. It is valid for one split, whose
 * transactions are all decided before it is read.
 */
type ScannedSegments = Map<number, readonly AbortedTransaction[]>

/**
 * Finds the aborted transactions in a partition's files. Their records are stored in the segments like any other
 * records.
 *
 * An abort marker may be in a later segment than the transaction's records, even beyond the committed end. Each
 * segment's `.txnindex` lists its markers. The active segment's index lags behind the log, so its markers are also read
 * from the log itself. So are the markers of a segment whose index does not match the CRC in the checkpoint.
 */
class AbortedTransactionFilter {
  readonly #state: PartitionState
  readonly #fromOffset: number
  readonly #endOffset: number
  readonly #scanned: ScannedSegments
  #aborted: Promise<AbortedBatches> | null = null

  /**
   * Creates a filter for one offset range. Only the aborts that affect batches in that range are read.
   * @param endOffset exclusive.
   */
  constructor(state: PartitionState, fromOffset: number, endOffset: number, scanned: ScannedSegments) {
    this.#scanned = scanned
    this.#state = state
    this.#fromOffset = fromOffset
    this.#endOffset = endOffset
  }

  /**
   * Returns the batches that are not part of an aborted transaction. Reads no file until a transactional batch appears.
   */
  async omitAborted(bytes: Buffer, batches: readonly BatchView[]): Promise<readonly BatchView[]> {
    if (!batches.some(({ header }) => header.transactional && !header.control)) return batches
    this.#aborted ??= this.#findAborted()
    const aborted = await this.#aborted
    return batches.filter(({ position }) => !aborted.has(bytes, position))
  }

  async #findAborted(): Promise<AbortedBatches> {
    const { segments, checkpoint } = this.#state
    const found: (readonly AbortedTransaction[])[] = []
    // The checkpoint lists the sealed (no longer active) segments. For each, `abortedFrom` is the lowest offset that
    // its abort markers affect.
    const sealed = new Map(checkpoint?.sealed.map((each) => [each.baseOffset, each]))
    for (const [index, segment] of segments.entries()) {
      if ((segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY) <= this.#fromOffset) continue
      const sealedEntry = sealed.get(segment.baseOffset)
      if (sealedEntry !== undefined && (sealedEntry.abortedFrom ?? Number.POSITIVE_INFINITY) >= this.#endOffset)
        continue
      found.push(this.#scanned.get(segment.baseOffset) ?? (await this.#abortedIn(segment, sealedEntry)))
    }
    return new AbortedBatches(found.flat())
  }

  async #abortedIn(segment: SegmentFile, sealed: SealedSegment | undefined): Promise<readonly AbortedTransaction[]> {
    const scan = this.#state.checkpoint?.scan
    const file = await readAbortedIndex(segment)
    if (sealed !== undefined) {
      const verified = verifiedAbortedIndex(file, sealed)
      if (verified !== null) return decodeAbortedIndex(verified)
    } else if (scan?.segmentBaseOffset === segment.baseOffset) {
      const verified = scan.abortedFrom === undefined ? NO_BYTES : verifiedAbortedIndex(file, scan)
      // With more entries than the checkpoint counts, the segment may have been compacted, which moves its batches.
      if (verified?.length === file.length) {
        return decodeAbortedIndex(verified).concat(await abortedInLog(segment, scan.position, file))
      }
    }
    const found = await abortedInLog(segment, 0, file)
    this.#scanned.set(segment.baseOffset, found)
    return found
  }
}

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
    if (state.journalLoss !== null && !options.skipCorrupt) throw state.journalLoss
    if (state.journalLoss !== null && offset >= state.committedEnd) {
      yield emptyChunk(split.endOffset, { startOffset: offset, error: state.journalLoss })
      return
    }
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
): CorruptChunk {
  const next = segments.find(({ baseOffset }) => baseOffset > offset)?.baseOffset ?? committedEnd
  const error = batchCorrupt(split, offset, 'the segment file that should hold it is missing', { path, position: 0 })
  return emptyChunk(Math.min(next, split.endOffset), { startOffset: offset, error })
}

type CorruptChunk = SourceChunk & { readonly corrupt: NonNullable<SourceChunk['corrupt']> }

/** Reads the partition's state, and checks that its files belong to the planned topic and reach the split's end. */
async function readCheckedState(
  dataDir: DataDirectory,
  split: ReplaySplit,
  unsafeToLogEnd: boolean,
): Promise<PartitionState> {
  const state = await partitionState(dataDir, await checkTopic(dataDir, split), unsafeToLogEnd)
  if (split.endOffset > readableEnd(state)) throw sourceEndsEarly(split, split.endOffset, state.committedEnd)
  return state
}

export async function checkTopic(dataDir: DataDirectory, split: PartitionOffsetRange): Promise<FoundPartition> {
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
    yield { ...emptyChunk(nextOffset, { startOffset, error }), leaderEpoch }
  }
}

function readAbortedIndex({ path }: SegmentFile): Promise<Buffer> {
  return withFallbackIfMissing(readFile(`${path.slice(0, -'log'.length)}txnindex`), NO_BYTES)
}

/**
 * Scans the segment for abort markers from byte `start` on. If a marker is corrupt, or lies in a corrupt range, its
 * entry in the unverified index is the only record of it and is used.
 */
async function abortedInLog(segment: SegmentFile, start: number, index: Buffer): Promise<AbortedTransaction[]> {
  const markers = new AbortMarkerCollector(index)
  const listed = decodeAbortedIndex(index)
  const listedOffsets = new Set(listed.map(({ lastOffset }) => lastOffset))
  const unreadable: AbortedTransaction[][] = []
  const addUnreadable = (from: number, end: number): void => {
    unreadable.push(listed.filter(({ lastOffset }) => lastOffset >= from && lastOffset < end))
  }
  let expectedOffset = start === 0 ? segment.baseOffset : null
  await withFile(segment, async (file) => {
    let position = start
    for await (const located of walkAllHeaders(file, start)) {
      const { control, transactional, baseOffset, lastOffset } = located.header
      if (expectedOffset !== null && baseOffset > expectedOffset) addUnreadable(expectedOffset, baseOffset)
      expectedOffset = lastOffset + 1
      position = located.position + located.header.sizeBytes
      if (!(control && transactional) && !listedOffsets.has(baseOffset)) continue
      if (await isValidBatch(file, located)) markers.visit(await readBatch(file, located), 0)
      else addUnreadable(baseOffset, lastOffset + 1)
    }
    if (expectedOffset !== null && position !== (await file.stat()).size)
      addUnreadable(expectedOffset, expectedOffset + 1)
  })
  return markers.found.concat(unreadable.flat())
}

async function readBatch(file: SegmentHandle, { position, header }: LocatedHeader): Promise<Buffer> {
  const batch = Buffer.allocUnsafe(header.sizeBytes)
  await file.read(batch, 0, batch.length, position)
  return batch
}
