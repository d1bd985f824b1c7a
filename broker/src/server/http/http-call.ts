/** One HTTP request as handlers see it: the caller's identity, the body, and ways to send non-JSON responses. */

import { isUtf8 } from 'node:buffer'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { CallMeter } from '../../runtime/call-meter.ts'
import { atCapacity, outOfProduceMemory } from '../../runtime/capacities.ts'
import { invalidField } from '../../service/invalid-field.ts'
import {
  ANONYMOUS,
  type CallAuthorization,
  type ClientConnection,
  type Principal,
  type RequestContext,
} from '../../service/request-context.ts'
import type { Session } from '../../service/security/session.ts'
import type { HandlerMemory, Release } from '../handler-memory.ts'
import { parseJson } from '../request-json.ts'
import { apiErrorResponse, type ErrorResponse } from './error-response.ts'
import { RequestBody } from './request-body.ts'
import { EventStream, StreamingResponse, UnsentBytes } from './streaming-response.ts'
import type { OpenWebSocket } from './web-sockets.ts'

/**
 * Sent with every response, so that records are never rendered as a page and other origins cannot embed or read
 * anything.
 */
const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
}
const CLIENT_ID_HEADER = 'x-client-id'
/** Limits how long synchronous JSON parsing blocks the event loop. */
const BODY_BYTES_MAX = 8 * 1024 * 1024
/** The memory for handling a JSON body, as a multiple of its size. */
const JSON_MEMORY_FACTOR = 8

export class HttpCall implements RequestContext {
  readonly connection: ClientConnection
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly deadlineMs: null = null
  /** Requests that exceed the partition mutation quota are rejected. Reads and writes are only throttled. */
  readonly acceptsQuotaErrors: true = true
  /** Set before the handler runs. */
  session: Session | null = null
  /** Set before the handler runs, except in operations that need no authentication. */
  authorization: CallAuthorization | null = null
  /** Records the operation's metrics; null until the operation is known. */
  meter: CallMeter | null = null
  /** Builds the response to an error. An API that another project defines has its own format. */
  errorFormat: (error: StratalogError) => ErrorResponse = apiErrorResponse
  /** Null unless the client requested a WebSocket. */
  openWebSocket: OpenWebSocket | null = null
  readonly body: RequestBody
  /** Counts the response's bytes against the fetch memory limit until they are sent. */
  readonly unsent: UnsentBytes
  readonly #abortController = new AbortController()
  readonly #memory: HandlerMemory
  #releaseMemory: Release | null = null
  #endStreaming: (() => void) | null = null

