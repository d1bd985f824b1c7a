/** The steps that every HTTP request passes through: host check, authentication, metrics and error responses. */

import { type InvariantError, StratalogError } from '@stratalog/proto'
import type { Settings } from '../../config/settings.ts'
import { createErrorConverter, type ErrorConverter } from '../../runtime/client-error.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Logger } from '../../runtime/logger.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { ClientServices } from '../../service/client-services.ts'
import type { HostProbes } from '../../service/metrics/host-probes.ts'
import type { MetricsApi } from '../../service/metrics/metrics-api.ts'
import type { HandlerMemory } from '../handler-memory.ts'
import { type BrowserRules, isFromBrowser, isKnownHost } from './browser-guard.ts'
import { HttpError } from './error-response.ts'
import { HttpAuthenticator } from './http-authenticator.ts'
import type { HttpCall } from './http-call.ts'

export interface HttpServerOptions {
  readonly services: ClientServices
  readonly metrics: MetricsApi
  readonly hostProbes?: HostProbes | undefined
  /** The hosts and origins that requests may name. */
  readonly browsers: BrowserRules
  readonly settings: Settings
  readonly handlerMemory: HandlerMemory
  /** Directory of the built console; null if there is none. */
  readonly consoleDirectory: string | null
  readonly clock: Clock
  readonly logger: Logger
  readonly onInvariantBroken: (error: InvariantError) => void
}

const BASIC_CHALLENGE = 'Basic realm="stratalog", charset="UTF-8"'
const BEARER_CHALLENGE = 'Bearer realm="stratalog"'

export class CallPipeline {
  readonly authenticator: HttpAuthenticator
  readonly #options: HttpServerOptions
  readonly #toClientError: ErrorConverter
  #isDraining = false

  constructor(options: HttpServerOptions) {
    this.#options = options
    this.authenticator = new HttpAuthenticator(options.services, options.clock)
    this.#toClientError = createErrorConverter(options.logger, options.onInvariantBroken)
  }

  /** Rejects all further requests with SHUTTING_DOWN. */
  drain(): void {
    this.#isDraining = true
  }

  /** Runs `handle`, and sends what it throws as an error response. Never rejects. */
  async run(call: HttpCall, handle: () => void | Promise<void>): Promise<void> {
    const { clock } = this.#options
    const startMs = clock.monotonicMs()
    try {
      this.#assertAdmissible(call)
      await handle()
    } catch (error) {
      const clientError = this.#toClientError(error, `${call.request.method} ${call.path}`)
      call.meter?.recordError(clientError.code)
      this.#sendError(call, clientError)
    }
    call.releaseMemory()
    call.meter?.ended((clock.monotonicMs() - startMs) / 1000)
  }

  /**
   * Attributes the call to an operation and authenticates it. Errors: SASL_AUTHENTICATION_FAILED; BROKER_NOT_AVAILABLE
   * while the metadata is stale.
   * @param operation its `id` labels the call's metrics; `isPublic` is true if it requires no authentication.
   */
  async begin(call: HttpCall, { id, isPublic }: { readonly id: string; readonly isPublic: boolean }): Promise<void> {
    this.admit(call, { id, isPublic })
    if (isPublic || (id === 'readMetrics' && this.#options.settings['metrics.open']))
      await this.authenticator.authenticateIfPresent(call)
    else await this.authenticator.authenticate(call)
  }

  /** Like {@link begin}, for an API that authenticates its calls itself. */
  admit(call: HttpCall, { id, isPublic }: { readonly id: string; readonly isPublic: boolean }): void {
    const { metrics, services } = this.#options
    call.meter = metrics.calls.of('http', id)
    if (!isPublic) orThrow(services.login.staleGate.admit(call, id))
  }

  /** Suspends the socket's inactivity timeout while `handle` runs, because the client is waiting for the response. */
  async withoutStallTimeout<Result>({ request }: HttpCall, handle: () => Result | Promise<Result>): Promise<Result> {
    const { socket } = request
    socket.setTimeout(0)
    try {
      return await handle()
    } finally {
      socket.setTimeout(this.#options.settings['limits.write.stall.ms'])
    }
  }

  #assertAdmissible({ request }: HttpCall): void {
    if (this.#isDraining) throw new StratalogError('SHUTTING_DOWN')
    const { host } = request.headers
    if (isKnownHost(host, this.#options.browsers)) return
    throw new HttpError(421, `unknown host ${host}; to allow it, add its address to http.origins`)
  }

  #sendError(call: HttpCall, error: StratalogError): void {
    if (call.response.headersSent) {
      call.response.destroy()
      return
    }
    const { status, body, headers } = call.errorFormat(error)
    if (status === 401) call.response.setHeader('www-authenticate', this.#challengesFor(call))
    call.sendJson(status, body, headers)
  }

  /**
   * The `www-authenticate` challenges. Basic is not offered to browsers, because they would open their own password
   * dialog. It is also not offered where passwords are rejected, because clients would then send one in clear text.
   */
  #challengesFor({ request, connection }: HttpCall): string[] {
    const acceptsPasswords = this.#options.services.login.mechanismsFor(connection).includes('PLAIN')
    return acceptsPasswords && !isFromBrowser(request) ? [BASIC_CHALLENGE, BEARER_CHALLENGE] : [BEARER_CHALLENGE]
  }
}
