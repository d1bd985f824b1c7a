/**
 * The subset of Kafka's "flexible version" encoding that control records need. A string or array of length N stores
 * N + 1 as its length. Source: KIP-482.
 */
import { CorruptMessageError } from './corrupt-message-error.ts'
import { readInt64, writeInt64 } from './int64.ts'
import { VarintReader, writeUnsignedVarint } from './varint.ts'

/** An optional field, identified by its tag. Readers that do not know the tag skip the field. */
export interface TaggedField {
  readonly tag: number
  readonly bytes: Uint8Array
}

export class FlexibleWriter {
  readonly #parts: Uint8Array[] = []

  int16(value: number): void {
    const part = Buffer.allocUnsafe(2)
    part.writeInt16BE(value)
    this.#parts.push(part)
  }

  int32(value: number): void {
    const part = Buffer.allocUnsafe(4)
    part.writeInt32BE(value)
    this.#parts.push(part)
  }

  int64(value: number): void {
    const part = Buffer.allocUnsafe(8)
    writeInt64(part, 0, value)
    this.#parts.push(part)
  }

  unsignedVarint(value: number): void {
    const part = Buffer.allocUnsafe(5)
    this.#parts.push(part.subarray(0, writeUnsignedVarint(part, 0, value)))
  }

  bytes(value: Uint8Array): void {
    this.#parts.push(value)
  }

  /** @param fields in ascending order of tag. */
  taggedFields(fields: readonly TaggedField[]): void {
    this.unsignedVarint(fields.length)
    for (const { tag, bytes } of fields) {
      this.unsignedVarint(tag)
      this.unsignedVarint(bytes.length)
      this.bytes(bytes)
    }
  }

  finish(): Buffer {
    return Buffer.concat(this.#parts)
  }
}

/** Reads fields in order. Its methods throw CORRUPT_MESSAGE for a field that runs past the end of the buffer. */
export class FlexibleReader {
  readonly #reader: VarintReader

  constructor(buffer: Buffer) {
    this.#reader = new VarintReader(buffer, 0, buffer.length)
  }

  int16(): number {
    return this.bytes(2).readInt16BE()
  }

  int32(): number {
    return this.bytes(4).readInt32BE()
  }

  int64(fieldName: string): number {
    return readInt64(this.bytes(8), 0, fieldName)
  }

  /** Reads `length` bytes, and returns a view of the buffer instead of a copy. */
  bytes(length: number): Buffer {
    const { buffer, position, end } = this.#reader
    if (length > end - position) throw new CorruptMessageError('control record is truncated', position)
    this.#reader.position = position + length
    return buffer.subarray(position, position + length)
  }

  compactString(): string {
    const length = this.#reader.readUnsignedVarint() - 1
    if (length < 0) throw new CorruptMessageError('string is null', this.#reader.position)
    return this.bytes(length).toString('utf8')
  }

  /** Reads an array. Rejects a count above the remaining bytes, because every element takes at least one byte. */
  array<Element>(readElement: () => Element): Element[] {
    const count = this.#reader.readUnsignedVarint() - 1
    this.#checkCount(count)
    const elements: Element[] = []
    for (let index = 0; index < count; index++) elements.push(readElement())
    return elements
  }

  taggedFields(): TaggedField[] {
    const count = this.#reader.readUnsignedVarint()
    this.#checkCount(count)
    const fields: TaggedField[] = []
    for (let index = 0; index < count; index++) {
      const tag = this.#reader.readUnsignedVarint()
      fields.push({ tag, bytes: this.bytes(this.#reader.readUnsignedVarint()) })
    }
    return fields
  }

  expectEnd(): void {
    const { position, end } = this.#reader
    if (position !== end) throw new CorruptMessageError(`${end - position} bytes after the control record`, position)
  }

  #checkCount(count: number): void {
    const { position, end } = this.#reader
    if (count < 0 || count > end - position) throw new CorruptMessageError(`${count} elements`, position)
  }
}
