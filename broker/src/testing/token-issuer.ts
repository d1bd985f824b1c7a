/** Issues access tokens for tests, and provides the keys with which a broker verifies them. */
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto'

export class TokenIssuer {
  readonly #keyId: string
  readonly #privateKey: KeyObject
  /** The JWKS document with the public key. */
  readonly keys: string

  constructor(keyId = 'first') {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    this.#keyId = keyId
    this.#privateKey = privateKey
    this.keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: keyId, use: 'sig' }] })
  }

  /**
   * Returns the settings that make a broker accept this issuer's tokens.
   * @param location The HTTPS URL or file path from which the broker loads {@link keys}.
   */
  settings(location: string): Record<string, string> {
    return {
      'sasl.oauthbearer.jwks.endpoint.url': location,
      'sasl.oauthbearer.expected.issuer': 'https://issuer.example',
      'sasl.oauthbearer.expected.audience': 'stratalog',
    }
  }

  tokenFor(user: string, lifetimeMs = 60_000): string {
    const nowS = Date.now() / 1000
    const claims = {
      iss: 'https://issuer.example',
      aud: 'stratalog',
      sub: user,
      iat: nowS,
      exp: nowS + lifetimeMs / 1000,
    }
    const signingInput = [{ alg: 'ES256', kid: this.#keyId }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.')
    const signature = sign('sha256', Buffer.from(signingInput), { key: this.#privateKey, dsaEncoding: 'ieee-p1363' })
    return `${signingInput}.${signature.toString('base64url')}`
  }
}
