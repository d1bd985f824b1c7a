/**
 * Authenticates HTTP requests. It uses the first of these that is present: the `authorization` header, the browser's
 * session cookie, or the connection's client certificate. Without any, the caller is ANONYMOUS if that is allowed.
 *
 * The cookie holds a token of {@link ConsoleSessions}, which every broker of the cluster accepts.
 */

import { whenAborted } from '@stratalog/proto/waiting'
import { hostOf } from '../../config/host-port.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClientServices } from '../../service/client-services.ts'
import { assertAuthorized } from '../../service/request-context.ts'
import type { AuthenticationApi } from '../../service/security/authentication-api.ts'
import type { ConsoleSessions } from '../../service/security/console-sessions.ts'
import { HeaderAuthenticator } from '../../service/security/header-authenticator.ts'
import type { Session } from '../../service/security/session.ts'
import { isOnThisHost } from './browser-guard.ts'
import type { HttpCall } from './http-call.ts'

export const SESSION_COOKIE = 'stratalog-session'
const SESSION_TOKEN = new RegExp(`(?:^|; *)${SESSION_COOKIE}=([\\w.-]+)`)

export class HttpAuthenticator {
  readonly #authentication: AuthenticationApi
  readonly #headerAuthenticator: HeaderAuthenticator
  readonly #sessions: ConsoleSessions

  constructor(services: Pick<ClientServices, 'login' | 'consoleSessions'>, clock: Pick<Clock, 'monotonicMs'>) {
    this.#authentication = services.login
    this.#headerAuthenticator = new HeaderAuthenticator(services.login, clock)
    this.#sessions = services.consoleSessions
  }

  /** Authenticates the call and sets its session. Errors: SASL_AUTHENTICATION_FAILED. */
  async authenticate(call: HttpCall): Promise<void> {
    const { authorization } = call.request.headers
    this.accept(call, (await this.#sessionOfCookie(call)) ?? (await this.sessionOfHeader(call, authorization ?? null)))
  }

  /**
   * Sets the session of an authenticated call, and re-checks its authorization until it ends. Operations that stream or
   * wait use `whileAuthorized` to stop when their access is revoked. Throws if it is revoked already.
   */
  accept(call: HttpCall, session: Session): void {
    call.session = session
    call.connection.unauthenticated?.markAuthenticated()
    const authorization = this.#authentication.reauthorizer.watch(call, session.forRequest())
    call.authorization = authorization
    whenAborted(call.signal, () => authorization.release())
    assertAuthorized(call)
  }

  /**
   * Optional authentication for public operations: identifies a caller with valid credentials and ignores invalid ones.
   */
  async authenticateIfPresent(call: HttpCall): Promise<void> {
    call.connection.unauthenticated?.allowToStayOpen()
    call.session =
      (await this.#sessionOfCookie(call)) ?? this.#authentication.sessionWithoutCredentials(call.connection)
    const { authorization } = call.request.headers
    if (authorization === undefined || this.#authentication.isOff) return
    call.session = await Promise.resolve(this.#headerAuthenticator.sessionOf(call, authorization)).catch(() => null)
  }

  /** Errors: SASL_AUTHENTICATION_FAILED. */
  sessionOfHeader(call: HttpCall, header: string | null): Session | Promise<Session> {
    return this.#headerAuthenticator.sessionOf(call, header)
  }

  /** Applies the same rules as to a password in the header. Errors: SASL_AUTHENTICATION_FAILED. */
  sessionOfPassword(call: HttpCall, user: string, password: string): Session | Promise<Session> {
    return this.sessionOfHeader(call, `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`)
  }

  /** Starts a browser session. Errors: SASL_AUTHENTICATION_FAILED. */
  async logIn(call: HttpCall, user: string, password: string): Promise<void> {
    const session = await this.sessionOfPassword(call, user, password)
    call.session = session
    // With `auth = off` no password is checked, and there is no session to remember.
    if (session.credential === null) return
    // End the session of the cookie being replaced, because the browser discards that cookie and could never log out.
    const replaced = tokenOf(call)
    if (replaced !== null) await this.#sessions.end(replaced)
    const { token, lifetimeMs } = this.#sessions.issue(session.credential, session.endsAtMs)
    setCookie(call, token, Math.ceil(lifetimeMs / 1000))
  }

  async logOut(call: HttpCall): Promise<void> {
    const token = tokenOf(call)
    if (token !== null) await this.#sessions.end(token)
    setCookie(call, '', 0)
  }

  async #sessionOfCookie(call: HttpCall): Promise<Session | null> {
    const token = call.request.headers.authorization === undefined ? tokenOf(call) : null
    return token === null ? null : await this.#sessions.resume(token)
  }
}

/** Whether the console is read-only. In `auto` mode it is, unless the user is authenticated or on this host. */
export function isReadOnly(mode: 'auto' | 'read-only' | 'off', { connection, session, request }: HttpCall): boolean {
  if (mode !== 'auto') return true
  if ((session?.mechanism ?? null) !== null) return false
  return !isOnThisHost(hostOf(connection.clientAddress), request.headers)
}

function tokenOf({ request }: HttpCall): string | null {
  return SESSION_TOKEN.exec(request.headers.cookie ?? '')?.[1] ?? null
}

function setCookie({ connection, request, response }: HttpCall, token: string, maxAgeSeconds: number): void {
  // `x-forwarded-proto` need not come from a trusted proxy here, because `Secure` only restricts the sender's own
  // cookie. If the header is a list, its first entry describes the browser's connection.
  const isHttps = connection.isEncrypted || /^\s*https\b/i.test(String(request.headers['x-forwarded-proto']))
  const attributes = `Max-Age=${maxAgeSeconds}; Path=/; HttpOnly; SameSite=Strict${isHttps ? '; Secure' : ''}`
  response.setHeader('set-cookie', `${SESSION_COOKIE}=${token}; ${attributes}`)
}
