/**
 * Whom requests act for: their header `authorization`, else the session of a browser's cookie, else the certificate of the connection, else
 * ANONYMOUS where that is allowed.
 *
 * A session belongs to the broker that it was begun on. It ends with the password, after {@link SESSION_MS}, and when the broker stops.
 */
import { randomBytes } from 'node:crypto'
import { hostOf } from '../../config/host-port.ts'
import type { Clock } from '../../runtime/clock.ts'
import { HeaderLogins } from '../../service/header-logins.ts'
import type { LoginApi } from '../../service/login-api.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { Session } from '../../service/session.ts'
import { isOnThisHost } from './browser-guard.ts'
import type { HttpCall } from './http-call.ts'
import { watchCall } from './reauthorization.ts'

export const SESSION_COOKIE = 'stratalog-session'
const SESSION_MS = 12 * 3_600_000
/** The oldest ends when there are more. */
const SESSIONS_MAX = 10_000
const ID_BYTES = 32

interface BrowserSession {
  readonly session: Session
  readonly untilMs: number
}

export class HttpLogins {
  readonly #logins: LoginApi
  readonly #headers: HeaderLogins
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** By the value of the cookie, the oldest first. */
  readonly #sessions = new Map<string, BrowserSession>()

  constructor(logins: LoginApi, clock: Pick<Clock, 'monotonicMs'>) {
    this.#logins = logins
    this.#headers = new HeaderLogins(logins, clock)
    this.#clock = clock
  }

  /** Errors: SASL_AUTHENTICATION_FAILED. */
  async identify(call: HttpCall): Promise<void> {
    const { authorization } = call.request.headers
    const session = this.#sessionOfCookie(call) ?? (await this.#headers.sessionOf(call, authorization ?? null))
    call.session = session
    call.connection.newcomer?.loggedIn()
    watchCall(this.#logins.reauthorizer, call, session)
  }

  /** For what everybody may ask. Who has logged in already is known, and a wrong login is no error. */
  async greet(call: HttpCall): Promise<void> {
    call.connection.newcomer?.mayStay()
    call.session = this.#sessionOfCookie(call) ?? this.#logins.withoutLogin(call.connection)
    const { authorization } = call.request.headers
    if (authorization === undefined || this.#logins.isOff) return
    call.session = await Promise.resolve(this.#headers.sessionOf(call, authorization)).catch(() => null)
  }

  /** Begins a session for a browser. Errors: SASL_AUTHENTICATION_FAILED. */
  async logIn(call: HttpCall, user: string, password: string): Promise<void> {
    const header = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
    const session = await this.#headers.sessionOf(call, header)
    const id = randomBytes(ID_BYTES).toString('base64url')
    this.#sessions.set(id, { session, untilMs: this.#clock.monotonicMs() + SESSION_MS })
    const [oldest] = this.#sessions.keys()
    if (this.#sessions.size > SESSIONS_MAX && oldest !== undefined) this.#sessions.delete(oldest)
    call.session = session
    call.response.setHeader('set-cookie', cookie(call.connection, id, SESSION_MS / 1000))
  }

  logOut(call: HttpCall): void {
    const id = idOf(call)
    if (id !== null) this.#sessions.delete(id)
    call.response.setHeader('set-cookie', cookie(call.connection, '', 0))
  }

  #sessionOfCookie(call: HttpCall): Session | null {
    const id = call.request.headers.authorization === undefined ? idOf(call) : null
    const known = id === null ? undefined : this.#sessions.get(id)
    if (id === null || known === undefined) return null
    if (!known.session.isOver && this.#clock.monotonicMs() < known.untilMs) return known.session
    this.#sessions.delete(id)
    return null
  }
}

/** Whether web pages may only read: nobody can say who is behind them, unless they are on this host. */
export function isReadOnly(mode: 'auto' | 'read-only' | 'off', { connection, session, request }: HttpCall): boolean {
  if (mode !== 'auto') return true
  if ((session?.mechanism ?? null) !== null) return false
  return !isOnThisHost(hostOf(connection.clientAddress).replace('::ffff:', ''), request.headers)
}

function idOf({ request }: HttpCall): string | null {
  const found = new RegExp(`(?:^|; *)${SESSION_COOKIE}=([\\w-]+)`).exec(request.headers.cookie ?? '')
  return found?.[1] ?? null
}

function cookie({ isEncrypted }: ClientConnection, id: string, ageS: number): string {
  return `${SESSION_COOKIE}=${id}; Max-Age=${ageS}; Path=/; HttpOnly; SameSite=Strict${isEncrypted ? '; Secure' : ''}`
}
