/** The bytes of an in-memory file. Capacity doubles, so many small appends take amortized linear time. */

const CAPACITY_BYTES_MIN = 1024

export class FileBytes {
  #buffer: Buffer
  #length: number

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.#buffer = bytes
    this.#length = bytes.length
  }

  get length(): number {
    return this.#length
  }

  get view(): Buffer {
    return this.#buffer.subarray(0, this.#length)
  }

  /** Writes at a position, filling any gap before it with zeros. */
  write(position: number, bytes: Buffer): void {
    const end = position + bytes.length
    if (end > this.#length) this.resize(end)
    bytes.copy(this.#buffer, position)
  }

  /** Truncates, or extends with zeros. */
  resize(length: number): void {
    if (length > this.#buffer.length) {
      const grown = Buffer.alloc(Math.max(length, 2 * this.#length, CAPACITY_BYTES_MIN))
      this.#buffer.copy(grown, 0, 0, this.#length)
      this.#buffer = grown
    } else if (length < this.#length) this.#buffer.fill(0, length, this.#length)
    this.#length = length
  }

  flipBit(position: number, bit: number): void {
    if (position < this.#length) this.#buffer[position]! ^= 1 << bit
  }

  clone(): FileBytes {
    return new FileBytes(Buffer.from(this.view))
  }
}
