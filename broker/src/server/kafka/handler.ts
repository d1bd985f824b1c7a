/**
 * The interface of Kafka request handlers. A handler translates the request, calls the service layer and translates the
 * result. It never sees frames or sockets.
 */

import type { Api, Draft } from '@stratalog/kafka'
import {
  ApiVersions,
  encodeResponse,
  isIn,
  KAFKA_ERRORS,
  type RequestHeader,
  type VersionRange,
} from '@stratalog/kafka'
import type { RequestContext } from '../../service/request-context.ts'
import { coordinatorErrorFields } from './item-results.ts'
import type { KafkaAuthenticator } from './kafka-authenticator.ts'
import type { ShareSessions } from './share-sessions.ts'

/** The supported Kafka APIs, by key. ApiVersions is derived from this table, so every advertised API has a handler. */
export class ApiTable {
  readonly #handlers: ReadonlyMap<number, KafkaHandler>

  constructor(handlers: readonly KafkaHandler[]) {
    this.#handlers = new Map(handlers.map((handler) => [handler.api.key, handler]))
  }

  /** Returns null for an unsupported API or version. */
  find({ apiKey, apiVersion }: Pick<RequestHeader, 'apiKey' | 'apiVersion'>): KafkaHandler | null {
    const handler = this.#handlers.get(apiKey)
    return handler !== undefined && isIn(handler.versions, apiVersion) ? handler : null
  }

  /**
   * Returns the response to a request that {@link find} does not support, or null if the protocol defines none and the
   * connection must close.
   *
   * A client whose ApiVersions request is too new gets a version 0 response, and retries with a supported version.
   */
  unsupportedVersionResponse({ apiKey, correlationId }: RequestHeader): Uint8Array[] | null {
    const handler = this.#handlers.get(apiKey)
    if (apiKey !== ApiVersions.key || handler === undefined) return null
    const errorResponse = {
      errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION,
      apiKeys: [apiVersionsEntry(apiKey, handler.versions)],
    }
    return encodeResponse(ApiVersions, 0, correlationId, errorResponse)
  }
}

export interface KafkaContext extends RequestContext {
  /** The connection's SASL authenticator. */
  readonly authenticator: Pick<KafkaAuthenticator, 'handshake' | 'authenticate'>
  /** The connection's share sessions. */
  readonly shareSessions: ShareSessions
  readonly apiVersion: number
  /** Maximum size of the response, without its records. */
  readonly responseBytesMax: number
  /** Calls `listener` when the response was flushed or dropped, after which its buffers can be reused. */
  onSent(listener: () => void): void
  /** Throttles the client for at least `waitMs` after this request's response. */
  throttle(waitMs: number): void
  /** Marks the client as a group member that must heartbeat within this time; 0 = unknown. */
  setSessionTimeout(sessionTimeoutMs: number): void
}

/**
 * Handles one request. A thrown error closes the connection, so errors with a Kafka code belong in the response.
 * @returns the response, or null if the client expects none.
 */
type Handle<Request, Response> = (
  context: KafkaContext,
  request: Request,
) => Draft<Response> | null | Promise<Draft<Response> | null>

export interface KafkaHandler {
  readonly api: Api<unknown, unknown>
  /** The supported versions, as advertised by ApiVersions. */
  readonly versions: VersionRange
  /** Whether the connection's next request can start before this one completes. Responses always keep their order. */
  readonly isPipelined: boolean
  /** Whether a request may wait for records or for other clients. It is then re-authorized while it waits. */
  readonly mayWait: boolean
  /** First version in which clients understand the mutation quota error. */
  readonly quotaErrorsSince: number
  readonly handle: Handle<unknown, unknown>
}

/** @param versions the first and last supported version. */
export function kafkaHandler<Request, Response>(
  api: Api<Request, Response>,
  versions: VersionRange,
  handle: Handle<Request, Response>,
  {
    isPipelined = false,
    mayWait = false,
    quotaErrorsSince = Number.POSITIVE_INFINITY,
  }: Partial<Pick<KafkaHandler, 'isPipelined' | 'mayWait' | 'quotaErrorsSince'>> = {},
): KafkaHandler {
  return { api, versions, isPipelined, mayWait, quotaErrorsSince, handle } as KafkaHandler
}

/** A row of an ApiVersions response. */
export function apiVersionsEntry(
  apiKey: number,
  [minVersion, maxVersion]: VersionRange,
): { apiKey: number; minVersion: number; maxVersion: number } {
  return { apiKey, minVersion, maxVersion }
}

/** A handler whose errors are those of a group coordinator, and become the top-level error of the response. */
export function coordinatorHandler<Request, Response extends { readonly errorCode: number }>(
  api: Api<Request, Response>,
  versions: VersionRange,
  handle: (context: KafkaContext, request: Request) => Promise<Draft<Response>>,
): KafkaHandler {
  const failed = (error: unknown) => coordinatorErrorFields(error) as unknown as Draft<Response>
  return kafkaHandler(api, versions, (context, request) => handle(context, request).catch(failed))
}
