/**
 * One long-lived stream to one broker, with byte-based write backpressure.
 *
 * Invariant: `onEnd` is called exactly once, after the last `onMessage`; after `close()` no handler is called.
 * Invariant: `unwrittenBytes` counts bytes passed to `write` but not yet to the socket. grpc-js itself counts only
 * messages and would accept any number of bytes.
 * A stream does not reconnect, because only its owner knows what to resend.
 */

import type { Metadata, ServiceError } from '@grpc/grpc-js'
import type { StratalogError } from '@stratalog/proto'
import type { BrokerAddress } from '../connection/address.ts'
import type { BrokerConnection } from '../connection/connection.ts'
import type { ConnectionSet, Reservation } from '../connection/connection-set.ts'
import { observeFrame } from '../connection/frame-memory.ts'
import type { CallChannel, CallStream } from '../connection/local-transport.ts'
import { fromCallError } from './call-error.ts'

export interface StreamMethod<RequestIn, ResponseOut> {
  readonly path: string
  readonly requestSerialize: (message: RequestIn) => Buffer
  readonly responseDeserialize: (bytes: Buffer) => ResponseOut
}

/** The stream's event handlers. They are called from the event loop, never from within a method of the stream. */
export interface StreamHandlers<Out> {
  readonly onMessage: (message: Out) => void
  /** Called when the stream ends. `error` is `null` if the broker ended the stream without an error. */
  readonly onEnd: (error: StratalogError | null) => void
  /** Called when connected. Messages written earlier have been passed to the connection. */
  readonly onOpen?: () => void
  readonly onDrain?: () => void
}

/** Default of `writeBufferBytesMax`. */
export const WRITE_BUFFER_BYTES_MAX: number = 4 * 1024 * 1024

export interface StreamOptions {
  /** `write` returns false while this many bytes or more are unwritten; default 4 MiB. */
  readonly writeBufferBytesMax?: number
  readonly onClose?: () => void
}

export interface WriteListeners {
  /** Called when the message is passed to the socket; not called if the stream ends first. */
  readonly onWritten?: () => void
  /** Receives the buffer that the message was copied into, which `freeFrame` may free later. */
  readonly onFramed?: (frame: Uint8Array) => void
}

const NO_LISTENERS: WriteListeners = {}

interface OutgoingMessage<RequestIn> {
  readonly message: RequestIn
  readonly bytes: number
  readonly listeners: WriteListeners
}

export class BrokerStream<RequestIn, ResponseOut> {
  readonly address: BrokerAddress
  readonly #reservation: Reservation
  #connection: BrokerConnection
  readonly #method: StreamMethod<RequestIn, ResponseOut>
  readonly #handlers: StreamHandlers<ResponseOut>
  readonly #writeBufferBytesMax: number
  readonly #onClose: () => void
  #call: CallStream<OutgoingMessage<RequestIn>, ResponseOut> | null = null
  #channel: CallChannel | null = null
  /** Messages written before the connection was ready. Bounded as long as callers respect the result of `write`. */
  #pendingMessages: OutgoingMessage<RequestIn>[] = []
  #stopTokenRenewal: (() => void) | null = null
  #unwrittenBytes = 0
  #isWriteBufferFull = false
  #halfClosed = false
  #paused = false
  #isEnded = false
  #drainWaiters: (() => void)[] = []

