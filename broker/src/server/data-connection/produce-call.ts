/**
 * A produce stream whose requests can move from gRPC to a data connection (a plain socket). The broker sends the client
 * a ticket, which the client presents when it opens that connection.
 *
 * ```
 *  client opts in ─► ticket ─► (client connects) ─► `data_ready` ─► client sends `data_moves` ─► requests move
 * ```
 * Responses stay on the gRPC stream. Once the data connection ends, for any reason, the client sends nothing more.
 * Invariant: requests are delivered in the order sent, so those on the data connection wait for `data_moves`.
 * While requests wait, the socket is paused, so at most one socket read of further data is buffered.
 */
import type { Socket } from 'node:net'
import { StratalogError, type stratalog } from '@stratalog/proto'
import { enableRefCounting, REF_COUNTED_BYTES_MIN } from '../../runtime/frame-memory.ts'
import { readSocket } from '../../runtime/socket-reads.ts'
import type { RequestContext } from '../../service/request-context.ts'
import { RequestGate } from '../request-gate.ts'
import type { RequestMemory } from '../request-memory.ts'
import type { EncodedStreamCall, StreamCall } from '../stream-call.ts'
import type { DataConnections } from './data-connections.ts'
import { messageReader } from './message-reader.ts'

type ProduceRequest = stratalog.v1.ProduceRequest
type ProduceResponse = stratalog.v1.ProduceResponse.$Properties

/** Control messages (ticket, `data_ready`) count as 0 bytes, because the stream handler does not account for them. */
const CONTROL_MESSAGE_BYTES = 0

export class ProduceCall implements StreamCall<ProduceRequest, ProduceResponse> {
  readonly context: RequestContext
  readonly #call: EncodedStreamCall<ProduceRequest, ProduceResponse>
  readonly #connections: Pick<DataConnections, 'issueTicket'>
  readonly #messageBytesMax: number
  readonly #gate: RequestGate
  readonly #waitingMessages: Buffer[] = []
  /** The message from the data connection that is being delivered. */
  #messageBeingDelivered: Buffer | null = null
  #socket: Socket | null = null
  #onHalfClose: () => void = () => {}
  #hasOfferedTicket = false
  #hasMovedToDataConnection = false
  #isPaused = false
  /** Set when no more input is accepted from the data connection. */
  #isInputClosed = false

  constructor(
    call: EncodedStreamCall<ProduceRequest, ProduceResponse>,
    connections: Pick<DataConnections, 'issueTicket'>,
    messageBytesMax: number,
    memory: RequestMemory,
  ) {
    this.context = call.context
    this.#call = call
    this.#connections = connections
    this.#messageBytesMax = messageBytesMax
    this.#gate = new RequestGate(memory, {
      budget: call.context.connection.produceBudget,
      onChange: () => this.#updateFlow(),
      abort: (reason) => this.fail(new StratalogError('REQUEST_TIMED_OUT', reason)),
    })
    call.onHalfClose(() => this.#halfClose())
    call.onClose(() => this.#dropSocket())
  }

  get unflushedBytes(): number {
    return this.#call.unflushedBytes
  }

  onMessage(listener: (message: ProduceRequest) => void): void {
    this.#call.onMessage((request) => {
      if (this.#messageBeingDelivered !== null) adoptBatches(this.#messageBeingDelivered, request)
      if (request.wantsDataConnection && !this.#hasOfferedTicket) this.#offerTicket()
      if (!request.dataMoves || request.batches.length > 0) listener(request)
      if (request.dataMoves) this.#onDataMoves()
    })
  }

  onHalfClose(listener: () => void): void {
    this.#onHalfClose = listener
  }

  pause(): void {
    this.#isPaused = true
    this.#call.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#call.resume()
    // Deferred, because the caller may be in the middle of acknowledging a batch.
    if (this.#hasMovedToDataConnection) process.nextTick(() => this.#deliverWaiting())
  }

  write(message: ProduceResponse, bytes: number): void {
    this.#call.write(message, bytes)
  }

  onFlush(listener: (bytes: number) => void): void {
    this.#call.onFlush(listener)
  }

  onClose(listener: () => void): void {
    this.#call.onClose(listener)
  }

  end(): void {
    this.#call.end()
  }

  fail(error: StratalogError): void {
    this.#call.fail(error)
  }

  #offerTicket(): void {
    this.#hasOfferedTicket = true
    const dataTicket = this.#connections.issueTicket(this.context.connection, (socket) => this.#attachSocket(socket))
    this.#call.write({ dataTicket }, CONTROL_MESSAGE_BYTES)
  }

  #attachSocket(socket: Socket): void {
    if (this.#isInputClosed) {
      socket.destroy()
      return
    }
    this.#socket = socket
    const onMessage = (message: Buffer): void => {
      this.#waitingMessages.push(message)
      this.#deliverWaiting()
    }
    const onProgress = (bytes: number): void => this.#gate.onProgress(this.#isInputClosed ? 0 : bytes)
    readSocket(
      socket,
      messageReader(this.#messageBytesMax, { onMessage, onProgress, onRefused: (error) => this.fail(error) }),
    )
    socket.once('close', () => this.#deliverWaiting())
    this.#call.write({ dataReady: true }, CONTROL_MESSAGE_BYTES)
  }

  #onDataMoves(): void {
    if (this.#socket === null || this.#hasMovedToDataConnection) {
      throw new StratalogError('INVALID_REQUEST', 'data_moves must be sent exactly once, after data_ready')
    }
    this.#hasMovedToDataConnection = true
    this.#deliverWaiting()
  }

  #deliverWaiting(): void {
    const waiting = this.#waitingMessages
    const canDeliver = (): boolean => this.#hasMovedToDataConnection && !this.#isPaused && !this.#isInputClosed
    while (waiting.length > 0 && canDeliver()) {
      this.#messageBeingDelivered = waiting.shift()!
      this.#call.receive(this.#messageBeingDelivered)
      this.#messageBeingDelivered = null
    }
    const isDrained = waiting.length === 0 && !this.#isPaused
    if (isDrained && this.#socket!.destroyed && this.#hasMovedToDataConnection) this.#halfClose()
    else this.#updateFlow()
  }

  #updateFlow(): void {
    const socket = this.#socket!
    if (this.#waitingMessages.length > 0 || this.#isPaused || this.#gate.isClosed) socket.pause()
    else if (!socket.destroyed) socket.resume()
  }

  #halfClose(): void {
    if (this.#isInputClosed) return
    this.#dropSocket()
    this.#onHalfClose()
  }

  #dropSocket(): void {
    this.#isInputClosed = true
    this.#waitingMessages.length = 0
    this.#socket?.destroy()
    this.#gate.onProgress(0)
  }
}

/** Starts reference counting for a large message's buffer, so that it is freed once its batches are released. */
function adoptBatches(message: Buffer, { batches }: ProduceRequest): void {
  if (message.length < REF_COUNTED_BYTES_MIN || batches[0]?.recordBatch?.buffer !== message.buffer) return
  let batchBytes = 0
  for (const { recordBatch } of batches) batchBytes += recordBatch?.length ?? 0
  enableRefCounting(message, batchBytes)
}
