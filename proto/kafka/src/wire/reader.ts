/**
 * Reads the types of the Kafka protocol from a buffer. Bytes fields are returned as views of the buffer, not copies.
 *
 * Every length is checked against the remaining bytes before anything is allocated for it.
 */
import { isUtf8 } from 'node:buffer'
import { KafkaMessageError } from './message-error.ts'

type ReadItem<Item> = (reader: KafkaReader, version: number) => Item

/** Limits the array items of a whole message, because a decoded item takes many times the memory of its encoding. */
const ITEMS_MAX = 1_000_000
/**
 * Limits the names of a message, each counted once for every item that is listed under it. Results and errors repeat
 * the name of a topic for each of its partitions. The longest topic name with 100,000 partitions fits.
 */
const REPEATED_NAME_BYTES_MAX = 32 * 1024 * 1024
/** Kafka rejects longer strings, even where the encoding allows them. */
const STRING_BYTES_MAX = 0x7fff
const NO_BYTES: Buffer = Buffer.alloc(0)
const INT64_MAX = 2n ** 63n - 1n
const INT64_MIN = -(2n ** 63n)

export class KafkaReader {
  /** Whether lengths are compact and structures end with tagged fields; set by each message for its version. */
  isFlexible = false
  readonly #bytes: Buffer
  #position: number
  readonly #itemsMax: number
  #itemCount = 0
  /** The longest string so far in the array items that are being read; null outside of any. */
  #nameBytes: number | null = null
  #repeatedNameBytes = 0
  #tagEnd = 0

  constructor(bytes: Buffer, position = 0, itemsMax: number = ITEMS_MAX) {
    this.#bytes = bytes
    this.#position = position
    this.#itemsMax = itemsMax
  }

  /** The array items that were read so far. */
  get itemCount(): number {
    return this.#itemCount
  }

