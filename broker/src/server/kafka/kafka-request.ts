/** A Kafka request in flight. The object is passed to the handler as its context, and later holds the response. */

import type { KafkaReader, RequestHeader } from '@stratalog/kafka'
import type { CallAuthorization, ClientConnection, Principal } from '../../service/request-context.ts'
import type { KafkaContext, KafkaHandler } from './handler.ts'
import type { KafkaAuthenticator } from './kafka-authenticator.ts'
import type { RequestOutcome } from './request-outcome.ts'
import type { ShareSessions } from './share-sessions.ts'

/** A request that has not been decoded yet. */
export interface UndecodedRequest {
  readonly handler: KafkaHandler
  /** A reader positioned at the start of the request body. */
  readonly reader: KafkaReader
  readonly bytes: number
}

export class KafkaRequest implements KafkaContext {
  readonly connection: ClientConnection
  readonly authenticator: KafkaAuthenticator
  readonly shareSessions: ShareSessions
  readonly clientId: string
  readonly apiVersion: number
  readonly correlationId: number
  readonly responseBytesMax: number
  readonly deadlineMs: number | null = null
  /** Whether the client understands the mutation quota error; see `KafkaHandler.quotaErrorsSince`. */
  acceptsQuotaErrors = false
  /** Re-authorizes a long-running request, such as a long-poll Fetch. Null unless `KafkaHandler.mayWait` is set. */
  authorization: CallAuthorization | null = null
  /** How long the client is throttled after this response, in ms. */
  throttleMs = 0
  /** The session timeout of the group member that sent the request; null if the sender is not a group member. */
  sessionTimeoutMs: number | null = null
  /** The undecoded request while it waits to start; null once it has started. */
  undecoded: UndecodedRequest | null = null
  /** Undefined until the handler has finished. */
  outcome: RequestOutcome | undefined
  #abortController: AbortController | null = null
  #isAborted = false
  #sentListeners: Array<() => void> | null = null

  constructor(
    connection: ClientConnection,
    authenticator: KafkaAuthenticator,
    shareSessions: ShareSessions,
    { clientId, apiVersion, correlationId }: Pick<RequestHeader, 'clientId' | 'apiVersion' | 'correlationId'>,
    responseBytesMax: number,
  ) {
    this.responseBytesMax = responseBytesMax
    this.connection = connection
    this.authenticator = authenticator
    this.shareSessions = shareSessions
    this.clientId = clientId ?? ''
    this.apiVersion = apiVersion
    this.correlationId = correlationId
  }

  get principal(): Principal {
    return this.authenticator.principal
  }

  get signal(): AbortSignal {
    if (this.#abortController === null) {
      this.#abortController = new AbortController()
      if (this.#isAborted) this.#abortController.abort()
    }
    return this.#abortController.signal
  }

  throttle(waitMs: number): void {
    this.throttleMs = Math.max(this.throttleMs, waitMs)
  }

  setSessionTimeout(sessionTimeoutMs: number): void {
    this.sessionTimeoutMs = sessionTimeoutMs
  }

  onSent(listener: () => void): void {
    this.#sentListeners ??= []
    this.#sentListeners.push(listener)
  }

  /** Called when the response is no longer needed. */
  abort(): void {
    this.#isAborted = true
    this.authorization?.release()
    this.#abortController?.abort()
  }

  /** Called when the response was flushed or dropped. */
  markSent(): void {
    const listeners = this.#sentListeners
    this.#sentListeners = null
    if (listeners !== null) for (const listener of listeners) listener()
  }
}
