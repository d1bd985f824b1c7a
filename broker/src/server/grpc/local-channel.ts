/**
 * Calls the gRPC server's handlers in-process, without a socket.
 *
 * It implements the grpc-js client methods that Stratalog's clients use. Requests are validated, metered and handled
 * exactly like network requests.
 */
import { EventEmitter } from 'node:events'
import { Metadata, type StatusObject, status } from '@grpc/grpc-js'
import type { ClientConnection } from '../../service/request-context.ts'
import { errorOf, LocalClientCall, LocalServerCall, type MessageCopier } from './local-call.ts'

type Serialize = (message: never) => Buffer
type Deserialize = (bytes: Buffer) => unknown
const LONGEST_INTERVAL_MS = 2 ** 31 - 1

type UnaryCallback = (error: StatusObject | null, response?: never) => void

/** A method as it was registered with the gRPC server. */
export interface LocalMethod {
  readonly kind: 'unary' | 'serverStream' | 'bidi'
  readonly handle: (call: never, respond: never) => void
  /** Never throws. */
  readonly requestDeserialize: Deserialize
  readonly responseSerialize: Serialize
}

export interface LocalChannelOptions {
  /** The server's methods, by path. */
  readonly methods: ReadonlyMap<string, LocalMethod>
  readonly connection: ClientConnection
  readonly clientId: string
  readonly messageBytesMax: number
  readonly onClose: (channel: LocalChannel) => void
}

/** The handler's view of a unary call. */
export class LocalUnaryCall extends EventEmitter {
  readonly connection: ClientConnection
  readonly metadata: Metadata
  readonly request: unknown
  cancelled = false
  wasResponseSent = false

  constructor(connection: ClientConnection, metadata: Metadata, request: unknown) {
    super()
    this.connection = connection
    this.metadata = metadata
    this.request = request
  }

  getDeadline(): number {
    return Infinity
  }

  sendMetadata(): void {}
}

export class LocalChannel {
  readonly #options: LocalChannelOptions
  readonly #calls = new OpenCalls()
  #isClosed = false

  constructor(options: LocalChannelOptions) {
    this.#options = options
  }

