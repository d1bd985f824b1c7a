/**
 * A data connection is a plain TCP or TLS socket that carries a stream's bulk traffic without gRPC. For a fetch stream,
 * it carries the responses and the client's flow-control credit; see `wants_data_connection` in fetch.proto.
 *
 * Invariant: responses that arrive before {@link DataConnection.begin} are buffered, because the gRPC stream may still
 * deliver earlier ones.
 */
import { connect, type OnReadOpts, type Socket } from 'node:net'
import {
  creditFrame,
  DATA_CONNECTION_START,
  DataFrameReader,
  isStratalogError,
  StratalogError,
  type stratalog,
} from '@stratalog/proto'
import { unreachableError } from '../calls/call-error.ts'
import type { ResolvedClientOptions } from '../options.ts'
import type { BrokerAddress } from './address.ts'

type FetchResponse = stratalog.v1.FetchResponse.$Properties

export interface DataHandlers {
  readonly onResponse: (response: FetchResponse) => void
  /** Called once, unless the connection is closed locally. Null means that the broker closed it cleanly. */
  readonly onEnd: (error: StratalogError | null) => void
}

/** Opens a socket and sends `ticket`, which identifies the gRPC stream. The socket closes after an error. */
export function connectData(
  { host, port }: BrokerAddress,
  ticket: Uint8Array,
  { tls, connectTimeoutMs }: Pick<ResolvedClientOptions, 'tls' | 'connectTimeoutMs'>,
  onread?: OnReadOpts,
): Socket {
  const address = { host, port, noDelay: true, ...(onread && { onread }) }
  const socket = tls === null ? connect(address) : tls.connect(address)
  socket.setTimeout(connectTimeoutMs, () => socket.destroy(new Error('no connection in time')))
  socket.once(tls === null ? 'connect' : 'secureConnect', () => {
    socket.setTimeout(0)
    socket.write(Buffer.concat([Buffer.from(DATA_CONNECTION_START), ticket]))
  })
  socket.on('error', () => socket.destroy())
  return socket
}

export class DataConnection {
  readonly #socket: Socket
  readonly #handlers: DataHandlers
  /** Responses buffered before `begin`; null afterwards. */
  #bufferedResponses: FetchResponse[] | null = []
  #isClosed = false

  constructor(
    broker: BrokerAddress,
    ticket: Uint8Array,
    options: Pick<ResolvedClientOptions, 'tls' | 'connectTimeoutMs' | 'receiveMessageBytesMax'>,
    handlers: DataHandlers,
  ) {
    this.#handlers = handlers
    const reader = new DataFrameReader(options.receiveMessageBytesMax, (response) => this.#onResponse(response))
    const onRead = (count: number): boolean => {
      try {
        reader.placed(count)
      } catch (error) {
        if (!isStratalogError(error)) throw error
        this.#end(error)
      }
      return true
    }
    const socket = connectData(broker, ticket, options, { buffer: () => reader.place(), callback: onRead })
    this.#socket = socket
    socket.on('error', (error) => this.#end(unreachableError(broker, error)))
    socket.on('end', () => this.#end(null))
    socket.on('close', () => this.#end(new StratalogError('NETWORK_EXCEPTION')))
  }

  get receivedBytes(): number {
    return this.#socket.bytesRead
  }

  /** Whether the connection has ended or was closed. */
  get isOver(): boolean {
    return this.#isClosed
  }

  /** Delivers the buffered responses, and from now on delivers responses as they arrive. */
  begin(): void {
    const buffered = this.#bufferedResponses ?? []
    this.#bufferedResponses = null
    for (const response of buffered) this.#onResponse(response)
  }

  /**
   * Grants the broker credit to send more data. Allowed only after {@link begin}. The socket's write buffer stays
   * small, because the client grants new credit only after it has received data for earlier credit.
   */
  grant(credits: stratalog.v1.FetchCredit.$Properties[]): void {
    this.#socket.write(creditFrame(credits))
  }

  close(): void {
    this.#isClosed = true
    this.#socket.destroy()
  }

  #onResponse(response: FetchResponse): void {
    if (this.#isClosed) return
    if (this.#bufferedResponses === null) this.#handlers.onResponse(response)
    else this.#bufferedResponses.push(response)
  }

  #end(error: StratalogError | null): void {
    if (this.#isClosed) return
    this.close()
    this.#handlers.onEnd(error)
  }
}
