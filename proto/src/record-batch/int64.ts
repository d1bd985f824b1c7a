/** int64 fields as plain numbers, without BigInt. Values beyond 2^53 are CORRUPT_MESSAGE, never rounded. */
import { CorruptMessageError } from './corrupt-message-error.ts'

const TWO_32 = 0x1_0000_0000
/** High word of 2^53. */
const HIGH_WORD_END = 0x20_0000

export function readInt64(buffer: Buffer, position: number, field: string): number {
  const high = buffer.readInt32BE(position)
  const low = buffer.readInt32BE(position + 4)
  // Fast path for values that fit 32 bits. V8 would store the sum below as a heap number, which costs an allocation in
  // every field that holds it.
  if (high === low >> 31) return low
  const value = high * TWO_32 + (low >>> 0)
  if (high >= HIGH_WORD_END || value < Number.MIN_SAFE_INTEGER) {
    throw new CorruptMessageError(`${field} is beyond 2^53`, position)
  }
  return value
}

export function writeInt64(buffer: Buffer, position: number, value: number): void {
  const high = Math.floor(value / TWO_32)
  buffer.writeInt32BE(high, position)
  buffer.writeUInt32BE(value - high * TWO_32, position + 4)
}
