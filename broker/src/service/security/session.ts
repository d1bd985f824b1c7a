/** The authenticated identity of a connection, call or stream, and its expiry. */
import type { Credential } from '../../metadata/security-image.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Mechanism } from '../../security/sasl-exchange.ts'
import type { UserPasswords } from '../../security/user-passwords.ts'
import type { Principal } from '../request-context.ts'

export interface SessionProperties {
  readonly principal: Principal
  /** Null = not authenticated. */
  readonly mechanism: Mechanism | 'certificate' | null
  /** When the session expires, in ms since 1970; null = it lasts as long as the connection. */
  readonly endsAtMs: number | null
  /** The credential that authenticated the user. The session ends when the stored credential changes. */
  readonly credential: Credential | null
  /** Set only for console sessions, which can be logged out. */
  readonly isLoggedOut?: () => boolean
  /**
   * Returns the `endsAtMs` of a session that would start now with the same credentials. Absent if a new session
   * would not expire later than this one.
   */
  readonly renewedEndMs?: () => number
}

export class Session {
  readonly principal: Principal
  readonly mechanism: Mechanism | 'certificate' | null
  readonly endsAtMs: number | null
  readonly credential: Credential | null
  readonly #properties: SessionProperties
  readonly #passwords: UserPasswords
  readonly #clock: Pick<Clock, 'nowMs'>
  /** The version of the password store at the last check that `credential` is still current. */
  #checkedVersion: object | null = null

  constructor(properties: SessionProperties, passwords: UserPasswords, clock: Pick<Clock, 'nowMs'>) {
    this.principal = properties.principal
    this.mechanism = properties.mechanism
    this.endsAtMs = properties.endsAtMs
    this.credential = properties.credential
    this.#properties = properties
    this.#passwords = passwords
    this.#clock = clock
  }

  /**
   * Returns a session with a renewed expiry, for a request that has just presented these credentials. The renewal is
   * needed because sessions are cached: a request that arrives just before the cached session reaches
   * `connections.max.reauth.ms` would otherwise be revoked although its credentials are valid.
   */
  forRequest(): Session {
    const { renewedEndMs } = this.#properties
    if (renewedEndMs === undefined) return this
    return new Session({ ...this.#properties, endsAtMs: renewedEndMs() }, this.#passwords, this.#clock)
  }

  /** The time until the session expires; null for no limit. */
  get remainingMs(): number | null {
    return this.endsAtMs === null ? null : Math.max(0, this.endsAtMs - this.#clock.nowMs())
  }

  /** Whether the session has expired or was revoked. Cheap enough to check on every request. */
  get isOver(): boolean {
    return (this.endsAtMs !== null && this.#clock.nowMs() >= this.endsAtMs) || this.isRevoked
  }

  /**
   * Whether the user's password was changed, the user was removed, or the session was logged out. Unlike an expiry,
   * a revocation is something that the client cannot anticipate.
   */
  get isRevoked(): boolean {
    if (this.#properties.isLoggedOut?.()) return true
    if (this.credential === null) return false
    const { version } = this.#passwords
    if (version === this.#checkedVersion) return false
    if (!this.#passwords.isCurrent(this.credential)) return true
    this.#checkedVersion = version
    return false
  }
}
