/**
 * Splits the byte stream of a socket into parts whose sizes are known in advance. Each part gets its own buffer. Large
 * parts are read directly into their buffer. Small parts are read into a shared buffer and then copied.
 */

/** A part is read directly into its buffer if at least this many of its bytes are still missing. */
const DIRECT_BYTES_MIN = 16 * 1024
const SHARED_BYTES = 64 * 1024

export class PartReader {
  readonly #onPart: (part: Buffer) => number | null
  /** The buffer for all bytes that are not read directly. */
  readonly #shared = Buffer.allocUnsafeSlow(SHARED_BYTES)
  /** The part being read; null if all further bytes are discarded. */
  #part: Buffer | null
  #filledBytes = 0
  #isDirect = false

  /**
   * @param onPart receives each complete part and may keep it. It returns the size of the next part (at least 1), or
   * null to discard all further bytes.
   */
  constructor(firstPartBytes: number, onPart: (part: Buffer) => number | null) {
    this.#onPart = onPart
    this.#part = allocatePart(firstPartBytes)
  }

  /** The received bytes of the current part. */
  get filledBytes(): number {
    return this.#filledBytes
  }

  /** Returns the buffer into which to read the next bytes. */
  place(): Buffer {
    const part = this.#part
    this.#isDirect = part !== null && part.length - this.#filledBytes >= DIRECT_BYTES_MIN
    return this.#isDirect ? part!.subarray(this.#filledBytes) : this.#shared
  }

  /** Processes `count` bytes that were read into the buffer that {@link place} last returned. */
  placed(count: number): void {
    if (this.#isDirect) this.#onBytesFilled(this.#part!, count)
    else this.push(this.#shared.subarray(0, count))
  }

  /** Processes bytes that were read into another buffer, by copying them. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length && this.#part !== null;) {
      const count = Math.min(bytes.length - at, this.#part.length - this.#filledBytes)
      this.#part.set(bytes.subarray(at, at + count), this.#filledBytes)
      at += count
      this.#onBytesFilled(this.#part, count)
    }
  }

  #onBytesFilled(part: Buffer, count: number): void {
    this.#filledBytes += count
    if (this.#filledBytes < part.length) return
    // Cleared first, so that all further bytes are discarded if `onPart` throws.
    this.#part = null
    this.#filledBytes = 0
    const nextBytes = this.#onPart(part)
    if (nextBytes !== null) this.#part = allocatePart(nextBytes)
  }
}

function allocatePart(bytes: number): Buffer {
  return bytes >= DIRECT_BYTES_MIN ? Buffer.allocUnsafeSlow(bytes) : Buffer.allocUnsafe(bytes)
}
