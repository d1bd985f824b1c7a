/** Reads the content of a registry for an import. */
import { isStratalogError, mapConcurrently } from '@stratalog/proto'
import {
  REGISTRY_CODES,
  type RegistryMode,
  registryCodeOf,
  type SchemaConfig,
  type SchemaRegistryClient,
  type SubjectVersion,
} from '@stratalog/registry/client'
import { unlessMissing } from '../open-registry.ts'
import { REQUEST_CONCURRENCY, readVersions } from '../read-subjects.ts'

/** Something that an import cannot carry over. */
export interface Omission {
  /** Null for the whole registry. */
  readonly subject: string | null
  readonly version: number | null
  readonly reason: string
  /** Whether a schema is missing as a result, so that records with its id cannot be decoded. */
  readonly isSchemaMissing: boolean
}

/** A subject, or the whole registry. Its settings are null if it has none of its own. */
export interface Scope {
  readonly config: SchemaConfig | null
  readonly mode: RegistryMode | null
  /** In ascending order, including soft-deleted versions. */
  readonly versions: readonly SubjectVersion[]
}

export interface RegistryContent {
  /** The key null stands for the whole registry. */
  readonly scopes: ReadonlyMap<string | null, Scope>
  readonly omissions: readonly Omission[]
}

/** Apicurio cuts the list of a subject's versions here, before it applies an offset. */
const LISTED_VERSIONS_MAX = 500
/** The statuses of a registry that does not serve settings, or not to this user. */
const SETTINGS_UNAVAILABLE: readonly (number | null)[] = [403, 405]

/** A subject that does not exist has an empty scope, and one that the registry cannot have has none. */
export async function readContent(
  registry: SchemaRegistryClient,
  subjects: readonly string[],
  signal: AbortSignal,
): Promise<RegistryContent> {
  const omissions: Omission[] = []
  const entries = await mapConcurrently([null, ...subjects], REQUEST_CONCURRENCY, async (subject) => {
    try {
      return [[subject, await readScope(registry, subject, omissions, signal)] as const]
    } catch (error) {
      if (!isStratalogError(error) || registryCodeOf(error) !== REGISTRY_CODES.invalidSubject) throw error
      omissions.push({ subject, version: null, reason: error.message, isSchemaMissing: true })
      return []
    }
  })
  return { scopes: new Map(entries.flat()), omissions }
}

async function readScope(
  registry: SchemaRegistryClient,
  subject: string | null,
  omissions: Omission[],
  signal: AbortSignal,
): Promise<Scope> {
  const readSetting = <Value>(name: string, request: Promise<Value>): Promise<Value | null> =>
    unlessMissing(request).catch((error: unknown) => {
      if (!isStratalogError(error) || !SETTINGS_UNAVAILABLE.includes(registryCodeOf(error))) throw error
      const reason = `its ${name} cannot be read: ${error.message}`
      omissions.push({ subject, version: null, reason, isSchemaMissing: false })
      return null
    })
  return {
    versions: subject === null ? [] : await readSchemas(registry, subject, omissions, signal),
    config: await readSetting('configuration', registry.config(subject, { signal })),
    mode: await readSetting('mode', registry.mode(subject, { signal })),
  }
}

async function readSchemas(
  registry: SchemaRegistryClient,
  subject: string,
  omissions: Omission[],
  signal: AbortSignal,
): Promise<SubjectVersion[]> {
  const options = { deleted: true, signal }
  const versions: SubjectVersion[] = []
  for (const { version, deleted } of (await unlessMissing(readVersions(registry, subject, options))) ?? []) {
    try {
      versions.push({ ...(await registry.version(subject, version, options)), subject, deleted })
    } catch (error) {
      if (!isStratalogError(error, 'INVALID_SCHEMA') && !isStratalogError(error, 'SCHEMA_NOT_FOUND')) throw error
      omissions.push({ subject, version, reason: error.message, isSchemaMissing: true })
    }
  }
  if (versions.length === LISTED_VERSIONS_MAX) {
    const { version } = await registry.version(subject, 'latest', { signal })
    const reason = `the registry lists only its first ${LISTED_VERSIONS_MAX} versions`
    if (version > versions.at(-1)!.version) omissions.push({ subject, version, reason, isSchemaMissing: true })
  }
  return versions
}
