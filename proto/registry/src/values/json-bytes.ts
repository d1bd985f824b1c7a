/** Collects JSON as UTF-8 in one growing buffer. That saves building, flattening and encoding a string for each value. */

import { isUtf8 } from 'node:buffer'

/** A loop is faster than a native call for fewer bytes. */
const NATIVE_COPY_BYTES_MIN = 48
const QUOTE = 0x22
const BACKSLASH = 0x5c
/** By character code. */
const ESCAPES = Array.from({ length: BACKSLASH + 1 }, (_, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
)
const UTF8_BYTES_PER_CHAR_MAX = 3

/** Each method that appends throws a RangeError if the buffer would have to grow beyond `lengthMax`. */
export class JsonBytes {
  /** Lowering it discards what was appended since. */
  length = 0
  lengthMax: number = Number.POSITIVE_INFINITY
  #buffer: Buffer

  constructor(expectedBytes: number) {
    this.#buffer = Buffer.allocUnsafe(expectedBytes)
  }

  /** A view, which a later append may overwrite. */
  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.length)
  }

  appendText(text: string): void {
    const start = this.length
    if (text.length < NATIVE_COPY_BYTES_MIN) {
      const buffer = this.#reserve(text.length)
      let seen = 0
      for (let index = 0; index < text.length; index++) {
        const code = text.charCodeAt(index)
        buffer[start + index] = code
        seen |= code
      }
      if (seen < 0x80) {
        this.length += text.length
        return
      }
    }
    const hasRoom = UTF8_BYTES_PER_CHAR_MAX * text.length <= this.#buffer.length - start
    this.length += (hasRoom ? this.#buffer : this.#reserve(Buffer.byteLength(text))).write(text, start)
  }

  appendBytes(bytes: Uint8Array): void {
    const buffer = this.#reserve(bytes.length)
    const start = this.length
    if (bytes.length >= NATIVE_COPY_BYTES_MIN) buffer.set(bytes, start)
    else for (let index = 0; index < bytes.length; index++) buffer[start + index] = bytes[index]!
    this.length += bytes.length
  }

  /** Appends text in UTF-8 as a JSON string. Returns false, and appends nothing, if it is not valid UTF-8. */
  appendString(source: Uint8Array, start: number, end: number): boolean {
    const before = this.length
    let buffer = this.#reserve(end - start + 2)
    let at = before
    let seen = 0
    buffer[at++] = QUOTE
    for (let index = start; index < end; index++) {
      const byte = source[index]!
      seen |= byte
      if (byte >= 0x20 && byte !== QUOTE && byte !== BACKSLASH) buffer[at++] = byte
      else {
        this.length = at
        this.appendText(ESCAPES[byte]!)
        at = this.length
        buffer = this.#reserve(end - index)
      }
    }
    buffer[at++] = QUOTE
    const isValid = seen < 0x80 || isUtf8(source.subarray(start, end))
    this.length = isValid ? at : before
    return isValid
  }

  #reserve(count: number): Buffer {
    const needed = this.length + count
    if (needed <= this.#buffer.length) return this.#buffer
    if (needed > this.lengthMax) throw new RangeError(`the JSON has more than ${this.lengthMax} bytes`)
    const grown = Buffer.allocUnsafe(Math.min(this.lengthMax, Math.max(needed, 2 * this.#buffer.length)))
    this.#buffer.copy(grown, 0, 0, this.length)
    this.#buffer = grown
    return grown
  }
}
