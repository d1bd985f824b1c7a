/** The supported Kafka APIs, by key. ApiVersions is derived from this table, so every advertised API has a handler. */
import {
  ApiVersions,
  encodeResponse,
  isIn,
  KAFKA_ERRORS,
  type RequestHeader,
  type VersionRange,
} from '@stratalog/kafka'
import type { KafkaHandler } from './handler.ts'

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

/** A row of an ApiVersions response. */
export function apiVersionsEntry(
  apiKey: number,
  [minVersion, maxVersion]: VersionRange,
): { apiKey: number; minVersion: number; maxVersion: number } {
  return { apiKey, minVersion, maxVersion }
}
