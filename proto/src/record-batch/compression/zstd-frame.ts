/** The framing of zstd (RFC 8878). */
import { CorruptMessageError } from '../corrupt-message-error.ts'

const ZSTD_MAGIC = 0xfd2f_b528
const ZSTD_SKIPPABLE_MAGIC = 0x184d_2a50
const ZSTD_RLE_BLOCK = 1

/** Finds a frame's end from its block headers. Errors: CorruptMessageError. */
export function zstdFrameEnd(section: Buffer, start: number): number {
  const checkedEnd = (end: number): number => {
    if (end > section.length) throw new CorruptMessageError('zstd frame is truncated', start)
    return end
  }
  const magic = section.length - start < 4 ? 0 : section.readUInt32LE(start)
  if (magic >>> 4 === ZSTD_SKIPPABLE_MAGIC >>> 4)
    return checkedEnd(checkedEnd(start + 8) + section.readUInt32LE(start + 4))
  if (magic !== ZSTD_MAGIC) {
    throw new CorruptMessageError(`${section.length - start} bytes follow the last zstd frame`, start)
  }
  const descriptor = section[checkedEnd(start + 5) - 1]!
  const isSingleSegment = (descriptor & 0x20) !== 0
  const windowBytes = isSingleSegment ? 0 : 1
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3]!
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >>> 6]!
  const checksumBytes = descriptor & 4
  let at = start + 5 + windowBytes + dictionaryBytes + contentSizeBytes
  for (let isLast = false; !isLast;) {
    const header = section.readUIntLE(checkedEnd(at + 3) - 3, 3)
    isLast = (header & 1) === 1
    at += 3 + (((header >>> 1) & 3) === ZSTD_RLE_BLOCK ? 1 : header >>> 3)
  }
  return checkedEnd(at + checksumBytes)
}
