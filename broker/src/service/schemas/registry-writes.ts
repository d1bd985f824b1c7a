/**
 * Registers, deletes and restores schemas. This broker parses and checks a schema against its copy of the registry, and
 * the leader applies the change unless that copy was outdated.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { REGISTRY_CODES, registryCodeOf, registryError, type SubjectVersion } from '@stratalog/registry'
import {
  assertRegistrable,
  checkedEntry,
  decide,
  existingVersion,
  findRegistered,
  type RegisterCommand,
  type RegistryCommand,
  registrationBasis,
} from '@stratalog/registry/state'
import { atCapacity } from '../../runtime/capacities.ts'
import { KeyedQueue } from '../../runtime/keyed-queue.ts'
import { assertAuthorized } from '../../security/call-authorization.ts'
import {
  findInlinedVersion,
  type RegistryCaller,
  type RegistryParts,
  resolveReferences,
  type SchemaRequest,
  type VersionSelector,
} from './registry-parts.ts'

/** Limits the registrations in progress on this broker. Each counts its schema's length plus the overhead. */
const PENDING_BYTES_MAX = 32 * 1024 * 1024
const PENDING_OVERHEAD_BYTES = 8192
/** How long a registration is checked again while other brokers keep changing its subject. */
const CONTENTION_TIMEOUT_MS = 20_000
const ALREADY_DELETED: readonly number[] = [REGISTRY_CODES.subjectSoftDeleted, REGISTRY_CODES.versionSoftDeleted]

export class RegistryWrites {
  readonly #parts: RegistryParts
  /** Concurrent registrations under one subject would outdate each other's checks. */
  readonly #bySubject = new KeyedQueue()
  #pendingBytes = 0

  constructor(parts: RegistryParts) {
    this.#parts = parts
  }

