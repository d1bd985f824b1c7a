/** Derives the stored credential from a new password. */
import { newScramVerifier } from '@stratalog/proto'
import type { Credential, ScramMechanism } from '../metadata/security-image.ts'
import { ITERATIONS_MIN } from './scram.ts'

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
