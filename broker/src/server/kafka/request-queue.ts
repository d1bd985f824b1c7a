/**
 * The in-flight requests of one connection: starts their handlers and sends the responses in request order.
 *
 * A pipelined request (Produce) starts on arrival. Any other starts once all earlier ones have completed, because
 * clients rely on seeing the effects of their earlier requests.
 *
 * A large request waits for {@link HandlerMemory} before its handler starts. A large response waits for fetch memory
 * before it is encoded, and holds it until the client has read it.
 */
import { encodeResponse, KafkaMessageError, MessageTooLargeError, readRequest } from '@stratalog/kafka'
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { ErrorConverter } from '../../runtime/client-error.ts'
import type { Piece, SendableRange } from '../../runtime/socket-writer.ts'
import { type HandlerMemory, handlingBytes, type Release } from '../handler-memory.ts'
import type { KafkaHandler } from './handler.ts'
import type { KafkaRequest } from './kafka-request.ts'

export interface ResponseSink {
  /** Whether the client is not reading its responses, in which case no further request starts. */
  readonly isFull: boolean
  /**
   * Whether requests can start before earlier ones complete. False while a pending authentication could affect them.
   */
  readonly canPipeline: boolean
  /**
   * Called before a request starts.
   * @returns the reason to close the connection instead, or null.
   */
  closeReasonFor(request: KafkaRequest, apiKey: number): string | null
  /**
   * Called for each response.
   * @returns the throttle time to report, in ms.
   */
  throttle(request: KafkaRequest): number
  /** Called when a response is ready. The sink must call {@link RequestQueue.advance}. */
  resume(): void
  /** Writes a response. The sink must call `request.markSent()` afterwards. */
  send(pieces: readonly Piece[], request: KafkaRequest): void
  /** Rejects a request by closing the connection gracefully, with a warning. Earlier responses are still sent. */
  refuse(request: KafkaRequest, reason: string): void
  /** Like `refuse`, but without a warning. */
  end(reason: string): void
}

type Response = Awaited<ReturnType<KafkaHandler['handle']>>

/** Responses up to this size are not counted, because the limit on connections bounds their total. */
const UNCOUNTED_RESPONSE_BYTES_MAX = 1024 * 1024

export class RequestQueue {
  /** Whether the first request waits for memory before it can start. */
  isWaitingForMemory = false
  readonly #sink: ResponseSink
  readonly #memory: HandlerMemory
  readonly #toClientError: ErrorConverter
  #requests: KafkaRequest[] = []
  #waitingBytes = 0
  #isAdvancing = false
  #isClosed = false

  constructor(sink: ResponseSink, memory: HandlerMemory, toClientError: ErrorConverter) {
    this.#memory = memory
    this.#sink = sink
    this.#toClientError = toClientError
  }

  /** Number of requests in flight. */
  get length(): number {
    return this.#requests.length
  }

  /** Bytes of requests that have not started yet. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  add(request: KafkaRequest): void {
    this.#requests.push(request)
    const { undecoded } = request
    this.#waitingBytes += undecoded?.bytes ?? 0
    if (undecoded?.handler.isPipelined && this.#sink.canPipeline) this.#begin(request)
    this.advance()
  }

  /** Sends the responses that are due and starts eligible requests. */
  advance(): void {
    // A handler that responds synchronously re-enters this method.
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    for (let first = this.#requests[0]; first !== undefined; first = this.#requests[0]) {
      if (first.undecoded !== null && !this.#sink.isFull && !this.isWaitingForMemory) this.#begin(first)
      if (first.outcome === undefined) break
      this.#requests.shift()
      this.#sendOutcome(first)
    }
    this.#isAdvancing = false
  }

  /** Aborts the requests in flight and drops their responses. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    const requests = this.#requests
    this.#requests = []
    this.#waitingBytes = 0
    for (const request of requests) {
      request.abort()
      if (request.outcome !== undefined) request.markSent()
    }
  }

  /** @param admitted the memory for which the request has waited. */
  #begin(request: KafkaRequest, admitted: Release | null = null): void {
    const { handler, reader, bytes } = request.undecoded!
    request.undecoded = null
    request.acceptsQuotaErrors = request.apiVersion >= handler.quotaErrorsSince
    this.#waitingBytes -= bytes
    const closeReason = this.#sink.closeReasonFor(request, handler.api.key)
    if (closeReason !== null) {
      request.outcome = { closeReason, isExpected: true }
      admitted?.()
      return
    }
    if (handler.mayWait) request.authorization = request.authenticator.watchRequest(request)
    let release = admitted
    try {
      const { position } = reader
      const message = readRequest(handler.api, request.apiVersion, reader, { ignoresRest: true })
      // Writes have their own budget. A request that waits for other clients could keep them from starting.
      if (!handler.isPipelined && !handler.mayWait) {
        const neededBytes = handlingBytes(bytes, reader.itemCount)
        release ??= this.#memory.tryAdmit(neededBytes)
        if (release === null) {
          request.undecoded = { handler, reader: reader.from(position), bytes }
          this.#beginWhenAdmitted(request, neededBytes)
          return
        }
      }
      this.#completeWith(request, handler, handler.handle(request, message), release)
    } catch (error) {
      this.#fail(request, handler, error)
      release?.()
    }
  }

