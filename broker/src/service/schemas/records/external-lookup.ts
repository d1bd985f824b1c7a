/**
 * Finds the schemas of records in the registry at `schema.registry.url`, and caches them. The broker reads it with its
 * own credentials, so it applies the cluster's ACLs to the names of that registry's subjects.
 */
import { fallbackOn, isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import {
  BoundedSchemaMap,
  registryError,
  type SchemaDefinition,
  type SchemaKey,
  subjectOf,
  UnknownIdLimit,
} from '@stratalog/registry'
import type { RegistryCallOptions, SchemaRegistryClient } from '@stratalog/registry/client'
import type { Clock } from '../../../runtime/clock.ts'
import type { SubjectAuthorizer } from '../subject-authorizer.ts'
import { type KeyedSource, keyedSource } from '../worker/keyed-source.ts'
import type { DecodeFailure, SchemaSelector, TopicCaller } from './record-types.ts'
import {
  RegistryWait,
  type SchemaLookup,
  type SelectedSchema,
  unknownSchema,
  unreadableSchema,
  unusableSchema,
} from './schema-lookup.ts'

export interface ExternalLookupOptions {
  readonly client: SchemaRegistryClient
  readonly authorizer: Pick<SubjectAuthorizer, 'assert' | 'mayDescribe'>
  /** Whether ACLs are enforced. */
  readonly isEnforced: boolean
  readonly clock: Clock
}

interface CacheEntry {
  readonly schema: KeyedSource | DecodeFailure
  /** The subjects that have the schema. Empty unless ACLs are enforced. */
  readonly subjects: readonly string[]
  readonly expiresAtMs: number
  readonly weight: number
}

const ENTRY_WEIGHT = 1024
/** An expired schema stays in use until the registry has responded again. */
const EXPIRY_MS = 30_000
const REQUEST_TIMEOUT_MS = 3000
const CONCURRENT_REQUESTS = 8

export class ExternalLookup implements SchemaLookup {
  readonly #options: ExternalLookupOptions
  readonly #wait: RegistryWait
  readonly #closed = new AbortController()
  /** Both maps are keyed by {@link cacheKeyOf}. */
  readonly #entries = new BoundedSchemaMap<string, CacheEntry>()
  readonly #inFlight = new Map<string, Promise<CacheEntry>>()
  readonly #unknownIds = new UnknownIdLimit()

  constructor(options: ExternalLookupOptions) {
    this.#options = options
    this.#wait = new RegistryWait(options.clock)
  }

  async find(
    reader: TopicCaller,
    keys: ReadonlySet<SchemaKey>,
  ): Promise<ReadonlyMap<SchemaKey, KeyedSource | DecodeFailure>> {
    const found = new Map<SchemaKey, KeyedSource | DecodeFailure>()
    const expired: SchemaKey[] = []
    const nowMs = this.#options.clock.monotonicMs()
    for (const key of keys) {
      const entry = this.#entries.get(cacheKeyOf(reader, key))
      const isFresh = entry !== undefined && entry.expiresAtMs > nowMs
      if (entry === undefined || (!isFresh && 'cause' in entry.schema)) continue
      found.set(key, this.#authorized(reader, key, entry))
      if (!isFresh) expired.push(key)
    }
    const fetchAll = (wanted: readonly SchemaKey[], into: typeof found) =>
      this.#wait.run(() => this.#fetchInto(into, reader, wanted))
    if (expired.length > 0) void fetchAll(expired, new Map())
    const missing = [...keys].filter((key) => !found.has(key))
    const outage = missing.length === 0 ? null : await fetchAll(missing, found)
    return new Map(Array.from(keys, (key) => [key, found.get(key) ?? outage!]))
  }

  async select(writer: TopicCaller, selector: SchemaSelector): Promise<SelectedSchema> {
    const { client, authorizer, clock } = this.#options
    if ('subject' in selector) authorizer.assert(writer.caller, 'describe', selector.subject)
    const schemaKey =
      'key' in selector ? selector.key : (await client.version(selector.subject, selector.version, this.#call)).id
    const cached = this.#entries.get(cacheKeyOf(writer, schemaKey))
    const isUsable = cached !== undefined && !('cause' in cached.schema) && cached.expiresAtMs > clock.monotonicMs()
    const entry = isUsable ? cached : await this.#fetchOnce(writer, schemaKey)
    const source = 'key' in selector ? this.#authorized(writer, schemaKey, entry) : entry.schema
    if ('cause' in source) throw errorOf(source)
    return { schemaKey, source }
  }

  close(): void {
    this.#closed.abort()
  }

  get #call(): RegistryCallOptions {
    return { signal: this.#closed.signal, timeoutMs: REQUEST_TIMEOUT_MS }
  }

  #authorized({ caller }: TopicCaller, key: SchemaKey, { schema, subjects }: CacheEntry): KeyedSource | DecodeFailure {
    const { authorizer, isEnforced } = this.#options
    if ('cause' in schema || !isEnforced) return schema
    return subjects.some((subject) => authorizer.mayDescribe(caller, subject)) ? schema : unreadableSchema(key)
  }

  /** Stops at the first error. */
  async #fetchInto(
    found: Map<SchemaKey, KeyedSource | DecodeFailure>,
    reader: TopicCaller,
    keys: readonly SchemaKey[],
  ): Promise<void> {
    await mapConcurrently(keys, CONCURRENT_REQUESTS, async (key) => {
      const isAllowed = this.#unknownIds.allowsRequest(key, this.#options.clock.monotonicMs())
      found.set(key, isAllowed ? this.#authorized(reader, key, await this.#fetchOnce(reader, key)) : unknownSchema(key))
    })
  }

  #fetchOnce(reader: TopicCaller, key: SchemaKey): Promise<CacheEntry> {
    const cacheKey = cacheKeyOf(reader, key)
    return this.#inFlight.getOrInsertComputed(cacheKey, () =>
      this.#fetch(reader.topic, key)
        .then((fetched) => this.#store(cacheKey, fetched))
        .finally(() => this.#inFlight.delete(cacheKey)),
    )
  }

  /** Errors: SCHEMA_REGISTRY_UNAVAILABLE, CANCELLED. Other errors concern one schema, and are returned. */
  async #fetch(topic: string, key: SchemaKey): Promise<Pick<CacheEntry, 'schema' | 'subjects'>> {
    const { client, isEnforced } = this.#options
    try {
      const definition = await client.schema(key, this.#call)
      const schema = keyedSource(await client.sourceOf(definition, this.#call), false)
      return { schema, subjects: isEnforced ? await this.#subjectsOf(topic, key, definition) : [] }
    } catch (error) {
      if (!isStratalogError(error) || error.retriable || error.code === 'CANCELLED') throw error
      if (error.code !== 'SCHEMA_NOT_FOUND') return { schema: unusableSchema(key, error), subjects: [] }
      this.#unknownIds.countUnknown(this.#options.clock.monotonicMs())
      return { schema: unknownSchema(key), subjects: [] }
    }
  }

  /** The API does not list the subjects of a GUID, so only those of the topic are tried. */
  async #subjectsOf(topic: string, key: SchemaKey, definition: SchemaDefinition): Promise<string[]> {
    const { client } = this.#options
    const options = { ...this.#call, deleted: true }
    if (typeof key === 'number') {
      return [...new Set((await client.versionsWithId(key, options)).map(({ subject }) => subject))]
    }
    const { schemaType, schema, references } = definition
    for (const subject of [subjectOf(topic, 'value'), subjectOf(topic, 'key')]) {
      const lookup = client.lookUp(subject, { schemaType, schema, references }, options)
      if ((await lookup.catch(fallbackOn('SCHEMA_NOT_FOUND', null))) !== null) return [subject]
    }
    return []
  }

  #store(cacheKey: string, { schema, subjects }: Pick<CacheEntry, 'schema' | 'subjects'>): CacheEntry {
    const weight = ENTRY_WEIGHT + subjects.join().length + ('cause' in schema ? 0 : schema.charCount)
    const entry = { schema, subjects, weight, expiresAtMs: this.#options.clock.monotonicMs() + EXPIRY_MS }
    this.#entries.set(cacheKey, entry)
    return entry
  }
}

/** The known subjects of a GUID depend on the topic. */
function cacheKeyOf({ topic }: TopicCaller, key: SchemaKey): string {
  return typeof key === 'number' ? String(key) : `${key} ${topic}`
}

function errorOf({ cause, reason }: DecodeFailure): StratalogError {
  if (cause === 'unknown_schema') return registryError('schemaNotFound', reason)
  if (cause === 'not_authorized') return new StratalogError('TOPIC_AUTHORIZATION_FAILED', reason)
  return new StratalogError(cause === 'invalid' ? 'INVALID_SCHEMA' : 'SCHEMA_REQUEST_REJECTED', reason)
}
