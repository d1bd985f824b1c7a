/**
 * Splits a byte stream into frames and enforces size limits. A frame begins with a prefix of two 32-bit lengths: of
 * everything after the first length, and of the header. The header and the payload follow.
 *
 * Each frame gets its own Buffer, which the receiver may keep. The remainder of a large frame is read from the socket
 * directly into that Buffer, so almost no bulk data is copied.
 */
import { allocateFrame } from '../../runtime/frame-memory.ts'
import { FRAME_PREFIX_BYTES } from '../frame-codec.ts'

/** Size limits, checked before any memory is allocated for a frame. */
export interface FrameLimits {
  /** Header and payload together. */
  readonly frameBytesMax: number
  readonly headerBytesMax: number
}

/** Receives a frame. If it returns false, the rest of the chunk is dropped and no more bytes may be pushed. */
export type FrameSink = (header: Buffer, payload: Buffer) => boolean

const HEADER_LENGTH_BYTES = 4
/** First byte of a TLS connection. No valid frame is long enough for its length prefix to begin with this byte. */
export const TLS_HANDSHAKE = 0x16
/**
 * The rest of a frame is read directly into its buffer only if at least this many bytes are missing. A smaller rest
 * arrives through `push`, so that the same socket read can also fetch the data that follows the frame.
 */
const DIRECT_READ_BYTES_MIN = 16 * 1024

export class FrameReader {
  #limits: FrameLimits
  readonly #sink: FrameSink
  readonly #prefix: Buffer = Buffer.allocUnsafe(FRAME_PREFIX_BYTES)
  #prefixFilledBytes = 0
  #headerBytes = 0
  /** Header and payload of the frame that is arriving; null between frames. */
  #frame: Buffer | null = null
  #frameFilledBytes = 0

  constructor(limits: FrameLimits, sink: FrameSink) {
    this.#limits = limits
    this.#sink = sink
  }

  /** Changes the limits, starting with the next frame. */
  set limits(limits: FrameLimits) {
    this.#limits = limits
  }

  /**
   * Returns the part of the current frame's buffer that the socket can read into directly. Call {@link commitRead}
   * after that read. Returns null if the next bytes must be passed to {@link push} instead.
   */
  readTarget(): Buffer | null {
    if (this.#frame === null || this.#frame.length - this.#frameFilledBytes < DIRECT_READ_BYTES_MIN) return null
    return this.#frame.subarray(this.#frameFilledBytes)
  }

  /** Reports that `count` bytes were read into {@link readTarget}. */
  commitRead(count: number): void {
    this.#frameFilledBytes += count
    this.#emitIfComplete()
  }

  /**
   * Consumes the next bytes of the stream. The chunk may be reused afterwards.
   *
   * @returns the reason to close the connection, or null.
   */
  push(chunk: Buffer): string | null {
    let position = 0
    while (position < chunk.length) {
      if (this.#frame === null) {
        position = this.#takePrefix(chunk, position)
        if (this.#prefixFilledBytes < FRAME_PREFIX_BYTES) return null
        const problem = this.#checkPrefix()
        if (problem !== null) return problem
        this.#frame = allocateFrame(this.#frameBytes())
        this.#frameFilledBytes = 0
      }
      position = this.#fill(this.#frame, chunk, position)
      if (!this.#emitIfComplete()) return null
    }
    return null
  }

  #takePrefix(chunk: Buffer, position: number): number {
    const end = Math.min(chunk.length, position + FRAME_PREFIX_BYTES - this.#prefixFilledBytes)
    chunk.copy(this.#prefix, this.#prefixFilledBytes, position, end)
    this.#prefixFilledBytes += end - position
    return end
  }

  #checkPrefix(): string | null {
    const { frameBytesMax, headerBytesMax } = this.#limits
    const declaredBytes = this.#prefix.readUInt32BE(0)
    this.#headerBytes = this.#prefix.readUInt32BE(HEADER_LENGTH_BYTES)
    const frameBytes = declaredBytes - HEADER_LENGTH_BYTES
    if (this.#prefix[0] === TLS_HANDSHAKE) return 'it uses TLS, but peer.tls is off on this broker'
    if (frameBytes > frameBytesMax) return `a frame of ${frameBytes} bytes exceeds the limit of ${frameBytesMax}`
    if (this.#headerBytes > headerBytesMax) {
      return `a frame header of ${this.#headerBytes} bytes exceeds the limit of ${headerBytesMax}`
    }
    if (this.#headerBytes > frameBytes) {
      return `a frame of ${declaredBytes} bytes claims a header of ${this.#headerBytes}`
    }
    return null
  }

  #frameBytes(): number {
    return this.#prefix.readUInt32BE(0) - HEADER_LENGTH_BYTES
  }

  #fill(frame: Buffer, chunk: Buffer, position: number): number {
    const end = Math.min(chunk.length, position + frame.length - this.#frameFilledBytes)
    chunk.copy(frame, this.#frameFilledBytes, position, end)
    this.#frameFilledBytes += end - position
    return end
  }

  /** @returns false if the sink asked to stop. */
  #emitIfComplete(): boolean {
    const frame = this.#frame
    if (frame === null || this.#frameFilledBytes < frame.length) return true
    this.#frame = null
    this.#prefixFilledBytes = 0
    return this.#sink(frame.subarray(0, this.#headerBytes), frame.subarray(this.#headerBytes))
  }
}
