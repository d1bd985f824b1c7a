/**
 * The unanswered requests of one connection: has them processed, and passes their answers on in the order of the requests.
 *
 * A pipelined request (Produce) is begun when it comes, any other when all before it are answered: clients rely on seeing what
 * their earlier requests have done.
 */
import { encodeResponse, KafkaMessageError, readRequest } from '@stratalog/kafka'
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { NameError } from '../../runtime/name-error.ts'
import type { KafkaHandler } from './handler.ts'
import type { KafkaRequest } from './kafka-request.ts'

export interface AnswerSink {
  /** Whether the client leaves its answers untaken: then no further request is begun. */
  readonly isFull: boolean
  /** Whether requests may be begun before those ahead of them are answered: a login may decide on them. */
  readonly isSettled: boolean
  /** Asked before a request is begun. @returns why the connection must end instead, or null. */
  refusalOf(request: KafkaRequest, apiKey: number): string | null
  /** To be called for each answer. @returns how long the client is told to wait, ms. */
  throttle(request: KafkaRequest): number
  /** An answer has become known: {@link RequestQueue.advance} must follow. */
  resume(): void
  /** `request.sent()` must follow. */
  send(pieces: readonly Uint8Array[], request: KafkaRequest): void
  /** Ends the connection after what was sent: this request has no other answer. */
  refuse(request: KafkaRequest, reason: string): void
  /** Does the same where that is nothing to warn of. */
  end(reason: string): void
}

export class RequestQueue {
  readonly #sink: AnswerSink
  readonly #nameError: NameError
  #requests: KafkaRequest[] = []
  #waitingBytes = 0
  #isAdvancing = false
  #isClosed = false

  constructor(sink: AnswerSink, nameError: NameError) {
    this.#sink = sink
    this.#nameError = nameError
  }

  /** Requests under way. */
  get length(): number {
    return this.#requests.length
  }

  /** Bytes of requests that wait for their turn; 0 when none does. */
  get waitingBytes(): number {
    return this.#waitingBytes
  }

  add(request: KafkaRequest): void {
    this.#requests.push(request)
    const { unread } = request
    this.#waitingBytes += unread?.bytes ?? 0
    if (unread?.handler.isPipelined && this.#sink.isSettled) this.#begin(request)
    this.advance()
  }

  /** Passes on the answers that are due, and begins what may begin. */
  advance(): void {
    // A handler that answers at once brings us here again.
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    for (let first = this.#requests[0]; first !== undefined; first = this.#requests[0]) {
      if (first.unread !== null && !this.#sink.isFull) this.#begin(first)
      if (first.answer === undefined) break
      this.#requests.shift()
      this.#passOn(first)
    }
    this.#isAdvancing = false
  }

  /** Nobody will get an answer: what is under way is told so. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    const requests = this.#requests
    this.#requests = []
    this.#waitingBytes = 0
    for (const request of requests) {
      request.abort()
      if (request.answer !== undefined) request.sent()
    }
  }

  #begin(request: KafkaRequest): void {
    const { handler, reader, bytes } = request.unread!
    request.unread = null
    request.takesQuotaErrors = request.apiVersion >= handler.quotaErrorsSince
    this.#waitingBytes -= bytes
    const closeReason = this.#sink.refusalOf(request, handler.api.key)
    if (closeReason !== null) {
      request.answer = { closeReason, isExpected: true }
      return
    }
    if (handler.waits) request.authorization = request.login.watchRequest(request)
    try {
      const message = readRequest(handler.api, request.apiVersion, reader, { ignoresRest: true })
      const response = handler.handle(request, message)
      if (response instanceof Promise) {
        response.then(
          (later) => {
            this.#answer(request, handler, later)
            this.#sink.resume()
          },
          (error) => {
            this.#fail(request, handler, error)
            this.#sink.resume()
          },
        )
      } else {
        this.#answer(request, handler, response)
      }
    } catch (error) {
      this.#fail(request, handler, error)
    }
  }

  #answer(request: KafkaRequest, { api }: KafkaHandler, response: Awaited<ReturnType<KafkaHandler['handle']>>): void {
    if (this.#isClosed) {
      request.sent()
      return
    }
    const throttleTimeMs = this.#sink.throttle(request)
    const message = response === null || throttleTimeMs === 0 ? response : { ...response, throttleTimeMs }
    try {
      request.answer = message === null ? null : encodeResponse(api, request.apiVersion, request.correlationId, message)
    } catch (error) {
      request.answer = { closeReason: this.#nameError(error, `encoding the answer to ${api.name}`).message }
    }
  }

  #fail(request: KafkaRequest, { api }: KafkaHandler, error: unknown): void {
    const isExpected = error instanceof KafkaMessageError || isStratalogError(error)
    const reason = isExpected ? messageOf(error) : this.#nameError(error, `Kafka's ${api.name}`).message
    if (this.#isClosed) request.sent()
    else request.answer = { closeReason: `${api.name}: ${reason}` }
  }

  #passOn(request: KafkaRequest): void {
    const { answer } = request
    request.authorization?.release()
    if (answer !== null && answer !== undefined && 'closeReason' in answer) {
      request.sent()
      if (answer.isExpected) this.#sink.end(answer.closeReason)
      else this.#sink.refuse(request, answer.closeReason)
    } else if (answer) {
      this.#sink.send(answer, request)
    } else {
      request.sent()
    }
  }
}
