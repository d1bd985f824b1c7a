/**
 * Finds the entries of a journal that are still needed, for a starting broker and for programs that read a data
 * directory. The index holds no record bytes.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import { baseOffsetOf } from '../record-batch/header-fields.ts'
import type { SegmentBytes } from './invalid-tail.ts'
import {
  decodeJournalFrame,
  decodeJournalHeader,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_FRAME_BYTES_MAX,
  type JournalFrameHeader,
} from './journal-format.ts'

export interface IndexedEntry {
  /** The base offset of its first batch. */
  readonly baseOffset: number
  /** The byte position in the segment file. */
  readonly position: number
  readonly sizeBytes: number
  readonly journalPosition: number
  readonly crc: number
  /** Whether a needed frame is missing somewhere before it. */
  readonly followsLostFrame: boolean
}

export interface JournalIndex {
  /** The id in its frames; absent if it has none. */
  readonly id?: string | undefined
  /** The needed entries by token, in the order in which they were written. */
  readonly entries: ReadonlyMap<string, readonly IndexedEntry[]>
  /** Whether the file is short, or a needed frame is missing before a valid one. A torn last frame does not count. */
  readonly isCorrupt: boolean
}

interface IndexedFrame extends JournalFrameHeader {
  readonly entries: readonly (Omit<IndexedEntry, 'followsLostFrame'> & { readonly token: string })[]
}

const CHUNK_BYTES = 8 * JOURNAL_FRAME_BYTES_MAX

/** Reads the whole journal; twice if a frame is missing. */
export async function readJournalIndex(journal: SegmentBytes): Promise<JournalIndex> {
  const block = Buffer.alloc(JOURNAL_BLOCK_BYTES)
  await journal.read(block, 0)
  const header = decodeJournalHeader(block)
  if (header === null) return { entries: new Map(), isCorrupt: true }
  const isShort = journal.sizeBytes < JOURNAL_BLOCK_BYTES + header.capacityBytes
  const frames = await readFrames(journal, header.id)
  const id = frames.length > 0 ? header.id : undefined
  const { entries, gapStart } = indexFrames(frames)
  if (gapStart === null) return { id, entries, isCorrupt: isShort }
  // Frames that a running broker writes during a pass can look like a gap, but not like the same one twice.
  const second = indexFrames(await readFrames(journal, header.id))
  return { id, entries: second.entries, isCorrupt: isShort || second.gapStart === gapStart }
}

/** `gapStart` is the start of the first needed frame that is missing; null if none is. */
function indexFrames(frames: IndexedFrame[]): { entries: JournalIndex['entries']; gapStart: number | null } {
  frames.sort((left, right) => left.start - right.start)
  const entries = new Map<string, IndexedEntry[]>()
  const liveStart = frames.at(-1)?.liveStart ?? 0
  let expectedStart = liveStart
  let gapStart: number | null = null
  for (const frame of frames.filter(({ start }) => start >= liveStart)) {
    if (frame.start !== expectedStart) gapStart ??= expectedStart
    expectedStart = frame.start + frame.sizeBytes
    for (const { token, ...entry } of frame.entries) {
      entries.getOrInsert(token, []).push({ ...entry, followsLostFrame: gapStart !== null })
    }
  }
  return { entries, gapStart }
}

/** Returns the entry's bytes; null if a running broker has overwritten them, which it does after syncing the segment. */
export async function readJournalEntry(journal: SegmentBytes, entry: IndexedEntry): Promise<Buffer | null> {
  const bytes = Buffer.allocUnsafe(entry.sizeBytes)
  const readBytes = await journal.read(bytes, entry.journalPosition)
  return readBytes === bytes.length && crc32c(bytes) === entry.crc ? bytes : null
}

async function readFrames(journal: SegmentBytes, id: string): Promise<IndexedFrame[]> {
  const frames: IndexedFrame[] = []
  const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, journal.sizeBytes))
  for (let chunkPosition = JOURNAL_BLOCK_BYTES, isLastChunk = false; !isLastChunk;) {
    const chunk = buffer.subarray(0, await journal.read(buffer, chunkPosition))
    isLastChunk = chunk.length < CHUNK_BYTES
    // A frame that may extend beyond the chunk is decoded from the next one.
    const end = isLastChunk ? chunk.length : chunk.length - JOURNAL_FRAME_BYTES_MAX
    for (let frameAt = 0; frameAt < end; frameAt += JOURNAL_BLOCK_BYTES) {
      const frame = decodeJournalFrame(chunk.subarray(frameAt), id)
      if (frame === null) continue
      const entries = frame.entries.map(({ token, position, sizeBytes, at }) => ({
        token,
        baseOffset: baseOffsetOf(chunk, frameAt + at),
        position,
        sizeBytes,
        journalPosition: chunkPosition + frameAt + at,
        crc: crc32c(chunk, frameAt + at, frameAt + at + sizeBytes),
      }))
      frames.push({ ...frame, entries })
    }
    chunkPosition += end
  }
  return frames
}
