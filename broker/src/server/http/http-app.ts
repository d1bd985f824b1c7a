/**
 * The Fastify application. It routes the operations of the OpenAPI description, the schema registry, the Iceberg
 * catalog and the console, and handles CORS, HEAD and proxy headers.
 *
 * ```
 *  CORS ── route ── authentication ── browser restrictions ── parameters, body ── handler ── JSON
 * ```
 * Bodies and responses go through {@link HttpCall}, which counts them against the broker's memory budgets. No body is
 * read before authentication.
 */

import type { IncomingMessage } from 'node:http'
import cors, { type FastifyCorsOptions } from '@fastify/cors'
import { StratalogError } from '@stratalog/proto'
import Fastify, { type FastifyError, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify'
import { parseTrustedProxies } from '../../config/http-settings.ts'
import { loadModule } from '../../runtime/load-module.ts'
import { assertAuthorized } from '../../service/request-context.ts'
import { ApiDescription, type Operation } from './api-description.ts'
import { assertBrowserAllowed, browserDeniedError } from './browser-restrictions.ts'
import type { CallPipeline, HttpServerOptions } from './call-pipeline.ts'
import { ConsoleFiles } from './console-files.ts'
import { HttpError } from './error-response.ts'
import type { AnyHandler, HandlerOptions } from './handlers.ts'
import type { HttpCall } from './http-call.ts'
import { accessHandlers } from './operations/access.ts'
import { brokerHandlers } from './operations/broker.ts'
import { bucketHandlers } from './operations/bucket.ts'
import { clusterHandlers } from './operations/cluster.ts'
import { groupHandlers } from './operations/groups.ts'
import { keyHandlers } from './operations/keys.ts'
import { queueHandlers } from './operations/queues.ts'
import { recordHandlers } from './operations/records.ts'
import { settingsHandlers } from './operations/settings.ts'
import { tableHandlers } from './operations/tables.ts'
import { topicHandlers } from './operations/topics.ts'
import { transactionHandlers } from './operations/transactions.ts'
import { isRegistryRequest, serveRegistry } from './registry-requests.ts'
import { webSocketOpener } from './web-sockets.ts'

const BODY_METHODS = ['POST', 'PUT', 'PATCH', 'DELETE']
const METHODS = ['GET', 'HEAD', ...BODY_METHODS]
const PATH_PARAMETER_LENGTH_MAX = 1000
const PREFLIGHT_CACHE_S = 600
const CATALOG_PATH = /^\/iceberg(?:\/|$)/
const SEE_OPENAPI_HINT = 'see /v1/openapi.json for all requests'

export class HttpApp {
  readonly #options: HttpServerOptions
  readonly #pipeline: CallPipeline
  readonly #fastify: FastifyInstance
  readonly #console: ConsoleFiles
  readonly #calls = new WeakMap<IncomingMessage, HttpCall>()

  private constructor(options: HttpServerOptions, pipeline: CallPipeline) {
    this.#options = options
    this.#pipeline = pipeline
    this.#console = new ConsoleFiles(options.consoleDirectory)
    const trustedProxies = parseTrustedProxies(options.settings['http.trusted.proxies'])
    const reject = (error: FastifyError, request: FastifyRequest, reply: FastifyReply): void =>
      this.#serve(request, reply, () => Promise.reject(requestErrorOf(error)))
    this.#fastify = Fastify({
      routerOptions: { maxParamLength: PATH_PARAMETER_LENGTH_MAX },
      trustProxy: trustedProxies.length > 0 && [...trustedProxies],
      frameworkErrors: (error, request, reply) => {
        // These errors occur before the hook of the CORS plugin runs.
        reply.headers(corsHeaders(request.headers.origin, options.browsers.origins))
        reject(error, request, reply)
      },
      // Plugin timeouts count wall time, which a busy or paused broker may exceed.
      pluginTimeout: 0,
    })
    this.#fastify.setErrorHandler(reject)
    // Disable Fastify's body parsing. It would buffer bodies outside the memory budgets, and would choose a parser by
    // content type, which `curl -d` sets to a form type even for JSON.
    for (const method of [...BODY_METHODS, 'OPTIONS']) {
      this.#fastify.addHttpMethod(method, { hasBody: false, overrideExisting: true })
    }
  }

  static async create(options: HttpServerOptions, pipeline: CallPipeline): Promise<HttpApp> {
    const app = new HttpApp(options, pipeline)
    await app.#fastify.register(cors, corsOptions(options.browsers.origins))
    app.#addRoutes()
    await app.#fastify.ready()
    return app
  }

  /**
   * Routes a request to its handler.
   * @param upgradeHead bytes received after the headers of a WebSocket handshake; null for any other request.
   */
  route(call: HttpCall, upgradeHead: Buffer | null): void {
    if (upgradeHead !== null) call.openWebSocket = webSocketOpener(call.request, upgradeHead)
    this.#calls.set(call.request, call)
    this.#fastify.routing(call.request, call.response)
  }

  #addRoutes(): void {
    const description = new ApiDescription()
    const { authenticator } = this.#pipeline
    const handlers = allHandlers({ ...this.#options, description: description.json, authenticator })
    for (const operation of description.operations) {
      const handler = handlers[operation.id]
      if (handler === undefined) continue
      this.#fastify.route({
        method: operation.method === 'GET' ? ['GET', 'HEAD'] : operation.method,
        url: operation.path.replace(/\{(\w+)\}/g, ':$1'),
        handler: (request, reply) => {
          const path = request.params as Record<string, string>
          this.#serve(request, reply, (call) => this.#callOperation(call, operation, handler, path))
        },
      })
    }
    this.#fastify.setNotFoundHandler((request, reply) =>
      this.#serve(request, reply, (call) => this.#handleUnrouted(call)),
    )
  }

  /** Takes the response over from Fastify, with the headers that its plugins have set. */
  #serve(request: FastifyRequest, reply: FastifyReply, handle: (call: HttpCall) => void | Promise<void>): void {
    const call = this.#calls.get(request.raw)!
    reply.hijack()
    for (const [name, value] of Object.entries(reply.getHeaders())) {
      if (value !== undefined) call.response.setHeader(name, value)
    }
    call.connection.isTlsProxied = !call.connection.isEncrypted && request.protocol === 'https'
    void this.#pipeline.run(call, () => handle(call))
  }

  async #callOperation(
    call: HttpCall,
    operation: Operation,
    handler: AnyHandler,
    pathParameters: Readonly<Record<string, string>>,
  ): Promise<void> {
    await this.#pipeline.begin(call, operation)
    assertBrowserAllowed(call, operation, this.#options)
    const query = new URLSearchParams(call.request.url?.slice(call.path.length))
    const parameters = operation.readParameters(pathParameters, query)
    const body = operation.hasBody ? await call.readJson() : null
    operation.checkBody(body)
    // Access may have been revoked while the client was sending the body.
    assertAuthorized(call)
    const result = await this.#pipeline.withoutStallTimeout(call, () => handler(call, parameters, body))
    if (result) call.sendJson(operation.status, result)
    else if (operation.status === 204) call.send(204, {})
  }

  /** Handles a request that matches no operation: serves another API or the console, or lists the allowed methods. */
  async #handleUnrouted(call: HttpCall): Promise<void> {
    const { path } = call
    const { method = '', headers } = call.request
    if (method === 'OPTIONS' && headers['access-control-request-method'] !== undefined) {
      throw browserDeniedError(`the origin ${headers.origin} is not in http.origins`)
    }
    if (isRegistryRequest(call)) return await serveRegistry(call, this.#pipeline, this.#options)
    if (CATALOG_PATH.test(path) && method !== 'OPTIONS') {
      const { serveCatalog } = await loadModule(() => import('../iceberg/catalog-requests.ts'))
      return await serveCatalog(call, this.#pipeline, this.#options)
    }
    const routedMethods = METHODS.filter((each) => this.#fastify.findRoute({ method: each, url: path }) !== null)
    const isConsole =
      routedMethods.length === 0 && this.#options.settings['console.mode'] !== 'off' && this.#console.has(path)
    if (routedMethods.length === 0 && !isConsole) {
      throw new StratalogError('RESOURCE_NOT_FOUND', `there is nothing at ${method} ${path}`, {
        hint: SEE_OPENAPI_HINT,
      })
    }
    const allow = [...(isConsole ? ['GET', 'HEAD'] : routedMethods), 'OPTIONS'].join(', ')
    if (isConsole && (method === 'GET' || method === 'HEAD')) this.#console.send(call, path)
    else if (method === 'OPTIONS') call.send(204, { allow })
    else
      throw new HttpError(405, `${path} allows ${allow}, not ${method}`, { headers: { allow }, hint: SEE_OPENAPI_HINT })
  }
}

function corsOptions(origins: ReadonlySet<string>): FastifyCorsOptions {
  return {
    origin: (origin, decide) => decide(null, origin !== undefined && origins.has(origin)),
    credentials: true,
    methods: METHODS,
    exposedHeaders: ['allow', 'content-disposition', 'etag', 'retry-after', 'www-authenticate'],
    maxAge: PREFLIGHT_CACHE_S,
    strictPreflight: false,
  }
}

function corsHeaders(origin: string | undefined, origins: ReadonlySet<string>): Record<string, string> {
  if (origin === undefined || !origins.has(origin)) return { vary: 'Origin' }
  return { vary: 'Origin', 'access-control-allow-origin': origin, 'access-control-allow-credentials': 'true' }
}

/** Translates what Fastify rejects itself, such as a malformed percent-encoding, into an error of the API. */
function requestErrorOf(error: FastifyError): Error {
  const { statusCode = 500, message } = error
  if (statusCode === 414) {
    return new HttpError(
      414,
      `a path segment has more than ${PATH_PARAMETER_LENGTH_MAX} characters, which is the limit`,
    )
  }
  return statusCode < 500 ? new HttpError(statusCode, message) : error
}

/** All API handlers, by operation id. */
function allHandlers(options: HandlerOptions): Readonly<Record<string, AnyHandler>> {
  return {
    ...accessHandlers(options),
    ...brokerHandlers(options),
    ...bucketHandlers(options),
    ...tableHandlers(options),
    ...clusterHandlers(options),
    ...groupHandlers(options),
    ...queueHandlers(options),
    ...keyHandlers(options),
    ...recordHandlers(options),
    ...settingsHandlers(options),
    ...topicHandlers(options),
    ...transactionHandlers(options),
  } as Readonly<Record<string, AnyHandler>>
}
