/** Compresses a text output into one gzip member or zstd frame, in Node's thread pool. */
import type { Transform } from 'node:stream'
import zlib from 'node:zlib'
import type { ByteTarget } from './record-encoder.ts'

export type TextCompression = 'gzip' | 'zstd'

/** When more bytes than this are waiting for compression, `waitForCapacity` makes the writer wait. */
const BACKLOG_BYTES_MAX = 4 * 1024 * 1024

export class StreamCompressor implements ByteTarget {
  readonly #stream: Transform
  readonly #ended: Promise<void>
  #failure: { readonly error: unknown } | null = null
  #backlogBytes = 0
  #wake: () => void = () => {}

  constructor(target: ByteTarget, compression: TextCompression) {
    const stream =
      compression === 'gzip'
        ? zlib.createGzip()
        : zlib.createZstdCompress({ params: { [zlib.constants.ZSTD_c_checksumFlag]: 1 } })
    this.#stream = stream
    stream.on('data', (bytes: Buffer) => {
      try {
        if (this.#failure === null) target.write(bytes)
      } catch (error) {
        this.#fail(error)
      }
    })
    this.#ended = new Promise((resolve) => {
      stream.once('end', resolve)
      stream.once('close', resolve)
    })
    stream.on('error', (error) => this.#fail(error))
  }

  /** Queues a copy of `bytes` for compression. Errors: any error of the target, possibly caused by an earlier call. */
  write(bytes: Uint8Array): void {
    this.#throwIfFailed()
    this.#backlogBytes += bytes.length
    this.#stream.write(Buffer.from(bytes), () => {
      this.#backlogBytes -= bytes.length
      if (this.#backlogBytes <= BACKLOG_BYTES_MAX) this.#wake()
    })
  }

  /** Returns null if more can be written, or else a promise that resolves when the thread pool has caught up. */
  waitForCapacity(): Promise<void> | null {
    this.#throwIfFailed()
    if (this.#backlogBytes <= BACKLOG_BYTES_MAX) return null
    return new Promise<void>((resolve) => {
      this.#wake = resolve
    }).then(() => this.#throwIfFailed())
  }

  /** Resolves when the target has all bytes. */
  async end(): Promise<void> {
    this.#stream.end()
    await this.#ended
    this.#throwIfFailed()
  }

  destroy(): void {
    this.#stream.destroy()
  }

  #fail(error: unknown): void {
    this.#failure ??= { error }
    this.#stream.destroy()
    this.#wake()
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure.error
  }
}
