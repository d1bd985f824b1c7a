/** The registry's state machine: turns a command into the entries that carry it out. It does not change the state. */
import { registryError } from '../registry-error.ts'
import { assertWritable, type Decision, type DecisionContext, decided, type RegistryCommand } from './commands.ts'
import { decideRegistration } from './decide-registration.ts'
import { decideRestore } from './decide-restore.ts'
import type { RegistryEntry } from './entries.ts'
import { existingVersion, subjectNotFound } from './queries.ts'
import { type RegistryState, sizeOfEntry, type VersionInfo } from './registry-state.ts'

const SET_PERMANENT = 'Set permanent=true to delete permanently'
const NOT_SOFT_DELETED = 'was not deleted first before being permanently deleted'

type CommandOf<Type> = Extract<RegistryCommand, { type: Type }>

/** Errors: SCHEMA_NOT_FOUND, INVALID_SCHEMA, SCHEMA_REQUEST_REJECTED. */
export function decide(state: RegistryState, command: RegistryCommand, context: DecisionContext): Decision {
  const decision = decideUnlimited(state, command, context)
  const addedBytes = decision.entries.reduce((sum, entry) => sum + (isNew(state, entry) ? sizeOfEntry(entry) : 0), 0)
  if (addedBytes === 0 || state.sizeBytes + addedBytes <= context.sizeBytesMax) return decision
  const text = `The registry is full: it holds ${state.sizeBytes} bytes, and schema.registry.bytes.max is ${context.sizeBytesMax}`
  context.onFull?.(text)
  throw registryError('notPermitted', `${text}. Delete unused subjects permanently, or raise the setting`)
}

function decideUnlimited(state: RegistryState, command: RegistryCommand, context: DecisionContext): Decision {
  switch (command.type) {
    case 'register':
      return decideRegistration(state, command, context)
    case 'delete-version':
      return decideVersionDeletion(state, command.subject, command.version, command.isPermanent)
    case 'delete-subject':
      return decideSubjectDeletion(state, command.subject, command.lastVersion, command.isPermanent)
    case 'set-config':
      return decideConfig(state, command)
    case 'set-mode':
      return decideMode(state, command)
    case 'restore':
      return decideRestore(state, command.entries)
  }
}

function decideConfig(state: RegistryState, { subject, config }: CommandOf<'set-config'>): Decision {
  assertWritable(state, subject)
  const own = state.ownConfig(subject) ?? null
  const value = config === null ? null : { ...own, ...config }
  return decided(JSON.stringify(value) === JSON.stringify(own) ? [] : [{ kind: 'config', subject, value }])
}

function decideMode(state: RegistryState, { subject, mode, isForced }: CommandOf<'set-mode'>): Decision {
  if (mode === 'IMPORT' && state.mode(subject) !== 'IMPORT' && !isForced) {
    const subjects = subject === null ? state.subjects() : [subject]
    if (subjects.some((each) => state.versions(each).length > 0)) {
      throw registryError(
        'notPermitted',
        'Cannot import since found existing subjects. Set force=true to import anyway',
      )
    }
  }
  return decided(mode === (state.ownMode(subject) ?? null) ? [] : [{ kind: 'mode', subject, value: mode }])
}

/** Whether an entry makes the registry grow. The few entries of the whole registry do not count. */
function isNew(state: RegistryState, entry: RegistryEntry): boolean {
  switch (entry.kind) {
    case 'schema':
      return true
    case 'version':
      return state.version(entry) === undefined
    case 'config':
      return entry.subject !== null && state.ownConfig(entry.subject) === undefined
    case 'mode':
      return entry.subject !== null && state.ownMode(entry.subject) === undefined
    case 'sequence':
      return false
  }
}

/**
 * A soft deletion hides a version, but its schema can still be fetched by id. A permanent deletion must follow a soft
 * one, and removes the schema unless another version has it. The same holds for subjects.
 *
 * Invariant: no version is removed while a schema references it.
 */
function decideVersionDeletion(state: RegistryState, subject: string, version: number, isPermanent: boolean): Decision {
  const found = existingVersion(state, subject, version, true)
  const name = `Subject '${subject}' Version ${version}`
  if (found.deleted && !isPermanent)
    throw registryError('versionSoftDeleted', `${name} was soft deleted. ${SET_PERMANENT}`)
  if (!found.deleted && isPermanent) throw registryError('versionNotSoftDeleted', `${name} ${NOT_SOFT_DELETED}`)
  return deleteVersions(state, subject, [found], isPermanent)
}

function decideSubjectDeletion(
  state: RegistryState,
  subject: string,
  lastVersion: number,
  isPermanent: boolean,
): Decision {
  const all = state.versions(subject, true).filter(({ version }) => version <= lastVersion)
  if (all.length === 0) throw subjectNotFound(subject)
  const live = all.filter(({ deleted }) => !deleted)
  const name = `Subject '${subject}'`
  if (live.length === 0 && !isPermanent)
    throw registryError('subjectSoftDeleted', `${name} was soft deleted. ${SET_PERMANENT}`)
  if (live.length > 0 && isPermanent) throw registryError('subjectNotSoftDeleted', `${name} ${NOT_SOFT_DELETED}`)
  return deleteVersions(state, subject, isPermanent ? all : live, isPermanent)
}

function deleteVersions(
  state: RegistryState,
  subject: string,
  versions: readonly VersionInfo[],
  isPermanent: boolean,
): Decision {
  assertWritable(state, subject)
  const doomed = new Set(versions)
  for (const version of versions) {
    const referrer = state.referrersOf(version).find((each) => !doomed.has(each) && (isPermanent || !each.deleted))
    if (referrer === undefined) continue
    const text = `One or more references exist to version ${version.version} of subject '${subject}'`
    throw registryError('referenceExists', `${text}, such as from schema ${referrer.id}`)
  }
  // Descending, because a version may reference an earlier one.
  const entries = versions.toReversed().map(
    ({ version, id }): RegistryEntry => ({
      kind: 'version',
      subject,
      version,
      value: isPermanent ? null : { id, deleted: true },
    }),
  )
  if (isPermanent) entries.push(...leftovers(state, subject, doomed))
  return decided(
    entries,
    versions.map(({ version }) => version),
  )
}

/** Deletes the schemas that no version has any more, and the settings of a subject without versions. */
function leftovers(state: RegistryState, subject: string, doomed: ReadonlySet<VersionInfo>): RegistryEntry[] {
  const entries: RegistryEntry[] = []
  for (const id of new Set([...doomed].map((version) => version.id))) {
    if (state.versionsWithId(id).every((each) => doomed.has(each))) entries.push({ kind: 'schema', id, value: null })
  }
  if (doomed.size < state.versions(subject, true).length) return entries
  if (state.ownConfig(subject) !== undefined) entries.push({ kind: 'config', subject, value: null })
  if (state.ownMode(subject) !== undefined) entries.push({ kind: 'mode', subject, value: null })
  return entries
}
