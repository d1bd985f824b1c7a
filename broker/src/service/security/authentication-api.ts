/**
 * Authenticates connections and calls for all protocols.
 *
 * A caller is identified by its credentials, else by its client certificate. Without either it is ANONYMOUS, unless
 * authentication is required.
 */

import { isLoopbackHost } from '@stratalog/proto'
import { hostOf } from '../../config/host-port.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { AuthenticationFailures } from '../../runtime/authentication-failures.ts'
import type { Clock } from '../../runtime/clock.ts'
import { sleepOn } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import { AccessTokens, type AccessTokensOptions } from '../../security/access-tokens.ts'
import type { AuditLog } from '../../security/audit-log.ts'
import { FailureDelays } from '../../security/failure-delays.ts'
import { principalText } from '../../security/principal.ts'
import {
  authenticatePassword,
  authenticateToken,
  beginSaslExchange,
  type Login,
  type Mechanism,
  type SaslExchange,
} from '../../security/sasl-exchange.ts'
import { AuthenticationError } from '../../security/scram.ts'
import { UserPasswords } from '../../security/user-passwords.ts'
import { ANONYMOUS, type ClientConnection, type Principal } from '../request-context.ts'
import { type Freshness, StaleMetadataGate } from '../stale-metadata-gate.ts'
import { Reauthorizer } from './reauthorizer.ts'
import { Session } from './session.ts'

export type { Login, Mechanism, SaslExchange, SaslStep } from '../../security/sasl-exchange.ts'
export { AuthenticationError }

export interface AuthenticationRules {
  readonly auth: 'off' | 'optional' | 'required'
  readonly mechanisms: readonly Mechanism[]
  /** The maximum lifetime of a session; 0 = no limit. */
  readonly sessionMsMax: number
  readonly failureDelayMs: number
  /** Null = tokens are not accepted. */
  readonly tokens: Omit<AccessTokensOptions, 'clock' | 'logger'> | null
}

/** A client that is attempting to authenticate. */
export interface AuthenticatingClient {
  readonly connection: ClientConnection
  readonly clientId: string
}

export interface AuthenticationApiOptions {
  readonly rules: AuthenticationRules
  readonly image: () => Pick<MetadataImage, 'security'>
  /** Default: the metadata is never stale. */
  readonly freshness?: Freshness
  readonly audit: Pick<AuditLog, 'write'>
  /** Default: failures are not counted. */
  readonly failures?: AuthenticationFailures
  readonly clock: Clock
  readonly logger: Pick<EventLog, 'warn'>
}

/** Strongest first, the order in which they are advertised to clients. */
const MECHANISMS: readonly Mechanism[] = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'OAUTHBEARER', 'PLAIN']

export class AuthenticationApi {
  /** Re-checks authenticated calls and connections while they stay open. */
  readonly reauthorizer: Reauthorizer
  /** Rejects client requests while this broker's metadata is stale. */
  readonly staleGate: StaleMetadataGate
  readonly #options: AuthenticationApiOptions
  readonly #passwords: UserPasswords
  readonly #tokens: AccessTokens | null
  readonly #failures: FailureDelays
  readonly #anonymous: Session

  constructor(options: AuthenticationApiOptions) {
    const { rules, image } = options
    this.#options = options
    this.#passwords = new UserPasswords(image)
    this.#tokens = rules.tokens === null ? null : new AccessTokens({ ...options, ...rules.tokens })
    this.#failures = new FailureDelays(rules.failureDelayMs)
    this.reauthorizer = new Reauthorizer(options)
    this.staleGate = new StaleMetadataGate(options.freshness ?? null, this.reauthorizer)
    this.#anonymous = this.#newSession({ principal: ANONYMOUS, mechanism: null, endsAtMs: null, credential: null })
  }

  /** Whether authentication is disabled. */
  get isOff(): boolean {
    return this.#options.rules.auth === 'off'
  }

  /** Changes whenever the keys that verify access tokens change. */
  get tokenKeysVersion(): object | null {
    return this.#tokens?.version ?? null
  }

  /** When a session that starts now expires at the latest, in ms since 1970; null for no limit. */
  get sessionEndMs(): number | null {
    const { clock, rules } = this.#options
    return rules.sessionMsMax === 0 ? null : clock.nowMs() + rules.sessionMsMax
  }

  /** Whether clients must present credentials or a certificate, unless their listener is exempt. */
  get isRequired(): boolean {
    return this.#options.rules.auth === 'required'
  }