  makeUnaryRequest(
    path: string,
    serialize: Serialize,
    deserialize: Deserialize,
    request: never,
    metadata: Metadata,
    callback: (error: (Error & StatusObject) | null, response?: never) => void,
  ): { cancel(): void } {
    let call: LocalUnaryCall | null = null
    const respond = (outcome: StatusObject | null, response?: unknown): void => {
      if (!this.#calls.delete(abort)) return
      setImmediate(() => callback(outcome === null ? null : errorOf(outcome), response as never))
    }
    // As in grpc-js, `cancelled` is emitted after a response too. It aborts the signal that releases the call's memory.
    const endCall = (): void => {
      if (call === null || call.cancelled) return
      call.cancelled = true
      call.emit('cancelled', 'cancelled')
    }
    const abort = (code: status, details: string): void => {
      respond(statusOf(code, details))
      endCall()
    }
    this.#calls.add(abort)
    const method = this.#methodOf(path, abort)
    if (method === null) return { cancel: () => undefined }
    const { connection, messageBytesMax } = this.#options
    const bytes = copyOf(serialize(request))
    if (bytes.length > messageBytesMax) abort(status.RESOURCE_EXHAUSTED, tooLargeMessage(bytes.length, messageBytesMax))
    setImmediate(() => {
      if (!this.#calls.has(abort)) return
      call = new LocalUnaryCall(connection, this.#metadataOf(metadata), method.requestDeserialize(bytes))
      const onResponse: UnaryCallback = (failure, response) => {
        call!.wasResponseSent = failure === null && this.#calls.has(abort)
        if (failure !== null) respond(failure)
        else respond(null, deserialize(copyOf(method.responseSerialize(response as never))))
        endCall()
      }
      method.handle(call as never, onResponse as never)
    })
    return { cancel: () => abort(status.CANCELLED, 'cancelled by the client') }
  }

  /** Opens a streaming call. The handler of a server-streaming method starts when the request message is written. */
  makeBidiStreamRequest(
    path: string,
    serialize: Serialize,
    deserialize: Deserialize,
    metadata: Metadata,
  ): LocalClientCall {
    const { connection, messageBytesMax } = this.#options
    const startHandler = (firstRequest: unknown): LocalServerCall | null => {
      const method = this.#methodOf(path, abort)
      if (method === null) return null
      const convertResponse: MessageCopier = (message) => deserialize(copyOf(method.responseSerialize(message)))
      const server = new LocalServerCall(client, convertResponse, this.#metadataOf(metadata), connection)
      server.request = firstRequest
      method.handle(server as never, undefined as never)
      return server
    }
    const method = this.#options.methods.get(path)
    const convertRequest: MessageCopier = (message) => {
      const bytes = copyOf(serialize(message))
      if (bytes.length > messageBytesMax)
        abort(status.RESOURCE_EXHAUSTED, tooLargeMessage(bytes.length, messageBytesMax))
      return method?.requestDeserialize(bytes)
    }
    const client = new LocalClientCall(convertRequest, startHandler)
    const abort = (code: status, details: string): void => client.abort(code, details)
    this.#calls.add(abort)
    client.once('close', () => this.#calls.delete(abort))
    if (method?.kind !== 'serverStream') setImmediate(() => client.start())
    return client
  }

  /** Ends all calls. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#calls.abort(status.UNAVAILABLE, 'the connection within this process was closed')
    this.#options.onClose(this)
  }

  #methodOf(path: string, abort: Abort): LocalMethod | null {
    const method = this.#options.methods.get(path) ?? null
    if (this.#isClosed) abort(status.UNAVAILABLE, 'the broker in this process is closed')
    else if (method === null) abort(status.UNIMPLEMENTED, `no method ${path}`)
    return this.#isClosed ? null : method
  }

  #metadataOf(clientMetadata: Metadata): Metadata {
    const metadata = clientMetadata.clone()
    metadata.set('user-agent', `${this.#options.clientId} grpc-local`)
    return metadata
  }
}

type Abort = (code: status, details: string) => void

/**
 * The calls in flight, each represented by its abort function. An open call keeps the process alive, as a socket would.
 * Otherwise a process whose worker is waiting for a job could exit.
 */
class OpenCalls {
  readonly #abortFunctions = new Set<Abort>()
  #keepAliveTimer: NodeJS.Timeout | null = null

  add(abort: Abort): void {
    this.#abortFunctions.add(abort)
    this.#keepAliveTimer ??= setInterval(() => undefined, LONGEST_INTERVAL_MS)
  }

  has(abort: Abort): boolean {
    return this.#abortFunctions.has(abort)
  }

  /** @returns whether the call was open. */
  delete(abort: Abort): boolean {
    const wasOpen = this.#abortFunctions.delete(abort)
    if (this.#abortFunctions.size === 0 && this.#keepAliveTimer !== null) {
      clearInterval(this.#keepAliveTimer)
      this.#keepAliveTimer = null
    }
    return wasOpen
  }

  abort(code: status, details: string): void {
    for (const abort of [...this.#abortFunctions]) abort(code, details)
  }
}

function statusOf(code: status, details: string): StatusObject {
  return { code, details, metadata: new Metadata() }
}

function tooLargeMessage(bytes: number, bytesMax: number): string {
  return `message of ${bytes} bytes, while limits.message.bytes.max is ${bytesMax}`
}

/**
 * Copies a serialized message, which can consist of several pieces that share memory with the sender; see
 * GatheredMessage.
 *
 * The copy's buffer has one spare byte, which prevents it from being freed early. After sending a message, a producer
 * frees any buffer that the message fills exactly (see `freeFrame`).
 */
function copyOf(serialized: Pick<Buffer, 'length' | 'copy'>): Buffer {
  const bytes = Buffer.allocUnsafe(serialized.length + 1).subarray(0, serialized.length)
  serialized.copy(bytes)
  return bytes
}
