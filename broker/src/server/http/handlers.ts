/**
 * Types for the handlers of HTTP API operations. They derive from the OpenAPI description, so a handler can only return
 * the documented response.
 */
import type { ClientServices } from '../../service/client-services.ts'
import type { HostProbes } from '../../service/metrics/host-probes.ts'
import type { MetricsApi } from '../../service/metrics/metrics-api.ts'
import type { HttpAuthenticator } from './http-authenticator.ts'
import type { HttpCall } from './http-call.ts'

export interface HttpServerSettings {
  /** Directory of the built console; null if there is none. */
  readonly consoleDirectory: string | null
  /** The setting `console.mode`. With `auto`, a browser may make changes if its user is logged in or on this host. */
  readonly console: 'auto' | 'read-only' | 'off'
  /** Whether a browser may read record contents. */
  readonly showsRecords: boolean
  readonly clusterName: string
  /** Whether metrics can be read without authorization. */
  readonly hasPublicMetrics: boolean
  /** Addresses and CIDR ranges of the proxies whose `x-forwarded-proto` is trusted. */
  readonly trustedProxies: readonly string[]
  /** Timeout for a connection without requests. */
  readonly idleTimeoutMs: number
  /** Timeout for a client that does not read its response. */
  readonly stallTimeoutMs: number
}

export interface HandlerOptions {
  readonly services: ClientServices
  readonly metrics: MetricsApi
  readonly hostProbes?: HostProbes | undefined
  readonly authenticator: HttpAuthenticator
  readonly settings: HttpServerSettings
  /** The OpenAPI description as text. */
  readonly description: string
}

interface OperationTypes {
  readonly parameters: object
  readonly body: unknown
  readonly answer: unknown
}

/**
 * One handler for each operation in a part of the API, such as topics. A handler returns `null` if it sent the response
 * itself or there is no body.
 */
export type Handlers<Operations> = {
  readonly [Id in keyof Operations]: Operations[Id] extends OperationTypes
    ? (
        call: HttpCall,
        parameters: Readonly<Operations[Id]['parameters']>,
        body: Operations[Id]['body'],
      ) => Operations[Id]['answer'] | null | Promise<Operations[Id]['answer'] | null>
    : never
}

/** A handler as the server calls it, after validating parameters and body against the description. */
export type AnyHandler = (call: HttpCall, parameters: object, body: unknown) => object | null | Promise<object | null>
