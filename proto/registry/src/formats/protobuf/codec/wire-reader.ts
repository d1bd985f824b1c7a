/**
 * Reads the Protobuf wire format. Unlike the Reader of protobufjs, it returns bigints, and reports invalid input as a
 * ValueError.
 */
import { isUtf8 } from 'node:buffer'
import { VALUE_DEPTH_MAX } from '../../../limits.ts'
import { ValueError } from '../../../values/value-error.ts'

export const VARINT = 0
export const FIXED_64 = 1
export const LENGTH_DELIMITED = 2
export const START_GROUP = 3
export const END_GROUP = 4
export const FIXED_32 = 5

/** A varint whose upper half is below this fits a double exactly. */
const SAFE_HIGH_END = 2 ** 21

export function tagOf(fieldNumber: number, wireType: number): number {
  return fieldNumber * 8 + wireType
}

export function nestingError(): ValueError {
  return new ValueError(`the value is nested more than ${VALUE_DEPTH_MAX} levels deep`)
}

export class WireReader {
  readonly buffer: Buffer
  position = 0
  /** The end of the message that is being read. */
  end: number
  /** The upper 32 bits of the last varint. */
  #high = 0

  constructor(buffer: Buffer) {
    this.buffer = buffer
    this.end = buffer.length
  }

  /** Reads a varint, and returns its lower 32 bits. */
  int32(): number {
    let low = 0
    let high = 0
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.position >= this.end) throw truncated()
      const byte = this.buffer[this.position++]!
      const bits = byte & 0x7f
      if (shift < 32) low |= bits << shift
      if (shift >= 28) high |= shift === 28 ? bits >>> 4 : bits << (shift - 32)
      if (byte < 0x80) {
        this.#high = high
        return low
      }
    }
    throw new ValueError('a varint is longer than 10 bytes')
  }

  uint64(): bigint {
    const low = this.int32() >>> 0
    const high = this.#high >>> 0
    return high < SAFE_HIGH_END ? BigInt(high * 2 ** 32 + low) : (BigInt(high) << 32n) | BigInt(low)
  }

  bool(): boolean {
    return (this.int32() | this.#high) !== 0
  }

  tag(): number {
    const tag = this.int32() >>> 0
    if (tag < 8 || this.#high !== 0) throw new ValueError('the payload has an invalid field number')
    return tag
  }

  /** Passes over `size` bytes, and returns their offset. */
  advance(size: number): number {
    const start = this.position
    if (size > this.end - start) throw truncated()
    this.position += size
    return start
  }

  /** Passes over a value with a length prefix, and returns the offset of its content. */
  delimited(): number {
    const size = this.int32() >>> 0
    if (this.#high !== 0) throw truncated()
    return this.advance(size)
  }

  bytes(): Buffer {
    return this.buffer.subarray(this.delimited(), this.position)
  }

  string(): string {
    const start = this.delimited()
    const text = this.buffer.toString('utf8', start, this.position)
    if (text.includes('\ufffd') && !isUtf8(this.buffer.subarray(start, this.position))) {
      throw new ValueError('the string is not valid UTF-8')
    }
    return text
  }

  /** Passes over the value that follows a tag. */
  skip(tag: number, depth = 0): void {
    const wireType = tag & 7
    if (wireType === VARINT) this.int32()
    else if (wireType === FIXED_64) this.advance(8)
    else if (wireType === LENGTH_DELIMITED) this.delimited()
    else if (wireType === START_GROUP) this.skipGroup(tag, depth)
    else if (wireType === FIXED_32) this.advance(4)
    else throw new ValueError(`field number ${tag >>> 3} has the unexpected wire type ${wireType}`)
  }

  /** Passes over a group and its end tag, and returns the end of its content. */
  skipGroup(startTag: number, depth = 0): number {
    if (depth >= VALUE_DEPTH_MAX) throw nestingError()
    for (;;) {
      const contentEnd = this.position
      const tag = this.tag()
      if (tag === tagOf(startTag >>> 3, END_GROUP)) return contentEnd
      this.skip(tag, depth + 1)
    }
  }
}

function truncated(): ValueError {
  return new ValueError('the payload is truncated')
}
