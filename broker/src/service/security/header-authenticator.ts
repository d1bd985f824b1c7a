/**
 * Authenticates gRPC and HTTP calls by their `authorization` header: `Basic` with user and password, or `Bearer` with a
 * token.
 *
 * Every call carries the header, and verifying a password takes milliseconds. So each connection caches its sessions,
 * keyed by an HMAC of the header. The HMAC key is random, so a cache key cannot be used as a credential.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { StratalogError } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'
import type { ClientConnection } from '../request-context.ts'
import {
  type AuthenticatingClient,
  type AuthenticationApi,
  AuthenticationError,
  isEncryptedOrLocal,
  type Login,
  type Mechanism,
} from './authentication-api.ts'
import type { Session } from './session.ts'

const CACHE_TTL_MS = 5 * 60_000
/** Maximum cached headers per connection. More concurrent verifications than this are rejected. */
const CACHED_HEADERS_MAX = 16

interface CachedSession {
  /** A promise while verification is in progress. */
  session: Session | Promise<Session>
  cachedUntilMs: number
  /**
   * The version of the token verification keys when the entry was cached. A token is verified again after the keys
   * change, because its key may have been revoked.
   */
  readonly tokenKeysVersion: object | null
}

export class HeaderAuthenticator {
  readonly #authentication: AuthenticationApi
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #secret: Buffer = randomBytes(32)
  readonly #cacheByConnection = new WeakMap<ClientConnection, Map<string, CachedSession>>()

  constructor(authentication: AuthenticationApi, clock: Pick<Clock, 'monotonicMs'>) {
    this.#authentication = authentication
    this.#clock = clock
  }

  /**
   * Returns the session of a call. An invalid header always fails: there is no fallback to the client certificate or to
   * ANONYMOUS.
   *
   * Errors: SASL_AUTHENTICATION_FAILED, after the delay for a failed authentication.
   * @param header the value of the `authorization` header; null if the call has none.
   */
  sessionOf(caller: AuthenticatingClient, header: string | null): Session | Promise<Session> {
    if (header === null || this.#authentication.isOff) {
      const session = this.#authentication.sessionWithoutCredentials(caller.connection)
      if (session !== null && !session.isOver) {
        caller.connection.hasNoLogin = session.mechanism === null
        return session
      }
      return this.#fail(caller, 'none', new AuthenticationError('this call requires authentication'))
    }
    const cache = this.#cacheByConnection.getOrInsertComputed(caller.connection, () => new Map())
    const key = createHmac('sha256', this.#secret).update(header).digest('base64')
    const known = cache.get(key)
    if (known !== undefined && (known.session instanceof Promise || this.#isValid(known))) return known.session
    cache.delete(key)
    if (cache.size >= CACHED_HEADERS_MAX && !this.#evictOne(cache)) {
      return this.#fail(
        caller,
        'none',
        new AuthenticationError('too many concurrent authentications on one connection'),
      )
    }
    const session = this.#authenticate(caller, header)
    const { tokenKeysVersion } = this.#authentication
    const entry: CachedSession = { session, cachedUntilMs: this.#clock.monotonicMs() + CACHE_TTL_MS, tokenKeysVersion }
    cache.set(key, entry)
    session.then(
      (known) => {
        entry.session = known
      },
      () => cache.delete(key),
    )
    return session
  }

  #isValid({ session, cachedUntilMs, tokenKeysVersion }: CachedSession): boolean {
    if (tokenKeysVersion !== this.#authentication.tokenKeysVersion) return false
    return !(session instanceof Promise) && !session.isOver && this.#clock.monotonicMs() < cachedUntilMs
  }

  /**
   * Evicts one cached header.
   * @returns false if all are still being verified.
   */
  #evictOne(cache: Map<string, CachedSession>): boolean {
    for (const [key, { session }] of cache) if (!(session instanceof Promise)) return cache.delete(key)
    return false
  }

  async #authenticate(caller: AuthenticatingClient, header: string): Promise<Session> {
    const [, scheme = '', value = ''] = /^(basic|bearer) +(\S+)$/i.exec(header) ?? []
    const mechanism: Mechanism = scheme.toLowerCase() === 'bearer' ? 'OAUTHBEARER' : 'PLAIN'
    try {
      if (scheme === '') throw new AuthenticationError('the authorization header must be "Basic ..." or "Bearer ..."')
      if (!this.#authentication.mechanismsFor(caller.connection).includes(mechanism)) {
        throw new AuthenticationError(rejectionMessageOf(mechanism, caller.connection))
      }
      const login =
        mechanism === 'PLAIN' ? await this.#authenticateBasic(value) : await this.#authentication.loginWithToken(value)
      return this.#authentication.openSession(caller, login)
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      return await this.#fail(caller, mechanism, error)
    }
  }

  #authenticateBasic(encoded: string): Promise<Login> {
    const text = Buffer.from(encoded, 'base64').toString()
    const end = text.indexOf(':')
    return this.#authentication.loginWithPassword(text.slice(0, Math.max(0, end)), text.slice(end + 1))
  }

  async #fail(caller: AuthenticatingClient, mechanism: string, error: AuthenticationError): Promise<never> {
    await this.#authentication.recordFailure(caller, mechanism, error)
    throw new StratalogError('SASL_AUTHENTICATION_FAILED', error.message)
  }
}

function rejectionMessageOf(mechanism: Mechanism, connection: ClientConnection): string {
  if (mechanism !== 'PLAIN') return 'tokens are not accepted here'
  return isEncryptedOrLocal(connection) ? 'passwords are not accepted here' : 'passwords are accepted over TLS only'
}
