/**
 * Decides a registration: whether the schema exists already, and which id and version it gets.
 *
 * Parsing and compatibility checks are too slow for the leader's event loop, so the broker that received the request
 * has done them. The command states the *basis* of those checks, and is applied only if that has not changed since.
 *
 * Invariant: the registry never issues an id twice, even after the schema was permanently deleted.
 */
import { invalidSchema } from '../formats/format.ts'
import { VERSION_COUNT_MAX } from '../limits.ts'
import { registryError } from '../registry-error.ts'
import type { SchemaReference } from '../schema-types.ts'
import { assertWritable, type Decision, type DecisionContext, decided, type RegisterCommand } from './commands.ts'
import { INT32_MAX, type RegistryEntry } from './entries.ts'
import { findVersion, hasSameMetadata } from './queries.ts'
import type { RegistryState, VersionInfo } from './registry-state.ts'

/**
 * The ids that are skipped after each recovery from a lost majority. The lost replicas may have issued ids that the
 * survivor does not know, and records may carry them. If no replica survives, the ids continue from this number, so it
 * also exceeds typical imported ids.
 */
export const RECOVERY_ID_GAP = 1_000_000

/** Summarizes everything on which the parsing and checking of a new version depend. */
export function registrationBasis(
  state: RegistryState,
  subject: string,
  references: readonly SchemaReference[],
): string {
  const referenced = references.map((reference) => state.version(reference) ?? null)
  return JSON.stringify([state.config(subject), state.versions(subject).map(({ id }) => id), referenced])
}

/** Errors: SCHEMA_REQUEST_REJECTED unless the subject's mode allows the registration. */
export function assertRegistrable(state: RegistryState, subject: string, id: number | null): void {
  assertWritable(state, subject)
  const isImporting = state.mode(subject) === 'IMPORT'
  if (isImporting === (id !== null)) return
  const reason = isImporting ? 'is in import mode, so a schema must have an id' : 'is not in import mode'
  throw registryError('notPermitted', `Subject '${subject}' ${reason}`)
}

/** Returns the version that makes the registration a repetition. */
export function findRegistered(state: RegistryState, command: Omit<RegisterCommand, 'basis'>): VersionInfo | undefined {
  const { subject, schema, isNormalized, id, version } = command
  const candidates = state
    .versions(subject)
    .filter((each) => (id === null || each.id === id) && (version === null || each.version === version))
  return findVersion(state, candidates, schema, isNormalized)
}

export function decideRegistration(state: RegistryState, command: RegisterCommand, context: DecisionContext): Decision {
  const { subject, schema } = command
  assertRegistrable(state, subject, command.id)
  const registered = findRegistered(state, command)
  if (registered !== undefined) return decided([], [registered.version], registered.id)
  if (command.basis !== registrationBasis(state, subject, schema.references)) {
    return { entries: [], result: { isOutdated: true, id: null, versions: [] } }
  }
  const versions = state.versions(subject, true)
  const id = chooseId(state, command, context)
  const version = chooseVersion(versions, command, context)
  const entries: RegistryEntry[] = []
  if (id > state.sequence.lastId) {
    // An import says nothing about the ids that lost replicas have issued, so it does not settle a recovery.
    const { recoveryCount } = command.id === null ? context : state.sequence
    entries.push({ kind: 'sequence', value: { lastId: id, recoveryCount } })
  }
  if (state.schema(id) === undefined) entries.push({ kind: 'schema', id, value: schema })
  entries.push({ kind: 'version', subject, version, value: { id, deleted: false } })
  // As in Confluent's registry, the new version replaces soft-deleted ones with the same schema.
  for (const old of versions) {
    const isReplaced = old.deleted && old.id === id && old.version < version && state.referrersOf(old).length === 0
    if (isReplaced) entries.push({ kind: 'version', subject, version: old.version, value: null })
  }
  return decided(entries, [version], id)
}

function chooseId(state: RegistryState, { id, schema }: RegisterCommand, context: DecisionContext): number {
  const sameIds = state.idsWithDigest(schema.digest).filter((each) => hasSameMetadata(state.schema(each)!, schema))
  if (id !== null) {
    if (state.schema(id) === undefined || sameIds.includes(id)) return id
    throw registryError('notPermitted', `Overwrite new schema with id ${id} is not permitted: it has another schema`)
  }
  if (sameIds[0] !== undefined) return sameIds[0]
  const { lastId, recoveryCount } = state.sequence
  const recoveryGap = Math.max(0, context.recoveryCount - recoveryCount) * RECOVERY_ID_GAP
  const nextId = lastId + 1 + recoveryGap + (context.skippedIdCount ?? 0)
  if (nextId <= INT32_MAX) return nextId
  throw registryError('notPermitted', `The registry has no ids left: the limit is ${INT32_MAX}`)
}

/** @param versions all versions of the subject, including soft-deleted ones. */
function chooseVersion(
  versions: readonly VersionInfo[],
  { subject, id, version }: RegisterCommand,
  context: DecisionContext,
): number {
  const nextVersion = (versions.at(-1)?.version ?? 0) + 1
  if (versions.length >= VERSION_COUNT_MAX || (version ?? nextVersion) > INT32_MAX) {
    const text = `Subject '${subject}' has reached the limit of ${VERSION_COUNT_MAX} versions, or version ${INT32_MAX}`
    context.onFull?.(text)
    throw registryError('notPermitted', `${text}; delete old versions permanently`)
  }
  if (version === null || version === nextVersion) return nextVersion
  if (id === null) throw invalidSchema(`its version is ${version}, but the next version is ${nextVersion}`)
  const existing = versions.find((each) => each.version === version)
  if (existing === undefined || existing.id === id) return version
  throw registryError('notPermitted', `Version ${version} of subject '${subject}' already has schema ${existing.id}`)
}
