/**
 * Finds the next valid batch after corruption in a segment file.
 *
 * If the corrupt batch has an intact header, its size gives the position of the next batch. Otherwise the file is
 * scanned byte by byte for a batch with a plausible offset and a valid CRC. The CRC does not cover the base offset, so
 * the batch after that one must also continue its offsets.
 */
import type { FileHandle } from 'node:fs/promises'
import { findValidBatch } from '@stratalog/proto/segment-files'
import { headerAt, type LocatedHeader, segmentBytes } from './header-walk.ts'

/**
 * @param position the position of the corruption, where the batch of `offset` should be.
 * @param endOffset the end of this file's offsets (exclusive).
 * @returns where reading can continue; null if no valid batch follows in the file.
 */
export async function resync(
  file: FileHandle,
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
    return baseOffset > offset && lastOffset < endOffset && (await isFollowed(file, found, endOffset))
  })
  return next === null ? null : { position: next.position, offset: next.header.baseOffset }
}

/** Whether the next batch, or the end of the file's offsets, follows at the position that the header implies. */
async function isFollowed(file: FileHandle, { position, header }: LocatedHeader, endOffset: number): Promise<boolean> {
  const end = header.lastOffset + 1
  return end === endOffset || (await headerAt(file, position + header.sizeBytes))?.baseOffset === end
}
