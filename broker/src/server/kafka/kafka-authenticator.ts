/**
 * Handles the SASL authentication of one Kafka connection. AuthenticationApi verifies the credentials, and this class
 * sends the same responses as Kafka.
 *
 * If authentication fails, the response is delayed, nothing more is read, and the connection closes. After a version 0
 * SaslHandshake, the client sends raw SASL tokens without request headers, and a failure gets no response.
 */

import {
  type Draft,
  KAFKA_ERRORS,
  type SaslAuthenticateRequest,
  type SaslAuthenticateResponse,
  type SaslHandshakeRequest,
  type SaslHandshakeResponse,
  SIZE_BYTES,
} from '@stratalog/kafka'
import { invariant } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'
import {
  ANONYMOUS,
  type CallAuthorization,
  type ClientConnection,
  type Principal,
} from '../../service/request-context.ts'
import {
  type AuthenticationApi,
  AuthenticationError,
  type Login,
  type Mechanism,
  type SaslExchange,
} from '../../service/security/authentication-api.ts'
import type { Identity } from '../../service/security/reauthorizer.ts'
import type { Session } from '../../service/security/session.ts'
import type { RequestOutcome } from './request-outcome.ts'
import { NOT_AUTHENTICATED, SaslState } from './sasl-state.ts'

export interface KafkaAuthenticatorOptions {
  readonly authentication: AuthenticationApi
  readonly clock: Pick<Clock, 'nowMs'>
  readonly connection: ClientConnection
}

interface Caller {
  readonly apiVersion: number
  readonly clientId: string
}

/** The result of an authentication step: the response and session lifetime, or the reason for the failure. */
type Outcome = { readonly response: Buffer; readonly sessionLifetimeMs: number } | { readonly failure: string }

const MISSING_SASL_REASON =
  'it sent a request without authenticating: give the client security.protocol=SASL_SSL (SASL_PLAINTEXT without TLS), sasl.mechanism, a user and a password'

export class KafkaAuthenticator {
  /**
   * The connection's authorization; the connection must release it when it closes. Session expiry does not revoke it,
   * because the client can still re-authenticate.
   */
  readonly authorization: CallAuthorization
  readonly #options: KafkaAuthenticatorOptions
  readonly #state: SaslState
  /** The connection's session; null while it is unauthenticated. */
  #session: Session | null
  #exchange: SaslExchange | null = null
  #mechanism: Mechanism | null = null
  #clientId = ''
  #expectsRawSaslToken = false
  #isBusy = false
  #endReason: string | null = null

  constructor(options: KafkaAuthenticatorOptions) {
    const { authentication, connection } = options
    this.#options = options
    this.#session = authentication.sessionWithoutCredentials(connection)
    this.#state = new SaslState(this.#session, authentication.isOff)
    const isRevoked = (): boolean => this.#session?.isRevoked === true
    this.authorization = authentication.reauthorizer.watch(this, {
      endsAtMs: null,
      get isOver() {
        return isRevoked()
      },
    })
  }

  get connection(): ClientConnection {
    return this.#options.connection
  }

