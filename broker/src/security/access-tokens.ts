/**
 * Authentication with access tokens (OAUTHBEARER, RFC 7628): the client's message, and the cache of the issuer's keys.
 *
 * Keys are read at startup, periodically, and when no cached key verifies a token. Such tokens trigger at most one read
 * in ten seconds, across all connections. Cached keys stay in use while a read is in flight and after a read fails, so
 * only tokens with an unknown key wait for the key server.
 */
import { messageOf } from '@stratalog/proto'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { loadModule } from '../runtime/load-module.ts'
import type { TokenKeySet, TokenResult, TokenRules } from './json-web-token.ts'
import { AuthenticationError, unescapeName } from './scram.ts'

export interface AccessTokensOptions extends TokenRules {
  /** Returns the JWKS document. */
  readonly readKeys: () => Promise<string>
  readonly refreshMs: number
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'every'>
  readonly logger: Pick<EventLog, 'warn'>
}

const RELOAD_INTERVAL_MS_MIN = 10_000
const NO_KEYS_REJECTION: TokenResult = { refusal: "the broker cannot read the token issuer's keys", isKeyUnknown: true }

export class AccessTokens {
  readonly #options: AccessTokensOptions
  /** Stops refreshing the keys. */
  readonly close: () => void
  /** Null until the first read has succeeded. */
  #keys: TokenKeySet | null = null
  #document = ''
  #reading: Promise<void> | null = null
  #lastReadStartMs = Number.NEGATIVE_INFINITY

  constructor(options: AccessTokensOptions) {
    this.#options = options
    this.close = options.clock.every(options.refreshMs, () => void this.#readKeys())
    void this.#readKeys()
  }

  /** An opaque object that is replaced whenever the issuer's keys change. Compare it by identity to detect a change. */
  get version(): object | null {
    return this.#keys
  }

  async check(token: string): Promise<TokenResult> {
    const keys = this.#keys
    const result = await this.#verify(token)
    if (!('refusal' in result) || !result.isKeyUnknown) return result
    const isReadDue = this.#options.clock.monotonicMs() - this.#lastReadStartMs >= RELOAD_INTERVAL_MS_MIN
    await (isReadDue ? this.#readKeys() : this.#reading)
    return this.#keys === keys ? result : await this.#verify(token)
  }

  async #verify(token: string): Promise<TokenResult> {
    return (await this.#keys?.verify(token, this.#options, this.#options.clock.nowMs())) ?? NO_KEYS_REJECTION
  }

  /** Reads the issuer's keys. Concurrent callers share one read. Never rejects. */
  #readKeys(): Promise<void> {
    const { readKeys, clock, logger } = this.#options
    const read = async (): Promise<void> => {
      this.#lastReadStartMs = clock.monotonicMs()
      try {
        const [document, { TokenKeySet }] = await Promise.all([
          readKeys(),
          loadModule(() => import('./json-web-token.ts')),
        ])
        if (this.#keys !== null && document === this.#document) return
        this.#keys = new TokenKeySet(document)
        this.#document = document
      } catch (error) {
        const reason = messageOf(error)
        logger.warn({ reason, knownKeys: this.#keys?.size ?? 0 }, 'the keys that verify access tokens cannot be read')
      }
    }
    this.#reading ??= read().finally(() => {
      this.#reading = null
    })
    return this.#reading
  }
}

const SEPARATOR = '\u0001'
const AUTH_FIELD_PREFIX = 'auth='

/**
 * Parses the client's message: `n,[a=USER],^Aauth=Bearer TOKEN^A[KEY=VALUE^A]^A`, where `^A` is the byte 0x01.
 * Errors: AuthenticationError.
 */
export function readTokenMessage(message: Buffer): { readonly token: string; readonly authorizationId: string } {
  const text = message.toString()
  const [head = '', ...pairs] = text.split(SEPARATOR)
  const header = /^n,(?:a=([^,]*))?,$/.exec(head)
  const value = pairs.find((pair) => pair.startsWith(AUTH_FIELD_PREFIX))?.slice(AUTH_FIELD_PREFIX.length) ?? ''
  const token = /^bearer +([\w.-]+)$/i.exec(value)?.[1]
  if (header === null || token === undefined || !text.endsWith(SEPARATOR + SEPARATOR)) {
    throw new AuthenticationError('Authentication failed: the OAUTHBEARER message is malformed')
  }
  return { token, authorizationId: unescapeName(header[1] ?? '') }
}
