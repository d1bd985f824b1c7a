/** The catalog of one cluster's tiered history. Each partition has its own manifests, of which none ever changes. */
import {
  epochOfStamp,
  isLostObject,
  isTopicId,
  isTopicName,
  listClusterManifests,
  listPartitions,
  listTopicLocations,
  listTopicNames,
  type Manifest,
  manifestKey,
  type ObjectStore,
  objectCorrupt,
  parseKey,
  partitionDirectory,
  readClusterManifest,
  readCurrentManifest,
  readManifest,
  type SavedTopic,
  SubdirectoryStore,
  storeOfHistory,
  type TopicLocation,
} from '@stratalog/bucket'
import { joinFirst, mapConcurrently } from '@stratalog/proto'
import { invalidField } from '../errors.ts'
import type { Omission, SourceCallOptions, SourceTopic } from '../source.ts'
import {
  ambiguousTopic,
  type Catalog,
  LISTED_NAMES_MAX,
  type PartitionReference,
  type StoredPartition,
  type TopicChoice,
  UNKNOWN_TAIL,
  unknownPartition,
  unknownTopic,
  unknownTopicId,
} from './catalog.ts'

interface TieredTopic extends TopicLocation {
  /** The name in the latest manifest. */
  readonly name: string
  /** The partitions that have a manifest, ascending. */
  readonly partitions: readonly number[]
  /** The time of the latest manifest; null if none is readable. */
  readonly writtenAtMs: number | null
}

/** The name and time in a partition's current manifest. */
type Upload = Pick<TieredTopic, 'name' | 'writtenAtMs'>

/**
 * Resolves a topic's name or id in one cluster's tiered history.
 *
 * A topic's directory has the name under which it was created, and its manifests have the name at the time of their
 * upload. The two differ after an undeletion under another name, so a name is looked up in both.
 */
class TopicResolver {
  readonly #store: ObjectStore
  readonly #clusterId: string
  readonly #options: SourceCallOptions
  #locations: Promise<TopicLocation[]> | null = null
  #names: Promise<(string | null)[]> | null = null

