/**
 * Reads intact batches for another replica's repair. It reads the files directly, because this replica's log may be
 * closed, and corrupt at other offsets. The recipient verifies each batch, so concurrent changes of the files are safe.
 */
import { baseOffsetOf, lastOffsetOf } from '@stratalog/proto/records'
import {
  OFFSET_INDEX_ENTRY_BYTES,
  type OffsetIndexEntry,
  parseSegmentFileName,
  readOffsetIndexEntry,
} from '@stratalog/proto/segment-files'
import { type FileHandle, type FileSystem, readIfExists } from '../../storage/file-system.ts'
import { segmentFilePath } from '../file-names.ts'
import { lowerBound } from '../lower-bound.ts'
import { withFile } from './corrupt-range.ts'
import { type BatchBoundary, findNextIntact, readBatchAt, walkSegment } from './segment-walk.ts'

export interface BatchQuery {
  /** The base offset of the first batch. */
  readonly offset: number
  /** Batches that begin at or after this offset are not read; null for no limit. */
  readonly endOffset: number | null
  /** Exceeded only by the first batch. */
  readonly maxBytes: number
}

export interface IntactBatches {
  /** Contiguous whole batches, beginning with the one that contains the requested offset; empty if there is none. */
  readonly batches: Buffer
  /** Whether the read ended at corruption. */
  readonly isCorrupt: boolean
}

/** Errors: file system errors. */
export async function readIntactBatches(
  fileSystem: FileSystem,
  directory: string,
  query: BatchQuery,
): Promise<IntactBatches & { readonly nextOffset: number }> {
  const baseOffsets = await segmentBaseOffsets(fileSystem, directory)
  const firstIndex = baseOffsets.findLastIndex((base) => base <= query.offset)
  const collector = new BatchCollector(query)
  for (const baseOffset of firstIndex === -1 ? [] : baseOffsets.slice(firstIndex)) {
    if (collector.isDone || baseOffset > collector.nextOffset) break
    const index = await readIfExists(fileSystem, segmentFilePath(directory, baseOffset, 'index'))
    await withFile(fileSystem, segmentFilePath(directory, baseOffset, 'log'), async (file) => {
      const sizeBytes = await file.size()
      const indexed = await verifiedBoundary(file, sizeBytes, entryBefore(index, baseOffset, collector.nextOffset))
      await collector.collect(file, indexed ?? { position: 0, offset: baseOffset }, sizeBytes)
    })
  }
  return { batches: Buffer.concat(collector.batches), isCorrupt: collector.isCorrupt, nextOffset: collector.nextOffset }
}

/** In ascending order. Errors: file system errors. */
export async function segmentBaseOffsets(fileSystem: FileSystem, directory: string): Promise<number[]> {
  return (await fileSystem.readDirectory(directory))
    .map(parseSegmentFileName)
    .flatMap((file) => (file?.kind === 'log' ? [Number(file.offset)] : []))
}

class BatchCollector {
  readonly batches: Buffer[] = []
  nextOffset: number
  isDone = false
  isCorrupt = false
  readonly #query: BatchQuery
  #sizeBytes = 0

  constructor(query: BatchQuery) {
    this.#query = query
    this.nextOffset = query.offset
  }

  /** Adds the requested batches of one file, and skips any corruption before them. */
  async collect(file: FileHandle, start: BatchBoundary, sizeBytes: number): Promise<void> {
    for (let from: BatchBoundary | null = start; from !== null && from.offset <= this.nextOffset;) {
      const end = await walkSegment(file, from, sizeBytes, (batch) => this.#add(batch))
      if (!end.isCorrupt || this.isDone) return
      from = await findNextIntact(file, end, sizeBytes)
    }
    this.isCorrupt = true
    this.isDone = true
  }

  #add(batch: Buffer): 'continue' | 'stop' {
    const { endOffset, maxBytes } = this.#query
    const batchEnd = lastOffsetOf(batch, 0) + 1
    if (batchEnd <= this.nextOffset) return 'continue'
    this.isDone ||= this.batches.length > 0 && this.#sizeBytes + batch.length > maxBytes
    if (this.isDone) return 'stop'
    this.batches.push(batch)
    this.#sizeBytes += batch.length
    this.nextOffset = batchEnd
    this.isDone = endOffset !== null && batchEnd >= endOffset
    return 'continue'
  }
}

/** The last index entry of a batch that ends before `offset`. */
function entryBefore(index: Buffer | null, baseOffset: number, offset: number): OffsetIndexEntry | null {
  if (index === null) return null
  const entryAt = (at: number): OffsetIndexEntry =>
    readOffsetIndexEntry(index, at * OFFSET_INDEX_ENTRY_BYTES, baseOffset)
  const entryCount = Math.floor(index.length / OFFSET_INDEX_ENTRY_BYTES)
  const count = lowerBound(0, entryCount, (at) => entryAt(at).lastOffset < offset)
  return count === 0 ? null : entryAt(count - 1)
}

/** The start of the indexed batch; null if the file contradicts the entry. */
async function verifiedBoundary(
  file: FileHandle,
  sizeBytes: number,
  entry: OffsetIndexEntry | null,
): Promise<BatchBoundary | null> {
  if (entry === null || entry.position < 0) return null
  const batch = await readBatchAt(file, entry.position, sizeBytes)
  if (batch === null || lastOffsetOf(batch, 0) !== entry.lastOffset) return null
  return { position: entry.position, offset: baseOffsetOf(batch, 0) }
}
