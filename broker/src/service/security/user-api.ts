/**
 * Manages users that authenticate with a password. Passwords are never stored or returned; only their SCRAM verifiers
 * are.
 */

import { newScramVerifier, type ScramVerifier, StratalogError, scramVerifierOf } from '@stratalog/proto'
import {
  type Credential,
  credentialKey,
  type ScramMechanism,
  type SecurityImage,
  type SecurityRecord,
} from '../../metadata/security-image.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { ITERATIONS_MAX, ITERATIONS_MIN } from '../../security/scram.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { isEncryptedOrLocal } from './authentication-api.ts'
import { checkName } from './checked-name.ts'
import type { ChangeOptions, SecurityChanges } from './security-changes.ts'

export type { Credential, ScramMechanism } from '../../metadata/security-image.ts'

export interface UserDescription {
  readonly user: string
  /** At least one. */
  readonly credentials: readonly Pick<Credential, 'mechanism' | 'iterations'>[]
}

/** Sets a user's credential for one mechanism. A null `verifier` removes the credential. */
export interface CredentialChange {
  readonly mechanism: ScramMechanism
  readonly verifier: ScramVerifier | null
}

export interface UserChange {
  readonly user: string
  readonly credentials: readonly CredentialChange[]
}

const SCRAM_MECHANISMS: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512']
const SALT_BYTES_MAX = 1_024
const KEY_BYTES: Readonly<Record<ScramMechanism, number>> = { 'SCRAM-SHA-256': 32, 'SCRAM-SHA-512': 64 }

export class UserApi {
  readonly #changes: SecurityChanges
  readonly #access: ServiceContext['access']

  constructor(changes: SecurityChanges, access: ServiceContext['access']) {
    this.#access = access
    this.#changes = changes
  }

  /**
   * Lists all users sorted by name, or those in `names` in that order. Per-user errors: RESOURCE_NOT_FOUND,
   * DUPLICATE_RESOURCE.
   */
  async list(
    context: RequestContext,
    names: readonly string[] = [],
  ): Promise<readonly (UserDescription | { readonly user: string; readonly error: StratalogError })[]> {
    const { credentials } = await this.#changes.read(context, 'describe')
    const users = Map.groupBy(credentials.values(), ({ user }) => user)
    const wanted = new Set<string>(names.length === 0 ? [...users.keys()].sort() : [])
    const repeated = new Set<string>()
    for (const name of names) {
      if (wanted.has(name)) repeated.add(name)
      wanted.add(name)
    }
    return Array.from(wanted, (user) => {
      if (repeated.has(user))
        return { user, error: new StratalogError('DUPLICATE_RESOURCE', `${user} is listed twice`) }
      const known = users.get(user)?.map(({ mechanism, iterations }) => ({ mechanism, iterations }))
      return known === undefined ? { user, error: unknownUser(user) } : { user, credentials: known }
    })
  }

  /** Returns the password verifiers by user. They are as sensitive as the passwords. */
  async export(context: RequestContext): Promise<ReadonlyMap<string, readonly Credential[]>> {
    const { credentials } = await this.#changes.read(context, 'alter')
    this.#changes.auditExport(context)
    return Map.groupBy(credentials.values(), ({ user }) => user)
  }

  /**
   * Sets and removes credentials. Per-user errors: UNACCEPTABLE_CREDENTIAL, RESOURCE_NOT_FOUND, DUPLICATE_RESOURCE.
   *
   * @param read converts a request item to a change; throws if the item is invalid.
   * @returns the error for each user, or null.
   */
  async change<Item>(
    context: RequestContext,
    items: readonly Item[],
    read: (item: Item) => UserChange,
    options: ChangeOptions = {},
  ): Promise<(StratalogError | null)[]> {
    const records = (item: Item, image: SecurityImage): SecurityRecord[] => recordsOf(read(item), image)
    return await this.#changes.changeEach(context, 'alter', items, records, options)
  }

