/**
 * Decides the deletion of versions and subjects. A soft deletion hides a version, but its schema can still be fetched
 * by id. A permanent deletion must follow a soft one, and removes the schema unless another version has it.
 *
 * Invariant: no version is removed while a schema references it.
 */
import { registryError } from '../registry-error.ts'
import { assertWritable, type Decision, decided } from './commands.ts'
import type { RegistryEntry } from './entries.ts'
import { existingVersion, subjectNotFound } from './queries.ts'
import type { RegistryState, VersionInfo } from './registry-state.ts'

const SET_PERMANENT = 'Set permanent=true to delete permanently'
const NOT_SOFT_DELETED = 'was not deleted first before being permanently deleted'

export function decideVersionDeletion(
  state: RegistryState,
  subject: string,
  version: number,
  isPermanent: boolean,
): Decision {
  const found = existingVersion(state, subject, version, true)
  const name = `Subject '${subject}' Version ${version}`
  if (found.deleted && !isPermanent)
    throw registryError('versionSoftDeleted', `${name} was soft deleted. ${SET_PERMANENT}`)
  if (!found.deleted && isPermanent) throw registryError('versionNotSoftDeleted', `${name} ${NOT_SOFT_DELETED}`)
  return deleteVersions(state, subject, [found], isPermanent)
}

export function decideSubjectDeletion(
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
