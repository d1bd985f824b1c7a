/** A request that was received and is not yet answered: its handler's context, and then its answer. */
import type { KafkaReader, RequestHeader } from '@stratalog/kafka'
import type { CallAuthorization, ClientConnection, Principal } from '../../service/request-context.ts'
import type { KafkaContext, KafkaHandler } from './handler.ts'
import type { KafkaAnswer } from './kafka-answer.ts'
import type { KafkaLogin } from './kafka-login.ts'
import type { ShareSessions } from './share-sessions.ts'

/** What a handler has to process. */
export interface UnreadRequest {
  readonly handler: KafkaHandler
  /** At the body. */
  readonly reader: KafkaReader
  readonly bytes: number
}

export class KafkaRequest implements KafkaContext {
  readonly connection: ClientConnection
  readonly login: KafkaLogin
  readonly shareSessions: ShareSessions
  readonly clientId: string
  readonly apiVersion: number
  readonly correlationId: number
  readonly deadlineMs: number | null = null
  takesQuotaErrors = false
  /** Null unless its handler waits. */
  authorization: CallAuthorization | null = null
  /** What the client must wait after the answer, ms. */
  throttleMs = 0
  /** Null unless the request comes from a member of a group. */
  sessionTimeoutMs: number | null = null
  /** Null once it is begun. */
  unread: UnreadRequest | null = null
  /** Undefined until it is known. */
  answer: KafkaAnswer | undefined
  #end: AbortController | null = null
  #isOver = false
  #sentListeners: Array<() => void> | null = null

  constructor(
    connection: ClientConnection,
    login: KafkaLogin,
    shareSessions: ShareSessions,
    { clientId, apiVersion, correlationId }: Pick<RequestHeader, 'clientId' | 'apiVersion' | 'correlationId'>,
  ) {
    this.connection = connection
    this.login = login
    this.shareSessions = shareSessions
    this.clientId = clientId ?? ''
    this.apiVersion = apiVersion
    this.correlationId = correlationId
  }

  get principal(): Principal {
    return this.login.principal
  }

  get signal(): AbortSignal {
    if (this.#end === null) {
      this.#end = new AbortController()
      if (this.#isOver) this.#end.abort()
    }
    return this.#end.signal
  }

  throttle(waitMs: number): void {
    this.throttleMs = Math.max(this.throttleMs, waitMs)
  }

  heartbeatsWithin(sessionTimeoutMs: number): void {
    this.sessionTimeoutMs = sessionTimeoutMs
  }

  onSent(listener: () => void): void {
    this.#sentListeners ??= []
    this.#sentListeners.push(listener)
  }

  /** Nobody waits for the answer any more. */
  abort(): void {
    this.#isOver = true
    this.authorization?.release()
    this.#end?.abort()
  }

  /** The network has taken the answer, or nobody will get it. */
  sent(): void {
    const listeners = this.#sentListeners
    this.#sentListeners = null
    if (listeners !== null) for (const listener of listeners) listener()
  }
}