  /**
   * Creates a user or changes its password, for all mechanisms. Intended for clients that cannot compute verifiers
   * themselves.
   *
   * Errors: CLUSTER_AUTHORIZATION_FAILED; UNACCEPTABLE_CREDENTIAL, also if the password was sent over an insecure
   * connection.
   */
  async setPassword(
    context: RequestContext,
    user: string,
    password: string,
    { validateOnly = false, replace = true }: { readonly validateOnly?: boolean; readonly replace?: boolean } = {},
  ): Promise<void> {
    const known = [...(await this.#changes.read(context, 'alter')).credentials.values()].some(
      (each) => each.user === user,
    )
    if (known && !replace) {
      const hint = "Choose another name, or change that user's password."
      throw new StratalogError('DUPLICATE_RESOURCE', `the user ${JSON.stringify(user)} exists`, { hint })
    }
    if (!known && /:|^\s|\s$/.test(user)) {
      const hint = 'Choose another name. Basic authentication ends the name at its first colon.'
      throw new StratalogError('UNACCEPTABLE_CREDENTIAL', 'the user name has a colon, or a space at an end', { hint })
    }
    if (!isEncryptedOrLocal(context.connection)) {
      const text = 'passwords are not accepted over a connection without TLS, where others can read them'
      const hint = 'Use https or a broker on this host, and choose another password: this one was sent in the clear.'
      throw new StratalogError('UNACCEPTABLE_CREDENTIAL', text, { hint })
    }
    if (password === '') throw new StratalogError('UNACCEPTABLE_CREDENTIAL', 'the password is empty')
    const credentials: CredentialChange[] = []
    for (const mechanism of SCRAM_MECHANISMS) {
      credentials.push({ mechanism, verifier: await newScramVerifier(mechanism, password, ITERATIONS_MIN) })
    }
    await this.change(context, [{ user, credentials }], (change) => change, { isAllOrNothing: true, validateOnly })
  }

  /**
   * Removes a user with all its credentials. Errors: RESOURCE_NOT_FOUND.
   * @returns the mechanisms that the user had; none for a retry.
   */
  async remove(context: RequestContext, user: string, options: ChangeOptions = {}): Promise<readonly ScramMechanism[]> {
    const { credentials } = await this.#changes.read(context, 'alter')
    if (this.#changes.wasApplied(options)) return []
    const userCredentials = [...credentials.values()].filter((credential) => credential.user === user)
    if (userCredentials.length === 0) throw unknownUser(user)
    const isOtherAdministrator = ({ user: other }: Credential): boolean =>
      other !== user &&
      this.#access.allows(
        { connection: context.connection, clientId: '', principal: { ...context.principal, name: other } },
        'alter',
        'cluster',
        CLUSTER,
      )
    if (context.principal.name === user && ![...credentials.values()].some(isOtherAdministrator)) {
      const hint = 'Add another user who may alter the cluster first, or remove this one as another administrator.'
      throw new StratalogError('INVALID_REQUEST', `${user} is the last administrator with a password`, { hint })
    }
    const records = userCredentials.map(({ mechanism }) => ({ type: 'credential-removed', user, mechanism }) as const)
    await this.#changes.change(context, records, options)
    return userCredentials.map(({ mechanism }) => mechanism)
  }
}

/**
 * Derives a verifier from a salted password, which must be kept as secret as the password itself. As in Kafka, the
 * salted password may have any length except 0. Errors: UNACCEPTABLE_CREDENTIAL.
 */
export function verifierOfSaltedPassword(
  mechanism: ScramMechanism,
  saltedPassword: Buffer,
  salted: Pick<ScramVerifier, 'salt' | 'iterations'>,
): ScramVerifier {
  if (saltedPassword.length === 0) throw new StratalogError('UNACCEPTABLE_CREDENTIAL', 'the salted password is empty')
  return scramVerifierOf(mechanism, saltedPassword, salted)
}

function recordsOf({ user, credentials }: UserChange, image: SecurityImage): SecurityRecord[] {
  if (user === '') throw new StratalogError('UNACCEPTABLE_CREDENTIAL', 'the user name is empty')
  checkName('user', user)
  const mechanisms = credentials.map(({ mechanism }) => mechanism)
  if (new Set(mechanisms).size < mechanisms.length) {
    throw new StratalogError('DUPLICATE_RESOURCE', `the request changes a credential of ${user} twice`)
  }
  return credentials.map(({ mechanism, verifier }) => {
    if (verifier === null) {
      if (!image.credentials.has(credentialKey({ user, mechanism }))) throw unknownUser(user, mechanism)
      return { type: 'credential-removed', user, mechanism }
    }
    checkVerifier(mechanism, verifier)
    const { salt, storedKey, serverKey, iterations } = verifier
    const bytes = { salt: base64(salt), storedKey: base64(storedKey), serverKey: base64(serverKey) }
    return { type: 'credential-set', user, mechanism, iterations, ...bytes }
  })
}

function checkVerifier(mechanism: ScramMechanism, { salt, storedKey, serverKey, iterations }: ScramVerifier): void {
  const reject = (text: string): never => {
    throw new StratalogError('UNACCEPTABLE_CREDENTIAL', text)
  }
  if (!(iterations >= ITERATIONS_MIN && iterations <= ITERATIONS_MAX)) {
    reject(`the credential has ${iterations} iterations; it must have ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`)
  }
  if (salt.length === 0 || salt.length > SALT_BYTES_MAX) {
    reject(`the salt has ${salt.length} bytes; it must have 1 to ${SALT_BYTES_MAX}`)
  }
  const bytes = KEY_BYTES[mechanism]
  if (storedKey.length !== bytes || serverKey.length !== bytes) reject(`keys of ${mechanism} have ${bytes} bytes`)
}

function unknownUser(user: string, mechanism?: ScramMechanism): StratalogError {
  const what = mechanism === undefined ? 'password' : `password for ${mechanism}`
  return new StratalogError('RESOURCE_NOT_FOUND', `there is no user ${JSON.stringify(user)} with a ${what}`)
}

function base64(bytes: Buffer): string {
  return bytes.toString('base64')
}
