/**
 * A fetch stream whose answers may move to a data connection.
 *
 * ```
 *  client: wants one ─► ticket ─► (connects, shows it) ─► `data_moves` on the stream, then all answers on the connection
 * ```
 * The client's requests come on the stream as before. The stream and its data connection end together.
 */
import type { Socket } from 'node:net'
import { dataFrame, StratalogError, type stratalog, writeFrame } from '@stratalog/proto'
import { PooledMemory } from '../../runtime/buffer-pool.ts'
import type { RequestContext } from '../../service/request-context.ts'
import { endConnection } from '../port/end-connection.ts'
import type { StreamCall } from '../stream-call.ts'
import type { DataConnections } from './data-connections.ts'

type FetchRequest = stratalog.v1.FetchRequest
type FetchResponse = stratalog.v1.FetchResponse.$Properties

/** Notices are not counted: whoever writes and counts data does not know of them. */
const NOTICE_BYTES = 0

export class FetchCall implements StreamCall<FetchRequest, FetchResponse> {
  readonly context: RequestContext
  readonly #call: StreamCall<FetchRequest, FetchResponse>
  readonly #connections: Pick<DataConnections, 'expect' | 'pool'>
  readonly #flushListeners: Array<(bytes: number) => void> = []
  #socket: Socket | null = null
  #unflushedBytes = 0
  #hasAsked = false
  #isEnding = false
  #isOver = false

  constructor(call: StreamCall<FetchRequest, FetchResponse>, connections: Pick<DataConnections, 'expect' | 'pool'>) {
    this.context = call.context
    this.#call = call
    this.#connections = connections
    call.onClose(() => {
      this.#isOver = true
      this.#unflushedBytes = 0
      this.#socket?.destroy()
    })
  }

  get unflushedBytes(): number {
    return this.#call.unflushedBytes + this.#unflushedBytes
  }

  onMessage(listener: (message: FetchRequest) => void): void {
    this.#call.onMessage((request) => {
      if (request.wantsDataConnection && !this.#hasAsked) this.#offer()
      listener(request)
    })
  }

  newMemory(): PooledMemory | null {
    return this.#socket === null ? null : new PooledMemory(this.#connections.pool)
  }

  write(message: FetchResponse, bytes: number, memories: readonly PooledMemory[] = []): void {
    const socket = this.#socket
    if (socket === null) {
      this.#call.write(message, bytes)
      return
    }
    if (this.#isOver) return
    this.#unflushedBytes += bytes
    writeFrame(socket, dataFrame(message), (error) => {
      // After an error the socket may still read from them.
      if (!error) for (const memory of memories) memory.release()
      this.#flushed(bytes)
    })
  }

  onFlush(listener: (bytes: number) => void): void {
    this.#flushListeners.push(listener)
    this.#call.onFlush(listener)
  }

  onClose(listener: () => void): void {
    this.#call.onClose(listener)
  }

  onHalfClose(listener: () => void): void {
    this.#call.onHalfClose(listener)
  }

  pause(): void {
    this.#call.pause()
  }

  resume(): void {
    this.#call.resume()
  }

  /** The client takes the end of the stream for the end of all that it has on the data connection, which is closed first. */
  end(): void {
    const socket = this.#socket
    this.#isEnding = true
    if (socket === null || socket.destroyed) {
      this.#call.end()
      return
    }
    socket.once('close', () => this.#call.end())
    endConnection(socket)
  }

  fail(error: StratalogError): void {
    this.#call.fail(error)
  }

  #offer(): void {
    this.#hasAsked = true
    const dataTicket = this.#connections.expect(this.context.connection, (socket) => this.#moveTo(socket))
    this.#call.write({ dataTicket }, NOTICE_BYTES)
  }

  #moveTo(socket: Socket): void {
    if (this.#isOver) {
      socket.destroy()
      return
    }
    this.#call.write({ dataMoves: true }, NOTICE_BYTES)
    this.#socket = socket
    // Nothing more is said, but the end must be noticed.
    socket.on('data', () => socket.destroy())
    socket.once('close', () => {
      if (!this.#isOver && !this.#isEnding)
        this.fail(new StratalogError('NETWORK_EXCEPTION', 'the data connection of this stream was lost'))
    })
  }

  #flushed(bytes: number): void {
    if (this.#isOver) return
    this.#unflushedBytes -= bytes
    for (const listener of this.#flushListeners) listener(bytes)
  }
}
