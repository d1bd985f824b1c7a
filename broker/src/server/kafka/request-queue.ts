/**
 * The in-flight requests of one connection: starts their handlers and sends the responses in request order.
 *
 * A pipelined request (Produce) starts on arrival. Any other starts once all earlier ones have completed, because
 * clients rely on seeing the effects of their earlier requests.
 */
import { encodeResponse, KafkaMessageError, readRequest } from '@stratalog/kafka'
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { ErrorConverter } from '../../runtime/client-error.ts'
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
  send(pieces: readonly Uint8Array[], request: KafkaRequest): void
  /** Rejects a request by closing the connection gracefully, with a warning. Earlier responses are still sent. */
  refuse(request: KafkaRequest, reason: string): void
  /** Like `refuse`, but without a warning. */
  end(reason: string): void
}

export class RequestQueue {
  readonly #sink: ResponseSink
  readonly #toClientError: ErrorConverter
  #requests: KafkaRequest[] = []
  #waitingBytes = 0
  #isAdvancing = false
  #isClosed = false

  constructor(sink: ResponseSink, toClientError: ErrorConverter) {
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
      if (first.undecoded !== null && !this.#sink.isFull) this.#begin(first)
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

  #begin(request: KafkaRequest): void {
    const { handler, reader, bytes } = request.undecoded!
    request.undecoded = null
    request.acceptsQuotaErrors = request.apiVersion >= handler.quotaErrorsSince
    this.#waitingBytes -= bytes
    const closeReason = this.#sink.closeReasonFor(request, handler.api.key)
    if (closeReason !== null) {
      request.outcome = { closeReason, isExpected: true }
      return
    }
    if (handler.mayWait) request.authorization = request.authenticator.watchRequest(request)
    try {
      const message = readRequest(handler.api, request.apiVersion, reader, { ignoresRest: true })
      const response = handler.handle(request, message)
      if (response instanceof Promise) {
        response.then(
          (resolved) => {
            this.#complete(request, handler, resolved)
            this.#sink.resume()
          },
          (error) => {
            this.#fail(request, handler, error)
            this.#sink.resume()
          },
        )
      } else {
        this.#complete(request, handler, response)
      }
    } catch (error) {
      this.#fail(request, handler, error)
    }
  }

  #complete(request: KafkaRequest, { api }: KafkaHandler, response: Awaited<ReturnType<KafkaHandler['handle']>>): void {
    if (this.#isClosed) {
      request.markSent()
      return
    }
    const throttleTimeMs = this.#sink.throttle(request)
    const message = response === null || throttleTimeMs === 0 ? response : { ...response, throttleTimeMs }
    try {
      request.outcome =
        message === null ? null : encodeResponse(api, request.apiVersion, request.correlationId, message)
    } catch (error) {
      request.outcome = { closeReason: this.#toClientError(error, `encoding the response to ${api.name}`).message }
    }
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
