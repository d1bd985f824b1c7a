/**
 * The state machine that decides which requests a connection may send before, during and after authentication, as in
 * Kafka. It does no I/O.
 *
 * ```
 *  new ── ApiVersions, once ──► SaslHandshake ──► SaslAuthenticate, 1 to n ──► serving ── SaslHandshake ──► ...
 * ```
 * A SaslHandshake in the serving state starts a re-authentication. If authentication is optional, any other request
 * moves a new connection to serving.
 *
 * Invariant: if authentication is required, only the three requests above are served until it has succeeded.
 * Invariant: re-authentication never changes the principal.
 */
import { ApiVersions, type KafkaErrorName, SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import type { Principal } from '../../service/request-context.ts'

export interface SaslSession {
  readonly principal: Principal
  /** Null without SASL authentication. */
  readonly mechanism: string | null
  /** When the session expires; null if it lasts as long as the connection. */
  readonly endsAtMs: number | null
  readonly isOver: boolean
}

export interface HandshakeResult {
  readonly error: KafkaErrorName
  /**
   * Whether authentication starts. If not, the connection closes after UNSUPPORTED_SASL_MECHANISM and stays open after
   * other errors.
   */
  readonly startsAuthentication: boolean
}

export const NOT_AUTHENTICATED = 'a request without authentication'
const REAUTH_INTERVAL_MS_MIN = 1_000

export class SaslState {
  /** The current session; null while unauthenticated. */
  #session: SaslSession | null
  #phase: 'new' | 'login' | 'serving' | 'ended'
  #hasSeenApiVersions = false
  /** Mechanism of the current or most recent authentication. */
  #mechanism = ''
  #reauthenticatedAtMs = Number.NEGATIVE_INFINITY

  /**
   * @param session the session that applies without SASL authentication; null if authentication is required.
   * @param isAuthenticationOff whether authentication is disabled.
   */
  constructor(session: SaslSession | null, isAuthenticationOff: boolean) {
    this.#session = session
    this.#phase = isAuthenticationOff && session !== null ? 'serving' : 'new'
  }

  get session(): SaslSession | null {
    return this.#session
  }

  get isServing(): boolean {
    return this.#phase === 'serving'
  }

  /**
   * Checks whether a request is allowed in the current state. Call it before handling each request.
   * @returns the reason to close the connection, or null if the request is allowed.
   */
  closeReasonFor(apiKey: number): string | null {
    if (this.#phase === 'serving') {
      return this.#session?.isOver && apiKey !== SaslHandshake.key ? 'the session has ended' : null
    }
    if (this.#phase === 'ended') return 'authentication has failed'
    if (this.#phase === 'login') return apiKey === SaslAuthenticate.key ? null : 'another request during authentication'
    if (apiKey === SaslHandshake.key) return null
    if (apiKey === SaslAuthenticate.key) return 'SaslAuthenticate without a handshake'
    if (apiKey === ApiVersions.key) {
      const isRepeated = this.#hasSeenApiVersions
      this.#hasSeenApiVersions = true
      return isRepeated && this.#session === null ? 'a second ApiVersions before authentication' : null
    }
    if (this.#session === null) return NOT_AUTHENTICATED
    this.#phase = 'serving'
    return null
  }

  /**
   * Handles a SaslHandshake request.
   * @param offered the mechanisms available to this client.
   */
  handshake(mechanism: string, offered: readonly string[], nowMs: number): HandshakeResult {
    if (this.#phase === 'serving') {
      if (!this.#mayReauthenticate(nowMs)) return { error: 'ILLEGAL_SASL_STATE', startsAuthentication: false }
      this.#reauthenticatedAtMs = nowMs
    }
    if (!offered.includes(mechanism)) {
      this.#phase = 'ended'
      return { error: 'UNSUPPORTED_SASL_MECHANISM', startsAuthentication: false }
    }
    this.#phase = 'login'
    this.#mechanism = mechanism
    return { error: 'NONE', startsAuthentication: true }
  }

  /** The error message for a re-authentication with a different mechanism, which always fails; otherwise null. */
  get mechanismChangeError(): string | null {
    const previous = this.#lastSaslSession?.mechanism ?? this.#mechanism
    if (previous === this.#mechanism) return null
    return `Cannot change the SASL mechanism during re-authentication from ${previous} to ${this.#mechanism}`
  }

  /**
   * Records a successful authentication.
   * @returns an error message for the client if it is rejected nonetheless, or null.
   */
  onAuthenticated(session: SaslSession): string | null {
    const previous = this.#lastSaslSession?.principal
    const { kind, name } = session.principal
    if (previous !== undefined && (previous.kind !== kind || previous.name !== name)) {
      const change = `from ${previous.kind}.${previous.name}: ${kind}.${name}`
      return `Cannot change principals during re-authentication ${change}`
    }
    this.#session = session
    this.#phase = 'serving'
    return null
  }

  /** Records a failed authentication, after which the connection closes. */
  onAuthenticationFailed(): void {
    this.#phase = 'ended'
  }

  /**
   * The session of the last SASL authentication; null before the first. A session from a client certificate does not
   * count, so the first SASL authentication may be for a different user.
   */
  get #lastSaslSession(): SaslSession | null {
    const mechanism = this.#session?.mechanism ?? 'certificate'
    return mechanism === 'certificate' ? null : this.#session
  }

  #mayReauthenticate(nowMs: number): boolean {
    const hasExpiry = this.#lastSaslSession !== null && this.#lastSaslSession.endsAtMs !== null
    return hasExpiry && nowMs - this.#reauthenticatedAtMs >= REAUTH_INTERVAL_MS_MIN
  }
}
