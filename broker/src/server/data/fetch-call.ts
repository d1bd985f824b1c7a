/**
 * A fetch stream whose answers may move to a data connection.
 *
 * ```
 *  client: wants one ─► bulk data ─► ticket ─► (connects, shows it) ─► `data_moves` on the stream, then all answers on the connection
 * ```
 * A large answer waits a moment for the connection, and all others behind it: else a reader of a backlog has all of its first credit on
 * the way through HTTP/2 before it has connected.
 * The client's requests come on either, in no order between the two. The stream and its data connection end together.
 */
import type { Socket } from 'node:net'
import { dataFrame, StratalogError, type stratalog, writeFrame } from '@stratalog/proto'
import { PooledMemory } from '../../runtime/buffer-pool.ts'
import { sentBytesOf } from '../../runtime/socket-progress.ts'
import { readSocket } from '../../runtime/socket-reads.ts'
import type { RequestContext } from '../../service/request-context.ts'
import { endConnection } from '../port/end-connection.ts'
import type { EncodedStreamCall, StreamCall } from '../stream-call.ts'
import type { DataConnections } from './data-connections.ts'
import { messageReader } from './message-reader.ts'

type FetchRequest = stratalog.v1.FetchRequest
type FetchResponse = stratalog.v1.FetchResponse.$Properties

type Connections = Pick<DataConnections, 'expect' | 'pool' | 'clock'>

interface Answer {
  readonly message: FetchResponse
  readonly bytes: number
}

/** What the stream must have carried before another connection is worth its while. */
const BULK_BYTES = 4 * 1024 * 1024
/** An answer of this size shows a backlog. */
const BACKLOG_BYTES = 512 * 1024
/** How long answers wait for the connection, which a proxy may not let through. */
const HOLD_MS = 100
/** A consumer's usual grant, 4 MiB and up to a batch more, is used by one read. Larger ones save no more processor time. */
const BULK_READ_BYTES = 6 * 1024 * 1024
/** A line that takes a large answer sooner is fast. On others larger ones would keep the client waiting, and look like a stall. */
const FAST_LINE_MS = 250

/** Notices are not counted: whoever writes and counts data does not know of them. */
const NOTICE_BYTES = 0

export class FetchCall implements StreamCall<FetchRequest, FetchResponse> {
  readonly context: RequestContext
  readonly #call: EncodedStreamCall<FetchRequest, FetchResponse>
  readonly #connections: Connections
  readonly #messageBytesMax: number
  readonly #flushListeners: Array<(bytes: number) => void> = []
  #socket: Socket | null = null
  #unflushedBytes = 0
  /** Null unless answers wait for the connection. Their bytes count as unflushed. */
  #held: Answer[] | null = null
  #carriedBytes = 0
  #recordBytesMax = 0
  #isLineFast = false
  #isWanted = false
  #hasOffered = false
  #isEnding = false
  #isOver = false

  constructor(call: EncodedStreamCall<FetchRequest, FetchResponse>, connections: Connections, messageBytesMax: number) {
    this.context = call.context
    this.#call = call
    this.#connections = connections
    this.#messageBytesMax = messageBytesMax
    call.onClose(() => {
      this.#isOver = true
      this.#unflushedBytes = 0
      this.#held = null
      this.#socket?.destroy()
    })
    call.context.authorization?.onRevoked(() => {
      // Answers that wait for the connection are never sent, and a ticket is no longer honoured.
      this.#isEnding = true
      this.#held = null
    })
  }

  get unflushedBytes(): number {
    return this.#call.unflushedBytes + this.#unflushedBytes
  }

  get bulkReadBytes(): number {
    return this.#isLineFast ? Math.min(this.#recordBytesMax, BULK_READ_BYTES) : 0
  }

  onMessage(listener: (message: FetchRequest) => void): void {
    this.#call.onMessage((request) => {
      if (request.wantsDataConnection) {
        this.#isWanted = true
        this.#recordBytesMax = request.recordBytesMax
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
    if (this.#isOver) return
    this.#unflushedBytes += bytes
    const { clock } = this.#connections
    const startMs = clock.monotonicMs()
    writeFrame(socket, dataFrame(message), (error) => {
      if (bytes >= BACKLOG_BYTES) this.#isLineFast = clock.monotonicMs() - startMs < FAST_LINE_MS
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
    this.#carriedBytes += bytes
    const isBacklog = bytes >= BACKLOG_BYTES
    if (this.#isWanted && !this.#hasOffered && (isBacklog || this.#carriedBytes >= BULK_BYTES)) {
      this.#offer()
      if (isBacklog) this.#hold()
    }
    if (this.#held === null) {
      this.#call.write(message, bytes)
      return
    }
    this.#held.push({ message, bytes })
    this.#unflushedBytes += bytes
  }

  #hold(): void {
    this.#held = []
    this.#connections.clock.schedule(HOLD_MS, () => this.#sendHeld())
  }

  #sendHeld(): void {
    const held = this.#held ?? []
    this.#held = null
    for (const { message, bytes } of held) {
      this.#unflushedBytes -= bytes
      this.write(message, bytes)
    }
  }

  #offer(): void {
    this.#hasOffered = true
    const dataTicket = this.#connections.expect(this.context.connection, (socket) => this.#moveTo(socket))
    this.#call.write({ dataTicket }, NOTICE_BYTES)
  }

  #moveTo(socket: Socket): void {
    if (this.#isOver || this.#isEnding) {
      socket.destroy()
      return
    }
    this.#call.write({ dataMoves: true }, NOTICE_BYTES)
    this.#socket = socket
    const onMessage = (message: Buffer): void => this.#call.receive(message)
    readSocket(socket, messageReader(this.#messageBytesMax, { onMessage, onRefused: (error) => this.fail(error) }))
    const stopTracking = this.context.connection.fetchAccount.trackProgress(() => sentBytesOf(socket))
    socket.once('close', () => {
      stopTracking()
      if (!this.#isOver && !this.#isEnding)
        this.fail(new StratalogError('NETWORK_EXCEPTION', 'the data connection of this stream was lost'))
    })
    this.#sendHeld()
  }

  #flushed(bytes: number): void {
    if (this.#isOver) return
    this.#unflushedBytes -= bytes
    for (const listener of this.#flushListeners) listener(bytes)
  }
}