  constructor(request: IncomingMessage, response: ServerResponse, connection: ClientConnection, memory: HandlerMemory) {
    this.#memory = memory
    this.body = new RequestBody(request, response)
    this.request = request
    this.response = response
    this.connection = connection
    this.unsent = new UnsentBytes(connection.fetchAccount, this.#abortController.signal)
    const { socket } = request
    const end = (): void => {
      socket.off('close', end)
      this.#abortController.abort()
    }
    // `close` also fires after a complete response. Aborting the signal then releases the response's reserved memory.
    response.once('close', end)
    // A pipelined response that is still queued does not report that its connection has closed.
    if (response.socket === null) socket.setMaxListeners(0).once('close', end)
  }

  get principal(): Principal {
    return this.session?.principal ?? ANONYMOUS
  }

  /** The path exactly as it was sent: neither decoded nor normalized. */
  get path(): string {
    return (this.request.url ?? '').replace(/\?.*/s, '')
  }

  get clientId(): string {
    return String(this.request.headers[CLIENT_ID_HEADER] ?? '').slice(0, 256)
  }

  /** Aborted when the response was sent or the client has disconnected. */
  get signal(): AbortSignal {
    return this.#abortController.signal
  }

  /** Calls `listener` if the call ends before a complete, successful response was sent. */
  onResponseLost(listener: () => void): void {
    const { request, response, signal } = this
    const { socket } = request
    let wasSent = false
    // Node also emits `finish` for a write that a connection reset has cut short.
    response.prependOnceListener('finish', () => {
      wasSent = !socket.destroyed && socket.errored === null && response.statusCode < 300
    })
    whenAborted(signal, () => {
      if (!wasSent) listener()
    })
  }

  /**
   * Does nothing, because an HTTP caller that exceeds the partition mutation quota gets an error instead of a delay.
   */
  throttle(): void {}

  /** The body as JSON. Errors: MESSAGE_TOO_LARGE, OVERLOADED, INVALID_REQUEST. */
  async readJson(): Promise<unknown> {
    return parseJson(await this.readText())
  }

  /** Reads the body as text, suitable for {@link parseJson}. Errors: MESSAGE_TOO_LARGE, OVERLOADED, INVALID_REQUEST. */
  async readText(): Promise<string> {
    const bytes = await this.readJsonBytes()
    if (isUtf8(bytes)) return bytes.toString()
    throw invalidField('body', 'the body is not UTF-8, as JSON must be')
  }

  /** Reads the body, and reserves the memory for handling it as JSON. Errors: as for {@link readBody}. */
  async readJsonBytes(): Promise<Buffer> {
    const bytes = await this.readBody()
    this.#releaseMemory = this.#memory.tryAdmit(JSON_MEMORY_FACTOR * bytes.length)
    if (this.#releaseMemory === null) throw atCapacity('large-requests', new StratalogError('OVERLOADED'))
    return bytes
  }

  /** Called when the handler has returned. */
  releaseMemory(): void {
    this.#releaseMemory?.()
    this.#releaseMemory = null
  }

  sendJson(status: number, body: object, headers: Readonly<Record<string, string>> = {}): void {
    this.send(status, { 'content-type': 'application/json; charset=utf-8', ...headers }, `${JSON.stringify(body)}\n`)
  }

  send(status: number, headers: Readonly<Record<string, string>>, body: Uint8Array | string = ''): void {
    const { response, request } = this
    if (response.headersSent || response.destroyed) return
    const { isIncomplete } = this.body
    const length = status === 204 || status === 304 ? {} : { 'content-length': Buffer.byteLength(body) }
    response.writeHead(status, {
      ...SECURITY_HEADERS,
      ...length,
      ...(isIncomplete && { connection: 'close' }),
      ...headers,
      // CORS may have set `Vary: Origin`.
      ...('vary' in headers && { vary: [response.getHeader('vary') ?? [], headers['vary']].flat().join(', ') }),
    })
    this.unsent.hold(body.length)
    const content = request.method === 'HEAD' || status === 204 ? '' : body
    if (!isIncomplete) {
      response.end(content)
      return
    }
    response.flushHeaders()
    response.write(content)
    this.onShutdown(() => response.end())
    this.body.discard(() => response.end())
  }

  /** Starts a response of server-sent events, which stays open until either side ends it. */
  openEventStream(): EventStream {
    this.response.writeHead(200, {
      ...SECURITY_HEADERS,
      'content-type': 'text/event-stream',
      'x-accel-buffering': 'no',
    })
    const events = new EventStream(this.response, this.unsent)
    this.onShutdown(() => events.end())
    return events
  }

  /** Starts a newline-delimited JSON response. It is aborted on shutdown, so that the client detects truncation. */
  openNdjsonStream(): StreamingResponse {
    const type = { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' }
    this.response.writeHead(200, { ...SECURITY_HEADERS, ...type })
    const lines = new StreamingResponse(this.response, '\n', this.unsent)
    this.onShutdown(() => lines.abort())
    return lines
  }

  /** Registers the function that ends a streaming response when the broker shuts down. */
  onShutdown(end: () => void): void {
    this.#endStreaming = end
  }

  endStreaming(): void {
    this.#endStreaming?.()
  }

  /**
   * Reads the whole body. The size limit applies before and after decompression. Errors: MESSAGE_TOO_LARGE, OVERLOADED,
   * INVALID_REQUEST.
   *
   * @param form `encoded` returns the body as it was sent, without decoding its `content-encoding`.
   */
  async readBody(form: 'decoded' | 'encoded' = 'decoded'): Promise<Buffer> {
    if (this.body.declaredBytes > BODY_BYTES_MAX) throw bodyTooLarge()
    const { produceBudget } = this.connection
    const chunks: Buffer[] = []
    let length = 0
    try {
      for await (const chunk of this.body[form]()) {
        if (produceBudget.isExhaustedWithout(length)) throw outOfProduceMemory()
        produceBudget.acquire(chunk.length)
        length += chunk.length
        chunks.push(chunk)
        if (length > BODY_BYTES_MAX) throw bodyTooLarge()
      }
      return Buffer.concat(chunks)
    } finally {
      produceBudget.release(length)
    }
  }
}

function bodyTooLarge(): StratalogError {
  return new StratalogError('MESSAGE_TOO_LARGE', `the body has more than ${BODY_BYTES_MAX} bytes, which is the limit`, {
    hint: 'Send smaller requests, or use records.ndjson, which accepts a body of any length.',
  })
}
