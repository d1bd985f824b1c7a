/**
 * Walks through the batch headers of a segment file, and finds the batch that holds an offset.
 *
 * Index entries may be wrong: positions change when a segment is compacted, and a crash may leave entries without a
 * batch. Each entry is therefore compared with the header at its position. If they do not match, the file is read from
 * its start.
 */

import { readFile } from 'node:fs/promises'
import { type BatchHeader, RECORD_BATCH_OVERHEAD_BYTES, verifyBatchCrc } from '@stratalog/proto/records'
import {
  findValidBatch,
  headerOrNull,
  isFollowedByNextBatch,
  isLastBatchIn,
  OFFSET_INDEX_ENTRY_BYTES,
  type OffsetIndexEntry,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  TIME_INDEX_ENTRY_BYTES,
  type TimeIndexEntry,
} from '@stratalog/proto/segment-files'
import { type SegmentFile, withFallbackIfMissing } from './partition-files.ts'
import { type SegmentHandle, segmentBytes } from './segment-handle.ts'

const READ_BUFFER_BYTES = 256 * 1024

export interface LocatedHeader {
  readonly position: number
  readonly header: BatchHeader
}

/** The entries of a segment's `.index`, ascending; empty when it is missing. */
export function readOffsetIndex({ path, baseOffset }: SegmentFile): Promise<OffsetIndexEntry[]> {
  const indexPath = `${path.slice(0, -'log'.length)}index`
  return readEntries(indexPath, OFFSET_INDEX_ENTRY_BYTES, (bytes, at) => readOffsetIndexEntry(bytes, at, baseOffset))
}

/** The entries of a segment's `.timeindex`, ascending; empty when it is missing. */
export function readTimeIndex({ path, baseOffset }: SegmentFile): Promise<TimeIndexEntry[]> {
  const indexPath = `${path.slice(0, -'log'.length)}timeindex`
  return readEntries(indexPath, TIME_INDEX_ENTRY_BYTES, (bytes, at) => readTimeIndexEntry(bytes, at, baseOffset))
}

async function readEntries<T>(path: string, entryBytes: number, read: (bytes: Buffer, at: number) => T): Promise<T[]> {
  const bytes = await withFallbackIfMissing(readFile(path), Buffer.alloc(0))
  return Array.from({ length: Math.floor(bytes.length / entryBytes) }, (_, index) => read(bytes, index * entryBytes))
}

/** Reads the batch header at `position`; null if no batch begins there. */
export async function headerAt(file: SegmentHandle, position: number): Promise<BatchHeader | null> {
  const buffer = Buffer.allocUnsafe(RECORD_BATCH_OVERHEAD_BYTES)
  const { bytesRead } = await file.read(buffer, 0, buffer.length, position)
  return bytesRead < buffer.length ? null : headerOrNull(buffer, 0)
}

/**
 * Yields the headers from `position` on, until the file ends or a batch's base offset does not continue the previous
 * batch. CRCs are not checked.
 */
export async function* walkHeaders(
  file: SegmentHandle,
  position: number,
): AsyncGenerator<LocatedHeader, void, undefined> {
  const buffer = Buffer.allocUnsafe(READ_BUFFER_BYTES)
  let at = position
  let expectedOffset: number | null = null
  for (;;) {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, at)
    if (bytesRead < RECORD_BATCH_OVERHEAD_BYTES) return
    const base = at
    while (at - base + RECORD_BATCH_OVERHEAD_BYTES <= bytesRead) {
      const header = headerOrNull(buffer, at - base)
      if (header === null || (expectedOffset !== null && header.baseOffset !== expectedOffset)) return
      yield { position: at, header }
      expectedOffset = header.lastOffset + 1
      at += header.sizeBytes
    }
  }
}

/** Like {@link walkHeaders}, but continues with the next valid batch after a corrupt header. */
export async function* walkAllHeaders(
  file: SegmentHandle,
  position: number,
): AsyncGenerator<LocatedHeader, void, undefined> {
  const bytes = await segmentBytes(file)
  for (let start: number | undefined = position; start !== undefined;) {
    let last: LocatedHeader | null = null
    for await (last of walkHeaders(file, start)) yield last
    if (last !== null && last.position + last.header.sizeBytes === bytes.sizeBytes) return
    // The last header may be the corrupt one, so its length is not trusted.
    const from: number = (last?.position ?? start) + 1
    start = (
      await findValidBatch(
        bytes,
        from,
        async (found) => isLastBatchIn(bytes, found) || (await isFollowedByNextBatch(bytes, found)),
      )
    )?.position
  }
}

/** The position of a batch that begins at or before `offset`; 0 without a valid index entry. */
export async function floorPosition(file: SegmentHandle, segment: SegmentFile, offset: number): Promise<number> {
  const entry = (await readOffsetIndex(segment)).findLast(({ lastOffset }) => lastOffset <= offset)
  if (entry === undefined || entry.position < 0) return 0
  const header = await headerAt(file, entry.position)
  return header?.lastOffset === entry.lastOffset ? entry.position : 0
}

/**
 * The batch that holds `offset`, or the file's first batch if that starts later; null if the file ends or is corrupt
 * before it.
 */
export async function findBatch(
  file: SegmentHandle,
  segment: SegmentFile,
  offset: number,
): Promise<LocatedHeader | null> {
  for await (const located of walkHeaders(file, await floorPosition(file, segment, offset))) {
    const { baseOffset, lastOffset } = located.header
    // Batches follow one another without a gap, and the first begins at the segment's base offset.
    if (baseOffset > Math.max(offset, segment.baseOffset)) return null
    if (located.position === 0 && baseOffset !== segment.baseOffset) return null
    if (lastOffset >= offset) return located
  }
  return null
}

/** Whether the file has the whole batch and its CRC matches. */
export async function isValidBatch(file: SegmentHandle, { position, header }: LocatedHeader): Promise<boolean> {
  const { sizeBytes } = header
  // A corrupt header may claim any size, so check it before allocating memory.
  if (position + sizeBytes > (await file.stat()).size) return false
  const batch = Buffer.allocUnsafe(sizeBytes)
  const { bytesRead } = await file.read(batch, 0, sizeBytes, position)
  return bytesRead === sizeBytes && verifyBatchCrc(batch, 0, sizeBytes)
}
