/**
 * Splits a Kafka client's input into requests. Each has its own buffer, which the handler may keep.
 *
 * ```
 *  socket ── shared buffer ──► size known, bytes arrived: allocate the request ──► the rest is read directly into it
 * ```
 * Memory is allocated as bytes arrive, not for the announced size, so announcing a large size costs nothing. The buffer
 * grows by doubling. If the connection has sent large requests before, their size is allocated up front, so bulk data
 * is rarely copied twice.
 */
import { SIZE_BYTES } from '@stratalog/kafka'

export interface RequestSizeLimits {
  /** Maximum size of a Produce request. */
  readonly produceBytesMax: number
  /** Maximum size of any other request. */
  readonly otherBytesMax: number
}

/**
 * Receives a request without its size prefix.
 * @returns false to stop: the rest is dropped and nothing more may be pushed.
 */
export type RequestSink = (request: Buffer) => boolean

const EMPTY: Buffer = Buffer.alloc(0)
const PRODUCE_KEY = 0
const API_KEY_BYTES = 2
/** If less space than this is left in the request's buffer, the next read uses the shared buffer instead. */
const DIRECT_READ_BYTES_MIN = 16 * 1024
/** Limit on the up-front allocation for a connection that has sent large requests before. */
const PREALLOCATED_BYTES_MAX = 1024 * 1024

export class RequestReader {
  #limits: RequestSizeLimits
  readonly #sink: RequestSink
  readonly #canPreallocate: () => boolean
  readonly #sizeField: Buffer = Buffer.allocUnsafe(SIZE_BYTES)
  #sizeFieldBytes = 0
  /** Size of the request being received; null between requests. */
  #size: number | null = null
  #request: Buffer = EMPTY
  #receivedBytes = 0
  #preallocatedBytes = 0

  /** @param canPreallocate whether memory may be allocated for bytes that have not arrived. */
  constructor(limits: RequestSizeLimits, canPreallocate: () => boolean, sink: RequestSink) {
    this.#limits = limits
    this.#canPreallocate = canPreallocate
    this.#sink = sink
  }

  /** Changes the size limits for future requests. */
  set limits(limits: RequestSizeLimits) {
    this.#limits = limits
  }

  /** Whether the client has sent a part of a request. */
  get isWithinRequest(): boolean {
    return this.#size !== null || this.#sizeFieldBytes > 0
  }

  /** Memory held by the request being received. */
  get heldBytes(): number {
    return this.#request.length
  }

  /** Returns the buffer to read into, after which {@link commitRead} must be called; null means use {@link push}. */
  readTarget(): Buffer | null {
    return this.#request.length - this.#receivedBytes < DIRECT_READ_BYTES_MIN
      ? null
      : this.#request.subarray(this.#receivedBytes)
  }

  /** Reports that `count` bytes were read into {@link readTarget}. */
  commitRead(count: number): void {
    this.#receivedBytes += count
    if (this.#receivedBytes === this.#size) this.#emitRequest()
  }

  /**
   * Consumes the next bytes; the chunk can be reused afterwards.
   * @returns the reason to close the connection, or null.
   */
  push(chunk: Buffer): string | null {
    let position = 0
    while (position < chunk.length) {
      if (this.#size === null) {
        position = this.#readSizeField(chunk, position)
        if (this.#sizeFieldBytes < SIZE_BYTES) return null
        this.#size = this.#sizeField.readInt32BE(0)
        if (this.#size < 1 || this.#size > this.#limits.produceBytesMax) return this.#sizeError()
        continue
      }
      const count = Math.min(chunk.length - position, this.#size - this.#receivedBytes)
      this.#ensureCapacity(this.#size, count)
      chunk.copy(this.#request, this.#receivedBytes, position, position + count)
      this.#receivedBytes += count
      position += count
      if (this.#size > this.#limits.otherBytesMax && this.#receivedBytes >= API_KEY_BYTES) {
        if (this.#request.readInt16BE(0) !== PRODUCE_KEY) return this.#sizeError()
      }
      if (this.#receivedBytes === this.#size && !this.#emitRequest()) return null
    }
    return null
  }

  #readSizeField(chunk: Buffer, position: number): number {
    const end = Math.min(chunk.length, position + SIZE_BYTES - this.#sizeFieldBytes)
    chunk.copy(this.#sizeField, this.#sizeFieldBytes, position, end)
    this.#sizeFieldBytes += end - position
    return end
  }

  #ensureCapacity(size: number, count: number): void {
    const needed = this.#receivedBytes + count
    if (needed <= this.#request.length) return
    const wanted = this.#canPreallocate() ? Math.max(2 * needed, this.#preallocatedBytes) : needed
    const grown = Buffer.allocUnsafe(Math.min(size, wanted))
    this.#request.copy(grown, 0, 0, this.#receivedBytes)
    this.#request = grown
  }

  #emitRequest(): boolean {
    const request = this.#request
    this.#preallocatedBytes = Math.min(PREALLOCATED_BYTES_MAX, Math.max(this.#preallocatedBytes, request.length))
    this.#size = null
    this.#sizeFieldBytes = 0
    this.#request = EMPTY
    this.#receivedBytes = 0
    return this.#sink(request)
  }

  #sizeError(): string {
    const { produceBytesMax, otherBytesMax } = this.#limits
    return `invalid request size ${this.#size}; limits are ${produceBytesMax} for Produce, ${otherBytesMax} for others`
  }
}
