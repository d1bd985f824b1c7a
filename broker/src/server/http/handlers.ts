/** What handlers of the API's operations are. Their types come from the description, so that none can answer anything else. */
import type { ClientServices } from '../../service/client-services.ts'
import type { MetricsApi } from '../../service/metrics/metrics-api.ts'
import type { HttpCall } from './http-call.ts'
import type { HttpLogins } from './http-logins.ts'

export interface HttpServerSettings {
  /** The built console; null: there is none. */
  readonly consoleDirectory: string | null
  /** `auto`: web pages may change something where somebody has logged in, or comes from this host. */
  readonly console: 'auto' | 'read-only' | 'off'
  /** Whether web pages are shown what is in records. */
  readonly showsRecords: boolean
  readonly clusterName: string
  /** Whether everybody may read the metrics. */
  readonly hasOpenMetrics: boolean
  /** Addresses and CIDR ranges of the proxies whose `x-forwarded-proto` is believed. */
  readonly trustedProxies: readonly string[]
  /** For a connection without requests. */
  readonly idleMs: number
  /** For a client that does not take its answer. */
  readonly stallMs: number
}

export interface HandlerOptions {
  readonly services: ClientServices
  readonly metrics: MetricsApi
  readonly logins: HttpLogins
  readonly settings: HttpServerSettings
  /** The text of the API's description. */
  readonly description: string
}

interface OperationTypes {
  readonly parameters: object
  readonly body: unknown
  readonly answer: unknown
}

/** One for each operation of an area. `null`: it has sent its answer itself, or there is none. */
export type Handlers<Operations> = {
  readonly [Id in keyof Operations]: Operations[Id] extends OperationTypes
    ? (
        call: HttpCall,
        parameters: Readonly<Operations[Id]['parameters']>,
        body: Operations[Id]['body'],
      ) => Operations[Id]['answer'] | null | Promise<Operations[Id]['answer'] | null>
    : never
}

/** What the server calls, after it has checked parameters and body against the description. */
export type AnyHandler = (call: HttpCall, parameters: object, body: unknown) => object | null | Promise<object | null>
