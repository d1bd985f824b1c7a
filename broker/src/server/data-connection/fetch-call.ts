/**
 * A gRPC fetch stream whose responses can move to a data connection: a separate socket without HTTP/2, which the client
 * opens with a ticket from the broker (see data-connections.ts).
 *
 * ```
 *  client opts in ─► bulk data ─► ticket ─► (client connects) ─► `data_moves` on the stream ─► responses move
 * ```
 * The first large response, and all responses after it, wait briefly for the data connection. Otherwise a consumer with
 * a backlog would receive its whole initial credit over HTTP/2 before it has connected.
 *
 * Requests can arrive on either path, with no ordering between the two. The stream and its data connection end
 * together.
 */
import type { Socket } from 'node:net'
import { dataFrame, StratalogError, type stratalog, writeFrame } from '@stratalog/proto'
import { PooledMemory } from '../../runtime/buffer-pool.ts'
import { sentBytesOf } from '../../runtime/socket-progress.ts'
import { readSocket } from '../../runtime/socket-reads.ts'
import type { RequestContext } from '../../service/request-context.ts'
import { endConnection } from '../port/port-connection.ts'
import type { EncodedStreamCall, StreamCall } from '../stream-call.ts'
import type { DataConnections } from './data-connections.ts'
import { messageReader } from './message-reader.ts'

type FetchRequest = stratalog.v1.FetchRequest
type FetchResponse = stratalog.v1.FetchResponse.$Properties

type Connections = Pick<DataConnections, 'issueTicket' | 'pool' | 'clock'>

interface HeldResponse {
  readonly message: FetchResponse
  readonly bytes: number
}

/** Bytes that the stream must have carried before a data connection is worthwhile. */
const TICKET_THRESHOLD_BYTES = 4 * 1024 * 1024
/** A response of this size indicates a backlog. */
const BACKLOG_BYTES = 512 * 1024
/** How long responses wait for the data connection. The wait is short because a proxy may block that connection. */
const CONNECT_WAIT_MS = 100
/**
 * The size limit of a log read for one response on a fast link. This size lets one response use a consumer's usual
 * credit of 4 MiB, plus up to one batch. Larger reads save no more CPU time.
 */
const BULK_READ_BYTES = 6 * 1024 * 1024
/**
 * A link is fast if it accepts a large response within this time. Only fast links get bulk reads, because on a slow
 * link such a large response would look like a stall.
 */
const FAST_LINK_MS = 250

/** Control messages (ticket, `data_moves`) count as 0 bytes, because the stream handler does not account for them. */
const CONTROL_MESSAGE_BYTES = 0

export class FetchCall implements StreamCall<FetchRequest, FetchResponse> {
  readonly context: RequestContext
  readonly #call: EncodedStreamCall<FetchRequest, FetchResponse>
  readonly #connections: Connections
  readonly #messageBytesMax: number
  readonly #flushListeners: Array<(bytes: number) => void> = []
  #socket: Socket | null = null
  #unflushedBytes = 0
  /** Responses that wait for the data connection; null if responses need not wait. Their bytes count as unflushed. */
  #held: HeldResponse[] | null = null
  #bytesBeforeMove = 0
  #responseRecordBytesMax = 0
  #isLinkFast = false
  #clientWantsDataConnection = false
  #hasOfferedTicket = false
  #isEnding = false
  #isClosed = false

  constructor(call: EncodedStreamCall<FetchRequest, FetchResponse>, connections: Connections, messageBytesMax: number) {
    this.context = call.context
    this.#call = call
    this.#connections = connections
    this.#messageBytesMax = messageBytesMax
    call.onClose(() => {
      this.#isClosed = true
      this.#unflushedBytes = 0
      this.#held = null
      this.#socket?.destroy()
    })
    call.context.authorization?.onRevoked(() => {
      // Held responses are never sent, and an issued ticket becomes invalid.
      this.#isEnding = true
      this.#held = null
    })
  }

  get unflushedBytes(): number {
    return this.#call.unflushedBytes + this.#unflushedBytes
  }

