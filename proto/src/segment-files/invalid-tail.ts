/**
 * Distinguishes corruption from a torn write at the position where the valid batches of a segment file end.
 *
 * The CRC does not cover a batch's length, so a corrupt length looks like an incomplete write. The bytes that follow
 * tell the two apart: a torn write is the last thing in the file, and its CRC cannot match.
 */
import { crc32c } from '../record-batch/crc32c.ts'
import { type BatchHeader, readBatchHeader } from '../record-batch/header.ts'
import * as layout from '../record-batch/layout.ts'
import { isStratalogError } from '../stratalog-error.ts'

const HEADER_BYTES = layout.RECORD_BATCH_OVERHEAD_BYTES
const CHUNK_BYTES = 1024 * 1024

/** Read access to the first `sizeBytes` of a segment file. */
export interface SegmentBytes {
  readonly sizeBytes: number
  /**
   * Fills `buffer` from a byte position.
   * @returns bytes read; fewer only at the end of the file.
   */
  read(buffer: Buffer, position: number): Promise<number>
}

export interface FoundBatch {
  readonly position: number
  readonly header: BatchHeader
}

export interface Corruption {
  /** The evidence that the bytes are not a torn write. */
  readonly evidence: string
  /** The first valid batch after the corruption; null if there is none. */
  readonly next: FoundBatch | null
  /** The end (exclusive) of the offsets that the file provably held. */
  readonly endOffset: number
}

/**
 * Inspects the rest of a file from `position`, where the batch of `offset` should begin but no valid batch does.
 *
 * @returns null if the rest may be a torn write, or a write that is still in progress.
 */
export async function findCorruption(file: SegmentBytes, position: number, offset: number): Promise<Corruption | null> {
  const header = await readAt(file, position, HEADER_BYTES)
  if (header.length < HEADER_BYTES) return null
  const claimedEndOffset = offset + header.readInt32BE(layout.LAST_OFFSET_DELTA_POSITION) + 1
  const remainingBytes = file.sizeBytes - position
  const parsed = headerOrNull(header, 0)
  const looksTorn = parsed?.baseOffset === offset && parsed.sizeBytes > remainingBytes
  // A record value may itself contain an encoded batch, which must not be mistaken for a batch of the log. So a
  // candidate counts only if it starts at the expected next offset, if the batch for its next offset follows it, or if
  // it is the last batch of a file that does not look torn.
  const next = await findValidBatch(file, position + 1, async (found) => {
    const { baseOffset } = found.header
    if (baseOffset <= offset) return false
    if (baseOffset === claimedEndOffset) return true
    return isLastBatchIn(file, found) ? !looksTorn : await isFollowedByNextBatch(file, found)
  })
  if (next !== null) {
    const evidence = `a valid batch with offset ${next.header.baseOffset} follows at byte ${next.position}`
    return { evidence, next, endOffset: next.header.lastOffset + 1 }
  }
  if (await crcMatches(file, position, remainingBytes)) {
    return {
      evidence: `the last ${remainingBytes} bytes are a complete batch`,
      next: null,
      endOffset: claimedEndOffset,
    }
  }
  const claimedBytes = header.readInt32BE(layout.BATCH_LENGTH_POSITION) + layout.LOG_OVERHEAD_BYTES
  if (claimedBytes < HEADER_BYTES || claimedBytes > remainingBytes) return null
  return { evidence: `the file has all ${claimedBytes} bytes of the batch`, next: null, endOffset: offset }
}

/** Searches byte by byte from position `from` for the first complete batch that passes `accepts` and its CRC check. */
export async function findValidBatch(
  file: SegmentBytes,
  from: number,
  accepts: (found: FoundBatch) => Promise<boolean>,
): Promise<FoundBatch | null> {
  for (let start = from; start + HEADER_BYTES <= file.sizeBytes; start += CHUNK_BYTES) {
    const window = await readAt(file, start, CHUNK_BYTES + HEADER_BYTES - 1)
    for (let at = nextCandidate(window, 0); at !== -1; at = nextCandidate(window, at + 1)) {
      const header = headerOrNull(window, at)
      const position = start + at
      if (header === null || position + header.sizeBytes > file.sizeBytes) continue
      const found = { position, header }
      if ((await accepts(found)) && (await crcMatches(file, position, header.sizeBytes))) return found
    }
  }
  return null
}

/** Whether the batch is the last in the file, because the bytes after it are too few for another header. */
export function isLastBatchIn(file: SegmentBytes, { position, header }: FoundBatch): boolean {
  return position + header.sizeBytes + HEADER_BYTES > file.sizeBytes
}

/** Whether the batch is followed by a batch header that starts at the next offset. */
export async function isFollowedByNextBatch(file: SegmentBytes, { position, header }: FoundBatch): Promise<boolean> {
  const next = await readAt(file, position + header.sizeBytes, HEADER_BYTES)
  return headerOrNull(next, 0)?.baseOffset === header.lastOffset + 1
}

/** The header at `at`; null if those bytes are not a valid header. */
export function headerOrNull(buffer: Buffer, at: number): BatchHeader | null {
  try {
    return readBatchHeader(buffer, at)
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}

/** Finds the next position with a batch's magic byte and a base offset whose first byte is 0; -1 if there is none. */
function nextCandidate(window: Buffer, from: number): number {
  for (let at = from; ; at++) {
    const magicAt = window.indexOf(layout.RECORD_BATCH_MAGIC, at + layout.MAGIC_POSITION)
    at = magicAt - layout.MAGIC_POSITION
    if (magicAt === -1 || at + HEADER_BYTES > window.length) return -1
    if (window[at] === 0) return at
  }
}

/** Whether the CRC in the header at `position` matches a batch of `sizeBytes`, whatever its length field says. */
async function crcMatches(file: SegmentBytes, position: number, sizeBytes: number): Promise<boolean> {
  if (sizeBytes > layout.BATCH_BYTES_MAX) return false
  const header = await readAt(file, position, HEADER_BYTES)
  if (header.length < HEADER_BYTES) return false
  const end = position + sizeBytes
  let crc = 0
  for (let at = position + layout.ATTRIBUTES_POSITION; at < end; at += CHUNK_BYTES) {
    const chunk = await readAt(file, at, Math.min(CHUNK_BYTES, end - at))
    crc = crc32c(chunk, 0, chunk.length, crc)
  }
  return crc === header.readUInt32BE(layout.CRC_POSITION)
}

async function readAt(file: SegmentBytes, position: number, bytesMax: number): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(bytesMax, file.sizeBytes - position)))
  return buffer.length === 0 ? buffer : buffer.subarray(0, await file.read(buffer, position))
}
