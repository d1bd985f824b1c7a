/**
 * Resolves a topic's name or id in one cluster's tiered history.
 *
 * A topic's directory has the name under which it was created, and its manifests have the name at the time of their
 * upload. The two differ after an undeletion under another name, so a name is looked up in both.
 */

import {
  isLostObject,
  isTopicId,
  isTopicName,
  listPartitions,
  listTopicLocations,
  listTopicNames,
  type ObjectStore,
  partitionDirectory,
  readCurrentManifest,
  SubdirectoryStore,
  type TopicLocation,
} from '@stratalog/bucket'
import { mapConcurrently } from '@stratalog/proto'
import type { SourceCallOptions } from '../source.ts'
import { ambiguousTopic, type TopicChoice, unknownTopic } from './catalog.ts'

export interface TieredTopic extends TopicLocation {
  /** The name in the latest manifest. */
  readonly name: string
  /** The partitions that have a manifest, ascending. */
  readonly partitions: readonly number[]
  /** The time of the latest manifest; null if none is readable. */
  readonly writtenAtMs: number | null
}

/** The name and time in a partition's current manifest. */
type Upload = Pick<TieredTopic, 'name' | 'writtenAtMs'>

export async function listTopics(
  store: ObjectStore,
  clusterId: string,
  options: SourceCallOptions,
): Promise<TopicLocation[]> {
  const names = await listTopicNames(store, clusterId, options)
  return (await mapConcurrently(names, (name) => listTopicLocations(store, clusterId, name, options))).flat()
}

/** Looks up topics in one listing of the bucket. */
export class TopicResolver {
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

function choiceOf({ topicId, name, directoryName, writtenAtMs }: TieredTopic): TopicChoice {
  const naming = name === directoryName ? `named ${name}` : `created as ${directoryName}, now named ${name}`
  const upload = writtenAtMs === null ? 'no readable manifest' : `last upload ${new Date(writtenAtMs).toISOString()}`
  return { topicId, description: `${naming}; ${upload}` }
}
