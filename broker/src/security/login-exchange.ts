/** The message exchange of one SASL authentication, for any mechanism. */
import { randomBytes } from 'node:crypto'
import type { Credential, ScramMechanism } from '../metadata/security-image.ts'
import { type AccessTokens, readTokenMessage } from './access-tokens.ts'
import { LoginError, ScramLogin, WRONG_PASSWORD } from './scram.ts'
import type { UserPasswords } from './user-passwords.ts'

export type Mechanism = ScramMechanism | 'OAUTHBEARER' | 'PLAIN'

/** The result of a successful authentication: the principal and its expiry. */
export interface Login {
  readonly user: string
  readonly mechanism: Mechanism
  /** In ms since 1970; null for a password, which does not expire. */
  readonly expiresAtMs: number | null
  /** The credential that the password was checked against; null for a token. */
  readonly credential: Credential | null
}

/** @param login null until the exchange is complete. */
export interface LoginStep {
  readonly answer: Buffer
  readonly login: Login | null
}

export interface LoginExchange {
  /** Errors: {@link LoginError}, which ends the exchange; its message is sent to the client. */
  next(message: Buffer): LoginStep | Promise<LoginStep>
}

const EMPTY: Buffer = Buffer.alloc(0)
const NONCE_BYTES = 24
const SAME_USER_ONLY = 'Authentication failed: Client requested an authorization id that is different from username'

/** @param tokens null if token authentication is not configured. */
export function beginLogin(
  mechanism: Mechanism,
  { passwords, tokens }: { readonly passwords: UserPasswords; readonly tokens: AccessTokens | null },
): LoginExchange {
  if (mechanism === 'PLAIN') return { next: (message) => loginByPlain(message, passwords) }
  if (mechanism !== 'OAUTHBEARER') return new ScramExchange(mechanism, passwords)
  if (tokens === null) throw new LoginError('token authentication is not enabled')
  return new TokenExchange(tokens)
}

/** Handles `[authorization id] NUL user NUL password` (RFC 4616). */
async function loginByPlain(message: Buffer, passwords: UserPasswords): Promise<LoginStep> {
  const parts = message.toString().split('\0')
  const [authorizationId, user = '', password = ''] = parts
  if (parts.length !== 3) throw new LoginError('Authentication failed: the message of PLAIN is malformed')
  if (authorizationId !== '' && authorizationId !== user) throw new LoginError(SAME_USER_ONLY)
  return { answer: EMPTY, login: await passwordLogin(passwords, user, password) }
}

/** Errors: {@link LoginError}. */
export async function passwordLogin(passwords: UserPasswords, user: string, password: string): Promise<Login> {
  if (user === '' || password === '') throw new LoginError('Authentication failed: give a user name and a password')
  const credential = await passwords.check(user, password)
  if (credential === null) throw new LoginError(WRONG_PASSWORD, user)
  return { user, mechanism: 'PLAIN', expiresAtMs: null, credential }
}

/** Errors: {@link LoginError}. */
export async function tokenLogin(tokens: AccessTokens, token: string): Promise<Login> {
  const answer = await tokens.check(token)
  if ('refusal' in answer) throw new LoginError(`Authentication failed: ${answer.refusal}`)
  return { ...answer, mechanism: 'OAUTHBEARER', credential: null }
}

class ScramExchange implements LoginExchange {
  readonly #mechanism: ScramMechanism
  readonly #scram: ScramLogin
  #credential: Credential | null = null
  #hasBegun = false

  constructor(mechanism: ScramMechanism, passwords: UserPasswords) {
    this.#mechanism = mechanism
    this.#scram = new ScramLogin({
      mechanism,
      serverNonce: randomBytes(NONCE_BYTES).toString('base64url'),
      verifierOfUser: (user) => {
        this.#credential = passwords.credential(mechanism, user)
        return passwords.verifier(mechanism, user)
      },
    })
  }

  next(message: Buffer): LoginStep {
    if (!this.#hasBegun) {
      this.#hasBegun = true
      return { answer: this.#scram.begin(message), login: null }
    }
    const { user, answer } = this.#scram.finish(message)
    // Defense in depth: no proof should match the verifier of an unknown user.
    if (this.#credential === null) throw new LoginError(WRONG_PASSWORD, user)
    return { answer, login: { user, mechanism: this.#mechanism, expiresAtMs: null, credential: this.#credential } }
  }
}

/**
 * RFC 7628: a rejected token gets a response without an error, and authentication fails on the client's next message.
 */
class TokenExchange implements LoginExchange {
  readonly #tokens: AccessTokens
  #refusal: LoginError | null = null

  constructor(tokens: AccessTokens) {
    this.#tokens = tokens
  }

  async next(message: Buffer): Promise<LoginStep> {
    if (this.#refusal !== null) throw this.#refusal
    const { token, authorizationId } = readTokenMessage(message)
    try {
      const login = await tokenLogin(this.#tokens, token)
      if (authorizationId === '' || authorizationId === login.user) return { answer: EMPTY, login }
    } catch (error) {
      if (!(error instanceof LoginError)) throw error
      this.#refusal = error
      return { answer: Buffer.from('{"status":"invalid_token"}'), login: null }
    }
    throw new LoginError(SAME_USER_ONLY)
  }
}
