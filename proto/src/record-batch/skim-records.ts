/**
 * A fast path for validating records. It accepts simple, clearly valid records several times faster than
 * RecordCheck. All other records fall back to RecordCheck.
 */
import { NO_TIMESTAMP } from './layout.ts'

/** The fields of the batch header that the check needs. */
export interface SkimmedBatch {
  readonly baseTimestamp: number
  readonly recordCount: number
}

/** The shift of a varint's fourth byte. Longer varints are rare, and are left to RecordCheck. */
const LAST_SHIFT = 21

/**
 * Returns the largest timestamp of the records, whose offsets must be consecutive. Returns null if any record has
 * headers, lacks a required key, or is not clearly valid.
 * @param batch holds the uncompressed records, from `start` to its end.
 */
export function skimRecords(batch: Buffer, start: number, header: SkimmedBatch, needsKeys: boolean): number | null {
  const { baseTimestamp, recordCount } = header
  const sizeBytes = batch.length
  let greatestDelta = Number.NEGATIVE_INFINITY
  let at = start
  for (let index = 0; index < recordCount; index++) {
    // Each inner loop reads a zigzag varint. Reads need no bounds check: a read past the end of the batch yields
    // undefined, and the position checks at the end of the record or batch then fail.
    let byte = batch[at++]!
    let zigzagLength = byte & 0x7f
    for (let shift = 7; byte > 0x7f; shift += 7) {
      if (shift > LAST_SHIFT) return null
      byte = batch[at++]!
      zigzagLength |= (byte & 0x7f) << shift
    }
    const end = at + (zigzagLength >>> 1)
    if ((zigzagLength & 1) === 1 || end > sizeBytes) return null
    // Skip the unused attributes byte.
    at++
    byte = batch[at++]!
    let zigzagTimestampDelta = byte & 0x7f
    for (let shift = 7; byte > 0x7f; shift += 7) {
      if (shift > LAST_SHIFT) return null
      byte = batch[at++]!
      zigzagTimestampDelta |= (byte & 0x7f) << shift
    }
    const delta = (zigzagTimestampDelta >>> 1) ^ -(zigzagTimestampDelta & 1)
    if (delta > greatestDelta) greatestDelta = delta
    if (baseTimestamp + delta < NO_TIMESTAMP) return null
    byte = batch[at++]!
    let zigzagOffsetDelta = byte & 0x7f
    for (let shift = 7; byte > 0x7f; shift += 7) {
      if (shift > LAST_SHIFT) return null
      byte = batch[at++]!
      zigzagOffsetDelta |= (byte & 0x7f) << shift
    }
    if (zigzagOffsetDelta !== 2 * index) return null
    // The key and the value. A length of -1, which is 1 in zigzag encoding, means null.
    for (let field = 0; field < 2; field++) {
      byte = batch[at++]!
      let zigzagSize = byte & 0x7f
      for (let shift = 7; byte > 0x7f; shift += 7) {
        if (shift > LAST_SHIFT) return null
        byte = batch[at++]!
        zigzagSize |= (byte & 0x7f) << shift
      }
      if ((zigzagSize & 1) === 0) at += zigzagSize >>> 1
      else if (zigzagSize !== 1 || (needsKeys && field === 0)) return null
    }
    if (at !== end - 1 || batch[at++] !== 0) return null
  }
  return at === sizeBytes ? baseTimestamp + greatestDelta : null
}
