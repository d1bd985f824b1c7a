/**
 * Writes the types of the Kafka protocol as a list of byte arrays, called pieces. Small fields are copied into a
 * growing buffer. A large bytes field becomes a piece of its own, without a copy.
 */
import { KafkaMessageError, MessageTooLargeError } from './message-error.ts'

type WriteItem<Item> = (writer: KafkaWriter, version: number, item: Item) => void
/** Bytes that the writer only counts and passes on, such as a part of a file. Not allowed in a tagged field. */
export interface ExternalBytes {
  readonly isExternal: true
  readonly length: number
}
export type Pieces = Uint8Array | readonly (Uint8Array | ExternalBytes)[]

const INITIAL_BYTES = 512
/** A buffer stops doubling at this size, and a new one follows it. */
const BUFFER_BYTES_MAX = 1024 * 1024
/** Bytes fields up to this size are copied, because that is cheaper than a separate piece. */
const COPIED_BYTES_MAX = 1024
/** Kafka rejects longer strings, even where the encoding allows them. */
const STRING_BYTES_MAX = 0x7fff

/** An array that is encoded only once for each version. It must not change, and belongs to one field of one message. */
export class EncodedOnce<Item> extends Array<Item> {
  readonly #bytesByVersion = new Map<number, Uint8Array>()

  static override get [Symbol.species](): ArrayConstructor {
    return Array
  }

  constructor(items: readonly Item[]) {
    super()
    for (const item of items) this.push(item)
  }

  has(version: number): boolean {
    return this.#bytesByVersion.has(version)
  }

  /** Returns the items without their count. */
  encoded(version: number, isFlexible: boolean, write: WriteItem<Item>): Uint8Array {
    if (!this.has(version)) {
      const writer = new KafkaWriter()
      writer.isFlexible = isFlexible
      for (const item of this) write(writer, version, item)
      this.#bytesByVersion.set(version, new Uint8Array(Buffer.concat(writer.finish())))
    }
    return this.#bytesByVersion.get(version)!
  }
}

export class KafkaWriter {
  /** Whether lengths are compact and structures end with tagged fields; set by each message for its version. */
  isFlexible = false
  #buffer: Buffer = Buffer.allocUnsafe(INITIAL_BYTES)
  #position = 0
  /** The start of the part of the buffer that is not yet among the pieces. */
  #unflushedStart = 0
  readonly #pieces: (Uint8Array | ExternalBytes)[] = []
  #piecesLength = 0
  #taggedFieldDepth = 0
  readonly #bytesMax: number
  #uncountedBytes = 0

  /**
   * @param bytesMax the size above which writing fails with MessageTooLargeError. Bytes that are given in pieces, as
   * records are, do not count.
   */
  constructor(bytesMax: number = Number.POSITIVE_INFINITY) {
    this.#bytesMax = bytesMax
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#piecesLength + this.#position - this.#unflushedStart
  }

  /**
   * Returns all that was written, in order. The writer must not be used afterwards.
   * @typeParam External the type of the external bytes that were written, if any.
   */
  finish<External extends ExternalBytes = never>(): (Uint8Array | NoInfer<External>)[] {
    this.#checkSize()
    this.#flushToPieces()
    return this.#pieces as (Uint8Array | External)[]
  }

  bool(value: boolean): void {
    this.#byte(value ? 1 : 0)
  }

  int8(value: number): void {
    if ((value << 24) >> 24 !== value) throwInvalidNumber(value, 'int8')
    this.#byte(value)
  }

  int16(value: number): void {
    if ((value << 16) >> 16 !== value) throwInvalidNumber(value, 'int16')
    const at = this.#reserve(2)
    this.#buffer.writeInt16BE(value, at)
  }

  uint16(value: number): void {
    if ((value & 0xffff) !== value) throwInvalidNumber(value, 'uint16')
    const at = this.#reserve(2)
    this.#buffer.writeUInt16BE(value, at)
  }

  int32(value: number): void {
    if ((value | 0) !== value) throwInvalidNumber(value, 'int32')
    const at = this.#reserve(4)
    this.#buffer.writeInt32BE(value, at)
  }

  uint32(value: number): void {
    if (value >>> 0 !== value) throwInvalidNumber(value, 'uint32')
    const at = this.#reserve(4)
    this.#buffer.writeUInt32BE(value, at)
  }

  int64(value: number): void {
    const at = this.#reserve(8)
    if (Number.isSafeInteger(value)) {
      this.#buffer.writeInt32BE(Math.floor(value / 2 ** 32), at)
      this.#buffer.writeUInt32BE(value >>> 0, at + 4)
    } else if (value === Number.POSITIVE_INFINITY) {
      this.#buffer.writeBigInt64BE(2n ** 63n - 1n, at)
    } else if (value === Number.NEGATIVE_INFINITY) {
      this.#buffer.writeBigInt64BE(-(2n ** 63n), at)
    } else {
      throwInvalidNumber(value, 'int64')
    }
  }

  float64(value: number): void {
    const at = this.#reserve(8)
    this.#buffer.writeDoubleBE(value, at)
  }

  uuid(value: string): void {
    const at = this.#reserve(16)
    if (value.length !== 32 || this.#buffer.write(value, at, 'hex') !== 16) {
      throw new KafkaMessageError(`a UUID has 32 hexadecimal digits, not "${value}"`)
    }
  }

