/**
 * A produce stream to one broker that moves its requests to a data connection (a plain socket without gRPC) once
 * throughput is high. On a data connection, batches are not copied and cost the broker less CPU time. If the broker
 * offers no data connection, or the connection fails to open, the stream continues unchanged.
 *
 * When the data connection is lost, the stream is half-closed: the broker responds to what it has received and ends the
 * stream.
 */
import type { Socket } from 'node:net'
import {
  type BrokerAddress,
  type BrokerStream,
  type Client,
  WRITE_BUFFER_BYTES_MAX,
  type WriteListeners,
} from '@stratalog/client'
import { ProduceService, produceFrame, stratalog, writeFrame } from '@stratalog/proto'
import type { ProduceHandlers, ProduceStream } from './sender-environment.ts'

type ProduceRequest = stratalog.v1.ProduceRequest.$Properties

/**
 * A data connection is requested once this many bytes are written within BULK_WINDOW_MS. A slower link stays on the
 * gRPC stream, where flow control makes progress visible.
 */
const BULK_BYTES = 4 * 1024 * 1024
const BULK_WINDOW_MS = 1000
/** The size assumed for the `dataMoves` message, which announces that later requests use the data connection. */
const SWITCH_MESSAGE_BYTES = 8
/** The TCP keep-alive delay. Keep-alive is needed because middleboxes may silently drop an idle connection. */
const KEEP_ALIVE_MS = 30_000

export class UpgradableStream implements ProduceStream {
  readonly #client: Client
  readonly #handlers: ProduceHandlers
  readonly #stream: BrokerStream<ProduceRequest, stratalog.v1.ProduceResponse>
  #hasRequestedUpgrade: boolean
  #windowBytes = 0
  #windowStartMs = 0
  /** The data connection; null until the broker offers one. */
  #socket: Socket | null = null
  #isUpgraded = false
  #isWriteBufferFull = false

  /** Throws CLIENT_CLOSED if the client is closed. */
  constructor(client: Client, broker: BrokerAddress, handlers: ProduceHandlers) {
    this.#client = client
    this.#handlers = handlers
    // An in-process broker needs no data connection.
    this.#hasRequestedUpgrade = client.options.transport !== null
    this.#stream = client.openStream(ProduceService.produceStream, broker, 'produce', {
      onMessage: (response) => this.#onResponse(response),
      onDrain: handlers.onDrain,
      onEnd: (error) => {
        this.#socket?.destroy()
        handlers.onEnd(error)
      },
    })
  }

  get receivedBytes(): number {
    return this.#stream.receivedBytes
  }

  write(message: ProduceRequest, bytes: number, listeners: WriteListeners): boolean {
    if (this.#isUpgraded) return this.#writeData(this.#socket!, message)
    // With `acks: 'none'`, stay on the stream, because its end confirms that the broker has received everything.
    if (
      this.#hasRequestedUpgrade ||
      message.acks === stratalog.v1.Acks.ACKS_NONE ||
      !this.#addToWindowAndCheckRate(bytes)
    ) {
      return this.#stream.write(message, bytes, listeners)
    }
    this.#hasRequestedUpgrade = true
    return this.#stream.write({ ...message, wantsDataConnection: true }, bytes, listeners)
  }

  end(): void {
    this.#stream.end()
  }

  close(options: { readonly discardConnection: boolean }): void {
    this.#stream.close(options)
    this.#socket?.destroy()
  }

  /** Adds `bytes` to the current window, and returns whether the throughput justifies a data connection. */
  #addToWindowAndCheckRate(bytes: number): boolean {
    const nowMs = performance.now()
    if (nowMs - this.#windowStartMs > BULK_WINDOW_MS) {
      this.#windowStartMs = nowMs
      this.#windowBytes = 0
    }
    this.#windowBytes += bytes
    return this.#windowBytes >= BULK_BYTES
  }

  #onResponse(response: stratalog.v1.ProduceResponse): void {
    const { dataTicket, dataReady } = response
    if (dataTicket.length > 0) this.#openDataConnection(dataTicket)
    if (dataReady && this.#socket?.destroyed === false) {
      this.#stream.write({ dataMoves: true }, SWITCH_MESSAGE_BYTES)
      this.#isUpgraded = true
    }
    this.#handlers.onMessage(response)
  }

  #openDataConnection(ticket: Uint8Array): void {
    const socket = this.#client.openDataSocket(this.#stream.address, ticket)
    this.#socket = socket
    // Read only to detect the close. The sender's timers keep the process alive while batches are in flight.
    socket.resume().unref().setKeepAlive(true, KEEP_ALIVE_MS)
    socket.once('close', () => {
      if (this.#isUpgraded && !this.#stream.ended) this.#stream.end()
    })
  }

  /** Writes the batches without copying them, so they must not change until the broker has responded. */
  #writeData(socket: Socket, message: ProduceRequest): boolean {
    if (socket.destroyed) return false
    writeFrame(socket, produceFrame(message), () => this.#onWritten(socket))
    if (socket.writableLength >= WRITE_BUFFER_BYTES_MAX) this.#isWriteBufferFull = true
    return !this.#isWriteBufferFull
  }

  #onWritten(socket: Socket): void {
    if (!this.#isWriteBufferFull || socket.destroyed || socket.writableLength >= WRITE_BUFFER_BYTES_MAX / 2) return
    this.#isWriteBufferFull = false
    this.#handlers.onDrain()
  }
}
