/**
 * Serves HTTP/1.1 on connections that the client port hands over. Handles timeouts, requests in flight, and shutdown.
 *
 * ```
 *  request ─┬─ health probe or scrape ── Probes ─────┬── call-pipeline.ts ── handler
 *           └─ anything else ────────── http-app.ts ─┘
 * ```
 * Every broker receives probes and scrapes, even if it has no other HTTP clients. They are therefore served without
 * Fastify, which is loaded only when another request arrives.
 */

import { createServer, type IncomingMessage, type Server, ServerResponse, STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { whenAborted } from '@stratalog/proto/waiting'
import { Listeners } from '../../runtime/listeners.ts'
import { loadModule } from '../../runtime/load-module.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import { endsWithin } from '../broker-server.ts'
import { CallPipeline, type HttpServerOptions } from './call-pipeline.ts'
import { apiErrorOf, HttpError } from './error-response.ts'
import type { AnyHandler } from './handlers.ts'
import type { HttpApp } from './http-app.ts'
import { HttpCall } from './http-call.ts'
import { probeHandlers } from './operations/broker.ts'

/**
 * The operation for each probe URL, as in the OpenAPI description. `isPublic` means that it needs no authentication.
 */
const PROBES = new Map([
  ['/livez', { id: 'isLive', isPublic: true }],
  ['/readyz', { id: 'isReady', isPublic: true }],
  ['/readyz/replicas', { id: 'isCaughtUp', isPublic: true }],
  ['/metrics', { id: 'readMetrics', isPublic: false }],
])

/** Serves health probes and metrics scrapes without loading the router, the API description or the other handlers. */
class Probes {
  readonly #pipeline: CallPipeline
  readonly #handlers: Readonly<Record<string, AnyHandler>>

  constructor(options: HttpServerOptions, pipeline: CallPipeline) {
    this.#pipeline = pipeline
    this.#handlers = probeHandlers(options) as Record<string, AnyHandler>
  }

  /** @returns false if the request is not a probe, or needs CORS or proxy handling. `HttpApp` then serves it. */
  serve(call: HttpCall): boolean {
    const { method, url = '', headers } = call.request
    const probe = PROBES.get(url)
    if (probe === undefined || (method !== 'GET' && method !== 'HEAD')) return false
    const needsCors = headers.origin !== undefined
    const needsProxyCheck = headers.authorization !== undefined && headers['x-forwarded-proto'] !== undefined
    if (needsCors || needsProxyCheck) return false
    call.connection.isTlsProxied = false
    void this.#pipeline.run(call, async () => {
      await this.#pipeline.begin(call, probe)
      const result = await this.#pipeline.withoutStallTimeout(call, () => this.#handlers[probe.id]!(call, {}, null))
      if (result) call.sendJson(200, result)
    })
    return true
  }
}

const HEADER_BYTES_MAX: number = 16 * 1024
/**
 * How long further input is discarded after the error response. Closing with unread input would reset the connection
 * before the client has read the response.
 */
const LINGER_MS_MAX = 2_000

const HEADERS_TIMEOUT_MS = 10_000
const HEADERS_CHECK_INTERVAL_MS = 2_000

export class HttpServer {
  readonly #options: HttpServerOptions
  readonly #server: Server
  readonly #pipeline: CallPipeline
  readonly #probes: Probes
  readonly #connections = new WeakMap<Socket, ClientConnection>()
  readonly #openCalls = new Set<HttpCall>()
  #app: Promise<HttpApp> | null = null
  readonly #becameIdle = new Listeners()

