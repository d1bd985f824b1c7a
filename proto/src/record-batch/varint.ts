/**
 * Zigzag varints (int32) and varlongs (int64) of the record format, and unsigned varints of control records.
 *
 * Writers return the position after the value. {@link VarintReader} throws CORRUPT_MESSAGE for a value that is
 * truncated, too long or out of range. A varint has at most 5 bytes and fits an int32. A varlong has at most 10 bytes
 * and is a safe integer.
 * Source: Kafka ByteUtils, Protocol Buffers encoding.
 */
import { CorruptMessageError } from './corrupt-message-error.ts'

const TWO_POW_28 = 0x1000_0000

export function varintSizeBytes(value: number): number {
  const zigzag = ((value << 1) ^ (value >> 31)) >>> 0
  if (zigzag < 0x80) return 1
  if (zigzag < 0x4000) return 2
  if (zigzag < 0x20_0000) return 3
  return zigzag < TWO_POW_28 ? 4 : 5
}

export function varlongSizeBytes(value: number): number {
  if ((value | 0) === value) return varintSizeBytes(value)
  let magnitude = (value < 0 ? -(value + 1) : value) * 2
  let size = 1
  while (magnitude >= 0x80) {
    magnitude = Math.floor(magnitude / 0x80)
    size++
  }
  return size
}

export function writeVarint(buffer: Buffer, position: number, value: number): number {
  return writeUnsignedVarint(buffer, position, ((value << 1) ^ (value >> 31)) >>> 0)
}

export function writeUnsignedVarint(buffer: Buffer, position: number, value: number): number {
  let remainingBits = value
  let at = position
  while (remainingBits > 0x7f) {
    buffer[at++] = (remainingBits & 0x7f) | 0x80
    remainingBits >>>= 7
  }
  buffer[at++] = remainingBits
  return at
}

export function writeVarlong(buffer: Buffer, position: number, value: number): number {
  if ((value | 0) === value) return writeVarint(buffer, position, value)
  // zigzag(value) = 2 * magnitude + sign needs 54 bits, too many for a double, so it is split at bit 28.
  const sign = value < 0 ? 1 : 0
  const magnitude = value < 0 ? -(value + 1) : value
  let low = ((magnitude % (TWO_POW_28 / 2)) << 1) | sign
  const high = Math.floor(magnitude / (TWO_POW_28 / 2))
  let at = position
  for (let index = 0; index < 4; index++) {
    const hasMore = high > 0 || low > 0x7f
    buffer[at++] = (low & 0x7f) | (hasMore ? 0x80 : 0)
    if (!hasMore) return at
    low >>>= 7
  }
  return writeUnsignedVarint(buffer, at, high)
}

/** Reads values from `[position, end)` of a buffer. */
export class VarintReader {
  readonly buffer: Buffer
  /** Position of the next byte. Invariant: position <= end. */
  position: number
  readonly end: number

  constructor(buffer: Buffer, position: number, end: number) {
    this.buffer = buffer
    this.position = position
    this.end = end
  }

  readVarint(): number {
    const { position } = this
    const first = position < this.end ? this.buffer[position]! : 0x80
    if (first < 0x80) {
      this.position = position + 1
      return (first >>> 1) ^ -(first & 1)
    }
    const zigzag = this.readUnsignedVarint()
    return (zigzag >>> 1) ^ -(zigzag & 1)
  }

  /** Reads a value of 0..2^32-1. */
  readUnsignedVarint(): number {
    const first = this.readByte()
    if (first < 0x80) return first
    let value = first & 0x7f
    for (let shift = 7; shift < 28; shift += 7) {
      const byte = this.readByte()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    const last = this.readByte()
    if (last > 0x0f) throw new CorruptMessageError('varint is longer than 32 bits', this.position)
    return (value | (last << 28)) >>> 0
  }

  /** Reads a value, which must be a safe integer. */
  readVarlong(): number {
    let low = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.readByte()
      low |= (byte & 0x7f) << shift
      if (byte < 0x80) return (low >>> 1) ^ -(low & 1)
    }
    let high = 0
    let scale = 1
    for (let index = 0; ; index++) {
      const byte = this.readByte()
      high += (byte & 0x7f) * scale
      if (byte < 0x80) break
      if (index === 5) throw new CorruptMessageError('varlong is longer than 64 bits', this.position)
      scale *= 0x80
    }
    const magnitude = high * (TWO_POW_28 / 2) + (low >>> 1)
    const sign = low & 1
    if (magnitude > Number.MAX_SAFE_INTEGER - sign)
      throw new CorruptMessageError('varlong is beyond 2^53', this.position)
    return sign === 1 ? -magnitude - 1 : magnitude
  }

  readByte(): number {
    if (this.position >= this.end) throw new CorruptMessageError('field runs past the end', this.position)
    return this.buffer[this.position++]!
  }
}
