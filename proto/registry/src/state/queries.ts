/** Finds subjects and versions, with the errors that the Confluent Schema Registry API specifies. */
import type { StratalogError } from '@stratalog/proto'
import { registryError } from '../registry-error.ts'
import type { StoredSchema } from './entries.ts'
import type { RegistryState, VersionInfo, VersionName } from './registry-state.ts'

export function subjectNotFound(subject: string): StratalogError {
  return registryError('subjectNotFound', `Subject '${subject}' not found.`)
}

export function versionNotFound(version: number): StratalogError {
  return registryError('versionNotFound', `Version ${version} not found.`)
}

/** Returns a subject's versions; never empty. Errors: SCHEMA_NOT_FOUND. */
export function existingVersions(state: RegistryState, subject: string, includesDeleted: boolean): VersionInfo[] {
  const versions = state.versions(subject, includesDeleted)
  if (versions.length === 0) throw subjectNotFound(subject)
  return versions
}

/** Errors: SCHEMA_NOT_FOUND. */
export function existingVersion(
  state: RegistryState,
  subject: string,
  version: number | 'latest',
  includesDeleted: boolean,
): VersionInfo {
  const versions = existingVersions(state, subject, includesDeleted)
  if (version === 'latest') return versions.at(-1)!
  const found = versions.find((each) => each.version === version)
  if (found === undefined) throw versionNotFound(version)
  return found
}

/** Returns the latest of `versions` that has this schema. A schema without metadata matches any metadata. */
export function findVersion(
  state: RegistryState,
  versions: readonly VersionInfo[],
  schema: StoredSchema,
  isNormalized: boolean,
): VersionInfo | undefined {
  return versions.findLast(({ id }) => {
    const stored = state.schema(id)!
    const isSame = isNormalized ? stored.normalDigest === schema.normalDigest : stored.digest === schema.digest
    return isSame && (schema.metadata === undefined || hasSameMetadata(stored, schema))
  })
}

export function hasSameMetadata(a: StoredSchema, b: StoredSchema): boolean {
  return JSON.stringify(a.metadata) === JSON.stringify(b.metadata)
}

/**
 * Whether `test` accepts the subject of one of these versions, or of a version that references one of them, directly or
 * indirectly. A client that may read a schema must also be able to read its references.
 */
export function isUsedBySubject(
  state: RegistryState,
  versions: readonly VersionName[],
  test: (subject: string) => boolean,
): boolean {
  const reached = new Set(versions)
  for (const version of reached) {
    if (test(version.subject)) return true
    for (const referrer of state.referrersOf(version)) reached.add(referrer)
  }
  return false
}
