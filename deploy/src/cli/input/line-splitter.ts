/**
 * Splits a byte stream into lines at `\n` only: carriage returns, NULs and invalid UTF-8 are content.
 *
 * Invariant: the lines joined by a newline are the input, minus any final newline.
 * Memory: one chunk and one unfinished line.
 */

const NEWLINE = Buffer.of(0x0a)

export class LineSplitter {
  readonly #lineBytesMax: number
  readonly #tooLongError: () => Error
  readonly #newline: Buffer
  #pendingPieces: Buffer[] = []
  #pendingBytes = 0
  /** First byte of a two-byte character that continues in the next chunk. */
  #splitCharacterByte: Buffer | null = null

  /**
   * @param tooLongError creates the error for a line longer than `lineBytesMax`.
   * @param newline the newline in the input's encoding, which is two bytes in UTF-16.
   */
  constructor(lineBytesMax: number, tooLongError: () => Error, newline: Buffer = NEWLINE) {
    this.#lineBytesMax = lineBytesMax
    this.#tooLongError = tooLongError
    this.#newline = newline
  }

  /** Yields the lines that `bytes` completes. They may be views of `bytes`. Throws if a line exceeds the limit. */
  *push(bytes: Buffer): Generator<Buffer, void, undefined> {
    const chunk = this.#newline.length === 1 ? bytes : this.#alignToCharacters(bytes)
    let start = 0
    for (let end = this.#findNewline(chunk, 0); end !== -1; end = this.#findNewline(chunk, start)) {
      const tail = chunk.subarray(start, end)
      start = end + this.#newline.length
      yield this.#completeLine(tail)
    }
    if (start === chunk.length) return
    this.#pendingBytes += chunk.length - start
    this.#checkLength(this.#pendingBytes)
    this.#pendingPieces.push(chunk.subarray(start))
  }

  /** Ends the input. Returns the last line if it does not end with a newline, otherwise `null`. */
  end(): Buffer | null {
    const danglingByte = this.#splitCharacterByte ?? Buffer.alloc(0)
    this.#splitCharacterByte = null
    return this.#pendingPieces.length === 0 && danglingByte.length === 0 ? null : this.#completeLine(danglingByte)
  }

  #findNewline(chunk: Buffer, from: number): number {
    const width = this.#newline.length
    let at = chunk.indexOf(this.#newline, from)
    // In UTF-16, a match at an odd position spans two characters and is not a newline.
    while (at % width > 0) at = chunk.indexOf(this.#newline, at + 1)
    return at
  }

  #alignToCharacters(bytes: Buffer): Buffer {
    const chunk = this.#splitCharacterByte === null ? bytes : Buffer.concat([this.#splitCharacterByte, bytes])
    const length = chunk.length & ~1
    this.#splitCharacterByte = length === chunk.length ? null : chunk.subarray(length)
    return chunk.subarray(0, length)
  }

  #completeLine(tail: Buffer): Buffer {
    this.#checkLength(this.#pendingBytes + tail.length)
    if (this.#pendingPieces.length === 0) return tail
    const line = Buffer.concat([...this.#pendingPieces, tail])
    this.#pendingPieces = []
    this.#pendingBytes = 0
    return line
  }

  #checkLength(bytes: number): void {
    if (bytes > this.#lineBytesMax) throw this.#tooLongError()
  }
}
