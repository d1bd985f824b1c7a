/**
 * The server side of SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802, RFC 7677), as used by Kafka clients.
 *
 * ```
 *  client: n,,n=USER,r=NONCE          server: r=NONCE+OURS,s=SALT,i=ITERATIONS
 *  client: c=biws,r=NONCE+OURS,p=PROOF   server: v=SIGNATURE
 * ```
 * Only a verifier is stored, never the password. An unknown user gets a fake salt and fails at the last step, which
 * prevents user enumeration. Invariant: secrets are compared in constant time.
 */
import { timingSafeEqual } from 'node:crypto'
import { type ScramVerifier, saltPassword, scramDigest, scramHmac, scramVerifierOf } from '@stratalog/proto'
import type { ScramMechanism } from '../metadata/security-image.ts'

/** An authentication failure. The message is sent to the client and must not reveal whether the user exists. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError'
  /** The claimed user name, for the log; empty if none was given. */
  readonly user: string

  constructor(message: string, user = '') {
    super(message)
    this.user = user
  }
}

export const ITERATIONS_MIN = 4096
export const ITERATIONS_MAX = 16384
export const WRONG_PASSWORD_MESSAGE = 'Authentication failed: Invalid username or password'

export const AUTHORIZATION_ID_MISMATCH =
  'Authentication failed: Client requested an authorization id that is different from username'

/** Checks a plaintext password against a verifier, for PLAIN and for HTTP and gRPC headers. */
export async function verifyPassword(
  mechanism: ScramMechanism,
  password: string,
  verifier: ScramVerifier,
): Promise<boolean> {
  const { storedKey } = scramVerifierOf(mechanism, await saltPassword(mechanism, password, verifier), verifier)
  return timingSafeEqual(storedKey, verifier.storedKey)
}

export interface ScramOptions {
  readonly mechanism: ScramMechanism
  /** Printable characters without a comma, unique to each exchange. */
  readonly serverNonce: string
  /** Returns the user's verifier. For an unknown user, returns a stable fake verifier that no password matches. */
  readonly verifierOfUser: (user: string) => ScramVerifier
}

interface ExchangeState {
  readonly user: string
  readonly verifier: ScramVerifier
  /** The GS2 header of the client's first message, which its final message must repeat. */
  readonly header: string
  /** The accepted nonces: the standard form, and the form of librdkafka before 2.6.1, with the client's part twice. */
  readonly nonces: readonly string[]
  /** The client's and the server's first messages, which form the start of the signed text. */
  readonly signedPrefix: string
}

/** One SCRAM exchange. Its methods throw {@link AuthenticationError}, which ends it. */
export class ScramServer {
  readonly #options: ScramOptions
  #state: ExchangeState | null = null

  constructor(options: ScramOptions) {
    this.#options = options
  }

  /** @returns the response to the client's first message. */
  begin(message: Buffer): Buffer {
    const { mechanism, serverNonce, verifierOfUser } = this.#options
    const { header, authorizationId, rest } = readHeader(message.toString())
    const [name = '', clientNonce = '', ...extensions] = rest.split(',')
    if (!name.startsWith('n=') || !/^r=[\x21-\x2b\x2d-\x7e]+$/.test(clientNonce)) {
      throw new AuthenticationError(`the first ${mechanism} message is malformed`)
    }
    for (const extension of extensions) {
      if (extension.startsWith('m=')) throw new AuthenticationError(`${mechanism} extensions are not supported`)
      if (extension === 'tokenauth=true') throw new AuthenticationError('delegation tokens are not supported')
    }
    const user = unescapeName(name.slice(2))
    if (authorizationId !== '' && authorizationId !== user) {
      throw new AuthenticationError(AUTHORIZATION_ID_MISMATCH)
    }
    const verifier = verifierOfUser(user)
    const nonce = clientNonce.slice(2) + serverNonce
    const response = `r=${nonce},s=${verifier.salt.toString('base64')},i=${verifier.iterations}`
    this.#state = {
      user,
      verifier,
      header,
      nonces: [`r=${nonce}`, clientNonce + nonce],
      signedPrefix: `${rest},${response}`,
    }
    return Buffer.from(response)
  }

  /** @returns the user and the response to the client's final message. */
  finish(message: Buffer): { readonly user: string; readonly response: Buffer } {
    const { mechanism } = this.#options
    const state = this.#state
    if (state === null) throw new AuthenticationError(`the final ${mechanism} message arrived before the first`)
    this.#state = null
    const text = message.toString()
    const proofAt = text.lastIndexOf(',p=')
    const [binding, nonce = ''] = text.slice(0, Math.max(0, proofAt)).split(',')
    if (binding !== `c=${Buffer.from(state.header).toString('base64')}` || !state.nonces.includes(nonce)) {
      throw new AuthenticationError(`the final ${mechanism} message does not match the first`)
    }
    const signed = `${state.signedPrefix},${text.slice(0, proofAt)}`
    const { storedKey, serverKey } = state.verifier
    const signature = scramHmac(mechanism, storedKey, signed)
    const proof = Buffer.from(text.slice(proofAt + 3), 'base64')
    if (proof.length !== signature.length) throw new AuthenticationError(WRONG_PASSWORD_MESSAGE, state.user)
    const clientKey = Buffer.from(proof.map((byte, index) => byte ^ signature[index]!))
    if (!timingSafeEqual(scramDigest(mechanism, clientKey), storedKey))
      throw new AuthenticationError(WRONG_PASSWORD_MESSAGE, state.user)
    const response = `v=${scramHmac(mechanism, serverKey, signed).toString('base64')}`
    return { user: state.user, response: Buffer.from(response) }
  }
}

/** Parses `n,,` or `y,,`, optionally with `a=NAME`. Kafka clients do not use channel binding. */
function readHeader(text: string): { header: string; authorizationId: string; rest: string } {
  const match = /^([ny]),(?:a=([^,]+))?,/.exec(text)
  if (match === null) throw new AuthenticationError('channel binding is not supported')
  const [header, , authorizationId = ''] = match
  return { header, authorizationId: unescapeName(authorizationId), rest: text.slice(header.length) }
}

/** Decodes a SASL name. `=2C` is a comma and `=3D` an equals sign; any other use of `=` is an error. */
export function unescapeName(text: string): string {
  if (/=(?!2C|3D)/.test(text)) throw new AuthenticationError('the name contains an unescaped "="')
  return text.replaceAll('=2C', ',').replaceAll('=3D', '=')
}
