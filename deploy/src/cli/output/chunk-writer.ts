/**
 * Joins small pieces into chunks of 256 KiB, so that thousands of small records take one write to the stream.
 *
 * Memory: one chunk and the buffer of the stream, if the caller awaits `drain()` whenever `append*` returns true.
 */
import { once } from 'node:events'
import type { Writable } from 'node:stream'

const CHUNK_BYTES = 256 * 1024

export class ChunkWriter {
  readonly #stream: Writable
  #chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  #usedBytes = 0
  #isStreamFull = false
  /** Chunks given to the stream and not written yet. */
  #pendingCount = 0
  #error: Error | null = null
  #onAllWritten: () => void = () => {}

  constructor(stream: Writable) {
    this.#stream = stream
  }

  /**
   * Appends a copy of `bytes`.
   * @returns true if the stream is full, in which case the caller should await `drain()`.
   */
  appendBytes(bytes: Uint8Array): boolean {
    if (bytes.length > CHUNK_BYTES - this.#usedBytes) {
      this.flush()
      if (bytes.length > CHUNK_BYTES) {
        this.#write(Buffer.from(bytes))
        return this.#isStreamFull
      }
    }
    this.#chunk.set(bytes, this.#usedBytes)
    this.#usedBytes += bytes.length
    return this.#isStreamFull
  }

  /** Appends one byte. Returns true if the stream is full. */
  appendByte(byte: number): boolean {
    if (this.#usedBytes === CHUNK_BYTES) this.flush()
    this.#chunk[this.#usedBytes++] = byte
    return this.#isStreamFull
  }

  /**
   * Appends the text as UTF-8.
   * @returns true if the stream is full.
   */
  appendText(text: string): boolean {
    if (text.length * 3 > CHUNK_BYTES - this.#usedBytes) return this.appendBytes(Buffer.from(text))
    this.#usedBytes += this.#chunk.write(text, this.#usedBytes)
    return this.#isStreamFull
  }

  /** Writes the current chunk to the stream. */
  flush(): void {
    if (this.#usedBytes === 0) return
    const chunk = this.#chunk.subarray(0, this.#usedBytes)
    this.#chunk = Buffer.allocUnsafe(CHUNK_BYTES)
    this.#usedBytes = 0
    this.#write(chunk)
  }

  /** Resolves when the stream accepts more data. Rejects with the stream's error. */
  async drain(signal?: AbortSignal): Promise<void> {
    // The drain event may have fired while there was no listener, for example during `flushAndWait`.
    if (this.#isStreamFull && this.#stream.writableNeedDrain) {
      await once(this.#stream, 'drain', signal === undefined ? {} : { signal })
    }
    this.#isStreamFull = false
  }

  /** Resolves when the stream has written everything. Rejects with the stream's error, such as EPIPE. */
  async flushAndWait(): Promise<void> {
    this.flush()
    while (this.#pendingCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onAllWritten = resolve
      })
    }
    if (this.#error !== null) throw this.#error
  }

  #write(chunk: Buffer): void {
    this.#pendingCount += 1
    const acceptsMore = this.#stream.write(chunk, (error) => {
      this.#pendingCount -= 1
      this.#error ??= error ?? null
      if (this.#pendingCount === 0) this.#onAllWritten()
    })
    if (!acceptsMore) this.#isStreamFull = true
  }
}
