/** The schemas of a replay's source: those of a registry that is reachable, or of a registry's stored state. */
import { fallbackOn, isStratalogError, mapConcurrently } from '@stratalog/proto'
import type { CompatibilityLevel, SchemaResolver, SubjectVersion } from '@stratalog/registry'
import {
  connectSchemaRegistry,
  type SchemaRegistryClient,
  type SchemaRegistryOptions,
} from '@stratalog/registry/client'
import type { RegistryState } from '@stratalog/registry/state'

/** The optional methods let an export find the schema versions that its sample has missed. */
export interface SourceSchemas extends SchemaResolver {
  /** Lists the subjects that have a schema as a version. */
  subjectsOf?(id: number, signal?: AbortSignal): Promise<readonly string[]>
  /** Lists the ids of a subject's latest versions, including soft-deleted ones, oldest first. */
  idsOf?(subject: string, signal?: AbortSignal): Promise<readonly number[]>
  subject?(name: string, signal?: AbortSignal): Promise<SourceSubject>
  /** Set if the registry is reachable. */
  readonly client?: SchemaRegistryClient
}

export interface SourceSubject {
  /** Including soft-deleted ones, oldest first; empty if there is no such subject. */
  readonly versions: readonly SubjectVersion[]
  /** Null if the subject has no level of its own. */
  readonly compatibility: CompatibilityLevel | null
}

const LISTED_VERSION_COUNT_MAX = 200
const REQUEST_CONCURRENCY = 8

/** Its lists are empty if the registry rejects the request, as access to schemas by id is sufficient for an export. */
export function registrySchemas(registry: SchemaRegistryClient): SourceSchemas {
  return {
    resolve: (key, signal) => registry.resolve(key, signal),
    client: registry,
    async subject(name, signal) {
      const options = { deleted: true, signal }
      const numbers = await registry.versions(name, options).catch(fallbackOn('SCHEMA_NOT_FOUND', []))
      if (numbers.length === 0) return { versions: [], compatibility: null }
      const live = await registry.versions(name, { signal }).catch(fallbackOn('SCHEMA_NOT_FOUND', [] as number[]))
      return {
        versions: await mapConcurrently(numbers, REQUEST_CONCURRENCY, async (number) => {
          return { ...(await registry.version(name, number, options)), deleted: !live.includes(number) }
        }),
        compatibility: await registry
          .compatibility(name, { signal })
          .catch(fallbackOn('SCHEMA_REQUEST_REJECTED', null)),
      }
    },
    async subjectsOf(id, signal) {
      const versions = await registry.versionsWithId(id, { deleted: true, signal }).catch(emptyIfRejected)
      return versions.map(({ subject }) => subject)
    },
    async idsOf(subject, signal) {
      const options = { deleted: true, signal }
      const versions = await registry.versions(subject, options).catch(emptyIfRejected)
      const idsOfVersion = (version: number): Promise<number[]> =>
        registry.version(subject, version, options).then(({ id }) => [id], emptyIfRejected)
      return (
        await mapConcurrently(versions.slice(-LISTED_VERSION_COUNT_MAX), REQUEST_CONCURRENCY, idsOfVersion)
      ).flat()
    },
  }
}

/** @param registry replaces the source's own schemas. */
export async function schemasOf(
  source: { schemas?(options: { signal: AbortSignal | undefined }): Promise<SourceSchemas | null> },
  registry: string | SchemaRegistryOptions | undefined,
  signal: AbortSignal | undefined,
): Promise<SourceSchemas | null> {
  if (registry !== undefined) return registrySchemas(connectSchemaRegistry(registry))
  return (await source.schemas?.({ signal })) ?? null
}

export type StoredSchemas = Required<Omit<SourceSchemas, 'client'>>

export function storedSchemas(state: RegistryState): StoredSchemas {
  return {
    subject: async (name) => ({
      versions: state.versions(name, true).map((version) => ({ ...state.schema(version.id)!, ...version })),
      compatibility: state.ownConfig(name)?.compatibilityLevel ?? null,
    }),
    resolve: async (key) => state.resolve(key),
    subjectsOf: async (id) => state.versionsWithId(id).map(({ subject }) => subject),
    idsOf: async (subject) =>
      state
        .versions(subject, true)
        .slice(-LISTED_VERSION_COUNT_MAX)
        .map(({ id }) => id),
  }
}

function emptyIfRejected(error: unknown): never[] {
  if (isStratalogError(error) && !error.retriable && error.code !== 'CANCELLED') return []
  throw error
}