  constructor(
    connections: ConnectionSet,
    method: StreamMethod<RequestIn, ResponseOut>,
    handlers: StreamHandlers<ResponseOut>,
    options: StreamOptions = {},
  ) {
    this.address = connections.first.address
    this.#connection = connections.first
    this.#reservation = connections.reserveLongLived()
    this.#method = method
    this.#handlers = handlers
    this.#writeBufferBytesMax = options.writeBufferBytesMax ?? WRITE_BUFFER_BYTES_MAX
    this.#onClose = options.onClose ?? (() => {})
    this.#connect().then(
      ({ client, metadata }) => this.#open(client, metadata),
      (error: StratalogError) => this.#finish(error),
    )
  }

  get unwrittenBytes(): number {
    return this.#unwrittenBytes
  }

  /** Bytes received on the connection. Includes partial messages, so that progress is visible on a slow link. */
  get receivedBytes(): number {
    return this.#connection.receivedBytes
  }

  get ended(): boolean {
    return this.#isEnded
  }

  /**
   * Sends a message in order, immediately or once connected. Ignored after the stream has ended.
   *
   * @param bytes the message's approximate size on the wire, for backpressure.
   * @returns false if the caller should wait for `onDrain` or `drained()` before writing more. This message is sent
   * regardless.
   */
  write(message: RequestIn, bytes: number, listeners: WriteListeners = NO_LISTENERS): boolean {
    if (this.#isEnded || this.#halfClosed) return false
    this.#unwrittenBytes += bytes
    const outgoing = { message, bytes, listeners }
    if (this.#call === null) this.#pendingMessages.push(outgoing)
    else this.#send(this.#call, outgoing)
    if (this.#unwrittenBytes >= this.#writeBufferBytesMax) this.#isWriteBufferFull = true
    return !this.#isWriteBufferFull
  }

  /** Resolves when the write buffer has space, or when the stream has ended. */
  drained(): Promise<void> {
    if (!this.#isWriteBufferFull || this.#isEnded) return Promise.resolve()
    return new Promise((resolve) => this.#drainWaiters.push(resolve))
  }

  /** Half-closes the stream; the broker may still respond. */
  end(): void {
    this.#halfClosed = true
    this.#call?.end()
  }

  /** Delivers no more messages until `resume()`; at most a flow-control window of bytes is buffered meanwhile. */
  pause(): void {
    this.#paused = true
    this.#call?.pause()
  }

  resume(): void {
    this.#paused = false
    this.#call?.resume()
  }

  /**
   * Closes the stream immediately; no further handler is called.
   *
   * @param options `discardConnection` also closes the connection and drops its unsent data. Use it when the broker
   * is unresponsive.
   */
  close(options: { readonly discardConnection?: boolean } = {}): void {
    const { discardConnection = false } = options
    this.#markEnded()
    this.#call?.cancel()
    this.#onClose()
    if (discardConnection && this.#channel !== null) this.#connection.cut(this.#channel)
  }

  /** Ends the stream immediately with `onEnd(error)`. Used when the client closes. */
  fail(error: StratalogError): void {
    const wasEnded = this.#isEnded
    this.#markEnded()
    this.#call?.cancel()
    if (!wasEnded) this.#handlers.onEnd(error)
  }

  async #connect(): ReturnType<BrokerConnection['forCall']> {
    this.#connection = await this.#reservation.connection
    return await this.#connection.forCall()
  }

  #open(channel: CallChannel, metadata: Metadata): void {
    if (this.#isEnded) return
    this.#channel = channel
    const { path, requestSerialize, responseDeserialize } = this.#method
    const serialize = ({ message, listeners: { onFramed } }: OutgoingMessage<RequestIn>): Buffer => {
      const serialised = requestSerialize(message)
      return onFramed === undefined ? serialised : observeFrame(serialised, onFramed)
    }
    const call = channel.makeBidiStreamRequest(path, serialize, responseDeserialize, metadata)
    this.#call = call
    this.#stopTokenRenewal = this.#connection.keepAuthenticated(metadata)
    call.on('data', (message: ResponseOut) => {
      if (!this.#isEnded) this.#handlers.onMessage(message)
    })
    call.on('error', (error: ServiceError) =>
      this.#finish(this.#connection.classifyError(metadata, fromCallError(error, this.address))),
    )
    call.on('end', () => setImmediate(() => this.#finish(null)))
    if (this.#paused) call.pause()
    const pendingMessages = this.#pendingMessages
    this.#pendingMessages = []
    this.#handlers.onOpen?.()
    for (const outgoing of pendingMessages) this.#send(call, outgoing)
    if (this.#halfClosed) call.end()
  }

  #send(call: CallStream<OutgoingMessage<RequestIn>, ResponseOut>, outgoing: OutgoingMessage<RequestIn>): void {
    call.write(outgoing, (error?: Error | null) => {
      this.#unwrittenBytes -= outgoing.bytes
      if (!error && !this.#isEnded) outgoing.listeners.onWritten?.()
      if (!this.#isWriteBufferFull || this.#isEnded || this.#unwrittenBytes >= this.#writeBufferBytesMax / 2) return
      this.#isWriteBufferFull = false
      this.#wakeWaiters()
      this.#handlers.onDrain?.()
    })
  }

  #wakeWaiters(): void {
    for (const wake of this.#drainWaiters.splice(0)) wake()
  }

  #markEnded(): void {
    this.#isEnded = true
    this.#reservation.release()
    this.#stopTokenRenewal?.()
    this.#stopTokenRenewal = null
    this.#pendingMessages = []
    this.#wakeWaiters()
  }

  #finish(error: StratalogError | null): void {
    if (this.#isEnded) return
    this.#markEnded()
    this.#handlers.onEnd(error)
  }
}
