/**
 * Reads Avro's primitive values from untrusted bytes. The readers of avsc are not used, because they accept over-long
 * varints, invalid booleans and invalid UTF-8, and allocate whatever an array's count specifies.
 */
import { isUtf8 } from 'node:buffer'
import { VALUE_DEPTH_MAX } from '../../limits.ts'
import type { JsonBytes } from '../../values/json-bytes.ts'
import { ValueError } from '../../values/value-error.ts'

/** Records and nulls occupy no bytes of their own, so their number is limited by the size of the payload. */
const ZERO_WIDTH_COUNT_BASE = 65_536
const ZERO_WIDTH_COUNT_PER_BYTE = 8
const NOT_UTF8 = 'the string is not valid UTF-8'

/** Every method throws a ValueError if the bytes are invalid. */
export class PayloadReader {
  /** Whether a decimal with too many digits is an error. */
  readonly isValidating: boolean
  readonly #buffer: Buffer
  readonly #isRaw: boolean
  #position = 0
  #depth = 0
  #zeroWidthCount = 0

  /** @param isRaw true if the whole payload is one value of bytes, without a length. */
  constructor(buffer: Buffer, isRaw: boolean, isValidating: boolean) {
    this.isValidating = isValidating
    this.#buffer = buffer
    this.#isRaw = isRaw
  }

  boolean(): boolean {
    const byte = this.#byte()
    if (byte > 1) throw new ValueError(`invalid boolean ${byte}`)
    return byte === 1
  }

  int(): number {
    let zigzag = 0
    for (let shift = 0; ; shift += 7) {
      const byte = this.#byte()
      if (shift === 28 && byte > 0x0f) throw new ValueError('the varint exceeds 32 bits')
      zigzag |= (byte & 0x7f) << shift
      if (byte < 0x80) return (zigzag >>> 1) ^ -(zigzag & 1)
    }
  }

  long(): bigint {
    let low = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte()
      low |= (byte & 0x7f) << shift
      if (byte < 0x80) return BigInt((low >>> 1) ^ -(low & 1))
    }
    let high = 0
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 128) {
      byte = this.#byte()
      if (factor === 2 ** 35 && byte > 1) throw new ValueError('the varint exceeds 64 bits')
      high += (byte & 0x7f) * factor
    }
    const isNegative = (low & 1) === 1
    // Arithmetic on numbers is faster, and exact below 2^53.
    if (high < 2 ** 26) {
      const magnitude = high * 2 ** 27 + (low >>> 1)
      return BigInt(isNegative ? -magnitude - 1 : magnitude)
    }
    const magnitude = (BigInt(high) << 27n) | BigInt(low >>> 1)
    return isNegative ? ~magnitude : magnitude
  }

  float(): number {
    return this.#buffer.readFloatLE(this.#advance(4))
  }

  double(): number {
    return this.#buffer.readDoubleLE(this.#advance(8))
  }

  /** Returns a view of the payload. */
  fixed(size: number): Buffer {
    return this.#buffer.subarray(this.#advance(size), this.#position)
  }

  bytes(): Buffer {
    return this.fixed(this.#length())
  }

  string(): string {
    const start = this.#advance(this.#length())
    const text = this.#buffer.toString(undefined, start, this.#position)
    if (text.includes('\ufffd') && !isUtf8(this.#buffer.subarray(start, this.#position))) throw new ValueError(NOT_UTF8)
    return text
  }

  /** Appends a string as JSON. */
  copyString(output: JsonBytes): void {
    const start = this.#advance(this.#length())
    if (!output.appendString(this.#buffer, start, this.#position)) throw new ValueError(NOT_UTF8)
  }

  /** Reads the index of an enum's symbol or a union's branch. */
  index(count: number, what: string): number {
    const index = this.int()
    if (index < 0 || index >= count) throw new ValueError(`invalid ${what} index ${index}: expected less than ${count}`)
    return index
  }

  /** Reads the number of items in the next block of an array or map; 0 after the last block. */
  blockCount(): number {
    const count = this.int()
    // A negative count is followed by the size of the block.
    if (count < 0) this.#length()
    if (Math.abs(count) > this.#buffer.length - this.#position + this.#zeroWidthCountMax()) {
      throw new ValueError(`the item count ${Math.abs(count)} is too large for the payload`)
    }
    return Math.abs(count)
  }

  /** Starts a record, array or map. */
  enter(): void {
    if (++this.#depth > VALUE_DEPTH_MAX) {
      throw new ValueError(`the value is nested more than ${VALUE_DEPTH_MAX} levels deep`)
    }
  }

  leave(): void {
    this.#depth--
  }

  countZeroWidth(count: number): void {
    this.#zeroWidthCount += count
    if (this.#zeroWidthCount <= this.#zeroWidthCountMax()) return
    throw new ValueError(`a payload of this size cannot have more than ${this.#zeroWidthCountMax()} records and nulls`)
  }

  /** Checks that the whole payload has been read. */
  finish(): void {
    const excess = this.#buffer.length - this.#position
    if (excess > 0) throw new ValueError(`the payload has trailing bytes: ${excess} after the value`)
  }

  #zeroWidthCountMax(): number {
    return ZERO_WIDTH_COUNT_BASE + ZERO_WIDTH_COUNT_PER_BYTE * this.#buffer.length
  }

  #length(): number {
    const length = this.#isRaw ? this.#buffer.length : this.int()
    if (length < 0) throw new ValueError(`negative length ${length}`)
    return length
  }

  #byte(): number {
    return this.#buffer[this.#advance(1)]!
  }

  /** Returns the previous position. */
  #advance(size: number): number {
    const start = this.#position
    if (size > this.#buffer.length - start) throw new ValueError('the payload is truncated')
    this.#position = start + size
    return start
  }
}
