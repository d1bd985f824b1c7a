/**
 * Checks passwords against the users' stored verifiers.
 *
 * To prevent user enumeration, an unknown user gets a fake verifier. It looks real, is the same on all brokers and
 * matches no password.
 *
 * The number of concurrent key derivations is limited, because each takes milliseconds on the thread pool that
 * `fdatasync` also needs.
 */
import { createHmac } from 'node:crypto'
import type { ScramVerifier } from '@stratalog/proto'
import { newScramVerifier } from '@stratalog/proto'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { Credential, ScramMechanism } from '../metadata/security-image.ts'
import { credentialKey } from '../metadata/security-image.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { ITERATIONS_MIN, verifyPassword } from './scram.ts'

const SCRAM_MECHANISMS: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const DERIVATIONS_MAX = 2
const DIGEST_BYTES: Readonly<Record<ScramMechanism, number>> = { 'SCRAM-SHA-256': 32, 'SCRAM-SHA-512': 64 }

/** The properties of a verifier that a client can observe, apart from random bytes. */
interface VerifierShape {
  readonly saltBytes: number
  readonly iterations: number
}

const DEFAULT_SHAPE: VerifierShape = { saltBytes: 16, iterations: ITERATIONS_MIN }

export class UserPasswords {
  readonly #image: () => Pick<MetadataImage, 'security'>
  readonly #derivations = new Semaphore(DERIVATIONS_MAX)
  /** A cache of the distinct shapes of the stored verifiers. */
  #shapes: readonly VerifierShape[] = []
  /** The credentials map from which `#shapes` was computed. */
  #shapesVersion: object | null = null

  constructor(image: () => Pick<MetadataImage, 'security'>) {
    this.#image = image
  }

  /** An object whose identity changes whenever any user's credentials change. */
  get version(): object {
    return this.#image().security.credentials
  }

  credential(mechanism: ScramMechanism, user: string): Credential | null {
    return this.#image().security.credentials.get(credentialKey({ mechanism, user })) ?? null
  }

  hasUser(user: string): boolean {
    return SCRAM_MECHANISMS.some((mechanism) => this.credential(mechanism, user) !== null)
  }

  /** Whether the credential is still the one that is stored for its user. */
  isCurrent(credential: Credential): boolean {
    const { mechanism, user, salt } = credential
    return this.credential(mechanism, user)?.salt === salt
  }

  verifier(mechanism: ScramMechanism, user: string): ScramVerifier {
    const credential = this.credential(mechanism, user)
    return credential === null ? this.#fakeVerifier(mechanism, user) : verifierOfCredential(credential)
  }

  /**
   * Returns the credential that matches the password, or null. A user can have one credential per SCRAM mechanism. Both
   * mechanisms are always tried, so that the timing reveals nothing.
   */
  async check(user: string, password: string): Promise<Credential | null> {
    const attempts = SCRAM_MECHANISMS.map(async (mechanism) => {
      const credential = this.credential(mechanism, user)
      const verifier = this.verifier(mechanism, user)
      return (await this.#derivations.run(() => verifyPassword(mechanism, password, verifier))) ? credential : null
    })
    return (await Promise.all(attempts)).find((credential) => credential !== null) ?? null
  }

  #fakeVerifier(mechanism: ScramMechanism, user: string): ScramVerifier {
    const { secret } = this.#image().security
    const bytesFor = (purpose: string): Buffer =>
      createHmac('sha512', secret ?? '')
        .update(`${purpose} ${credentialKey({ mechanism, user })}`)
        .digest()
    const shapes = this.#knownShapes()
    const { saltBytes, iterations } = shapes[bytesFor('shape').readUInt32BE(0) % shapes.length] ?? DEFAULT_SHAPE
    const key = bytesFor('key').subarray(0, DIGEST_BYTES[mechanism])
    return {
      salt: bytesFor('salt').subarray(0, saltBytes),
      storedKey: key,
      serverKey: key,
      iterations,
    }
  }

  /**
   * Returns the distinct shapes of the stored verifiers. Each fake verifier imitates one of them. A fixed shape would
   * stand out, because Kafka's tools create longer salts than Stratalog does.
   */
  #knownShapes(): readonly VerifierShape[] {
    const { credentials } = this.#image().security
    if (credentials !== this.#shapesVersion) {
      const shapes = new Map<string, VerifierShape>()
      for (const { salt, iterations } of credentials.values()) {
        const saltBytes = Buffer.byteLength(salt, 'base64')
        shapes.set(`${saltBytes} ${iterations}`, { saltBytes, iterations })
      }
      this.#shapes = [...shapes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, shape]) => shape)
      this.#shapesVersion = credentials
    }
    return this.#shapes
  }
}

function verifierOfCredential({ salt, storedKey, serverKey, iterations }: Credential): ScramVerifier {
  return {
    salt: Buffer.from(salt, 'base64'),
    storedKey: Buffer.from(storedKey, 'base64'),
    serverKey: Buffer.from(serverKey, 'base64'),
    iterations,
  }
}

/** Derives the stored credential from a new password. */
export async function newCredential(user: string, mechanism: ScramMechanism, password: string): Promise<Credential> {
  const { salt, storedKey, serverKey, iterations } = await newScramVerifier(mechanism, password, ITERATIONS_MIN)
  return {
    user,
    mechanism,
    iterations,
    salt: salt.toString('base64'),
    storedKey: storedKey.toString('base64'),
    serverKey: serverKey.toString('base64'),
  }
}
