/**
 * Fetches and parses the schemas that records name. Fetching is asynchronous and decoding is not, so a reader first
 * loads the schemas of a batch, and then decodes its records with the result.
 */
import { isStratalogError } from '@stratalog/proto'
import { parseSchema } from '../formats/load-format.ts'
import type { SchemaKey, SchemaResolver } from '../schema-types.ts'
import { BoundedSchemaMap } from './bounded-schema-map.ts'
import { RecordSchema } from './record-schema.ts'
import { UnknownIdLimit } from './unknown-id-limit.ts'

/** The reason why records with a schema id cannot be decoded. */
export interface MissingSchema {
  /** `unknown` often means that the data is binary, and only happens to begin like a schema id. */
  readonly kind: 'unknown' | 'invalid'
  readonly reason: string
}

export type LoadedSchemas = ReadonlyMap<SchemaKey, RecordSchema | MissingSchema>

interface CacheEntry {
  readonly schema: RecordSchema | MissingSchema
  readonly expiresAtMs: number
  readonly weight: number
}

const ENTRY_WEIGHT = 2048
/** An unknown id is requested again after this time, because its schema may have been imported. */
const UNKNOWN_EXPIRY_MS = 30_000

export class SchemaCache {
  readonly #resolver: SchemaResolver
  readonly #entries = new BoundedSchemaMap<SchemaKey, CacheEntry>()
  readonly #unknownIds = new UnknownIdLimit()

  constructor(resolver: SchemaResolver) {
    this.#resolver = resolver
  }

  /**
   * Returns an entry for every key, synchronously if all are cached.
   * Errors: those of the resolver, such as SCHEMA_REGISTRY_UNAVAILABLE. They are not cached.
   */
  load(keys: ReadonlySet<SchemaKey>, signal?: AbortSignal): LoadedSchemas | Promise<LoadedSchemas> {
    const loaded = new Map<SchemaKey, RecordSchema | MissingSchema>()
    const uncached: SchemaKey[] = []
    const nowMs = performance.now()
    for (const key of keys) {
      const entry = this.#entries.get(key)
      if (entry !== undefined && entry.expiresAtMs > nowMs) loaded.set(key, entry.schema)
      else uncached.push(key)
    }
    return uncached.length === 0 ? loaded : this.#fetchInto(loaded, uncached, signal)
  }

  async #fetchInto(
    loaded: Map<SchemaKey, RecordSchema | MissingSchema>,
    keys: readonly SchemaKey[],
    signal: AbortSignal | undefined,
  ): Promise<LoadedSchemas> {
    for (const key of keys) {
      const isAllowed = this.#unknownIds.allowsRequest(key, performance.now())
      loaded.set(key, isAllowed ? this.#store(key, await this.#fetch(key, signal)) : unknownSchema(key))
    }
    return loaded
  }

  async #fetch(key: SchemaKey, signal: AbortSignal | undefined): Promise<CacheEntry> {
    try {
      const source = await this.#resolver.resolve(key, signal)
      if (source === null) {
        this.#unknownIds.countUnknown(performance.now())
        return { schema: unknownSchema(key), expiresAtMs: performance.now() + UNKNOWN_EXPIRY_MS, weight: ENTRY_WEIGHT }
      }
      const weight = [source, ...source.dependencies].reduce((sum, { schema }) => sum + schema.length, ENTRY_WEIGHT)
      return { schema: new RecordSchema(source.schemaType, await parseSchema(source)), expiresAtMs: Infinity, weight }
    } catch (error) {
      if (!isStratalogError(error, 'INVALID_SCHEMA')) throw error
      const schema: MissingSchema = { kind: 'invalid', reason: `schema ${key} cannot be used: ${error.message}` }
      return { schema, expiresAtMs: Infinity, weight: ENTRY_WEIGHT }
    }
  }

  #store(key: SchemaKey, entry: CacheEntry): RecordSchema | MissingSchema {
    this.#entries.set(key, entry)
    return entry.schema
  }
}

function unknownSchema(key: SchemaKey): MissingSchema {
  return { kind: 'unknown', reason: `the registry has no schema ${key}` }
}