  /** Returns a new reader of the same bytes. */
  from(position: number): KafkaReader {
    return new KafkaReader(this.#bytes, position, this.#itemsMax)
  }

  get position(): number {
    return this.#position
  }

  get bytesLeft(): number {
    return this.#bytes.length - this.#position
  }

  /** Throws if any bytes remain. Call it after the last field. */
  assertEnd(): void {
    if (this.bytesLeft > 0) throw this.#error(`${this.bytesLeft} bytes are left after the last field`)
  }

  bool(): boolean {
    return this.#bytes[this.#consume(1)] !== 0
  }

  int8(): number {
    return this.#bytes.readInt8(this.#consume(1))
  }

  int16(): number {
    return this.#bytes.readInt16BE(this.#consume(2))
  }

  uint16(): number {
    return this.#bytes.readUInt16BE(this.#consume(2))
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#consume(4))
  }

  uint32(): number {
    return this.#bytes.readUInt32BE(this.#consume(4))
  }

  int64(): number {
    const at = this.#consume(8)
    const value = this.#bytes.readInt32BE(at) * 2 ** 32 + this.#bytes.readUInt32BE(at + 4)
    return Number.isSafeInteger(value) ? value : this.#hugeInt64(at)
  }

  float64(): number {
    return this.#bytes.readDoubleBE(this.#consume(8))
  }

  uuid(): string {
    const at = this.#consume(16)
    return this.#bytes.toString('hex', at, at + 16)
  }

  uvarint(): number {
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.#bytes[this.#consume(1)] as number
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) {
        if (value > 0xffffffff) break
        return value
      }
    }
    throw this.#error('a variable-length number has more than 32 bits')
  }

  string(): string {
    return this.nullableString() ?? this.#throwUnexpectedNull('string')
  }

  nullableString(): string | null {
    const length = this.isFlexible ? this.uvarint() - 1 : this.int16()
    return length < 0 ? this.#checkedNull(length) : this.#text(length)
  }

  /** Reads a string with a 16-bit length, even in flexible versions. */
  plainNullableString(): string | null {
    const length = this.int16()
    return length < 0 ? this.#checkedNull(length) : this.#text(length)
  }

  bytes(): Buffer {
    return this.nullableBytes() ?? this.#throwUnexpectedNull('bytes')
  }

  nullableBytes(): Buffer | null {
    const length = this.isFlexible ? this.uvarint() - 1 : this.int32()
    if (length < 0) return this.#checkedNull(length)
    // Empty values share one buffer, because a Buffer view takes far more memory than the one byte on the wire.
    if (length === 0) return NO_BYTES
    const at = this.#consume(length)
    return this.#bytes.subarray(at, at + length)
  }

  array<Item>(read: ReadItem<Item>, version: number): Item[] {
    return this.nullableArray(read, version) ?? this.#throwUnexpectedNull('array')
  }

  nullableArray<Item>(read: ReadItem<Item>, version: number): Item[] | null {
    const count = this.isFlexible ? this.uvarint() - 1 : this.int32()
    if (count < 0) return this.#checkedNull(count)
    // Every item takes at least one byte.
    if (count > this.bytesLeft) throw this.#error(`an array of ${count} items in ${this.bytesLeft} bytes`)
    this.#countItems(count)
    const outerNameBytes = this.#nameBytes
    const items: Item[] = []
    for (let index = 0; index < count; index++) {
      this.#nameBytes = outerNameBytes ?? 0
      items.push(read(this, version))
    }
    this.#nameBytes = outerNameBytes
    return items
  }

  nullableStruct<Value>(read: ReadItem<Value>, version: number): Value | null {
    return this.int8() < 0 ? null : read(this, version)
  }

  /**
   * Begins a tagged field. {@link tagged} or {@link skipTag} must follow.
   * @returns its tag.
   */
  beginTag(): number {
    const tag = this.uvarint()
    const length = this.uvarint()
    if (length > this.bytesLeft)
      throw this.#error(`tagged field ${tag} has ${length} bytes, and ${this.bytesLeft} are left`)
    this.#tagEnd = this.#position + length
    return tag
  }

  /** Skips a tagged field that this release does not know. */
  skipTag(): void {
    this.#position = this.#tagEnd
  }

  /** Reads the value of the tagged field that {@link beginTag} began, and checks that it has the declared length. */
  tagged<Value>(read: ReadItem<Value>, version: number): Value {
    const end = this.#tagEnd
    const value = read(this, version)
    if (this.#position !== end) throw this.#error('a tagged field does not match its declared length')
    return value
  }

  /** Skips the tagged fields of a structure for which this release knows none. */
  skipTags(): void {
    if (!this.isFlexible) return
    for (let remainingTagCount = this.uvarint(); remainingTagCount > 0; remainingTagCount--) {
      this.beginTag()
      this.skipTag()
    }
  }

  #countItems(count: number): void {
    this.#itemCount += count
    if (this.#itemCount > this.#itemsMax) {
      throw this.#error(`the arrays of the message have too many items; the limit is ${this.#itemsMax}`)
    }
    this.#repeatedNameBytes += count * (this.#nameBytes ?? 0)
    if (this.#repeatedNameBytes > REPEATED_NAME_BYTES_MAX) {
      throw this.#error(`names times the items listed under them exceed ${REPEATED_NAME_BYTES_MAX} bytes`)
    }
  }

  #text(length: number): string {
    if (this.#nameBytes !== null && length > this.#nameBytes) this.#nameBytes = length
    if (length > STRING_BYTES_MAX) throw this.#error(`a string of ${length} bytes; the limit is ${STRING_BYTES_MAX}`)
    const at = this.#consume(length)
    const text = this.#bytes.toString('utf8', at, at + length)
    // Reject invalid UTF-8, because decoding replaces invalid bytes and would make different names equal.
    if (text.includes('\ufffd') && !isUtf8(this.#bytes.subarray(at, at + length))) {
      throw this.#error('a string is not valid UTF-8')
    }
    return text
  }

  #hugeInt64(at: number): number {
    const value = this.#bytes.readBigInt64BE(at)
    if (value === INT64_MAX) return Number.POSITIVE_INFINITY
    if (value === INT64_MIN) return Number.NEGATIVE_INFINITY
    throw this.#error(`${value} is outside the safe integer range`)
  }

  #checkedNull(length: number): null {
    if (length < -1) throw this.#error(`invalid length ${length}`)
    return null
  }

  #throwUnexpectedNull(type: string): never {
    throw this.#error(`null for a non-nullable ${type}`)
  }

  /** Advances over `length` bytes, and returns the position at which they start. */
  #consume(length: number): number {
    const at = this.#position
    if (length > this.#bytes.length - at) {
      throw this.#error(`${length} bytes are needed, and ${this.#bytes.length - at} are left`)
    }
    this.#position = at + length
    return at
  }

  #error(text: string): KafkaMessageError {
    return new KafkaMessageError(`byte ${this.#position}: ${text}`)
  }
}
