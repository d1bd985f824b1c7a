/**
 * Serves HTTP/1.1 on connections that the client port hands over. Handles timeouts, requests in flight, and shutdown.
 *
 * ```
 *  request ─┬─ health probe or scrape ── probes.ts ──┬── call-pipeline.ts ── handler
 *           └─ anything else ────────── http-app.ts ─┘
 * ```
 * Every broker receives probes and scrapes, even if it has no other HTTP clients. They are therefore served without
 * Fastify, which is loaded only when another request arrives.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { whenAborted } from '@stratalog/proto/waiting'
import { loadModule } from '../../runtime/load-module.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import { CallPipeline, type HttpServerOptions } from './call-pipeline.ts'
import type { HttpApp } from './http-app.ts'
import { HttpCall } from './http-call.ts'
import { HEADER_BYTES_MAX, rejectMalformed } from './malformed-requests.ts'
import { Probes } from './probes.ts'
import { serveUpgrades } from './upgrades.ts'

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
  #onIdle: (() => void) | null = null

  constructor(options: HttpServerOptions) {
    this.#options = options
    const { settings } = options
    this.#pipeline = new CallPipeline(options)
    this.#probes = new Probes(options, this.#pipeline)
    const receive = (request: IncomingMessage, response: ServerResponse, upgradeHead: Buffer | null = null): void =>
      this.#dispatch(new HttpCall(request, response, this.#connections.get(request.socket)!), upgradeHead)
    this.#server = createServer(
      {
        maxHeaderSize: HEADER_BYTES_MAX,
        headersTimeout: HEADERS_TIMEOUT_MS,
        connectionsCheckingInterval: HEADERS_CHECK_INTERVAL_MS,
        keepAliveTimeout: settings.idleTimeoutMs,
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
    this.#server.timeout = settings.stallTimeoutMs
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
    if (this.#openCalls.size === 0) return true
    const idle = new Promise<true>((resolve) => {
      this.#onIdle = () => resolve(true)
    })
    const timeout = new Promise<false>((resolve) => setTimeout(resolve, graceMs, false).unref())
    return await Promise.race([idle, timeout])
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
      if (this.#openCalls.size === 0) this.#onIdle?.()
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
