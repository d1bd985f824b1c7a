/**
 * Finds the next valid batch after corruption in a segment file.
 *
 * If the corrupt batch has an intact header, its size gives the position of the next batch. Otherwise the file is
 * scanned byte by byte for a batch with a plausible offset and a valid CRC. The CRC does not cover the base offset, so
 * a candidate is accepted only if the batch that follows it starts at the next offset.
 */

import { findValidBatch } from '@stratalog/proto/segment-files'
import { headerAt, type LocatedHeader } from './header-walk.ts'
import { type SegmentHandle, segmentBytes } from './segment-handle.ts'

/**
 * Returns the byte position and base offset of the first valid batch after the corruption.
 * @param position the byte position of the corruption, where the batch that starts at `offset` should be.
 * @param endOffset the end of this file's offsets (exclusive).
 * @returns null if no valid batch follows in the file.
 */
export async function findNextValidBatch(
  file: SegmentHandle,
  position: number,
  offset: number,
  endOffset: number,
): Promise<{ readonly position: number; readonly offset: number } | null> {
  const corrupt = await headerAt(file, position)
  if (corrupt !== null && corrupt.baseOffset === offset) {
    const next = await headerAt(file, position + corrupt.sizeBytes)
    if (next !== null && next.baseOffset === corrupt.lastOffset + 1) {
      return { position: position + corrupt.sizeBytes, offset: next.baseOffset }
    }
  }
  const next = await findValidBatch(await segmentBytes(file), position, async (found) => {
    const { baseOffset, lastOffset } = found.header
    return baseOffset > offset && lastOffset < endOffset && (await hasContiguousOffsets(file, found, endOffset))
  })
  return next === null ? null : { position: next.position, offset: next.header.baseOffset }
}

/** Whether the batch ends at `endOffset`, or is directly followed by a batch that starts at the next offset. */
async function hasContiguousOffsets(
  file: SegmentHandle,
  { position, header }: LocatedHeader,
  endOffset: number,
): Promise<boolean> {
  const end = header.lastOffset + 1
  return end === endOffset || (await headerAt(file, position + header.sizeBytes))?.baseOffset === end
}
