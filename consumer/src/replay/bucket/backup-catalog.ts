/** The catalog of a backup. Its only manifest, `backup.json`, is replaced by each backup run. */
import type { ObjectStore } from '@stratalog/bucket'
import type { SourceCallOptions, SourceTopic } from '../source.ts'
import { type BackupIndex, type IndexedTopic, offsetKey, readBackupIndex } from './backup-index.ts'
import {
  ambiguousTopic,
  type Catalog,
  type PartitionReference,
  type StoredPartition,
  type TopicChoice,
  unknownPartition,
  unknownTopic,
  unknownTopicId,
} from './catalog.ts'

export class BackupCatalog implements Catalog {
  readonly #store: ObjectStore
  #index: BackupIndex
  /** Concurrent lookups with the same signal, such as those of one plan, share a request. */
  #loading: { readonly index: Promise<BackupIndex>; readonly signal: AbortSignal | undefined } | null = null

  constructor(store: ObjectStore, index: BackupIndex) {
    this.#store = store
    this.#index = index
  }

  clusterId(): string {
    return this.#index.clusterId
  }

  async topicNames(): Promise<string[]> {
    return this.#index.topics.map(({ name }) => name)
  }

  async topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic> {
    await this.#reload(options)
    const { url } = this.#store
    const { topics, asOfMs } = this.#index
    const byId = topics.filter(({ topicId }) => topicId === nameOrId)
    const matches = byId.length > 0 ? byId : topics.filter(({ name }) => name === nameOrId)
    if (matches.length > 1) throw ambiguousTopic(url, nameOrId, matches.map(choiceOf))
    const [only] = matches
    if (only === undefined) {
      const names = topics.map(({ name }) => name)
      throw unknownTopic(url, nameOrId, names)
    }
    return {
      topic: only.name,
      topicId: only.topicId,
      partitions: [...only.partitions.keys()],
      archive: { kind: 'backup', writtenAtMs: asOfMs },
    }
  }

  async partition(reference: PartitionReference): Promise<StoredPartition> {
    const store = this.#store
    const topic = this.#index.topics.find(({ topicId }) => topicId === reference.topicId)
    if (topic === undefined) throw unknownTopicId(store.url, reference)
    const partition = topic.partitions[reference.partition]
    if (partition === undefined) throw unknownPartition(store.url, reference)
    return { ...partition, store, version: this.#index.sha256 }
  }

  async refresh(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition> {
    await this.#reload(options)
    return await this.partition(reference)
  }

  committedOffset(groupId: string, { topicId, partition }: PartitionReference): number | null {
    return this.#index.committedOffsets.get(offsetKey(groupId, topicId, partition)) ?? null
  }

  async #reload(options: SourceCallOptions): Promise<void> {
    const { signal } = options
    if (this.#loading === null || this.#loading.signal !== signal) {
      this.#loading = { index: readBackupIndex(this.#store, options), signal }
    }
    try {
      this.#index = await this.#loading.index
    } finally {
      this.#loading = null
    }
  }
}

function choiceOf({ topicId, missingSinceMs }: IndexedTopic): TopicChoice {
  const description =
    missingSinceMs === null ? 'existed at the last run' : `deleted before ${new Date(missingSinceMs).toISOString()}`
  return { topicId, description }
}