  /** The available mechanisms, strongest first. Plaintext passwords are allowed only on private connections. */
  mechanismsFor(connection: ClientConnection): readonly Mechanism[] {
    const { auth, mechanisms } = this.#options.rules
    if (auth === 'off') return []
    return MECHANISMS.filter((mechanism) => {
      if (mechanism === 'PLAIN' && !isEncryptedOrLocal(connection)) return false
      return mechanisms.includes(mechanism) && (mechanism !== 'OAUTHBEARER' || this.#tokens !== null)
    })
  }

  /** The session of a connection that has sent no credentials; null if it must authenticate. */
  sessionWithoutCredentials({
    certificatePrincipal,
    certificateExpiresAtMs,
    listener,
  }: ClientConnection): Session | null {
    if (certificatePrincipal === null) {
      return this.isRequired && listener.security?.requiresCredentials !== false ? null : this.#anonymous
    }
    return this.#newSession({
      principal: certificatePrincipal,
      mechanism: 'certificate',
      endsAtMs: certificateExpiresAtMs,
      credential: null,
    })
  }

  /**
   * Starts a SASL exchange, whose steps fail with AuthenticationError.
   * @param mechanism one of {@link mechanismsFor}.
   */
  beginSasl(mechanism: Mechanism): SaslExchange {
    return beginSaslExchange(mechanism, { passwords: this.#passwords, tokens: this.#tokens })
  }

  /** Whether the user has a password. */
  hasUser(user: string): boolean {
    return this.#passwords.hasUser(user)
  }

  /** Errors: AuthenticationError. */
  loginWithPassword(user: string, password: string): Promise<Login> {
    return authenticatePassword(this.#passwords, user, password)
  }

  /** Errors: AuthenticationError. */
  async loginWithToken(token: string): Promise<Login> {
    if (this.#tokens === null) throw new AuthenticationError('tokens are not accepted here')
    return await authenticateToken(this.#tokens, token)
  }

  /** Records a successful authentication in the audit log and creates its session. */
  openSession(caller: AuthenticatingClient, { user, mechanism, expiresAtMs, credential }: Login): Session {
    const { audit, clock, rules } = this.#options
    const principal = principalOf({ user, credential })
    caller.connection.unauthenticated?.markAuthenticated()
    audit.write({ event: 'login', principal: principalText(principal), ...originOf(caller), details: { mechanism } })
    if (rules.sessionMsMax === 0) return this.#newSession({ principal, mechanism, endsAtMs: expiresAtMs, credential })
    const renewedEndMs = (): number =>
      Math.min(clock.nowMs() + rules.sessionMsMax, expiresAtMs ?? Number.POSITIVE_INFINITY)
    return this.#newSession({ principal, mechanism, endsAtMs: renewedEndMs(), credential, renewedEndMs })
  }

  /**
   * Continues the session of an earlier login. Writes no audit event, because the login has already written one.
   * @param isLoggedOut ends the session when it returns true.
   */
  resume({ user, mechanism, expiresAtMs, credential }: Login, isLoggedOut: () => boolean): Session {
    const principal = principalOf({ user, credential })
    return this.#newSession({ principal, mechanism, endsAtMs: expiresAtMs, credential, isLoggedOut })
  }

  /**
   * Counts a rejected client, and writes an audit event.
   * @param details written to the broker's log, and not sent to the client.
   */
  recordRejection(caller: AuthenticatingClient, details: Readonly<Record<string, string>>): void {
    this.#options.failures?.record(caller.connection.protocol ?? 'grpc', details['mechanism'] ?? 'none')
    this.#options.audit.write({
      event: 'refused',
      principal: principalText(ANONYMOUS),
      ...originOf(caller),
      details,
    })
  }

  /**
   * Records a failed authentication, and resolves after a delay that slows down repeated attempts. Until then, the
   * error is not sent and nothing more is read from the client.
   */
  recordFailure(
    caller: AuthenticatingClient,
    mechanism: string,
    { message: reason, user }: AuthenticationError,
  ): Promise<void> {
    const { clock } = this.#options
    this.recordRejection(caller, { mechanism, reason, ...(user === '' ? {} : { user }) })
    const delayMs = this.#failures.recordFailure(originOf(caller).address, clock.monotonicMs())
    return sleepOn(clock, delayMs)
  }

  close(): void {
    this.reauthorizer.close()
    this.#tokens?.close()
  }

  #newSession(properties: ConstructorParameters<typeof Session>[0]): Session {
    return new Session(properties, this.#passwords, this.#options.clock)
  }
}

/**
 * Whether the connection is safe from eavesdropping: it is encrypted, at least up to a trusted proxy, or does not leave
 * the host.
 */
export function isEncryptedOrLocal(connection: ClientConnection): boolean {
  if (connection.isEncrypted || connection.isTlsProxied === true) return true
  return isLoopbackHost(hostOf(connection.clientAddress))
}

function principalOf({ user, credential }: Pick<Login, 'user' | 'credential'>): Principal {
  return credential === null ? { kind: 'User', name: user } : { kind: 'User', name: user, isStoredUser: true }
}

function originOf({ connection, clientId }: AuthenticatingClient): {
  readonly address: string
  readonly clientId: string
} {
  return { address: hostOf(connection.clientAddress), clientId }
}