  /** Watches a long-polling request for revocation of the current session. */
  watchRequest(request: Identity): CallAuthorization {
    invariant(this.#session !== null, 'a long-polling request requires a session')
    return this.#options.authentication.reauthorizer.watch(request, this.#session)
  }

  /** The principal of the connection's requests. */
  get principal(): Principal {
    return this.#state.session?.principal ?? ANONYMOUS
  }

  /** Whether the client must still authenticate. Until it has, only authentication requests are served. */
  get needsAuthentication(): boolean {
    return this.#state.session === null
  }

  /** Whether requests can start as they arrive, because no authentication is pending. */
  get isServing(): boolean {
    return this.#state.isServing
  }

  /** Whether a response is being computed or delayed. Meanwhile nothing may be read from the connection. */
  get isBusy(): boolean {
    return this.#isBusy
  }

  /** Whether the next message must go to {@link handleRawSaslToken}. */
  get expectsRawSaslToken(): boolean {
    return this.#expectsRawSaslToken
  }

  /** The reason to close the connection after the next response; null if it stays open. */
  get endReason(): string | null {
    return this.#endReason
  }

  /**
   * Call before starting each request.
   * @returns the reason to close the connection instead, or null.
   */
  closeReasonFor(apiKey: number, clientId: string): string | null {
    const rejectionReason = this.authorization.revocation?.message ?? this.#state.closeReasonFor(apiKey)
    const { authentication, connection } = this.#options
    connection.hasNoLogin = this.#state.isServing && this.#state.session?.mechanism === null
    if (rejectionReason === NOT_AUTHENTICATED) {
      authentication.recordRejection({ connection, clientId }, { protocol: 'Kafka', reason: MISSING_SASL_REASON })
    }
    return rejectionReason
  }

  async handshake(
    { apiVersion, clientId }: Caller,
    { mechanism }: SaslHandshakeRequest,
  ): Promise<Draft<SaslHandshakeResponse>> {
    const { authentication, clock, connection } = this.#options
    const offered = authentication.mechanismsFor(connection)
    const { error, startsAuthentication } = this.#state.handshake(mechanism, offered, clock.nowMs())
    this.#clientId = clientId
    if (startsAuthentication) {
      this.#mechanism = mechanism as Mechanism
      this.#exchange = authentication.beginSasl(this.#mechanism)
      this.#expectsRawSaslToken = apiVersion === 0
    } else if (error === 'UNSUPPORTED_SASL_MECHANISM') {
      const text = `this SASL mechanism is not available here; use one of ${offered.join(', ')}`
      await this.#fail(mechanism, new AuthenticationError(text))
    }
    return { errorCode: KAFKA_ERRORS[error], mechanisms: [...offered] }
  }

  async authenticate(_: Caller, { authBytes }: SaslAuthenticateRequest): Promise<Draft<SaslAuthenticateResponse>> {
    if (this.#state.isServing) {
      return { errorCode: KAFKA_ERRORS.ILLEGAL_SASL_STATE, errorMessage: 'the client is already authenticated' }
    }
    const outcome = await this.#runSaslStep(authBytes)
    if ('failure' in outcome) {
      return { errorCode: KAFKA_ERRORS.SASL_AUTHENTICATION_FAILED, errorMessage: outcome.failure }
    }
    return { authBytes: outcome.response, sessionLifetimeMs: outcome.sessionLifetimeMs }
  }

  /** Handles a SASL token that has no request header, as clients send it after a version 0 handshake. */
  async handleRawSaslToken(message: Buffer): Promise<RequestOutcome> {
    const outcome = await this.#runSaslStep(message)
    if ('failure' in outcome) return { closeReason: outcome.failure, isExpected: true }
    const size = Buffer.alloc(SIZE_BYTES)
    size.writeInt32BE(outcome.response.length)
    return [size, outcome.response]
  }

  async #runSaslStep(message: Buffer): Promise<Outcome> {
    const exchange = this.#exchange
    const mechanism = this.#mechanism
    invariant(exchange !== null && mechanism !== null, 'authentication must begin with a handshake')
    this.#isBusy = true
    try {
      const rejectionReason = this.#state.mechanismChangeError
      if (rejectionReason !== null) throw new AuthenticationError(rejectionReason)
      const { response, login } = await exchange.next(message)
      return { response, sessionLifetimeMs: login === null ? 0 : this.#startSession(login) }
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      await this.#fail(mechanism, error)
      return { failure: error.message }
    } finally {
      this.#isBusy = false
    }
  }

  /** Opens the session of an authenticated client. Returns the session lifetime in ms; 0 for no limit. */
  #startSession(login: Login): number {
    const { authentication, connection } = this.#options
    const session = authentication.openSession({ connection, clientId: this.#clientId }, login)
    const rejectionReason = this.#state.onAuthenticated(session)
    if (rejectionReason !== null) throw new AuthenticationError(rejectionReason)
    this.#session = session
    this.#exchange = null
    this.#expectsRawSaslToken = false
    return session.remainingMs ?? 0
  }

  /** Records a failed authentication and marks the connection for closing. Resolves after the failure delay. */
  async #fail(mechanism: string, error: AuthenticationError): Promise<void> {
    const { authentication, connection } = this.#options
    this.#isBusy = true
    this.#state.onAuthenticationFailed()
    await authentication.recordFailure({ connection, clientId: this.#clientId }, mechanism, error)
    this.#isBusy = false
    this.#endReason = error.message
  }
}
