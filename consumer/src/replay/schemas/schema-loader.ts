/** Loads the schemas that a replay's records name. The registry is not accessed until a record names a schema. */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { type MissingSchema, type RecordSchema, SchemaCache, type SchemaKey } from '@stratalog/registry'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { VersionOrders } from '../columnar/version-order.ts'
import type { ReplaySource } from '../source.ts'
import { type SourceSchemas, schemasOf } from './source-schemas.ts'

export type LoadedSchema = RecordSchema | MissingSchema

/** Bounds the schemas that are retained in addition to the cache's. */
const LOADED_COUNT_MAX = 4096
/**
 * Binary data, such as 64-bit integers, can name another id in every record. After this many unknown ids in a topic's
 * keys or values, only the ids that the registry lists for them are still requested.
 */
const UNKNOWN_COUNT_MAX = 256
const RELATED_SUBJECT_COUNT_MAX = 100
const REPLAY_ALTERNATIVES = 'Or use another registry with schemaRegistry, or export bytes with decode: false.'
const UNLISTED: MissingSchema = { kind: 'unknown', reason: 'the registry does not list the schema for this topic' }
const NO_REGISTRY_REASONS: Readonly<Record<ReplaySource['kind'], string>> = {
  cluster: 'the cluster has no schema registry',
  folder: 'the data directory has no replica of the schema registry (__stratalog_schemas-0)',
  bucket: 'the bucket has no copy of the schema registry',
}

/** The history of the lookups for the keys or the values of one topic. */
export class SubjectLookups {
  readonly subject: string
  readonly foundKeys: Set<SchemaKey> = new Set()
  unknownCount = 0
  /** The only keys that are still requested; null if all are. */
  allowedKeys: ReadonlySet<SchemaKey> | null = null

  constructor(subject: string) {
    this.subject = subject
  }
}

export class SchemaLoader {
  readonly #source: ReplaySource
  readonly #registry: string | SchemaRegistryOptions | undefined
  readonly #signal: AbortSignal | undefined
  readonly #alternatives: string
  readonly #loaded = new Map<SchemaKey, LoadedSchema>()
  /** Undefined until it is opened; null if the source has no schemas. */
  #opened: { readonly schemas: SourceSchemas; readonly cache: SchemaCache } | null | undefined

  /**
   * @param registry replaces the source's own schemas.
   * @param alternatives ends the hint of a registry's error.
   */
  constructor(
    source: ReplaySource,
    registry: string | SchemaRegistryOptions | undefined,
    signal?: AbortSignal,
    alternatives: string = REPLAY_ALTERNATIVES,
  ) {
    this.#alternatives = alternatives
    this.#source = source
    this.#registry = registry
    this.#signal = signal
  }

  /** Returns undefined if the schema has yet to be loaded. */
  get(key: SchemaKey, { allowedKeys }: SubjectLookups): LoadedSchema | undefined {
    if (this.#opened === null) return { kind: 'unknown', reason: NO_REGISTRY_REASONS[this.#source.kind] }
    return this.#loaded.get(key) ?? (allowedKeys === null || allowedKeys.has(key) ? undefined : UNLISTED)
  }

  /** Afterwards, and until the next call, `get` has a result for all these keys. Errors: those of the registry. */
  async load(keysBySubject: ReadonlyMap<SubjectLookups, Iterable<SchemaKey>>): Promise<void> {
    if (this.#loaded.size > LOADED_COUNT_MAX) this.#loaded.clear()
    for (const [lookups, keys] of keysBySubject) {
      for (const key of keys) {
        if (this.get(key, lookups) !== undefined) continue
        const schema = await this.fetch(key)
        this.#loaded.set(key, schema)
        if (!('kind' in schema)) lookups.foundKeys.add(key)
        else if (schema.kind === 'unknown' && ++lookups.unknownCount === UNKNOWN_COUNT_MAX) {
          const { subject, foundKeys } = lookups
          lookups.allowedKeys = new Set([...foundKeys, ...(await this.versionOrders(subject, foundKeys)).flat()])
        }
      }
    }
  }

  /** Errors: those of the registry, except for a schema that is missing, invalid or not authorized. */
  async fetch(key: SchemaKey): Promise<LoadedSchema> {
    try {
      const opened = await this.#open()
      if (opened === null) return { kind: 'unknown', reason: NO_REGISTRY_REASONS[this.#source.kind] }
      return (await opened.cache.load(new Set([key]), this.#signal)).get(key)!
    } catch (error) {
      // Binary data may happen to name the schema of a topic that the user cannot access.
      if (isStratalogError(error, 'TOPIC_AUTHORIZATION_FAILED')) return { kind: 'invalid', reason: error.message }
      if (!isStratalogError(error) || error.code === 'CANCELLED') throw error
      throw new StratalogError(error.code, `schema ${key} cannot be loaded: ${error.message}`, {
        cause: error,
        metadata: error.metadata,
        hint: `${error.hint} ${this.#alternatives}`,
      })
    }
  }

  /**
   * Lists the ids of a subject's versions, and of the subjects of those used schemas that it does not have. Errors: those
   * of an unavailable registry.
   */
  async versionOrders(subject: string, usedKeys: Iterable<SchemaKey>): Promise<VersionOrders> {
    const schemas = (await this.#open())?.schemas
    const ids = new Set<number>()
    const orders = new Map<string, number[]>()
    const list = async (name: string): Promise<void> => {
      if (orders.has(name) || orders.size >= RELATED_SUBJECT_COUNT_MAX) return
      const knownCount = ids.size
      for (const id of (await schemas?.idsOf?.(name, this.#signal)) ?? []) ids.add(id)
      orders.set(name, [...ids].slice(knownCount))
    }
    await list(subject)
    for (const key of usedKeys) {
      if (typeof key !== 'number' || ids.has(key)) continue
      for (const other of (await schemas?.subjectsOf?.(key, this.#signal)) ?? []) await list(other)
    }
    return [...orders.values()]
  }

  async #open(): Promise<{ readonly schemas: SourceSchemas; readonly cache: SchemaCache } | null> {
    if (this.#opened !== undefined) return this.#opened
    const schemas = await schemasOf(this.#source, this.#registry, this.#signal)
    this.#opened = schemas === null ? null : { schemas, cache: new SchemaCache(schemas) }
    return this.#opened
  }
}