  #beginWhenAdmitted(request: KafkaRequest, neededBytes: number): void {
    this.isWaitingForMemory = true
    this.#waitingBytes += request.undecoded!.bytes
    void this.#memory.admit(neededBytes).then((release) => {
      this.isWaitingForMemory = false
      if (this.#isClosed) release()
      else this.#begin(request, release)
      this.#sink.resume()
    })
  }

  #completeWith(
    request: KafkaRequest,
    handler: KafkaHandler,
    response: Response | Promise<Response>,
    release: Release | null,
  ): void {
    const finish = (): void => {
      release?.()
      this.#sink.resume()
    }
    const onFailure = (error: unknown): void => {
      this.#fail(request, handler, error)
      finish()
    }
    if (response instanceof Promise) {
      response.then((resolved) => {
        const encoding = this.#complete(request, handler, resolved)
        if (encoding === null) finish()
        else encoding.then(finish, onFailure)
      }, onFailure)
      return
    }
    const encoding = this.#complete(request, handler, response)
    if (encoding === null) release?.()
    else encoding.then(finish, onFailure)
  }

  /** Sets the request's outcome. Returns a promise if the response is large, and has to wait for memory first. */
  #complete(request: KafkaRequest, { api, mayWait }: KafkaHandler, response: Response): Promise<void> | null {
    if (this.#isClosed) {
      request.markSent()
      return null
    }
    const throttleTimeMs = this.#sink.throttle(request)
    const message = response === null || throttleTimeMs === 0 ? response : { ...response, throttleTimeMs }
    // A fetch holds fetch memory already, so it must not wait for more.
    const bytesMax = mayWait ? request.responseBytesMax : UNCOUNTED_RESPONSE_BYTES_MAX
    try {
      request.outcome = message === null ? null : piecesOf(request, api, message, bytesMax)
    } catch (error) {
      if (error instanceof MessageTooLargeError && !mayWait) return this.#encodeLarge(request, api, message!)
      this.#failEncoding(request, api, error)
    }
    return null
  }

  async #encodeLarge(request: KafkaRequest, api: KafkaHandler['api'], message: NonNullable<Response>): Promise<void> {
    const reservation = request.connection.fetchAccount.open()
    request.onSent(() => reservation.release())
    // Readers are admitted in groups, so an earlier one may have taken the memory by the time that this one runs.
    do {
      if (!(await reservation.wait(Number.POSITIVE_INFINITY, request.signal)) || this.#isClosed) {
        request.markSent()
        return
      }
    } while (!reservation.tryAdd(request.responseBytesMax, true))
    reservation.remove(request.responseBytesMax)
    try {
      const pieces = piecesOf(request, api, message, request.responseBytesMax)
      for (const { length } of pieces) reservation.add(length)
      request.outcome = pieces
    } catch (error) {
      this.#failEncoding(request, api, error)
    }
    reservation.markSending()
  }

  #failEncoding(request: KafkaRequest, { name }: KafkaHandler['api'], error: unknown): void {
    const task = `encoding the response to ${name}`
    const closeReason =
      error instanceof MessageTooLargeError ? `${task}: ${error.message}` : this.#toClientError(error, task).message
    request.outcome = { closeReason }
  }

  #fail(request: KafkaRequest, { api }: KafkaHandler, error: unknown): void {
    const isExpected = error instanceof KafkaMessageError || isStratalogError(error)
    const reason = isExpected ? messageOf(error) : this.#toClientError(error, `Kafka's ${api.name}`).message
    if (this.#isClosed) request.markSent()
    else request.outcome = { closeReason: `${api.name}: ${reason}` }
  }

  #sendOutcome(request: KafkaRequest): void {
    const { outcome } = request
    request.authorization?.release()
    if (outcome !== null && outcome !== undefined && 'closeReason' in outcome) {
      request.markSent()
      if (outcome.isExpected) this.#sink.end(outcome.closeReason)
      else this.#sink.refuse(request, outcome.closeReason)
    } else if (outcome) {
      this.#sink.send(outcome, request)
    } else {
      request.markSent()
    }
  }
}

function piecesOf(
  { apiVersion, correlationId }: KafkaRequest,
  api: KafkaHandler['api'],
  message: Response,
  bytesMax: number,
): Piece[] {
  return encodeResponse<unknown, SendableRange>(api, apiVersion, correlationId, message, bytesMax)
}
