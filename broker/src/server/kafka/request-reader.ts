/**
 * Splits a Kafka client's input into requests. Each request has its own buffer, which the handler may keep.
 *
 * ```
 *  socket ── shared buffer ──► size known, bytes arrived: allocate the request ──► the rest is read directly into it
 * ```
 * Memory is allocated as bytes arrive, not for the announced size, so announcing a large size costs nothing. The buffer
 * grows eightfold, in steps that end at the request's size, so at most a seventh of a request is copied again. If the
 * client has sent large requests before, a buffer of that size is allocated up front.
 */
import { SIZE_BYTES } from '@stratalog/kafka'
import { allocateFrame } from '../../runtime/frame-memory.ts'

export interface RequestSizeLimits {
  /** Maximum size of a Produce request. */
  readonly produceBytesMax: number
  /** Maximum size of any other request. */
  readonly otherBytesMax: number
}

/**
 * Receives a request without its size prefix.
 * @returns false to stop reading. The rest of the chunk is then dropped, and `push` must not be called again.
 */
export type RequestSink = (request: Buffer) => boolean

const EMPTY: Buffer = Buffer.alloc(0)
const PRODUCE_KEY = 0
const API_KEY_BYTES = 2
/** If less space than this is left in the request's buffer, the next read uses the shared buffer instead. */
const DIRECT_READ_BYTES_MIN = 16 * 1024
/** Limit on the up-front allocation for a connection that has sent large requests before. */
const PREALLOCATED_BYTES_MAX = 1024 * 1024
const GROWTH_FACTOR = 8

export class RequestReader {
  /** They rise once the client has authenticated. */
  limits: RequestSizeLimits
  readonly #sink: RequestSink
  readonly #canPreallocate: () => boolean
  readonly #sizeField: Buffer = Buffer.allocUnsafe(SIZE_BYTES)
  #receivedSizeFieldBytes = 0
  /** Size of the request being received; null between requests. */
  #size: number | null = null
  #request: Buffer = EMPTY
  #receivedBytes = 0
  #bytesToPreallocate = 0

  /** @param canPreallocate whether a buffer may be allocated up front. */
  constructor(limits: RequestSizeLimits, canPreallocate: () => boolean, sink: RequestSink) {
    this.limits = limits
    this.#canPreallocate = canPreallocate
    this.#sink = sink
  }

  /** Whether the client has sent a part of a request. */
  get hasPartialRequest(): boolean {
    return this.#size !== null || this.#receivedSizeFieldBytes > 0
  }

  /** Memory held by the request being received. The pages of a large buffer take none before they are written. */
  get heldBytes(): number {
    return Math.max(this.#receivedBytes, Math.min(this.#request.length, PREALLOCATED_BYTES_MAX))
  }

  /**
   * Returns a buffer into which the socket can read directly; call {@link commitRead} after the read. If the result is
   * null, read into the shared buffer and call {@link push} instead.
   */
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
        if (this.#receivedSizeFieldBytes < SIZE_BYTES) return null
        this.#size = this.#sizeField.readInt32BE(0)
        if (this.#size < 1 || this.#size > this.limits.produceBytesMax) return this.#sizeError()
        continue
      }
      const count = Math.min(chunk.length - position, this.#size - this.#receivedBytes)
      this.#ensureCapacity(this.#size, count)
      chunk.copy(this.#request, this.#receivedBytes, position, position + count)
      this.#receivedBytes += count
      position += count
      if (this.#size > this.limits.otherBytesMax && this.#receivedBytes >= API_KEY_BYTES) {
        if (this.#request.readInt16BE(0) !== PRODUCE_KEY) return this.#sizeError()
      }
      if (this.#receivedBytes === this.#size && !this.#emitRequest()) return null
    }
    return null
  }

  #readSizeField(chunk: Buffer, position: number): number {
    const end = Math.min(chunk.length, position + SIZE_BYTES - this.#receivedSizeFieldBytes)
    chunk.copy(this.#sizeField, this.#receivedSizeFieldBytes, position, end)
    this.#receivedSizeFieldBytes += end - position
    return end
  }

  #ensureCapacity(size: number, count: number): void {
    const needed = this.#receivedBytes + count
    if (needed <= this.#request.length) return
    const wanted = this.#canPreallocate() ? Math.max(needed, this.#bytesToPreallocate) : needed
    let capacity = size
    while (capacity / GROWTH_FACTOR >= wanted) capacity = Math.ceil(capacity / GROWTH_FACTOR)
    const grown = allocateFrame(capacity)
    this.#request.copy(grown, 0, 0, this.#receivedBytes)
    this.#request = grown
  }

  #emitRequest(): boolean {
    const request = this.#request
    this.#bytesToPreallocate = Math.min(PREALLOCATED_BYTES_MAX, Math.max(this.#bytesToPreallocate, request.length))
    this.#size = null
    this.#receivedSizeFieldBytes = 0
    this.#request = EMPTY
    this.#receivedBytes = 0
    return this.#sink(request)
  }

  #sizeError(): string {
    const { produceBytesMax, otherBytesMax } = this.limits
    return `invalid request size ${this.#size}; limits are ${produceBytesMax} for Produce, ${otherBytesMax} for others`
  }
}
