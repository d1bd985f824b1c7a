/** The stored form of a password (RFC 5802, RFC 7677), which verifies the password without revealing it. */
import { createHash, createHmac, pbkdf2, randomBytes } from 'node:crypto'
import { promisify } from 'node:util'
import type { SCRAM_MECHANISMS } from './access-codes.ts'

type Mechanism = keyof typeof SCRAM_MECHANISMS

/**
 * A stored password. Keep it secret: an attacker who has it and one intercepted SCRAM exchange can
 * authenticate as the user.
 */
export interface ScramVerifier {
  readonly salt: Buffer
  readonly storedKey: Buffer
  readonly serverKey: Buffer
  readonly iterations: number
}

const DIGESTS = { 'SCRAM-SHA-256': { hash: 'sha256', bytes: 32 }, 'SCRAM-SHA-512': { hash: 'sha512', bytes: 64 } }
const SALT_BYTES = 16

const deriveKey = promisify(pbkdf2)

export async function newScramVerifier(
  mechanism: Mechanism,
  password: string,
  iterations: number,
): Promise<ScramVerifier> {
  const saltParameters = { salt: randomBytes(SALT_BYTES), iterations }
  return scramVerifierOf(mechanism, await saltPassword(mechanism, password, saltParameters), saltParameters)
}

/** Computes SCRAM's SaltedPassword with PBKDF2, which takes some milliseconds on the thread pool. */
export function saltPassword(
  mechanism: Mechanism,
  password: string,
  { salt, iterations }: Pick<ScramVerifier, 'salt' | 'iterations'>,
): Promise<Buffer> {
  const { hash, bytes } = DIGESTS[mechanism]
  return deriveKey(password, salt, iterations, bytes, hash)
}

export function scramVerifierOf(
  mechanism: Mechanism,
  saltedPassword: Buffer,
  { salt, iterations }: Pick<ScramVerifier, 'salt' | 'iterations'>,
): ScramVerifier {
  const clientKey = scramHmac(mechanism, saltedPassword, 'Client Key')
  const serverKey = scramHmac(mechanism, saltedPassword, 'Server Key')
  return { salt, iterations, storedKey: scramDigest(mechanism, clientKey), serverKey }
}

export function scramHmac(mechanism: Mechanism, key: Buffer, text: string): Buffer {
  return createHmac(DIGESTS[mechanism].hash, key).update(text).digest()
}

export function scramDigest(mechanism: Mechanism, bytes: Buffer): Buffer {
  return createHash(DIGESTS[mechanism].hash).update(bytes).digest()
}