  /** @param value at most 32 bits. */
  uvarint(value: number): void {
    let remaining = value
    for (; remaining >= 0x80; remaining = Math.floor(remaining / 0x80)) this.#byte((remaining % 0x80) + 0x80)
    this.#byte(remaining)
  }

  string(value: string | null): void {
    this.#string(value, this.isFlexible)
  }

  /** Writes a string with a 16-bit length, even in flexible versions. */
  plainString(value: string | null): void {
    this.#string(value, false)
  }

  bytes(value: Pieces | null): void {
    if (value === null) {
      this.#writeLength(-1)
      return
    }
    const pieces = value instanceof Uint8Array ? [value] : value
    this.#writeLength(pieces.reduce((sum, { length }) => sum + length, 0))
    for (const piece of pieces) {
      if (pieces === value) this.#uncountedBytes += piece.length
      this.#append(piece)
    }
  }

  array<Item>(items: readonly Item[] | null, version: number, write: WriteItem<Item>): void {
    this.#writeLength(items === null ? -1 : items.length)
    if (items instanceof EncodedOnce) this.#append(items.encoded(version, this.isFlexible, write))
    else if (items !== null) for (const item of items) write(this, version, item)
  }

  struct<Value>(value: Value | null, version: number, write: WriteItem<Value>): void {
    this.int8(value === null ? -1 : 1)
    if (value !== null) write(this, version, value)
  }

  /** Writes a tagged field, prefixed with its length. */
  tagged<Value>(tag: number, value: Value, version: number, write: WriteItem<Value>): void {
    this.uvarint(tag)
    const start = this.#position - this.#unflushedStart
    this.#taggedFieldDepth++
    write(this, version, value)
    this.#taggedFieldDepth--
    const content = Buffer.from(this.#buffer.subarray(this.#unflushedStart + start, this.#position))
    this.#position = this.#unflushedStart + start
    this.uvarint(content.length)
    this.#copy(content)
  }

  #writeLength(length: number): void {
    if (this.isFlexible) this.uvarint(length + 1)
    else this.int32(length)
  }

  #append(bytes: Uint8Array | ExternalBytes): void {
    if (bytes instanceof Uint8Array && (bytes.length <= COPIED_BYTES_MAX || this.#taggedFieldDepth > 0)) {
      this.#copy(bytes)
      return
    }
    this.#flushToPieces()
    this.#pieces.push(bytes)
    this.#piecesLength += bytes.length
    this.#checkSize()
  }

  #checkSize(): void {
    if (this.length - this.#uncountedBytes <= this.#bytesMax) return
    throw new MessageTooLargeError(`the message has more than ${this.#bytesMax} bytes, which is the limit`)
  }

  #copy(bytes: Uint8Array): void {
    const at = this.#reserve(bytes.length)
    this.#buffer.set(bytes, at)
  }

  #string(value: string | null, isCompact: boolean): void {
    const length = value === null ? -1 : Buffer.byteLength(value)
    if (length > STRING_BYTES_MAX) {
      throw new KafkaMessageError(`a string has ${length} bytes; the limit is ${STRING_BYTES_MAX}`)
    }
    if (isCompact) this.uvarint(length + 1)
    else this.int16(length)
    if (value === null) return
    const at = this.#reserve(length)
    this.#buffer.write(value, at)
  }

  #byte(value: number): void {
    const at = this.#reserve(1)
    this.#buffer[at] = value
  }

  /** Moves the buffered bytes into the pieces. */
  #flushToPieces(): void {
    if (this.#position === this.#unflushedStart) return
    this.#pieces.push(this.#buffer.subarray(this.#unflushedStart, this.#position))
    this.#piecesLength += this.#position - this.#unflushedStart
    this.#unflushedStart = this.#position
  }

  /** Reserves `length` bytes and returns their position. May replace `#buffer`. */
  #reserve(length: number): number {
    const at = this.#position
    const end = at + length
    if (end <= this.#buffer.length) {
      this.#position = end
      return at
    }
    this.#checkSize()
    // A tagged field must stay in one buffer, because it is moved when its length is known.
    const isFull = this.#buffer.length >= BUFFER_BYTES_MAX && this.#taggedFieldDepth === 0
    if (isFull) this.#flushToPieces()
    // Earlier pieces keep referencing the old buffer.
    const grown = Buffer.allocUnsafe(
      Math.max(isFull ? BUFFER_BYTES_MAX : this.#buffer.length * 2, end - this.#unflushedStart),
    )
    this.#buffer.copy(grown, 0, this.#unflushedStart, at)
    this.#buffer = grown
    this.#position = end - this.#unflushedStart
    const newPosition = at - this.#unflushedStart
    this.#unflushedStart = 0
    return newPosition
  }
}

/** Throws because a field is set that this version of the message does not have. Called by generated code. */
export function refuseField(structure: string, field: string, version: number): never {
  throw new KafkaMessageError(`${structure} has no field ${field} in version ${version}`)
}

/** Throws because a field is null that is not nullable in this version of the message. Called by generated code. */
export function refuseNull(structure: string, field: string, version: number): never {
  throw new KafkaMessageError(`${field} of ${structure} cannot be null in version ${version}`)
}

function throwInvalidNumber(value: number, type: string): never {
  throw new KafkaMessageError(`${value} is not a valid ${type}`)
}
