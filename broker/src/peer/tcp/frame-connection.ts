/**
 * Sends and receives the frames of the broker-to-broker protocol on one socket, whichever side opened it.
 *
 * The frames of one `send` call go out in one vectored write. Small buffers are concatenated; large ones are not
 * copied.
 */
import type { Socket } from 'node:net'
import { writeFrame } from '@stratalog/proto'
import { REF_COUNTED_BYTES_MIN } from '../../runtime/frame-memory.ts'
import { readSocket } from '../../runtime/socket-reads.ts'
import { decodeFrame, type EncodedFrame, encodeFrame, type PeerFrame, startRefCounting } from '../frame-codec.ts'
import type { PeerStats } from '../peer-stats.ts'
import { agreedVersion, PROTOCOL_VERSIONS, type ProtocolVersions } from '../protocol-version.ts'
import { FrameReader } from './frame-reader.ts'
import type { PeerLimits } from './peer-limits.ts'

export interface FrameConnectionListener {
  onFrame(frame: PeerFrame): void
  /**
   * Called once when the connection closes, and never synchronously from one of its methods.
   *
   * @param reason a phrase for the log, without a final period.
   */
  onClosed(reason: string): void
}

/** Buffers below this size are concatenated, because a copy is cheaper than another entry in the vectored write. */
const CONCATENATED_BYTES_MAX = 8 * 1024
/**
 * Read buffer for data that is not read directly into its frame. All connections share it, as it is drained after each
 * read.
 */
const sharedReadBuffer: Buffer = Buffer.allocUnsafeSlow(32 * 1024)

export class FrameConnection {
  readonly #socket: Socket
  readonly #reader: FrameReader
  readonly #listener: FrameConnectionListener
  readonly #limits: PeerLimits
  readonly #stats: PeerStats
  /** The remote address, for the log. It is stored here because a closed socket no longer reports it. */
  readonly remote: string
  #closeReason: string | null = null
  #protocolVersion: number | null = null
  #receivedBytes = 0
  /** The region of a frame's buffer that the socket reads into; null if it reads into `sharedReadBuffer`. */
  #readTarget: Buffer | null = null

  /** @param socket open or connecting. */
  constructor(socket: Socket, limits: PeerLimits, stats: PeerStats, listener: FrameConnectionListener) {
    this.#socket = socket
    this.#listener = listener
    this.#limits = limits
    this.#stats = stats
    this.remote = `${socket.remoteAddress ?? '?'}:${socket.remotePort ?? '?'}`
    this.#reader = new FrameReader(limits.helloFrames, (header, payload) => this.#onFrame(header, payload))
    readSocket(socket, {
      nextReadBuffer: () => this.#nextReadBuffer(),
      onRead: (count) => this.#onRead(count),
      onData: (chunk) => this.#onData(chunk),
    })
    socket.on('error', (error) => this.destroy(reasonOf(error)))
    socket.on('end', () => this.destroy('the other side closed it'))
    socket.on('close', () => listener.onClosed(this.#closeReason ?? 'it was closed'))
  }

  /** Bytes written and not yet taken by the operating system. */
  get queuedBytes(): number {
    return this.#socket.writableLength
  }

  /** Total bytes received. */
  get receivedBytes(): number {
    return this.#receivedBytes
  }

  /** Version of the protocol that both sides use here; null before the handshake. */
  get protocolVersion(): number | null {
    return this.#protocolVersion
  }

  /**
   * Marks the handshake as complete, which allows larger frames.
   *
   * @param versions the peer's protocol versions. This broker must support at least one of them.
   */
  completeHandshake(versions: ProtocolVersions): void {
    this.#protocolVersion = agreedVersion(PROTOCOL_VERSIONS, versions)
    this.#reader.limits = this.#limits.frames
  }

  sendFrame(frame: PeerFrame): void {
    this.send([encodeFrame(frame)])
  }

  /**
   * Sends frames in one vectored write, or drops them if the connection is closed.
   *
   * @param onWritten called when the socket no longer needs the buffers.
   */
  send(frames: readonly EncodedFrame[], onWritten?: () => void): void {
    if (this.#closeReason !== null) return
    const pieces: Buffer[] = []
    let smallBuffers: Buffer[] = []
    const flushSmallBuffers = (): void => {
      if (smallBuffers.length > 0)
        pieces.push(smallBuffers.length === 1 ? smallBuffers[0]! : Buffer.concat(smallBuffers))
      smallBuffers = []
    }
    for (const { head, payload } of frames) {
      smallBuffers.push(head)
      for (const chunk of payload) {
        if (chunk.length < CONCATENATED_BYTES_MAX) smallBuffers.push(chunk)
        else {
          flushSmallBuffers()
          pieces.push(chunk)
        }
      }
    }
    flushSmallBuffers()
    if (pieces.length === 0) return
    // A write without a callback saves a task in Node's tick queue, and most writes are one small piece.
    if (pieces.length === 1 && onWritten === undefined) this.#socket.write(pieces[0]!)
    else {
      writeFrame(this.#socket, pieces, (error) => {
        if (!error) onWritten?.()
      })
    }
  }

  /** Sends a frame and closes. */
  sendAndClose(frame: PeerFrame, reason: string): void {
    if (this.#closeReason !== null) return
    const { head } = encodeFrame(frame)
    this.#closeReason = reason
    this.#socket.end(head, () => this.#socket.destroy())
  }

  /**
   * Closes immediately; queued data is lost.
   * @param reason passed to {@link FrameConnectionListener.onClosed}.
   */
  destroy(reason: string): void {
    this.#closeReason ??= reason
    this.#socket.destroy()
  }

  #nextReadBuffer(): Buffer {
    this.#readTarget = this.#reader.readTarget()
    return this.#readTarget ?? sharedReadBuffer
  }

  #onRead(count: number): void {
    if (this.#readTarget === null) this.#onData(sharedReadBuffer.subarray(0, count))
    else if (this.#closeReason === null) {
      this.#receivedBytes += count
      this.#reader.commitRead(count)
    }
  }

  #onData(chunk: Buffer): void {
    if (this.#closeReason !== null) return
    this.#receivedBytes += chunk.length
    const problem = this.#reader.push(chunk)
    if (problem !== null) this.destroy(problem)
  }

  /** Returns whether the connection is still open, so that further frames should be read. */
  #onFrame(header: Buffer, payload: Buffer): boolean {
    const decoded = decodeFrame(header, payload)
    if (decoded.kind === 'unknown' && this.#protocolVersion !== null) {
      this.#stats.framesIgnored++
      return true
    }
    if (decoded.kind !== 'frame') {
      this.destroy(
        `a malformed frame: ${decoded.kind === 'unknown' ? 'its header has no known field' : decoded.reason}`,
      )
      return false
    }
    // A large frame of appends is reference-counted, so that its memory is freed once its batches are written.
    if (payload.length >= REF_COUNTED_BYTES_MIN) startRefCounting(decoded.frame, payload)
    this.#listener.onFrame(decoded.frame)
    return this.#closeReason === null
  }
}

/** Describes a socket error. TLS errors include their message, because their codes are not descriptive enough. */
function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === undefined) return error.message
  return error.syscall === undefined ? `${error.message} (${error.code})` : error.code
}
