/**
 * Login sessions of the web console and of the Iceberg catalog. A session is valid at every broker of the cluster
 * without being stored.
 *
 * A session token is signed with a key derived from the cluster's secret and the user's credential. Both are
 * replicated, so any broker can verify a token. A token becomes invalid when its user's password changes or the user is
 * removed.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import * as v from '@badrap/valita'
import { type Credential, credentialKey } from '../../metadata/security-image.ts'
import type { ServiceContext } from '../service-context.ts'
import type { AuthenticationApi } from './authentication-api.ts'
import { ConsoleLogouts } from './console-logouts.ts'
import type { Session } from './session.ts'

const SESSION_MS_MAX = 12 * 3_600_000
const ID_BYTES = 16

const CLAIMS = v.object({
  user: v.string(),
  mechanism: v.union(v.literal('SCRAM-SHA-256'), v.literal('SCRAM-SHA-512')),
  id: v.string(),
  expiresAtMs: v.number(),
})
type Claims = v.Infer<typeof CLAIMS>

/** The API for which a token is valid. It is part of the signing key, so no other API accepts the token. */
export type Audience = 'console' | 'iceberg'

export interface ConsoleSessionsOptions extends ServiceContext {
  readonly login: Pick<AuthenticationApi, 'resume' | 'isOff' | 'reauthorizer'>
}

export class ConsoleSessions {
  readonly #options: ConsoleSessionsOptions
  readonly #logouts: ConsoleLogouts

  constructor(options: ConsoleSessionsOptions) {
    this.#options = options
    this.#logouts = new ConsoleLogouts(options, () => options.login.reauthorizer.recheck())
  }

  /**
   * Creates a session token.
   * @param credential the credential that the user's password matched.
   * @param endsAtMs the latest time at which the session may expire; null for the maximum lifetime.
   */
  issue(
    credential: Credential,
    endsAtMs: number | null,
    audience: Audience = 'console',
  ): { readonly token: string; readonly lifetimeMs: number } {
    const { user, mechanism } = credential
    const nowMs = this.#options.clock.nowMs()
    const expiresAtMs = Math.min(nowMs + SESSION_MS_MAX, endsAtMs ?? Number.POSITIVE_INFINITY)
    const claims: Claims = { user, mechanism, expiresAtMs, id: randomBytes(ID_BYTES).toString('base64url') }
    const payload = Buffer.from(JSON.stringify(claims)).toString('base64url')
    return { token: `${payload}.${this.#sign(payload, credential, audience)}`, lifetimeMs: expiresAtMs - nowMs }
  }

  /** Returns the session of a token; null if the token is invalid or its session has ended. */
  async resume(token: string, audience: Audience = 'console'): Promise<Session | null> {
    const verified = this.#verify(token, audience)
    if (verified === null) return null
    const { claims, credential } = verified
    await this.#logouts.ensureSynchronized()
    const login = { user: claims.user, mechanism: 'PLAIN', expiresAtMs: claims.expiresAtMs, credential } as const
    const session = this.#options.login.resume(login, () => this.#logouts.has(claims))
    return session.isOver ? null : session
  }

  /** Ends the session at all reachable brokers. An invalid token is ignored. */
  async end(token: string): Promise<void> {
    const verified = this.#verify(token, 'console')
    if (verified === null) return
    const { user, id, expiresAtMs } = verified.claims
    await this.#logouts.add({ user, id, expiresAtMs })
  }

  #verify(token: string, audience: Audience): { readonly claims: Claims; readonly credential: Credential } | null {
    const [payload = '', signature = ''] = token.split('.')
    const claims = claimsOf(payload)
    if (claims === null || this.#options.login.isOff) return null
    const credential = this.#options.image().security.credentials.get(credentialKey(claims))
    // Also computed for an unknown user, so that timing does not reveal which users exist.
    const expected = Buffer.from(this.#sign(payload, credential, audience))
    const given = Buffer.from(signature)
    const isSigned = given.length === expected.length && timingSafeEqual(given, expected)
    return isSigned && credential !== undefined ? { claims, credential } : null
  }

  #sign(payload: string, credential: Credential | undefined, audience: Audience): string {
    const key = createHmac('sha256', this.#options.image().security.secret ?? '')
      .update(`${audience}-session ${credential?.salt} ${credential?.serverKey}`)
      .digest()
    return createHmac('sha256', key).update(payload).digest('base64url')
  }
}

function claimsOf(payload: string): Claims | null {
  try {
    return CLAIMS.parse(JSON.parse(Buffer.from(payload, 'base64url').toString()), { mode: 'strip' })
  } catch {
    return null
  }
}
