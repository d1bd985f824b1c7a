/**
 * One connection of a Kafka client.
 *
 * ```
 *  socket ──► RequestReader ──► ProduceGatherer ──► RequestQueue ──► handler ──► RequestQueue ──► socket
 * ```
 * Reading pauses while a request is waiting to start, too many requests are in flight, a memory limit is reached, or
 * the client does not read its responses.
 * Invariant: a connection's memory is bounded, regardless of what its client does.
 */

import type { Socket } from 'node:net'
import { KafkaReader, type RequestHeader, readRequestHeader } from '@stratalog/kafka'
import { messageOf } from '@stratalog/proto'
import type { ErrorConverter } from '../../runtime/client-error.ts'
import type { Clock } from '../../runtime/clock.ts'
import { isEventLoopBusy } from '../../runtime/event-loop-load.ts'
import type { Logger } from '../../runtime/logger.ts'
import { readSocket } from '../../runtime/socket-reads.ts'
import { type Piece, SocketWriter } from '../../runtime/socket-writer.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { HandlerMemory } from '../handler-memory.ts'
import { endConnection } from '../port/port-connection.ts'
import { type ArrivingRequest, COUNTED_BYTES_MIN, type RequestMemory } from '../request-memory.ts'
import type { ApiTable } from './handler.ts'
import { KafkaAuthenticator, type KafkaAuthenticatorOptions } from './kafka-authenticator.ts'
import { KafkaRequest } from './kafka-request.ts'
import { ProduceGatherer } from './produce-gatherer.ts'
import { QuotaPause } from './quota-pause.ts'
import type { RequestOutcome } from './request-outcome.ts'
import { RequestQueue, type ResponseSink } from './request-queue.ts'
import { RequestReader, type RequestSizeLimits } from './request-reader.ts'
import { ShareSessions } from './share-sessions.ts'

export interface KafkaLimits extends RequestSizeLimits {
  /** Maximum size of a response, without its records. */
  readonly responseBytesMax: number
  /** Time without requests after which a connection is closed. */
  readonly idleMs: number
  /** Timeout for a client that reads no responses or stalls within a request. */
  readonly stallMs: number
  /** The longest time for which a Produce request waits for those that follow it; see {@link ProduceGatherer}. */
  readonly produceGatherMs: number
}

export interface KafkaConnectionOptions extends Omit<KafkaAuthenticatorOptions, 'connection'> {
  readonly apis: ApiTable
  readonly limits: KafkaLimits
  readonly requestMemory: RequestMemory
  readonly handlerMemory: HandlerMemory
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
  readonly logger: Pick<Logger, 'debug'>
  readonly toClientError: ErrorConverter
  /** Called when a request is rejected by closing its connection. */
  readonly onRefused: (details: { readonly peer: string; readonly clientId: string; readonly reason: string }) => void
}

/** Maximum number of requests in flight. */
const REQUESTS_MAX = 1000
/** Maximum number of requests in flight before authentication. It is low because clients then await each response. */
const PRE_AUTH_REQUESTS_MAX = 10
const PRE_AUTH_BYTES_MAX = 512 * 1024
/**
 * Delay between the response to a failed authentication and closing the connection. kafka-python drops a response that
 * arrives together with the close.
 */
const AUTH_FAILURE_CLOSE_DELAY_MS = 500
/** Interval at which a silent connection is checked. */
const IDLE_CHECK_MS = 10_000
/** Maximum number of array items in a request. Each becomes an object of about 100 bytes. */
const ARRAY_ITEMS_MAX = 100_000
/** No further requests are started while this many response bytes are waiting to be sent. */
const UNSENT_BYTES_MAX = 1024 * 1024
/**
 * Read buffer for bytes that are not read directly into a request. All connections share it, because it is emptied
 * after each read.
 */
const sharedReadBuffer: Buffer = Buffer.allocUnsafeSlow(64 * 1024)
const NO_HEADER: RequestHeader = { apiKey: -1, apiVersion: 0, correlationId: 0, clientId: null }

