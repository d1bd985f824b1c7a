/**
 * Client authentication: every call carries a header derived from a password or token.
 *
 * A credentials provider is invoked before the first RPC, and again when most of a token's lifetime has passed or a
 * broker rejects the token. RPCs that start while the provider is running share its result.
 */
import { randomUUID } from 'node:crypto'
import { Metadata } from '@grpc/grpc-js'
import {
  checkOptions,
  messageOf,
  type OptionNames,
  REAUTHENTICATE_HEADER,
  SESSION_HEADER,
  StratalogError,
} from '@stratalog/proto'

export interface PasswordCredentials {
  readonly user: string
  readonly password: string
}

export interface TokenCredentials {
  /** A bearer token, such as a JSON Web Token. */
  readonly token: string
}

export type Credentials = PasswordCredentials | TokenCredentials

/** Called whenever new credentials are needed. It must retry transient failures itself. */
export type CredentialsProvider = () => Credentials | Promise<Credentials>

/** The authorization header for calls. Times are `performance.now()` values. */
interface Header {
  readonly metadata: Metadata
  renewAtMs: number
  readonly expiresAtMs: number
}

const OPTIONS: OptionNames<PasswordCredentials & TokenCredentials> = { user: true, password: true, token: true }
/** The fraction of a token's lifetime after which it is renewed, as in Kafka's clients. */
const RENEWAL_FRACTION = 0.8
/** Minimum time for which a token is used regardless of its expiry, to tolerate clock skew. */
const TOKEN_LIFETIME_MS_MIN = 1_000
/** Delay before a failed renewal is retried, if the old token is still valid. */
const RENEWAL_RETRY_DELAY_MS = 1_000

export class ClientAuthenticator {
  readonly #auth: Credentials | CredentialsProvider
  /** The gRPC metadata objects whose credentials a broker has accepted. */
  readonly #acceptedMetadata = new WeakSet<Metadata>()
  readonly #sessionId: string = randomUUID()
  #header: Header | null = null
  #refreshing: Promise<Header> | null = null

  /** Errors: INVALID_CONFIG naming the option, without its value. */
  constructor(auth: Credentials | CredentialsProvider) {
    this.#auth = auth
    if (typeof auth !== 'function') this.#header = { ...toHeader(auth, this.#sessionId), renewAtMs: Infinity }
  }

  /** The configured credentials; undefined if they come from a provider. */
  get fixedCredentials(): Credentials | undefined {
    return typeof this.#auth === 'function' ? undefined : this.#auth
  }

  /**
   * Returns the credentials for replay worker threads, which authenticate as this client. Rejects if the credentials
   * provider throws.
   */
  async credentials(): Promise<Credentials> {
    return typeof this.#auth === 'function' ? await this.#auth() : this.#auth
  }

  /** Returns the metadata for one call. Errors: SASL_AUTHENTICATION_FAILED if the credentials provider failed. */
  metadata(): Metadata | Promise<Metadata> {
    const header = this.#header
    const nowMs = performance.now()
    if (header !== null && nowMs < header.renewAtMs) return header.metadata
    const next = this.#refreshHeader()
    if (header === null || nowMs >= header.expiresAtMs) return next.then(({ metadata }) => metadata)
    next.catch(() => {
      header.renewAtMs = performance.now() + RENEWAL_RETRY_DELAY_MS
    })
    return header.metadata
  }

  /** Like {@link metadata}, but waits for a renewal that is due. */
  async renewedMetadata(): Promise<Metadata> {
    const header = this.#header
    return (header !== null && performance.now() < header.renewAtMs ? header : await this.#refreshHeader()).metadata
  }

  /** Returns the `performance.now()` time at which this metadata must be renewed; 0 if it has already been replaced. */
  renewalTimeOf(metadata: Metadata): number {
    return this.#header?.metadata === metadata ? this.#header.renewAtMs : 0
  }

  /** Returns the metadata for a health check that re-authenticates this client's open calls on a connection. */
  reauthenticationOf(metadata: Metadata): Metadata {
    const marked = metadata.clone()
    marked.set(REAUTHENTICATE_HEADER, 'true')
    return marked
  }

  /** Records that a broker has accepted a call with this metadata. */
  markAccepted(metadata: Metadata): void {
    this.#acceptedMetadata.add(metadata)
  }

  /**
   * Returns the error to report for a failed call that used this metadata. If a broker rejects provided credentials
   * that it accepted before, they have merely expired. The error then becomes SESSION_ENDED, so that the call may be
   * retried with new credentials.
   */
  classifyError(metadata: Metadata, error: StratalogError): StratalogError {
    const isRejected = error.code === 'SASL_AUTHENTICATION_FAILED'
    if (typeof this.#auth !== 'function' || !(isRejected || error.code === 'SESSION_ENDED')) return error
    if (this.#header?.metadata === metadata) this.#header = null
    return isRejected && this.#acceptedMetadata.has(metadata)
      ? new StratalogError('SESSION_ENDED', error.message, { cause: error })
      : error
  }

  #refreshHeader(): Promise<Header> {
    this.#refreshing ??= this.#fetchHeader().finally(() => {
      this.#refreshing = null
    })
    return this.#refreshing
  }

  async #fetchHeader(): Promise<Header> {
    try {
      this.#header = toHeader(await this.credentials(), this.#sessionId)
      return this.#header
    } catch (cause) {
      const text = `the function of option auth failed to provide credentials: ${messageOf(cause)}`
      throw new StratalogError('SASL_AUTHENTICATION_FAILED', text, { cause, hint: 'See the cause.' })
    }
  }
}

function toHeader(credentials: Credentials, sessionId: string): Header {
  // A non-object is not passed to `checkOptions`, because its error might quote a string that is the password.
  checkOptions('auth', typeof credentials === 'object' ? credentials : {}, OPTIONS)
  const { user, password, token } = (credentials ?? {}) as Partial<PasswordCredentials & TokenCredentials>
  const isToken = token !== undefined
  if (
    isToken
      ? !isNonEmptyString(token) || user !== undefined
      : !isNonEmptyString(user) || !isNonEmptyString(password) || user.includes(':')
  ) {
    throw new StratalogError('INVALID_CONFIG', 'option auth must have a user and a password, or a token', {
      hint: 'Pass { user, password }, { token }, or a function that returns one of them. A user name must not contain a colon.',
      metadata: { field: 'auth' },
    })
  }
  const metadata = new Metadata()
  metadata.set(
    'authorization',
    isToken ? `Bearer ${token}` : `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
  )
  metadata.set(SESSION_HEADER, sessionId)
  const lifetimeMs = isToken ? Math.max(TOKEN_LIFETIME_MS_MIN, lifetimeOf(token)) : Infinity
  const nowMs = performance.now()
  return { metadata, renewAtMs: nowMs + lifetimeMs * RENEWAL_FRACTION, expiresAtMs: nowMs + lifetimeMs }
}

function isNonEmptyString(value: unknown): value is string {
  return typeof value === 'string' && value !== ''
}

/** Returns the time until a JSON Web Token expires, in ms; Infinity for other tokens. */
function lifetimeOf(token: string): number {
  try {
    const claims: unknown = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString())
    const { exp } = claims as { readonly exp?: unknown }
    return typeof exp === 'number' ? exp * 1000 - Date.now() : Infinity
  } catch {
    return Infinity
  }
}
