/** The catalog of one cluster's tiered history. Each partition has its own manifests, of which none ever changes. */
import {
  epochOfStamp,
  isLostObject,
  listTopicLocations,
  type Manifest,
  manifestKey,
  type ObjectStore,
  objectCorrupt,
  parseKey,
  partitionDirectory,
  readCurrentManifest,
  readManifest,
  SubdirectoryStore,
  storeOfHistory,
  type TopicLocation,
} from '@stratalog/bucket'
import { invalidField } from '../errors.ts'
import type { SourceCallOptions, SourceTopic } from '../source.ts'
import {
  type Catalog,
  type PartitionReference,
  type StoredPartition,
  unknownPartition,
  unknownTopicId,
} from './catalog.ts'
import { listTopics, TopicResolver } from './tiered-topics.ts'

/** A manifest has up to 150 KB. The cache saves a request for most splits of a partition. */
const CACHED_MANIFESTS_MAX = 64

export class TieredCatalog implements Catalog {
  readonly #store: ObjectStore
  readonly #clusterId: string
  /** By topic id. */
  readonly #locations = new Map<string, TopicLocation>()
  /** By manifest key, in the order of insertion. */
  readonly #cache = new Map<string, StoredPartition>()
  /** Concurrent lookups with the same signal, such as those of one plan, share a listing. */
  #lookup: { readonly resolver: TopicResolver; readonly signal: AbortSignal | undefined } | null = null

  constructor(store: ObjectStore, clusterId: string) {
    this.#store = store
    this.#clusterId = clusterId
  }

  clusterId(): string {
    return this.#clusterId
  }

  topicNames(options: SourceCallOptions): Promise<string[]> {
    return new TopicResolver(this.#store, this.#clusterId, options).names()
  }

  async topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic> {
    const { signal } = options
    if (this.#lookup === null || this.#lookup.signal !== signal) {
      this.#lookup = { resolver: new TopicResolver(this.#store, this.#clusterId, options), signal }
    }
    try {
      const topic = await this.#lookup.resolver.resolve(nameOrId)
      const { name, topicId, partitions, writtenAtMs } = topic
      this.#locations.set(topicId, topic)
      return { topic: name, topicId, partitions, archive: { kind: 'tiered', writtenAtMs } }
    } finally {
      this.#lookup = null
    }
  }

  async partition(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition> {
    const key = reference.manifestKey
    if (key === undefined) return await this.refresh(reference, options)
    const cached = this.#cache.get(key)
    if (cached !== undefined) return cached
    const directory = await this.#directoryOf(reference, options)
    const stamp = key.startsWith(`${directory}/`) ? parseKey(key.slice(directory.length + 1))?.stamp : undefined
    if (stamp === undefined)
      throw invalidField('manifestKey', `${key} is not a manifest in ${this.#store.url}/${directory}`)
    try {
      const manifest = await readManifest(new SubdirectoryStore(this.#store, directory), { stamp }, options)
      return this.#remember(reference, directory, manifest)
    } catch (error) {
      if (!isLostObject(error)) throw error
      return await this.refresh(reference, options)
    }
  }

  async refresh(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition> {
    const directory = await this.#directoryOf(reference, options)
    const manifest = await readCurrentManifest(new SubdirectoryStore(this.#store, directory), options)
    if (manifest === null) throw unknownPartition(this.#store.url, reference)
    return this.#remember(reference, directory, manifest)
  }

  committedOffset(groupId: string): never {
    const message = `the committed offsets of group ${groupId} are available only from a cluster or a backup; this source is tiered history`
    throw invalidField('group', message)
  }

  #remember({ topicId, partition }: PartitionReference, directory: string, manifest: Manifest): StoredPartition {
    const key = `${directory}/${manifestKey(manifest.stamp)}`
    if (manifest.topicId !== topicId || manifest.partition !== partition) {
      const reason = `it belongs to partition ${manifest.partition} of the topic with id ${manifest.topicId}`
      throw objectCorrupt(`${this.#store.url}/${key}`, reason)
    }
    const stored: StoredPartition = {
      store: storeOfHistory(this.#store, new SubdirectoryStore(this.#store, directory), manifest),
      history: manifest,
      version: key,
      manifestKey: key,
      leaderEpochMax: epochOfStamp(manifest.stamp),
      lostRanges: [],
    }
    this.#cache.set(key, stored)
    if (this.#cache.size > CACHED_MANIFESTS_MAX) this.#cache.delete(this.#cache.keys().next().value!)
    return stored
  }

  async #directoryOf(reference: PartitionReference, options: SourceCallOptions): Promise<string> {
    const { topicId, partition } = reference
    const location = this.#locations.get(topicId) ?? (await this.#locate(reference, options))
    if (location === undefined) throw unknownTopicId(this.#store.url, reference)
    this.#locations.set(topicId, location)
    return partitionDirectory(location, partition)
  }

  /** Finds a topic by its id. A plan that was made from a cluster does not name the topic's directory. */
  async #locate(reference: PartitionReference, options: SourceCallOptions): Promise<TopicLocation | undefined> {
    const isPlanned = ({ topicId }: TopicLocation): boolean => topicId === reference.topicId
    const likelyName = reference.manifestKey?.split('/')[2] ?? reference.topic
    const likely = await listTopicLocations(this.#store, this.#clusterId, likelyName, options)
    return likely.find(isPlanned) ?? (await listTopics(this.#store, this.#clusterId, options)).find(isPlanned)
  }
}
