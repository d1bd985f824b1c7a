/**
 * A produce stream to one broker, whose requests move to a data connection once they are bulk data: there batches are not copied,
 * and cost the broker less. Where the broker has none to offer, or it cannot be reached, the stream goes on as it is.
 *
 * When the data connection is lost, the stream's writing side is ended: the broker answers what it has got, and ends the stream.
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
import type { ProduceHandlers, ProduceStream } from './sender-port.ts'

type ProduceRequest = stratalog.v1.ProduceRequest.$Properties

/** So much within a second is worth another connection. On a slower line the stream's flow control shows that data arrives. */
const BULK_BYTES = 4 * 1024 * 1024
const BULK_MS = 1000
const NOTICE_BYTES = 8
/** Hosts on the way may forget an idle connection without a word. */
const KEEP_ALIVE_MS = 30_000

export class MovingStream implements ProduceStream {
  readonly #client: Client
  readonly #handlers: ProduceHandlers
  readonly #stream: BrokerStream<ProduceRequest, stratalog.v1.ProduceResponse>
  #hasAsked: boolean
  #recentBytes = 0
  #recentSinceMs = 0
  /** Null until the broker offers one. */
  #socket: Socket | null = null
  #hasMoved = false
  #isFull = false

  /** Errors: CLIENT_CLOSED, thrown. */
  constructor(client: Client, broker: BrokerAddress, handlers: ProduceHandlers) {
    this.#client = client
    this.#handlers = handlers
    // Within a process there is no network to save.
    this.#hasAsked = client.options.transport !== null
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
    if (this.#hasMoved) return this.#writeData(this.#socket!, message)
    // Without acknowledgements the end of the stream must show that the broker has taken everything.
    if (this.#hasAsked || message.acks === stratalog.v1.Acks.ACKS_NONE || !this.#isBulk(bytes)) {
      return this.#stream.write(message, bytes, listeners)
    }
    this.#hasAsked = true
    return this.#stream.write({ ...message, wantsDataConnection: true }, bytes, listeners)
  }

  end(): void {
    this.#stream.end()
  }

  close(options: { readonly discardConnection: boolean }): void {
    this.#stream.close(options)
    this.#socket?.destroy()
  }

  #isBulk(bytes: number): boolean {
    const nowMs = performance.now()
    if (nowMs - this.#recentSinceMs > BULK_MS) {
      this.#recentSinceMs = nowMs
      this.#recentBytes = 0
    }
    this.#recentBytes += bytes
    return this.#recentBytes >= BULK_BYTES
  }

  #onResponse(response: stratalog.v1.ProduceResponse): void {
    const { dataTicket, dataReady } = response
    if (dataTicket.length > 0) this.#open(dataTicket)
    if (dataReady && this.#socket?.destroyed === false) {
      this.#stream.write({ dataMoves: true }, NOTICE_BYTES)
      this.#hasMoved = true
    }
    this.#handlers.onMessage(response)
  }

  #open(ticket: Uint8Array): void {
    const socket = this.#client.openDataSocket(this.#stream.address, ticket)
    this.#socket = socket
    // Nothing comes, but the end must be noticed. The sender's timers hold the process open while batches are under way.
    socket.resume().unref().setKeepAlive(true, KEEP_ALIVE_MS)
    socket.once('close', () => {
      if (this.#hasMoved && !this.#stream.ended) this.#stream.end()
    })
  }

  /** The socket reads the batches where they are: they must not change before the broker has answered them. */
  #writeData(socket: Socket, message: ProduceRequest): boolean {
    if (socket.destroyed) return false
    writeFrame(socket, produceFrame(message), () => this.#onWritten(socket))
    if (socket.writableLength >= WRITE_BUFFER_BYTES_MAX) this.#isFull = true
    return !this.#isFull
  }

  #onWritten(socket: Socket): void {
    if (!this.#isFull || socket.destroyed || socket.writableLength >= WRITE_BUFFER_BYTES_MAX / 2) return
    this.#isFull = false
    this.#handlers.onDrain()
  }
}
