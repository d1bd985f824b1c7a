/**
 * Shows a segment file as a broker would recover it: with the writes that a power loss has left only in the journal.
 * It changes no file.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import type { SegmentBytes } from './invalid-tail.ts'
import { type IndexedEntry, readJournalEntry } from './journal-index.ts'

/** Bytes that a segment file lacks. */
export interface MissingWrite {
  readonly position: number
  readonly bytes: Buffer
}

/** Stands for the file of a segment whose name a power loss has removed. */
export const EMPTY_SEGMENT: SegmentBytes = { sizeBytes: 0, read: async () => 0 }

const COMPARED_BYTES = 1024 * 1024

/** Returns the entries that differ from the segment file. There are none unless the host has lost power. */
export async function findMissingWrites(
  segment: SegmentBytes,
  journal: SegmentBytes,
  entries: readonly IndexedEntry[],
): Promise<MissingWrite[]> {
  const missing: MissingWrite[] = []
  const buffer = Buffer.allocUnsafe(Math.min(COMPARED_BYTES, segment.sizeBytes))
  let chunk = { position: 0, end: 0 }
  for (const entry of entries) {
    const { position, sizeBytes } = entry
    const end = position + sizeBytes
    if (end > chunk.end && end <= segment.sizeBytes)
      chunk = { position, end: position + (await segment.read(buffer, position)) }
    if (end <= chunk.end && crc32c(buffer, position - chunk.position, end - chunk.position) === entry.crc) continue
    const bytes = await readJournalEntry(journal, entry)
    if (bytes !== null) missing.push({ position, bytes })
  }
  return missing
}

/** @param writes in ascending order of position. */
export function withMissingWrites(segment: SegmentBytes, writes: readonly MissingWrite[]): SegmentBytes {
  const last = writes.at(-1)
  if (last === undefined) return segment
  const sizeBytes = Math.max(segment.sizeBytes, last.position + last.bytes.length)
  return {
    sizeBytes,
    read: async (buffer, from) => {
      const target = buffer.subarray(0, Math.max(0, sizeBytes - from))
      target.fill(0, await segment.read(target, from))
      for (const { position, bytes } of writes) {
        if (position >= from + target.length) break
        if (position + bytes.length > from)
          bytes.copy(target, Math.max(0, position - from), Math.max(0, from - position))
      }
      return target.length
    },
  }
}