  constructor(store: ObjectStore, clusterId: string, options: SourceCallOptions) {
    this.#store = store
    this.#clusterId = clusterId
    this.#options = options
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the name is ambiguous; the store's. */
  async resolve(nameOrId: string): Promise<TieredTopic> {
    const { url } = this.#store
    this.#locations ??= listTopics(this.#store, this.#clusterId, this.#options)
    const locations = await this.#locations
    const byId = isTopicId(nameOrId) ? locations.filter(({ topicId }) => topicId === nameOrId) : []
    const matches = byId.length > 0 ? byId : await this.#findByName(locations, nameOrId)
    const topics: TieredTopic[] = []
    for (const location of matches) topics.push(await this.#describe(location))
    const [only] = topics
    // A topic without a manifest makes the name ambiguous too, because it may be the newer one in its first upload.
    if (topics.length > 1 || (only !== undefined && byId.length === 0 && only.name !== nameOrId)) {
      throw ambiguousTopic(url, nameOrId, topics.map(choiceOf))
    }
    if (only !== undefined && only.partitions.length > 0) return only
    const others = locations.map(({ directoryName }) => directoryName).filter((name) => name !== only?.directoryName)
    throw unknownTopic(url, nameOrId, others, 'A tiered topic appears after its first upload.')
  }

  /** Returns the current names of the topics that have a manifest. */
  async names(): Promise<string[]> {
    this.#locations ??= listTopics(this.#store, this.#clusterId, this.#options)
    return (await this.#namesOf(await this.#locations)).filter((name) => name !== null)
  }

  async #findByName(locations: readonly TopicLocation[], name: string): Promise<TopicLocation[]> {
    const names = await this.#namesOf(locations)
    return locations.filter(({ directoryName }, index) => directoryName === name || names[index] === name)
  }

  #namesOf(locations: readonly TopicLocation[]): Promise<(string | null)[]> {
    // Only the first partition of each topic is read, so that the cost does not grow with the cluster's partitions.
    this.#names ??= mapConcurrently(locations, async (location) => {
      const [first] = await listPartitions(this.#store, location, this.#options)
      return first === undefined ? null : ((await this.#lastUpload(location, first))?.name ?? null)
    })
    return this.#names
  }

  async #describe(location: TopicLocation): Promise<TieredTopic> {
    const listed = await listPartitions(this.#store, location, this.#options)
    const uploads = await mapConcurrently(listed, (partition) => this.#lastUpload(location, partition))
    let latest: Upload = { name: location.directoryName, writtenAtMs: null }
    for (const upload of uploads) {
      if (upload !== null && (upload.writtenAtMs ?? -1) > (latest.writtenAtMs ?? -1)) latest = upload
    }
    return { ...location, ...latest, partitions: listed.filter((_, index) => uploads[index] !== null) }
  }

  /** Returns null if the partition has no manifest. A corrupt one is reported only if its partition is planned. */
  async #lastUpload(location: TopicLocation, partition: number): Promise<Upload | null> {
    const store = new SubdirectoryStore(this.#store, partitionDirectory(location, partition))
    try {
      const manifest = await readCurrentManifest(store, this.#options)
      if (manifest === null) return null
      // The name becomes part of the output's paths.
      const name = isTopicName(manifest.topic) ? manifest.topic : location.directoryName
      return { name, writtenAtMs: manifest.writtenAtMs }
    } catch (error) {
      if (!isLostObject(error)) throw error
      return { name: location.directoryName, writtenAtMs: null }
    }
  }
}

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

  async settings(topicId: string, options: SourceCallOptions): Promise<SavedTopic | null> {
    for (const { clusterId, key } of await listClusterManifests(this.#store, options)) {
      const topics = clusterId === this.#clusterId ? (await readClusterManifest(this.#store, key, options)).topics : []
      const topic = topics.find((each) => each.topicId === topicId)
      if (topic !== undefined) return topic
    }
    return null
  }

  async omissions(
    { topic, topicId, partitions }: SourceTopic,
    selected: readonly number[],
    options: SourceCallOptions,
  ): Promise<Omission[]> {
    // The history is readable without a cluster manifest.
    const saved = await this.settings(topicId, options).catch((error: unknown) => {
      if (!isLostObject(error)) throw error
    })
    // An empty partition has a manifest only after a sync.
    const uploaded = new Set(partitions)
    const count = Math.max(saved?.partitionCount ?? 0, partitions.at(-1)! + 1)
    const absent = Array.from({ length: count }, (_, partition) => partition).filter((each) => !uploaded.has(each))
    const lack = {
      reason: `the partitions ${joinFirst(absent.map(String), LISTED_NAMES_MAX)} of ${topic} have never uploaded, so the bucket lacks any records that they have`,
      hint: 'Run `stratalog bucket sync`, or read the cluster.',
    }
    const omissions = absent.map(
      (partition): Omission => ({ topic, partition, ...UNKNOWN_TAIL, kind: 'partition', ...lack }),
    )
    if (saved?.isUploading !== false || saved.deletedAtMs !== null) return omissions
    const text = {
      reason: `uploads of ${topic} were off, so the bucket lacks all later records`,
      hint: 'Read the cluster.',
    }
    return [...omissions, ...selected.map((partition) => ({ topic, partition, ...UNKNOWN_TAIL, ...text }))]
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

async function listTopics(store: ObjectStore, clusterId: string, options: SourceCallOptions): Promise<TopicLocation[]> {
  const names = await listTopicNames(store, clusterId, options)
  return (await mapConcurrently(names, (name) => listTopicLocations(store, clusterId, name, options))).flat()
}

function choiceOf({ topicId, name, directoryName, writtenAtMs }: TieredTopic): TopicChoice {
  const naming = name === directoryName ? `named ${name}` : `created as ${directoryName}, now named ${name}`
  const upload = writtenAtMs === null ? 'no readable manifest' : `last upload ${new Date(writtenAtMs).toISOString()}`
  return { topicId, description: `${naming}; ${upload}` }
}