export class KafkaConnection implements ResponseSink, ArrivingRequest {
  readonly #socket: Socket
  readonly #connection: ClientConnection
  readonly #options: KafkaConnectionOptions
  readonly #reader: RequestReader
  readonly #writer: SocketWriter
  readonly #queue: RequestQueue
  readonly #gatherer: ProduceGatherer<KafkaRequest>
  readonly #authenticator: KafkaAuthenticator
  readonly #shareSessions = new ShareSessions()
  #isPreAuth: boolean
  readonly #quotaPause: QuotaPause
  /** The region of a request's buffer that the socket reads into; null if it reads into `sharedReadBuffer`. */
  #readTarget: Buffer | null = null
  #unsentBytes = 0
  /** The bytes that this connection has reported to RequestMemory. */
  #reportedBytes = 0
  /** Number of consecutive idle checks that found no traffic. */
  #idlePeriods = 0
  #isPaused = false
  #isWaitingForBudget = false
  /** Set once the connection accepts no more requests. */
  #isDraining = false
  /** Set once the connection also sends no more responses. */
  #isEnding = false
  readonly #ended = Promise.withResolvers<void>()

  constructor(socket: Socket, connection: ClientConnection, options: KafkaConnectionOptions) {
    this.#socket = socket
    this.#connection = connection
    this.#options = options
    const { limits, requestMemory, clock, toClientError } = options
    this.#writer = new SocketWriter(socket, (error) => this.close(messageOf(error)))
    this.#quotaPause = new QuotaPause(clock, () => this.#advance())
    this.#queue = new RequestQueue(this, options.handlerMemory, toClientError)
    this.#gatherer = new ProduceGatherer({
      waitMs: limits.produceGatherMs,
      clock,
      inFlightCount: () => this.#queue.length,
      isBrokerBusy: isEventLoopBusy,
      start: (request) => {
        // An earlier request of the same window may have ended the connection.
        if (!this.#isEnding) this.#queue.add(request)
      },
      onTimeout: () => this.#advance(),
    })
    const canPreallocate = (): boolean => !requestMemory.isOverLimit
    this.#authenticator = new KafkaAuthenticator({ ...options, connection })
    this.#isPreAuth = this.#authenticator.needsAuthentication
    const preAuthLimits = { produceBytesMax: PRE_AUTH_BYTES_MAX, otherBytesMax: PRE_AUTH_BYTES_MAX }
    this.#reader = new RequestReader(this.#isPreAuth ? preAuthLimits : limits, canPreallocate, (bytes) =>
      this.#onRequest(bytes),
    )
    this.#authenticator.authorization.onRevoked(({ message }) => this.#onRevoked(message))
    socket.on('end', () => this.#releaseResources())
    socket.on('close', () => this.#releaseResources())
    socket.on('timeout', () => this.#onIdleTimeout())
    socket.setTimeout(this.#idleCheckIntervalMs)
    readSocket(socket, {
      nextReadBuffer: () => this.#nextReadBuffer(),
      onRead: (count) => this.#onRead(count),
      onData: (chunk) => this.#onData(chunk),
    })
    socket.resume()
  }

  /** Whether so many response bytes are waiting to be sent that no further request may start. */
  get isFull(): boolean {
    return this.#unsentBytes >= UNSENT_BYTES_MAX
  }

  get canPipeline(): boolean {
    return this.#authenticator.isServing
  }

  closeReasonFor({ clientId }: KafkaRequest, apiKey: number): string | null {
    return this.#authenticator.closeReasonFor(apiKey, clientId)
  }

  get isPausedByBroker(): boolean {
    return this.#isWaitingForBudget || this.#queue.isWaitingForMemory
  }

  send(pieces: readonly Piece[], request: KafkaRequest): void {
    this.#idlePeriods = 0
    let bytes = 0
    for (const { length } of pieces) bytes += length
    this.#unsentBytes += bytes
    this.#writer.write(pieces, () => {
      this.#unsentBytes -= bytes
      request.markSent()
      this.#advance()
    })
    if (this.#authenticator.endReason !== null) this.end(this.#authenticator.endReason, AUTH_FAILURE_CLOSE_DELAY_MS)
  }

  refuse({ clientId }: KafkaRequest, reason: string): void {
    this.#options.onRefused({ peer: this.#connection.clientAddress, clientId, reason })
    this.end(reason)
  }

  /** Closes the connection gracefully, after `afterMs`. In contrast, {@link close} destroys the socket immediately. */
  end(reason: string, afterMs = 0): void {
    this.#log(reason)
    this.#releaseResources()
    this.#writer.afterRanges(() => endConnection(this.#socket, afterMs))
  }

  close(reason: string): void {
    this.#log(reason)
    this.#releaseResources()
    this.#socket.destroy()
  }

  throttle({ throttleMs, sessionTimeoutMs }: KafkaRequest): number {
    if (sessionTimeoutMs !== null) this.#quotaPause.setSessionTimeout(sessionTimeoutMs)
    return this.#quotaPause.begin(throttleMs)
  }

  resume(): void {
    this.#advance()
  }

  /**
   * Stops reading, completes received requests and closes the connection. Resolves when all responses are sent or the
   * client has disconnected.
   */
  drain(): Promise<void> {
    this.#gatherer.flush()
    if (this.#isEnding) return Promise.resolve()
    this.#stopReading()
    this.#advance()
    return this.#ended.promise
  }

  get #idleCheckIntervalMs(): number {
    const { idleMs, stallMs } = this.#options.limits
    return Math.min(idleMs, stallMs, IDLE_CHECK_MS)
  }

  #nextReadBuffer(): Buffer {
    this.#readTarget = this.#isDraining ? null : this.#reader.readTarget()
    return this.#readTarget ?? sharedReadBuffer
  }

  #onRead(count: number): void {
    if (this.#readTarget === null) {
      this.#onData(sharedReadBuffer.subarray(0, count))
    } else if (!this.#isDraining) {
      this.#idlePeriods = 0
      this.#reader.commitRead(count)
      this.#advance()
    }
  }

  #onData(chunk: Buffer): void {
    if (this.#isDraining) return
    this.#idlePeriods = 0
    const problem = this.#reader.push(chunk)
    if (problem !== null) this.#closeAfterResponses(problem)
    this.#advance()
  }

  /** Queues a received request, and returns whether further requests may be read. */
  #onRequest(bytes: Buffer): boolean {
    if (this.#isPreAuth && this.#queue.length >= PRE_AUTH_REQUESTS_MAX)
      return this.#closeAfterResponses('too many pre-auth requests')
    if (this.#authenticator.expectsRawSaslToken) return this.#onRawSaslToken(bytes)
    const reader = new KafkaReader(bytes, 0, ARRAY_ITEMS_MAX)
    let header: RequestHeader
    try {
      header = readRequestHeader(reader)
    } catch (error) {
      return this.#closeAfterResponses(messageOf(error))
    }
    const { apis } = this.#options
    const handler = apis.find(header)
    const request = this.#newRequest(header)
    if (handler === null) {
      const errorResponse = apis.unsupportedVersionResponse(header)
      if (errorResponse === null)
        return this.#closeAfterResponses(`API ${header.apiKey} is not served in version ${header.apiVersion}`)
      request.outcome = errorResponse
    } else {
      request.undecoded = { handler, reader, bytes: bytes.length }
    }
    if (handler?.isPipelined && this.canPipeline) this.#gatherer.add(request, bytes.length)
    else this.#enqueue(request)
    return !this.#isDraining
  }

  #newRequest(header: RequestHeader): KafkaRequest {
    const { responseBytesMax } = this.#options.limits
    return new KafkaRequest(this.#connection, this.#authenticator, this.#shareSessions, header, responseBytesMax)
  }

  #enqueue(request: KafkaRequest): void {
    this.#gatherer.flush()
    if (!this.#isEnding) this.#queue.add(request)
  }

  /** Handles a SASL message without a header, as the oldest clients send it. */
  #onRawSaslToken(bytes: Buffer): boolean {
    if (this.#authenticator.isBusy)
      return this.#closeAfterResponses('a SASL message before the response to the previous one')
    const request = this.#newRequest(NO_HEADER)
    const complete = (outcome: RequestOutcome): void => {
      request.outcome = outcome
      this.#advance()
    }
    this.#authenticator.handleRawSaslToken(bytes).then(complete, (error: unknown) => {
      complete({ closeReason: this.#options.toClientError(error, 'a login').message })
    })
    this.#enqueue(request)
    return true
  }

  /** Closes the connection after the responses to earlier requests. */
  #closeAfterResponses(closeReason: string, isExpected = false): false {
    this.#stopReading()
    const request = this.#newRequest(NO_HEADER)
    request.outcome = { closeReason, isExpected }
    this.#enqueue(request)
    return false
  }

  /**
   * Called when the client's access is revoked. Closes the connection after acknowledging the writes in flight. Kafka's
   * protocol has no message for a revocation, so the client learns the reason when it authenticates again.
   */
  #onRevoked(reason: string): void {
    if (!this.#isDraining) this.#closeAfterResponses(reason, true)
  }

  #stopReading(): void {
    this.#isDraining = true
    this.#socket.pause()
  }

  /** Call after every state change: starts eligible requests, and pauses or resumes reading. */
  #advance(): void {
    if (this.#isEnding) return
    this.#queue.advance()
    // A response may have ended the connection.
    if (this.#isEnding) return
    if (this.#isPreAuth && !this.#authenticator.needsAuthentication) this.#onAuthenticated()
    this.#reportMemoryUsage()
    if (this.#isDraining) {
      if (this.#queue.length === 0) this.end('the broker is shutting down')
      return
    }
    const mustWait = this.#mustPauseReading()
    if (mustWait === this.#isPaused) return
    this.#isPaused = mustWait
    if (mustWait) this.#socket.pause()
    else this.#socket.resume()
  }

  /** Called when the client has authenticated. */
  #onAuthenticated(): void {
    this.#isPreAuth = false
    this.#reader.limits = this.#options.limits
  }

  #mustPauseReading(): boolean {
    if (this.#authenticator.isBusy) return true
    if (this.#queue.waitingBytes > 0 || this.#queue.length >= REQUESTS_MAX || this.isFull) return true
    if (this.#quotaPause.isPaused) return true
    const { produceBudget } = this.#connection
    if (!produceBudget.isExhausted) return this.#options.requestMemory.mustWait(this)
    if (!this.#isWaitingForBudget) {
      this.#isWaitingForBudget = true
      produceBudget.onHalfFree(() => {
        this.#isWaitingForBudget = false
        this.#advance()
      })
    }
    return true
  }

  #reportMemoryUsage(): void {
    const heldBytes = this.#reader.heldBytes + this.#gatherer.heldBytes + this.#queue.waitingBytes
    const counted = heldBytes < COUNTED_BYTES_MIN ? 0 : heldBytes
    if (counted === this.#reportedBytes) return
    this.#reportedBytes = counted
    this.#options.requestMemory.setUsage(this, counted)
  }

  /** Called after each period without traffic. */
  #onIdleTimeout(): void {
    const { idleMs, stallMs } = this.#options.limits
    this.#idlePeriods++
    const silentMs = this.#idlePeriods * this.#idleCheckIntervalMs
    const isStalled = silentMs >= stallMs
    if (this.#isEnding) this.#socket.destroy()
    else if (this.#unsentBytes > 0 && isStalled) {
      this.close('the client does not read its responses')
    } else if (isStalled && this.#reader.hasPartialRequest && !this.#isPaused) {
      this.close('the client stalled in the middle of a request')
    } else if (silentMs >= idleMs && this.#queue.length === 0 && !this.#quotaPause.isPaused)
      this.end('the client is idle')
    else this.#socket.setTimeout(this.#idleCheckIntervalMs)
  }

  #log(reason: string): void {
    const { logger } = this.#options
    if (!this.#isEnding) logger.debug({ peer: this.#connection.clientAddress, reason }, 'closing a Kafka connection')
  }

  #releaseResources(): void {
    // A client with acks=0 may close the connection right after its last request.
    this.#gatherer.flush()
    this.#isDraining = true
    this.#isEnding = true
    this.#authenticator.authorization.release()
    this.#queue.close()
    this.#shareSessions.close()
    this.#quotaPause.close()
    if (this.#reportedBytes > 0) this.#options.requestMemory.setUsage(this, 0)
    this.#reportedBytes = 0
    this.#ended.resolve()
  }
}
