/** The message exchange of one SASL authentication, for any mechanism. */

import { randomBytes } from 'node:crypto'
import type { Credential, ScramMechanism } from '../metadata/security-image.ts'
import { type AccessTokens, readTokenMessage } from './access-tokens.ts'
import { AUTHORIZATION_ID_MISMATCH, AuthenticationError, ScramServer, WRONG_PASSWORD_MESSAGE } from './scram.ts'
import type { UserPasswords } from './user-passwords.ts'

export type Mechanism = ScramMechanism | 'OAUTHBEARER' | 'PLAIN'

/** The result of a successful authentication: the principal and its expiry. */
export interface Login {
  readonly user: string
  readonly mechanism: Mechanism
  /** The expiry time in ms since 1970; null for a password, which does not expire. */
  readonly expiresAtMs: number | null
  /** The credential that the password was checked against; null for a token. */
  readonly credential: Credential | null
}

/** The server's reply to one message. `login` is null until the exchange is complete. */
export interface SaslStep {
  readonly response: Buffer
  readonly login: Login | null
}

export interface SaslExchange {
  /** Handles a client message. An {@link AuthenticationError} ends the exchange; its message is sent to the client. */
  next(message: Buffer): SaslStep | Promise<SaslStep>
}

const EMPTY: Buffer = Buffer.alloc(0)
const NONCE_BYTES = 24

/** @param tokens null if token authentication is not configured. */
export function beginSaslExchange(
  mechanism: Mechanism,
  { passwords, tokens }: { readonly passwords: UserPasswords; readonly tokens: AccessTokens | null },
): SaslExchange {
  if (mechanism === 'PLAIN') return { next: (message) => authenticatePlain(message, passwords) }
  if (mechanism !== 'OAUTHBEARER') return new ScramExchange(mechanism, passwords)
  if (tokens === null) throw new AuthenticationError('token authentication is not enabled')
  return new TokenExchange(tokens)
}

/** Handles `[authorization id] NUL user NUL password` (RFC 4616). */
async function authenticatePlain(message: Buffer, passwords: UserPasswords): Promise<SaslStep> {
  const parts = message.toString().split('\0')
  const [authorizationId, user = '', password = ''] = parts
  if (parts.length !== 3) throw new AuthenticationError('Authentication failed: the PLAIN message is malformed')
  if (authorizationId !== '' && authorizationId !== user) throw new AuthenticationError(AUTHORIZATION_ID_MISMATCH)
  return { response: EMPTY, login: await authenticatePassword(passwords, user, password) }
}

/** Errors: {@link AuthenticationError}. */
export async function authenticatePassword(passwords: UserPasswords, user: string, password: string): Promise<Login> {
  if (user === '' || password === '')
    throw new AuthenticationError('Authentication failed: give a user name and a password')
  const credential = await passwords.check(user, password)
  if (credential === null) throw new AuthenticationError(WRONG_PASSWORD_MESSAGE, user)
  return { user, mechanism: 'PLAIN', expiresAtMs: null, credential }
}

/** Errors: {@link AuthenticationError}. */
export async function authenticateToken(tokens: AccessTokens, token: string): Promise<Login> {
  const response = await tokens.check(token)
  if ('refusal' in response) throw new AuthenticationError(`Authentication failed: ${response.refusal}`)
  return { ...response, mechanism: 'OAUTHBEARER', credential: null }
}

class ScramExchange implements SaslExchange {
  readonly #mechanism: ScramMechanism
  readonly #scram: ScramServer
  #credential: Credential | null = null
  #hasReceivedFirstMessage = false

  constructor(mechanism: ScramMechanism, passwords: UserPasswords) {
    this.#mechanism = mechanism
    this.#scram = new ScramServer({
      mechanism,
      serverNonce: randomBytes(NONCE_BYTES).toString('base64url'),
      verifierOfUser: (user) => {
        this.#credential = passwords.credential(mechanism, user)
        return passwords.verifier(mechanism, user)
      },
    })
  }

  next(message: Buffer): SaslStep {
    if (!this.#hasReceivedFirstMessage) {
      this.#hasReceivedFirstMessage = true
      return { response: this.#scram.begin(message), login: null }
    }
    const { user, response } = this.#scram.finish(message)
    // Defense in depth: no proof should match the verifier of an unknown user.
    if (this.#credential === null) throw new AuthenticationError(WRONG_PASSWORD_MESSAGE, user)
    return {
      response,
      login: { user, mechanism: this.#mechanism, expiresAtMs: null, credential: this.#credential },
    }
  }
}

/**
 * The OAUTHBEARER exchange. As RFC 7628 requires, a rejected token first gets a challenge with an error status.
 * Authentication then fails on the client's next message.
 */
class TokenExchange implements SaslExchange {
  readonly #tokens: AccessTokens
  #pendingError: AuthenticationError | null = null

  constructor(tokens: AccessTokens) {
    this.#tokens = tokens
  }

  async next(message: Buffer): Promise<SaslStep> {
    if (this.#pendingError !== null) throw this.#pendingError
    const { token, authorizationId } = readTokenMessage(message)
    try {
      const login = await authenticateToken(this.#tokens, token)
      if (authorizationId === '' || authorizationId === login.user) return { response: EMPTY, login }
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      this.#pendingError = error
      return { response: Buffer.from('{"status":"invalid_token"}'), login: null }
    }
    throw new AuthenticationError(AUTHORIZATION_ID_MISMATCH)
  }
}
