/**
 * Verifies access tokens (JSON Web Tokens, RFC 7519) against a key set (JWKS, RFC 7517) with `jose`. This module is
 * loaded on first use.
 *
 * Invariant: only public-key signatures are accepted; there are no shared secrets and no `none`.
 */
import { createLocalJWKSet, errors, type JWK, type JWTPayload, type JWTVerifyOptions, jwtVerify } from 'jose'

/** The accepted algorithms. `Ed25519` is the fully specified name (RFC 9864) of `EdDSA` on that curve. */
export const TOKEN_ALGORITHMS: readonly string[] = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
]

export interface TokenRules {
  readonly issuer: string
  /** The accepted audiences. A token must name one of them in `aud`, or else as the client that it was issued to. */
  readonly audiences: readonly string[]
  readonly userClaim: string
  /** How far the issuer's clock may be ahead. */
  readonly clockSkewMs: number
}

/**
 * The result of verifying a token. If it is rejected, `refusal` is the error message for the client, and `isKeyUnknown`
 * means that a newer key set might verify the token.
 */
export type TokenResult =
  | { readonly user: string; readonly expiresAtMs: number }
  | { readonly refusal: string; readonly isKeyUnknown?: boolean }

const PUBLIC_KEY_MEMBERS = ['kty', 'kid', 'alg', 'use', 'n', 'e', 'crv', 'x', 'y'] as const

export class TokenKeySet {
  readonly size: number
  readonly #findKey: ReturnType<typeof createLocalJWKSet>

  /** @param document a JWKS document. Throws if it is not one. */
  constructor(document: string) {
    const keys: unknown = JSON.parse(document)?.keys
    if (!Array.isArray(keys)) throw new Error('a JWKS document must have an array "keys"')
    this.size = keys.length
    this.#findKey = createLocalJWKSet({ keys: keys.map(publicPart) })
  }

  async verify(token: string, rules: TokenRules, nowMs: number): Promise<TokenResult> {
    const options: JWTVerifyOptions = {
      algorithms: [...TOKEN_ALGORITHMS],
      issuer: rules.issuer,
      requiredClaims: ['exp', 'iat'],
      clockTolerance: rules.clockSkewMs / 1000,
      currentDate: new Date(nowMs),
    }
    try {
      return resultOfClaims(await this.#verifiedClaims(token, options), rules, nowMs)
    } catch (error) {
      return resultOfError(error)
    }
  }

  async #verifiedClaims(token: string, options: JWTVerifyOptions): Promise<JWTPayload> {
    try {
      return (await jwtVerify(token, this.#findKey, options)).payload
    } catch (error) {
      // A token without `kid` matches every key of its type.
      if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error
      for await (const key of error) {
        try {
          return (await jwtVerify(token, key, options)).payload
        } catch (cause) {
          if (cause instanceof errors.JWTClaimValidationFailed || cause instanceof errors.JWTExpired) throw cause
        }
      }
      throw new errors.JWSSignatureVerificationFailed()
    }
  }
}

/** Keeps only a key's public fields. Key files often hold the private key too, which `jose` rejects for verifying. */
function publicPart(key: Readonly<Record<string, unknown>> | null): JWK {
  const members = PUBLIC_KEY_MEMBERS.map((name) => [name, key?.[name]])
  return Object.fromEntries(members.filter(([, value]) => typeof value === 'string'))
}

/** Performs the checks that `jose` omits, and returns the token's user and expiry if they pass. */
function resultOfClaims(claims: JWTPayload, rules: TokenRules, nowMs: number): TokenResult {
  const audience = claims.aud ?? claims['client_id'] ?? claims['azp']
  if (audience === undefined) return { refusal: 'the token has no claim "aud", "client_id" or "azp"' }
  if (!rules.audiences.some((each) => [audience].flat().includes(each)))
    return { refusal: 'the token is for another audience' }
  const user = claims[rules.userClaim]
  const expiresAtMs = claims.exp! * 1000
  if (typeof user !== 'string' || user === '') {
    return { refusal: `the token's claim "${rules.userClaim}" must be a user name` }
  }
  if (!Number.isFinite(expiresAtMs)) return { refusal: `the token's claim "exp" is invalid` }
  if (claims.iat! * 1000 > nowMs + rules.clockSkewMs) return { refusal: 'the token is not valid yet' }
  // Allow no clock skew here, because a session that starts already expired would make the client authenticate in a
  // loop.
  if (expiresAtMs <= nowMs) return { refusal: 'the token has expired' }
  return { user, expiresAtMs }
}

function resultOfError(error: unknown): TokenResult {
  if (error instanceof errors.JWTExpired) return { refusal: 'the token has expired' }
  if (error instanceof errors.JWTClaimValidationFailed) return { refusal: claimErrorMessage(error) }
  if (error instanceof errors.JOSEAlgNotAllowed) {
    return { refusal: `tokens must be signed with one of ${TOKEN_ALGORITHMS.join(', ')}` }
  }
  if (error instanceof errors.JWKSNoMatchingKey) {
    return { refusal: 'the token is signed with an unknown key', isKeyUnknown: true }
  }
  // An issuer may rotate a key without changing its id, or use no ids.
  if (error instanceof errors.JWSSignatureVerificationFailed) {
    return { refusal: "the token's signature is invalid", isKeyUnknown: true }
  }
  if (error instanceof errors.JOSEError) return { refusal: 'the token is not a valid signed JWT' }
  return { refusal: "the token's key is malformed, or an RSA key of fewer than 2048 bits", isKeyUnknown: true }
}

function claimErrorMessage({ claim, reason }: errors.JWTClaimValidationFailed): string {
  if (reason === 'missing') return `the token has no claim "${claim}"`
  if (claim === 'iss') return 'the token is from another issuer'
  if (claim === 'nbf' && reason === 'check_failed') return 'the token is not valid yet'
  return `the token's claim "${claim}" is invalid`
}
