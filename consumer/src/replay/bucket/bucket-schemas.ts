/**
 * Finds schemas in a backup, or in the cluster manifests of tiered history. Their files are read for the first record
 * that needs one. A lost file makes its schemas invalid, so that their records can still be exported as bytes.
 */
import {
  isLostObject,
  listClusterManifests,
  type ObjectStore,
  readClusterManifest,
  readSchemaEntries,
  type StoredText,
} from '@stratalog/bucket'
import { schemaFiles } from '@stratalog/bucket/backup'
import { fallbackOn, isStratalogError, StratalogError } from '@stratalog/proto'
import type { SchemaKey, SchemaSource } from '@stratalog/registry'
import { checkedEntry, RegistryState } from '@stratalog/registry/state'
import { type SourceSchemas, type SourceSubject, type StoredSchemas, storedSchemas } from '../schemas/source-schemas.ts'
import type { SourceCallOptions } from '../source.ts'
import { readBackup } from './backup-catalog.ts'

/** The saved schemas of one cluster. */
interface SavedRegistry {
  /** In the order in which they are searched. */
  readonly files: readonly StoredText[]
  /** Null if they are unknown or irrelevant. */
  readonly topicIds: readonly string[] | null
  /** Set if the cluster manifest is lost. */
  readonly error?: StratalogError
}

export class BucketSchemas implements SourceSchemas {
  readonly #store: ObjectStore
  readonly #clusterId: string | undefined
  /** The topics that are being replayed. They select the registry if the bucket has those of several clusters. */
  readonly #topicIds = new Set<string>()
  #registries: readonly SavedRegistry[] = []
  /** Whether the source may have found records that are newer than {@link #registries}. */
  #isStale = true
  /** The registry of each file, or the error of a lost one. */
  readonly #states = new Map<string, RegistryState | StratalogError>()
  /** Settles when the last lookup has. Lookups run in order, so that concurrent ones read each file once. */
  #lookup: Promise<unknown> = Promise.resolve()

  constructor(store: ObjectStore, clusterId: string | undefined) {
    this.#store = store
    this.#clusterId = clusterId
  }

  /** To be called when the source has read a manifest of this topic, or is about to read its records. */
  noteTopic(topicId: string): void {
    this.#topicIds.add(topicId)
    this.#isStale = true
  }

  /** Whether any schemas may have been saved. Errors: the store's. */
  async exist(options: SourceCallOptions): Promise<boolean> {
    await this.#reload(options)
    return this.#registries.some(({ files, error }) => files.length > 0 || error !== undefined)
  }

  /** Errors: INVALID_SCHEMA, also for a lost file or an ambiguous id; the store's. */
  resolve(key: SchemaKey, signal?: AbortSignal): Promise<SchemaSource | null> {
    const lookup = this.#lookup.then(async () => {
      let found = await this.#find(key, { signal })
      // A later run of the backup, or a later cluster manifest, may have added the schema or replaced its file.
      if (isStratalogError(found) || (found === null && this.#isStale)) {
        await this.#reload({ signal })
        found = await this.#find(key, { signal })
      }
      if (isStratalogError(found)) throw new StratalogError('INVALID_SCHEMA', found.message, { cause: found })
      return found
    })
    this.#lookup = lookup.catch(() => undefined)
    return lookup
  }

  /** This and the next method search the files that {@link resolve} has read. */
  async subjectsOf(id: number): Promise<readonly string[]> {
    return (await Promise.all(this.#loaded().map((schemas) => schemas.subjectsOf(id)))).flat()
  }

  async idsOf(subject: string, signal?: AbortSignal): Promise<readonly number[]> {
    // For a topic without records, nothing has been resolved. The search for an id that no schema has reads all files.
    if (this.#states.size === 0) await this.#find(-1, { signal })
    return (await Promise.all(this.#loaded().map((schemas) => schemas.idsOf(subject)))).flat()
  }

  /** Searches the registries of the topics that are being replayed. */
  async subject(name: string, signal?: AbortSignal): Promise<SourceSubject> {
    await this.#find(-1, { signal })
    const subjects = await Promise.all(this.#loaded().map((schemas) => schemas.subject(name)))
    return subjects.find(({ versions }) => versions.length > 0) ?? { versions: [], compatibility: null }
  }

  #loaded(): StoredSchemas[] {
    return [...this.#states.values()].flatMap((state) => (isStratalogError(state) ? [] : storedSchemas(state)))
  }

  async #find(key: SchemaKey, options: SourceCallOptions): Promise<SchemaSource | StratalogError | null> {
    const owners = this.#registries.filter(({ topicIds }) => topicIds?.some((id) => this.#topicIds.has(id)))
    const results: (SchemaSource | StratalogError)[] = []
    for (const registry of owners.length > 0 ? owners : this.#registries) {
      const result = registry.error ?? (await this.#findIn(registry, key, options))
      if (result !== null) results.push(result)
    }
    const distinct = new Set(results.map((result) => JSON.stringify(result)))
    if (distinct.size <= 1) return results[0] ?? null
    const text = `the clusters in ${this.#store.url} have different schemas with this id; replay the topics of one cluster`
    return results.find((result) => isStratalogError(result)) ?? new StratalogError('INVALID_SCHEMA', text)
  }

  async #findIn(
    { files }: SavedRegistry,
    key: SchemaKey,
    options: SourceCallOptions,
  ): Promise<SchemaSource | StratalogError | null> {
    for (const file of files) {
      const state = this.#states.get(keyOfFile(file)) ?? (await this.#read(file, options))
      this.#states.set(keyOfFile(file), state)
      const result = isStratalogError(state) ? state : state.resolve(key)
      if (result !== null) return result
    }
    return null
  }

  async #read(file: StoredText, options: SourceCallOptions): Promise<RegistryState | StratalogError> {
    try {
      return RegistryState.of(await readSchemaEntries(this.#store, file, checkedEntry, options))
    } catch (error) {
      if (!isLostObject(error)) throw error
      return error
    }
  }

  async #reload(options: SourceCallOptions): Promise<void> {
    this.#isStale = false
    try {
      this.#registries = await findRegistries(this.#store, this.#clusterId, options)
    } catch (error) {
      this.#isStale = true
      throw error
    }
    const keys = new Set(this.#registries.flatMap(({ files }) => files.map(keyOfFile)))
    for (const key of this.#states.keys()) if (!keys.has(key)) this.#states.delete(key)
  }
}

function keyOfFile({ path, moreParts = [] }: StoredText): string {
  return [path, ...moreParts.map((part) => part.path)].join()
}

async function findRegistries(
  store: ObjectStore,
  requestedId: string | undefined,
  options: SourceCallOptions,
): Promise<SavedRegistry[]> {
  const backup = await readBackup(store, options).catch(fallbackOn('OBJECT_NOT_FOUND', null))
  if (backup !== null) return [{ files: schemaFiles(backup), topicIds: null }]
  const registries: SavedRegistry[] = []
  for (const { clusterId, key } of await listClusterManifests(store, options)) {
    if (requestedId !== undefined && clusterId !== requestedId) continue
    try {
      const { schemas, topics } = await readClusterManifest(store, key, options)
      registries.push({ files: schemas === undefined ? [] : [schemas], topicIds: topics.map(({ topicId }) => topicId) })
    } catch (error) {
      if (!isLostObject(error)) throw error
      registries.push({ files: [], topicIds: null, error })
    }
  }
  return registries
}
