/**
 * The two ends of an in-process streaming call, with the interfaces of grpc-js calls.
 *
 * ```
 *  client end ── write, serialize ──► next turn of the event loop ──► deserialize, 'data' ── server end
 * ```
 * Messages are serialized and copied, so neither side can modify the other's data. The sender waits while the receiver
 * still has an unread message. Yielding to the event loop keeps two busy sides from starving timers and file I/O.
 */
import { Duplex } from 'node:stream'
import { Metadata, type StatusObject, status } from '@grpc/grpc-js'
import type { ClientConnection } from '../../service/request-context.ts'

/** Serializes a message and returns the other side's deserialized copy. */
export type MessageCopier = (message: never) => unknown

type WriteCallback = (error?: Error) => void

/** One end of the call. Messages written here are read at the other end. */
abstract class CallEnd extends Duplex {
  #onConsumed: WriteCallback | null = null

  constructor() {
    super({ objectMode: true, readableHighWaterMark: 0 })
  }

  /** Accepts a message from the other end, and calls `onConsumed` when the next message can be sent. */
  deliver(message: unknown, onConsumed: WriteCallback): void {
    if (this.destroyed || this.readableEnded || this.push(message)) onConsumed()
    else this.#onConsumed = onConsumed
  }

  override _read(): void {
    const onConsumed = this.#onConsumed
    this.#onConsumed = null
    onConsumed?.()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this._read()
    done(error)
  }
}

/** The handler's end; see ServerDuplexStream of grpc-js. */
export class LocalServerCall extends CallEnd {
  readonly metadata: Metadata
  readonly connection: ClientConnection
  /** The request of a server-streaming call. */
  request: unknown = undefined
  cancelled = false
  readonly #client: LocalClientCall
  readonly #copyMessage: MessageCopier
  #status: StatusObject = { code: status.OK, details: '', metadata: new Metadata() }

  constructor(client: LocalClientCall, copyMessage: MessageCopier, metadata: Metadata, connection: ClientConnection) {
    super()
    this.#client = client
    this.#copyMessage = copyMessage
    this.metadata = metadata
    this.connection = connection
    // As in grpc-js, a handler fails a call by emitting a status as `error`.
    this.on('error', (failure: StatusObject) => {
      this.#status = failure
      this.end()
    })
    this.once('finish', () => this.destroy())
  }

  getDeadline(): number {
    return Infinity
  }

  /** Does nothing, as in-process clients ignore initial metadata. If their session expires, the call fails instead. */
  sendMetadata(): void {}

  /** Called when the client has disconnected. */
  onClientGone(): void {
    if (this.destroyed || this.writableFinished) return
    this.cancelled = true
    this.emit('cancelled', 'cancelled')
    this.destroy()
  }

  override _write(message: never, _: string, onConsumed: WriteCallback): void {
    const copy = this.#copyMessage(message)
    setImmediate(() => this.#client.deliver(copy, onConsumed))
  }

  override _final(done: () => void): void {
    setImmediate(() => {
      this.#client.finish(this.#status)
      done()
    })
  }
}

/** The client's end; see ClientDuplexStream of grpc-js. */
export class LocalClientCall extends CallEnd {
  readonly #copyMessage: MessageCopier
  #server: LocalServerCall | null = null
  readonly #invokeHandler: (first: unknown) => LocalServerCall | null
  #isClosed = false

  /** @param invokeHandler invokes the handler, after the first message if the method needs one. */
  constructor(copyMessage: MessageCopier, invokeHandler: (first: unknown) => LocalServerCall | null) {
    super()
    this.#copyMessage = copyMessage
    this.#invokeHandler = invokeHandler
  }

  cancel(): void {
    this.abort(status.CANCELLED, 'cancelled by the client')
  }

  /** Ends the call for both sides. */
  abort(code: status, details: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    setImmediate(() => this.#server?.onClientGone())
    this.destroy(errorOf({ code, details, metadata: new Metadata() }))
  }

  /** Begins the call without a message. */
  start(): void {
    if (!this.#isClosed) this.#server ??= this.#invokeHandler(undefined)
  }

  /** Delivers the server's status, after all messages. */
  finish(outcome: StatusObject): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.once('end', () => this.destroy())
    if (outcome.code !== status.OK) this.prependOnceListener('end', () => this.emit('error', errorOf(outcome)))
    this.push(null)
  }

  override _write(message: never, _: string, onConsumed: WriteCallback): void {
    const copy = this.#copyMessage(message)
    setImmediate(() => {
      if (this.#isClosed) onConsumed()
      else if (this.#server !== null) this.#server.deliver(copy, onConsumed)
      else {
        this.#server = this.#invokeHandler(copy)
        onConsumed()
      }
    })
  }

  override _final(done: () => void): void {
    setImmediate(() => {
      this.#server?.push(null)
      done()
    })
  }
}

/** Converts a status to the error that a grpc-js client would receive. */
export function errorOf({ code, details, metadata }: StatusObject): Error & StatusObject {
  return Object.assign(new Error(`${code} ${status[code]}: ${details}`), { code, details, metadata })
}
