/** Serves health probes and metrics scrapes without loading the router, the API description or the other handlers. */
import type { CallPipeline, HttpServerOptions } from './call-pipeline.ts'
import type { AnyHandler } from './handlers.ts'
import type { HttpCall } from './http-call.ts'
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

export class Probes {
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
