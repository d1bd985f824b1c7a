/** The interface that carries a registry request: over HTTP to any registry, or over gRPC to a Stratalog cluster. */

export interface RegistryRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** Percent-encoded, and including the query. */
  readonly path: string
  /** JSON text; empty if there is no body. */
  readonly body: string
}

export interface RegistryCallOptions {
  /** Ends the call with CANCELLED. A change may still take effect. */
  readonly signal?: AbortSignal | undefined
  /** The time for the whole call, including retries. Default 30,000. */
  readonly timeoutMs?: number | undefined
}

/** Returns the body of a successful response. It retries every method but DELETE, which is not idempotent. */
export type RegistryTransport = (request: RegistryRequest, options: RegistryCallOptions) => Promise<string>
