/** Reads what comes on a data connection in parts of known size, each into memory of its own, and large ones right into it. */

/** What is left of a part, from which on it is read right into it. */
const DIRECT_BYTES_MIN = 16 * 1024
const SHARED_BYTES = 64 * 1024

export class PartReader {
  readonly #onPart: (part: Buffer) => number | null
  /** For all that is not read right into its place. */
  readonly #shared = Buffer.allocUnsafeSlow(SHARED_BYTES)
  /** Null when all that follows is dropped. */
  #part: Buffer | null
  #filledBytes = 0
  #isDirect = false

  /** @param onPart may keep the part. Returns the size of the next one, at least 1; null drops all that follows. */
  constructor(firstBytes: number, onPart: (part: Buffer) => number | null) {
    this.#onPart = onPart
    this.#part = memoryOf(firstBytes)
  }

  /** Where the next bytes are to be read to. */
  place(): Buffer {
    const part = this.#part
    this.#isDirect = part !== null && part.length - this.#filledBytes >= DIRECT_BYTES_MIN
    return this.#isDirect ? part!.subarray(this.#filledBytes) : this.#shared
  }

  /** @param count of the bytes that are in the last {@link place}. */
  placed(count: number): void {
    if (this.#isDirect) this.#filled(this.#part!, count)
    else this.push(this.#shared.subarray(0, count))
  }

  /** Takes bytes that were read elsewhere. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length && this.#part !== null; ) {
      const count = Math.min(bytes.length - at, this.#part.length - this.#filledBytes)
      this.#part.set(bytes.subarray(at, at + count), this.#filledBytes)
      at += count
      this.#filled(this.#part, count)
    }
  }

  #filled(part: Buffer, count: number): void {
    this.#filledBytes += count
    if (this.#filledBytes < part.length) return
    // Stays so if the listener throws.
    this.#part = null
    this.#filledBytes = 0
    const nextBytes = this.#onPart(part)
    if (nextBytes !== null) this.#part = memoryOf(nextBytes)
  }
}

function memoryOf(bytes: number): Buffer {
  return bytes >= DIRECT_BYTES_MIN ? Buffer.allocUnsafeSlow(bytes) : Buffer.allocUnsafe(bytes)
}
