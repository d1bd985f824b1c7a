/**
 * Writes messages to a socket in order. Their pieces are bytes, or ranges of files that bypass Node's stream.
 *
 * A range is sent straight to the socket's descriptor, once all earlier bytes are in the kernel. Node cannot report when
 * a descriptor has room again, so a full socket gets the next part of the range as an ordinary write, which waits.
 */
import type { Socket } from 'node:net'

export interface SendableRange {
  readonly isExternal: true
  readonly length: number
  /** Sends what it can from `from` on, without waiting. Returns the bytes that were sent, which may be none. */
  trySend(socketDescriptor: number, from: number): number
  /** Returns at least one of the bytes from `from` on. */
  read(from: number): Promise<Uint8Array>
}

export type Piece = Uint8Array | SendableRange

const NO_BYTES = Buffer.alloc(0)

export class SocketWriter {
  readonly #socket: Socket
  readonly #onFailed: (error: unknown) => void
  /** Resolves when the last message that has a range, or follows one, is written; null if there is none. */
  #backlog: Promise<void> | null = null
  #isCorked = false

  /** @param onFailed must destroy the socket, because a range has failed within a message. */
  constructor(socket: Socket, onFailed: (error: unknown) => void) {
    this.#socket = socket
    this.#onFailed = onFailed
  }

  /** @param onFlushed called when the pieces are no longer in use, also after a failure. */
  write(pieces: readonly Piece[], onFlushed: () => void): void {
    if (this.#backlog === null && pieces.every(isBytes)) {
      this.#corkForThisTick()
      const lastIndex = pieces.length - 1
      for (let index = 0; index < lastIndex; index++) this.#socket.write(pieces[index]!)
      this.#socket.write(pieces[lastIndex]!, onFlushed)
      return
    }
    const written: Promise<void> = Promise.resolve(this.#backlog)
      .then(() => this.#writeWithRanges(pieces))
      .catch(this.#onFailed)
      .then(() => {
        if (this.#backlog === written) this.#backlog = null
        onFlushed()
      })
    this.#backlog = written
  }

  /** Calls `action` once all messages have been passed to the socket, which may then be ended. */
  afterRanges(action: () => void): void {
    if (this.#backlog === null) action()
    else void this.#backlog.then(action)
  }

  /** Messages that are ready together leave in one system call. */
  #corkForThisTick(): void {
    if (this.#isCorked) return
    this.#isCorked = true
    this.#socket.cork()
    process.nextTick(this.#uncork)
  }

  readonly #uncork = (): void => {
    this.#isCorked = false
    this.#socket.uncork()
  }

  async #writeWithRanges(pieces: readonly Piece[]): Promise<void> {
    const socket = this.#socket
    for (const piece of pieces) {
      if (socket.destroyed) return
      if (isBytes(piece)) socket.write(piece)
      else await this.#writeRange(piece)
    }
    if (socket.writableLength > 0) await this.#flushed()
  }

  async #writeRange(range: SendableRange): Promise<void> {
    const socket = this.#socket
    for (let at = 0; at < range.length;) {
      if (socket.writableLength > 0) await this.#flushed()
      if (socket.destroyed) return
      const descriptor = descriptorOf(socket)
      if (descriptor !== null) at += range.trySend(descriptor, at)
      if (at === range.length) return
      const bytes = await range.read(at)
      socket.write(bytes)
      at += bytes.length
    }
  }

  /** Resolves when the kernel has all that was written, or the socket is destroyed. */
  #flushed(): Promise<void> {
    return new Promise((resolve) => this.#socket.write(NO_BYTES, () => resolve()))
  }
}

function isBytes(piece: Piece): piece is Uint8Array {
  return piece instanceof Uint8Array
}

/** Null unless the socket sends its bytes unchanged. Look it up for each use: a closed socket's number is reused. */
function descriptorOf(socket: Socket): number | null {
  const descriptor = (socket as unknown as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1
  return descriptor < 0 || 'encrypted' in socket ? null : descriptor
}
