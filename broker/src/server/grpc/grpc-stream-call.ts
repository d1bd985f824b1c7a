/**
 * Adapts a grpc-js streaming call to the interface that handlers use.
 *
 * The adapter counts written bytes as unflushed until grpc-js reports that HTTP/2 has flushed them. It reads at most
 * one message ahead. A single close event covers completion, failure, cancellation and disconnection.
 */
import type { ServerDuplexStream, ServerWritableStream } from '@grpc/grpc-js'
import { invariant, type StratalogError } from '@stratalog/proto'
import type { CallMeter } from '../../runtime/call-meter.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { EncodedStreamCall, OutboundStream } from '../stream-call.ts'
import { CallContext } from './call-context.ts'
import { errorForClient, statusOf } from './call-status.ts'
import type { CompressedMessage } from './compressed-message.ts'
import type { EncodedRequest, RequestDecoder } from './request-decoder.ts'

/** Runs a listener, and fails the call if it throws. */
export type Guard = (work: () => void) => void

export class GrpcOutboundStream<Out> implements OutboundStream<Out> {
  readonly context: CallContext
  protected readonly guard: Guard
  readonly #call: ServerWritableStream<unknown, Out> | ServerDuplexStream<unknown, Out>
  readonly #meter: CallMeter
  #unflushedBytes = 0
  #isEnding = false
  #isClosed = false
  readonly #flushListeners: Array<(bytes: number) => void> = []
  readonly #closeListeners: Array<() => void> = []

  constructor(
    call: ServerWritableStream<unknown, Out> | ServerDuplexStream<unknown, Out>,
    connection: ClientConnection,
    guard: Guard,
    meter: CallMeter,
  ) {
    this.#call = call
    this.#meter = meter
    this.context = new CallContext(connection, call, (listener) => {
      if (this.#isClosed) listener()
      else this.onClose(listener)
    })
    this.guard = guard
    call.once('cancelled', () => this.#close())
    call.once('close', () => this.#close())
  }

  get unflushedBytes(): number {
    return this.#unflushedBytes
  }

  protected get isEnding(): boolean {
    return this.#isEnding || this.#isClosed
  }

  write(message: Out, bytes: number): void {
    if (this.isEnding) return
    this.#unflushedBytes += bytes
    this.#call.write(message, () => this.#onFlushed(bytes))
  }

  onFlush(listener: (bytes: number) => void): void {
    this.#flushListeners.push(listener)
  }

  onClose(listener: () => void): void {
    this.#closeListeners.push(listener)
  }

  end(): void {
    if (this.isEnding) return
    this.#isEnding = true
    this.#call.end()
  }

  fail(error: StratalogError): void {
    if (this.isEnding) return
    this.#isEnding = true
    this.#meter.recordError(error.code)
    this.#call.emit('error', statusOf(errorForClient(this.context.connection, error)))
  }

  #onFlushed(bytes: number): void {
    if (this.#isClosed) return
    this.#unflushedBytes -= bytes
    this.guard(() => {
      for (const listener of this.#flushListeners) listener(bytes)
    })
  }

  #close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#unflushedBytes = 0
    this.guard(() => {
      for (const listener of this.#closeListeners) listener()
    })
  }
}

export class GrpcStreamCall<In, Out> extends GrpcOutboundStream<Out> implements EncodedStreamCall<In, Out> {
  readonly #duplex: ServerDuplexStream<EncodedRequest, Out>
  readonly #decoder: RequestDecoder<In>
  #listener: (message: In) => void = () => {}
  #isPaused = false
  /** Resolves when the message that is being decompressed was delivered; null if there is none. */
  #decompression: Promise<void> | null = null

  constructor(
    call: ServerDuplexStream<EncodedRequest, Out>,
    connection: ClientConnection,
    guard: Guard,
    meter: CallMeter,
    decoder: RequestDecoder<In>,
  ) {
    super(call as ServerDuplexStream<unknown, Out>, connection, guard, meter)
    this.#duplex = call
    this.#decoder = decoder
    disableReadAhead(call)
  }

  onMessage(listener: (message: In) => void): void {
    this.#listener = listener
    this.#duplex.on('data', (encoded: EncodedRequest) => this.receive(encoded))
  }

  /** Decodes a message, and delivers it as if it had arrived on the gRPC stream. */
  receive(encoded: EncodedRequest): void {
    if (this.isEnding) return
    this.guard(() => {
      const bytes = this.#decoder.bytesIfReady(encoded)
      if (bytes === null) this.#decompression = this.#receiveLarge(encoded as CompressedMessage)
      else this.#listener(this.#decoder.decode(bytes))
    })
  }

  onHalfClose(listener: () => void): void {
    const notify = (): void => {
      if (!this.isEnding) this.guard(listener)
    }
    this.#duplex.once('end', () => {
      if (this.#decompression === null) notify()
      else void this.#decompression.then(notify)
    })
  }

  pause(): void {
    this.#isPaused = true
    this.#duplex.pause()
  }

  resume(): void {
    this.#isPaused = false
    if (this.#decompression === null) this.#duplex.resume()
  }

  async #receiveLarge(message: CompressedMessage): Promise<void> {
    this.#duplex.pause()
    try {
      await this.#decoder.deliverLarge(message, this.context, (bytes) => this.receive(bytes))
    } catch (error) {
      this.guard(() => {
        throw error
      })
    }
    this.#decompression = null
    if (!this.#isPaused) this.#duplex.resume()
  }
}

/**
 * Stops a paused stream from buffering messages. grpc-js uses Node's default read-ahead of 16 objects, and each message
 * can have 64 MiB. With a high-water mark of 0, further data waits in the HTTP/2 window instead.
 */
function disableReadAhead(call: ServerDuplexStream<unknown, unknown>): void {
  const state = (call as unknown as { _readableState?: { highWaterMark: number } })._readableState
  invariant(
    state !== undefined && typeof state.highWaterMark === 'number',
    'this version of Node stores its read-ahead limit elsewhere: adapt grpc-stream-call.ts',
  )
  state.highWaterMark = 0
}
