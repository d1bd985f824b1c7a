/** Opens segment files, which after a power loss may lack writes that only the broker's journal has. */
import { open } from 'node:fs/promises'
import { EMPTY_SEGMENT, type SegmentBytes, withMissingWrites } from '@stratalog/proto/segment-files'
import { type SegmentFile, withFallbackIfMissing } from './partition-files.ts'

/** The part of Node's FileHandle that readers need. */
export interface SegmentHandle {
  read(buffer: Buffer, offset: number, length: number, position: number): Promise<{ readonly bytesRead: number }>
  stat(): Promise<{ readonly size: number }>
  close(): Promise<void>
}

/** Opens the segment's file for a task; null when neither the file nor the journal has the segment. */
export async function withFile<T>(
  segment: Pick<SegmentFile, 'path' | 'missingWrites'>,
  task: (file: SegmentHandle) => Promise<T>,
): Promise<T | null> {
  const file = await openIfExists(segment)
  if (file === null) return null
  try {
    return await task(file)
  } finally {
    await file.close()
  }
}

export async function openIfExists({
  path,
  missingWrites = [],
}: Pick<SegmentFile, 'path' | 'missingWrites'>): Promise<SegmentHandle | null> {
  const file = await withFallbackIfMissing(open(path, 'r'), null)
  if (missingWrites.length === 0) return file
  const recovered = withMissingWrites(file === null ? EMPTY_SEGMENT : await segmentBytes(file), missingWrites)
  return {
    read: async (buffer, offset, length, position) => ({
      bytesRead: await recovered.read(buffer.subarray(offset, offset + length), position),
    }),
    stat: async () => ({ size: recovered.sizeBytes }),
    close: async () => await file?.close(),
  }
}

/** Returns a view of the file at its current size. */
export async function segmentBytes(file: SegmentHandle): Promise<SegmentBytes> {
  const { size } = await file.stat()
  return {
    sizeBytes: size,
    read: async (buffer, position) => (await file.read(buffer, 0, buffer.length, position)).bytesRead,
  }
}