  get bulkReadBytes(): number {
    return this.#isLinkFast ? Math.min(this.#responseRecordBytesMax, BULK_READ_BYTES) : 0
  }

  onMessage(listener: (message: FetchRequest) => void): void {
    this.#call.onMessage((request) => {
      if (request.wantsDataConnection) {
        this.#clientWantsDataConnection = true
        this.#responseRecordBytesMax = request.recordBytesMax
      }
      listener(request)
    })
  }

  newMemory(): PooledMemory | null {
    return this.#socket === null ? null : new PooledMemory(this.#connections.pool)
  }

  write(message: FetchResponse, bytes: number, memories: readonly PooledMemory[] = []): void {
    const socket = this.#socket
    if (socket === null) {
      this.#writeBeforeMove(message, bytes)
      return
    }
    if (this.#isClosed) return
    this.#unflushedBytes += bytes
    const { clock } = this.#connections
    const startMs = clock.monotonicMs()
    writeFrame(socket, dataFrame(message), (error) => {
      if (bytes >= BACKLOG_BYTES) this.#isLinkFast = clock.monotonicMs() - startMs < FAST_LINK_MS
      // After an error the socket may still reference the buffers, so they are not returned to the pool.
      if (!error) for (const memory of memories) memory.release()
      this.#onFlushed(bytes)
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

  /** Closes the data connection first, because the client treats the end of the stream as the end of its data. */
  end(): void {
    const socket = this.#socket
    this.#isEnding = true
    this.#sendHeld()
    if (socket === null || socket.destroyed) {
      this.#call.end()
      return
    }
    socket.once('close', () => this.#call.end())
    endConnection(socket)
  }

  fail(error: StratalogError): void {
    this.#sendHeld()
    this.#call.fail(error)
  }

  #writeBeforeMove(message: FetchResponse, bytes: number): void {
    this.#bytesBeforeMove += bytes
    const isBacklog = bytes >= BACKLOG_BYTES
    if (
      this.#clientWantsDataConnection &&
      !this.#hasOfferedTicket &&
      (isBacklog || this.#bytesBeforeMove >= TICKET_THRESHOLD_BYTES)
    ) {
      this.#offerTicket()
      if (isBacklog) this.#startHoldingResponses()
    }
    if (this.#held === null) {
      this.#call.write(message, bytes)
      return
    }
    this.#held.push({ message, bytes })
    this.#unflushedBytes += bytes
  }

  #startHoldingResponses(): void {
    this.#held = []
    this.#connections.clock.schedule(CONNECT_WAIT_MS, () => this.#sendHeld())
  }

  #sendHeld(): void {
    const held = this.#held ?? []
    this.#held = null
    for (const { message, bytes } of held) {
      this.#unflushedBytes -= bytes
      this.write(message, bytes)
    }
  }

  #offerTicket(): void {
    this.#hasOfferedTicket = true
    const dataTicket = this.#connections.issueTicket(this.context.connection, (socket) => this.#moveTo(socket))
    this.#call.write({ dataTicket }, CONTROL_MESSAGE_BYTES)
  }

  #moveTo(socket: Socket): void {
    if (this.#isClosed || this.#isEnding) {
      socket.destroy()
      return
    }
    this.#call.write({ dataMoves: true }, CONTROL_MESSAGE_BYTES)
    this.#socket = socket
    const onMessage = (message: Buffer): void => this.#call.receive(message)
    readSocket(socket, messageReader(this.#messageBytesMax, { onMessage, onRefused: (error) => this.fail(error) }))
    const stopTracking = this.context.connection.fetchAccount.trackProgress(() => sentBytesOf(socket))
    socket.once('close', () => {
      stopTracking()
      if (!this.#isClosed && !this.#isEnding)
        this.fail(new StratalogError('NETWORK_EXCEPTION', 'the data connection of this stream was lost'))
    })
    this.#sendHeld()
  }

  #onFlushed(bytes: number): void {
    if (this.#isClosed) return
    this.#unflushedBytes -= bytes
    for (const listener of this.#flushListeners) listener(bytes)
  }
}