  /**
   * Returns the version that has the schema, whether it is new or not.
   * Errors: INVALID_SCHEMA, INCOMPATIBLE_SCHEMA, SCHEMA_REQUEST_REJECTED, SCHEMA_REGISTRY_UNAVAILABLE, OVERLOADED.
   */
  async register(caller: RegistryCaller, request: SchemaRequest): Promise<SubjectVersion> {
    const { authorizer, clock } = this.#parts
    authorizer.assert(caller, 'write', request.subject)
    // Forcing has the same effect as changing the compatibility level.
    if (request.isForced) authorizer.assert(caller, 'alter-configs', request.subject)
    // Ids are shared by all subjects, so choosing one affects other users.
    if (request.id !== null) authorizer.assert(caller, 'alter', null)
    const bytes = request.definition.schema.length + PENDING_OVERHEAD_BYTES
    if (this.#pendingBytes + bytes > PENDING_BYTES_MAX) {
      throw atCapacity(
        'schema-requests',
        new StratalogError('OVERLOADED', 'too many schema registrations are in progress'),
      )
    }
    const deadlineMs = clock.monotonicMs() + CONTENTION_TIMEOUT_MS
    this.#pendingBytes += bytes
    try {
      return await this.#bySubject.run(request.subject, async () => {
        while (clock.monotonicMs() < deadlineMs && !caller.signal.aborted) {
          const registered = await this.#tryToRegister(caller, request)
          if (registered !== null) return registered
        }
        throw new StratalogError(
          'SCHEMA_REGISTRY_UNAVAILABLE',
          `subject '${request.subject}' is busy with other registrations`,
        )
      })
    } finally {
      this.#pendingBytes -= bytes
    }
  }

  /** Returns the deleted version. Errors: SCHEMA_NOT_FOUND, SCHEMA_REQUEST_REJECTED, SCHEMA_REGISTRY_UNAVAILABLE. */
  async deleteVersion(
    caller: RegistryCaller,
    subject: string,
    selector: VersionSelector,
    isPermanent: boolean,
  ): Promise<number> {
    this.#parts.authorizer.assert(caller, 'delete', subject)
    const state = await this.#parts.link.current()
    // The command names a number, so that a retry cannot delete a second version.
    const version = selector === 'latest' ? existingVersion(state, subject, selector, isPermanent).version : selector
    await this.#delete(caller, { type: 'delete-version', subject, version, isPermanent })
    return version
  }

  /** Returns the deleted versions. Errors: as {@link deleteVersion}. */
  async deleteSubject(caller: RegistryCaller, subject: string, isPermanent: boolean): Promise<readonly number[]> {
    this.#parts.authorizer.assert(caller, 'delete', subject)
    const lastVersion = existingVersion(await this.#parts.link.current(), subject, 'latest', true).version
    return await this.#delete(caller, { type: 'delete-subject', subject, lastVersion, isPermanent })
  }

  /** Adds entries from a backup. Errors: INVALID_REQUEST, SCHEMA_REQUEST_REJECTED, SCHEMA_REGISTRY_UNAVAILABLE. */
  async restore(caller: RegistryCaller, entries: readonly unknown[]): Promise<void> {
    this.#parts.authorizer.assert(caller, 'alter', null)
    if (entries.length > 0) await this.#parts.link.execute({ type: 'restore', entries: entries.map(checkedEntry) })
  }

  /** Returns null if the subject changed during the checks. */
  async #tryToRegister(caller: RegistryCaller, request: SchemaRequest): Promise<SubjectVersion | null> {
    const { link, checks, audit } = this.#parts
    const { subject, id, version, guid } = request
    const state = await link.current()
    const isImport = id !== null
    const definition = resolveReferences(this.#parts, caller, state, request.definition, isImport)
    const basis = registrationBasis(state, subject, definition.references)
    const { compatibilityLevel, normalize } = state.config(subject)
    const isNormalized = !isImport && (request.isNormalized || normalize === true)
    const versions = state.versions(subject)
    const inherited = isImport ? undefined : state.schema(versions.at(-1)?.id ?? 0)?.metadata
    const withMetadata = { ...definition, metadata: definition.metadata ?? inherited }
    // A producer must be able to register an imported schema again, even if that would not be accepted as a new one.
    const { schema } = await checks.inspect(state, withMetadata, { isStrict: false, isNormalized, guid })
    const command: RegisterCommand = { type: 'register', subject, schema, isNormalized, id, version, basis }
    const isOutdated = (): boolean =>
      link.state !== state || registrationBasis(state, subject, definition.references) !== basis
    const asSent = { ...command, schema: { ...schema, metadata: definition.metadata } }
    const existing =
      findRegistered(state, asSent) ??
      (isImport || version !== null
        ? undefined
        : await findInlinedVersion(this.#parts, caller, state, versions, asSent))
    if (isOutdated()) return null
    if (existing !== undefined) return { ...state.schema(existing.id)!, ...existing }
    // Only a new version depends on the mode, so that producers keep working while the registry is read-only.
    assertRegistrable(state, subject, id)
    if (!isImport) {
      const candidate = await checks.inspectNextVersion(state, subject, withMetadata, { isNormalized, guid })
      if (isOutdated()) return null
      const level = request.isForced ? 'NONE' : compatibilityLevel
      const violations = await checks.violations(state, candidate, level, versions, caller.signal)
      if (violations.length > 0) throw incompatibleSchema(subject, violations)
    }
    assertAuthorized(caller)
    const result = await link.execute(command)
    if (result.isOutdated) return null
    const registered = { subject, version: result.versions[0]!, id: result.id! }
    audit.change(caller, { change: 'schema-registered', ...registered })
    // The id may be an existing one, whose GUID was imported.
    return { ...schema, guid: state.schema(registered.id)?.guid ?? schema.guid, ...registered }
  }

  /** The link must have just caught up. */
  async #delete(
    caller: RegistryCaller,
    command: Extract<RegistryCommand, { isPermanent: boolean }>,
  ): Promise<readonly number[]> {
    const { link } = this.#parts
    const expected = decide(link.state, command, { sizeBytesMax: 0, recoveryCount: 0 }).result
    assertAuthorized(caller)
    let wasRetried = false
    const { versions } = await link
      .execute(command, () => {
        wasRetried = true
      })
      .catch((error: unknown) => {
        // An earlier attempt has succeeded, but its response was lost.
        const isGone =
          isStratalogError(error, 'SCHEMA_NOT_FOUND') || ALREADY_DELETED.includes(registryCodeOf(error) ?? 0)
        if (wasRetried && isGone) return expected
        throw error
      })
    return versions
  }
}

function incompatibleSchema(subject: string, violations: readonly string[]): StratalogError {
  const text = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`
  return registryError('incompatibleSchema', `${text}, details: ${violations.join('; ')}`)
}
