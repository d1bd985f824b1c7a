/**
 * The file `journal` in a data directory: a ring that holds copies of small writes until their segments are synced.
 *
 * ```
 *  file    [ header block | ring ..................................................... ]
 *  ring    [ frame | frame | frame (newest) | older frames, or zeros ................. ]
 *  frame   [ CRC-32C | id | start | live start | size | used | entry | entry | zeros ]
 *  entry   [ token | position | length | bytes of the segment file ]
 * ```
 * A frame's *start* counts all ring bytes before it, including those of earlier laps. Frames are contiguous and aligned
 * to blocks. The *live start* is the start of the oldest frame that is still needed. The *token* identifies a log's
 * current content: it is stored in the log's checkpoint, and replaced before the log is truncated or reset. From format
 * version 3 of the data directory it may outlast a roll; journal-segments.ts finds an entry's segment.
 */
import { crc32c } from '../record-batch/crc32c.ts'

export const JOURNAL_FILE = 'journal'
export const JOURNAL_BLOCK_BYTES = 4096
export const JOURNAL_FRAME_BYTES_MAX: number = 1024 * 1024
/** The size of a journal's id and of a token. Both are random, and are passed around as hexadecimal digits. */
export const JOURNAL_ID_BYTES = 8
export const JOURNAL_FRAME_HEADER_BYTES = 32
export const JOURNAL_ENTRY_HEADER_BYTES = 18

const MAGIC = 'SLJ1'
/** The header is stored twice, because no frame can be read without it. */
const HEADER_POSITIONS = [0, JOURNAL_BLOCK_BYTES / 2]
const HEADER = { magic: 4, id: 8, blockCount: 16, end: 20 }
const FRAME = { id: 4, start: 12, liveStart: 18, size: 24, used: 28 }
const ENTRY = { position: 8, length: 14 }
const UINT48_BYTES = 6

export interface JournalHeader {
  readonly id: string
  /** The size of the ring. */
  readonly capacityBytes: number
}

export interface JournalFrameHeader {
  readonly start: number
  readonly liveStart: number
  /** A multiple of the block size. */
  readonly sizeBytes: number
}

export interface JournalEntry {
  readonly token: string
  /** The byte position in the segment file. */
  readonly position: number
  readonly batches: readonly Buffer[]
  readonly sizeBytes: number
}

/** An entry of a decoded frame. */
export interface FrameEntry extends Omit<JournalEntry, 'batches'> {
  /** The position of its bytes in the frame. */
  readonly at: number
}

export function encodeJournalHeader({ id, capacityBytes }: JournalHeader): Buffer {
  const block = Buffer.alloc(JOURNAL_BLOCK_BYTES)
  for (const at of HEADER_POSITIONS) {
    block.write(MAGIC, at + HEADER.magic, 'latin1')
    block.write(id, at + HEADER.id, 'hex')
    block.writeUInt32BE(capacityBytes / JOURNAL_BLOCK_BYTES, at + HEADER.blockCount)
    block.writeUInt32BE(crc32c(block, at + HEADER.magic, at + HEADER.end), at)
  }
  return block
}

/** Returns null if both copies of the header are corrupt. */
export function decodeJournalHeader(block: Buffer): JournalHeader | null {
  for (const at of HEADER_POSITIONS) {
    const isValid =
      block.toString('latin1', at + HEADER.magic, at + HEADER.id) === MAGIC &&
      block.readUInt32BE(at) === crc32c(block, at + HEADER.magic, at + HEADER.end)
    if (!isValid) continue
    const capacityBytes = block.readUInt32BE(at + HEADER.blockCount) * JOURNAL_BLOCK_BYTES
    return { id: block.toString('hex', at + HEADER.id, at + HEADER.blockCount), capacityBytes }
  }
  return null
}

/** Encodes a frame at the start of `buffer`, and returns it. The entries must fit its size. */
export function encodeJournalFrame(
  buffer: Buffer,
  id: string,
  { start, liveStart, sizeBytes }: JournalFrameHeader,
  entries: readonly JournalEntry[],
): Buffer {
  let used = JOURNAL_FRAME_HEADER_BYTES
  for (const entry of entries) {
    buffer.write(entry.token, used, 'hex')
    buffer.writeUIntBE(entry.position, used + ENTRY.position, UINT48_BYTES)
    buffer.writeUInt32BE(entry.sizeBytes, used + ENTRY.length)
    used += JOURNAL_ENTRY_HEADER_BYTES
    for (const batch of entry.batches) used += batch.copy(buffer, used)
  }
  buffer.fill(0, used, sizeBytes)
  buffer.write(id, FRAME.id, 'hex')
  buffer.writeUIntBE(start / JOURNAL_BLOCK_BYTES, FRAME.start, UINT48_BYTES)
  buffer.writeUIntBE(liveStart / JOURNAL_BLOCK_BYTES, FRAME.liveStart, UINT48_BYTES)
  buffer.writeUInt32BE(sizeBytes, FRAME.size)
  buffer.writeUInt32BE(used, FRAME.used)
  buffer.writeUInt32BE(crc32c(buffer, FRAME.id, used), 0)
  return buffer.subarray(0, sizeBytes)
}

/** Decodes the frame at the start of `bytes`; null if there is no valid frame of the journal with this id. */
export function decodeJournalFrame(
  bytes: Buffer,
  id: string,
): (JournalFrameHeader & { readonly entries: FrameEntry[] }) | null {
  if (bytes.length < JOURNAL_BLOCK_BYTES || bytes.toString('hex', FRAME.id, FRAME.start) !== id) return null
  const used = bytes.readUInt32BE(FRAME.used)
  if (used < JOURNAL_FRAME_HEADER_BYTES || used > bytes.length) return null
  if (bytes.readUInt32BE(0) !== crc32c(bytes, FRAME.id, used)) return null
  const entries: FrameEntry[] = []
  for (let at = JOURNAL_FRAME_HEADER_BYTES; at < used;) {
    const token = bytes.toString('hex', at, at + JOURNAL_ID_BYTES)
    const position = bytes.readUIntBE(at + ENTRY.position, UINT48_BYTES)
    const sizeBytes = bytes.readUInt32BE(at + ENTRY.length)
    entries.push({ token, position, sizeBytes, at: at + JOURNAL_ENTRY_HEADER_BYTES })
    at += JOURNAL_ENTRY_HEADER_BYTES + sizeBytes
  }
  return {
    start: bytes.readUIntBE(FRAME.start, UINT48_BYTES) * JOURNAL_BLOCK_BYTES,
    liveStart: bytes.readUIntBE(FRAME.liveStart, UINT48_BYTES) * JOURNAL_BLOCK_BYTES,
    sizeBytes: bytes.readUInt32BE(FRAME.size),
    entries,
  }
}