  constructor(options: HttpServerOptions) {
    this.#options = options
    const { settings, handlerMemory } = options
    this.#pipeline = new CallPipeline(options)
    this.#probes = new Probes(options, this.#pipeline)
    const receive = (request: IncomingMessage, response: ServerResponse, upgradeHead: Buffer | null = null): void =>
      this.#dispatch(
        new HttpCall(request, response, this.#connections.get(request.socket)!, handlerMemory),
        upgradeHead,
      )
    this.#server = createServer(
      {
        maxHeaderSize: HEADER_BYTES_MAX,
        headersTimeout: HEADERS_TIMEOUT_MS,
        connectionsCheckingInterval: HEADERS_CHECK_INTERVAL_MS,
        keepAliveTimeout: settings['connections.max.idle.ms'],
        // Other offers are ignored. Java's client, for example, offers HTTP/2 on new connections.
        shouldUpgradeCallback: ({ method, headers }) =>
          method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket',
      },
      receive,
    )
    // `100 Continue` is sent when a handler reads the body, so a client does not upload what will be rejected.
    this.#server.on('checkContinue', receive)
    this.#server.on('clientError', (error, socket) => {
      const calls = [...this.#openCalls].filter(({ request }) => request.socket === socket)
      rejectMalformed(error, socket, calls)
    })
    serveUpgrades(this.#server, receive)
    this.#server.timeout = settings['limits.write.stall.ms']
    // Node starts enforcing its timeouts on this event. This server never listens, so the event is emitted here.
    this.#server.emit('listening')
  }

  accept(socket: Socket, connection: ClientConnection): void {
    this.#connections.set(socket, connection)
    this.#server.emit('connection', socket)
  }

  /**
   * Rejects new requests, and waits up to `graceMs` for the requests in flight.
   * @returns whether they all completed in time.
   */
  async drain(graceMs: number): Promise<boolean> {
    this.#pipeline.drain()
    this.#server.closeIdleConnections()
    for (const call of this.#openCalls) call.endStreaming()
    return this.#openCalls.size === 0 || (await endsWithin(this.#becameIdle.next(), graceMs))
  }

  endConnections(): void {
    this.#server.closeIdleConnections()
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  /** @param upgradeHead bytes received after the headers of a WebSocket handshake; null for any other request. */
  #dispatch(call: HttpCall, upgradeHead: Buffer | null): void {
    this.#openCalls.add(call)
    whenAborted(call.signal, () => {
      this.#openCalls.delete(call)
      if (this.#openCalls.size === 0) this.#becameIdle.notify()
    })
    if (this.#probes.serve(call)) return
    this.#app ??= loadModule(() => import('./http-app.ts')).then(({ HttpApp }) =>
      HttpApp.create(this.#options, this.#pipeline),
    )
    this.#app.catch(() => {
      this.#app = null
    })
    this.#app
      .then((app) => app.route(call, upgradeHead))
      .catch((error: unknown) => this.#pipeline.run(call, () => Promise.reject(error)))
  }
}

/**
 * Responds to requests that Node's HTTP parser rejects or that time out, with an error in the API's format.
 *
 * @param calls the requests in flight on this connection.
 */
function rejectMalformed(cause: NodeJS.ErrnoException, socket: Duplex, calls: readonly HttpCall[]): void {
  // After a parse error the parser accepts no more input, so no request is served while the socket stays open.
  const mayLinger = cause.code?.startsWith('HPE_') === true && calls.length === 0
  if (socket.writable && !calls.some(({ response }) => response.headersSent)) {
    socket.end(responseText(errorOf(cause)))
    if (mayLinger) setTimeout(() => socket.destroy(), LINGER_MS_MAX).unref()
  }
  if (!mayLinger) socket.destroy()
}

function errorOf({ code, message }: NodeJS.ErrnoException): HttpError {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return new HttpError(408, 'the request was not completed in time')
  if (code !== 'HPE_HEADER_OVERFLOW') return new HttpError(400, `the request is not valid HTTP: ${message}`)
  return new HttpError(431, `the URL and headers have more than ${HEADER_BYTES_MAX} bytes, which is the limit`)
}

function responseText(error: HttpError): string {
  const body = `${JSON.stringify({ error: apiErrorOf(error) })}\n`
  return [
    `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}`,
    'content-type: application/json; charset=utf-8',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
    '',
    body,
  ].join('\r\n')
}

/**
 * Passes WebSocket handshakes to `receive`. Node hands them over as bare sockets, without a response object.
 *
 * @param receive its argument `head` holds the bytes that were received after the headers.
 */
function serveUpgrades(
  server: Server,
  receive: (request: IncomingMessage, response: ServerResponse, head: Buffer) => void,
): void {
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const response = new ServerResponse(request)
    response.shouldKeepAlive = false
    try {
      response.assignSocket(socket)
    } catch {
      // The handshake was pipelined behind a request whose response still owns the socket.
      socket.destroy()
      return
    }
    response.once('finish', () => socket.destroySoon())
    receive(request, response, head)
  })
}
