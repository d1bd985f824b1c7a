/**
 * Opens, reconfigures and removes this broker's replicas according to the metadata.
 *
 * Changes arrive in metadata log order, and the registry preserves that order within each topic. Changes made while the
 * broker was down are found by comparing its directories with the image.
 */

import { REMOTE_STORAGE_ENABLE } from '../config/remote-storage-rules.ts'
import { resolveTopicConfig, TOPIC_DEFAULTS_PREFIX, type TopicDefaults } from '../config/topic-config.ts'
import { MIN_INSYNC_REPLICAS } from '../config/topic-config-keys.ts'
import { type MetadataImage, replicaOfPartition, type TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataChange, MetadataSubscriber } from '../metadata/metadata-log.ts'
import type { MetadataRecord, RecordOf } from '../metadata/metadata-records.ts'
import { OFFSETS_SEGMENT_MS, OFFSETS_TOPIC } from '../metadata/offsets-topic.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { type DeletedTopic, deletedTopicRow } from '../replicas/deleted-topics.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import { retainedTopicRow } from '../replicas/retained-replicas.ts'
import type { TopicAssignment } from '../replicas/topic-assignment.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'

export interface ReplicaAssignerOptions {
  readonly brokerId: number
  readonly topicDefaults: TopicDefaults
  readonly registry: ReplicaRegistry
  /** Called when a metadata change has been applied to this broker's replicas of a topic. */
  readonly onApplied: (topicName: string) => void
}

type DeletionRecord = RecordOf<'topic-deleted' | 'topic-retained' | 'retained-replicas-reclaimed'>

export class ReplicaAssigner implements MetadataSubscriber {
  readonly #options: ReplicaAssignerOptions
  /** Ids of the topics with replicas that `start` deferred. */
  #deferredTopicIds: ReadonlySet<string> = new Set()

  constructor(options: ReplicaAssignerOptions) {
    this.#options = options
  }

  /**
   * Opens the replicas that the metadata image assigns to this broker, except those that the registry leaves for later
   * (see {@link openDeferred}).
   * Errors: any error of the store.
   */
  async start(image: MetadataImage): Promise<void> {
    const assignments = [...image.topicsById.values()].map((topic) => this.#assignment(topic))
    const { registry, brokerId } = this.#options
    const started = registry.start(assignments)
    // Both are requested synchronously, so that they precede later changes.
    const removals = [...image.retainedTopics.values()]
      .filter(({ lostBrokerIds }) => lostBrokerIds.includes(brokerId))
      .map(({ topic }) => registry.removeRetained(deletedTopic(topic)))
    const [deferredTopicIds] = await Promise.all([started, ...removals])
    this.#deferredTopicIds = deferredTopicIds
  }

  /**
   * Opens the replicas that `start` deferred.
   * Errors: see {@link apply}.
   * @param image the current image.
   */
  async openDeferred(image: MetadataImage): Promise<void> {
    const topics = [...this.#deferredTopicIds].flatMap((topicId) => image.topicsById.get(topicId) ?? [])
    this.#deferredTopicIds = new Set()
    await Promise.all(topics.map((topic) => this.#reconcileTopic(topic)))
  }

  /**
   * Returns a write to the key-value store for each deleted topic, which records the deletion. These writes are atomic
   * with the metadata records, so that the topic's directories are removed or set aside even after a crash.
   */
  extraWrites(records: readonly MetadataRecord[], before: MetadataImage): readonly StoreOperation[] {
    return records.flatMap((record) => {
      if (record.type !== 'topic-deleted' && record.type !== 'topic-retained') return []
      const topic = before.topicsById.get(record.topicId) ?? before.retainedTopics.get(record.topicId)?.topic
      if (topic === undefined) return []
      const deleted = deletedTopic(topic)
      return [record.type === 'topic-deleted' ? deletedTopicRow(deleted) : retainedTopicRow(deleted)]
    })
  }

  /** Applies a metadata change to the replicas. The registry is called synchronously, to preserve the log's order. */
  async apply({ records, before, after }: MetadataChange): Promise<void> {
    const steps: Promise<void>[] = []
    const changedTopicIds = new Set<string>()
    for (const record of records) {
      switch (record.type) {
        case 'topic-deleted':
        case 'topic-retained':
        case 'retained-replicas-reclaimed':
          steps.push(this.#applyDeletion(record, before))
          break
        case 'topic-undeleted':
        case 'topic-created':
        case 'partitions-added':
        case 'topic-config-changed':
        case 'partition-reassigned':
        case 'standbys-changed':
        case 'reassignment-completed':
        case 'reassignment-cancelled':
        case 'replica-renewed':
        case 'partition-recovered':
          changedTopicIds.add(record.topicId)
          break
        case 'broker-registered':
          if (record.storageLost)
            for (const topic of topicsWithReplicaOn(after, record.brokerId)) changedTopicIds.add(topic.topicId)
          break
        case 'broker-settings-changed':
        case 'cluster-intent-changed':
          if (changesTopicDefaults(record)) for (const topicId of after.topicsById.keys()) changedTopicIds.add(topicId)
      }
    }
    for (const topicId of changedTopicIds) {
      const topic = after.topicsById.get(topicId)
      const formerName = before.retainedTopics.get(topicId)?.topic.name
      if (topic !== undefined) steps.push(this.#reconcileTopic(topic, formerName))
    }
    await Promise.all(steps)
  }

  /** Resolves when the pending changes of a topic have been applied to this broker's replicas. */
  whenTopicApplied(topicName: string): Promise<void> {
    return this.#options.registry.whenIdle(topicName)
  }

  /** Does nothing for a topic that `before` lacks: it was created within the same records, and never existed here. */
  async #applyDeletion(record: DeletionRecord, before: MetadataImage): Promise<void> {
    const { registry, brokerId } = this.#options
    if (record.type === 'retained-replicas-reclaimed' && record.brokerId !== brokerId) return
    const existing = before.topicsById.get(record.topicId)
    const retained = before.retainedTopics.get(record.topicId)
    if (retained !== undefined) await registry.removeRetained(deletedTopic(retained.topic))
    else if (existing === undefined) return
    else if (record.type === 'topic-retained') await registry.retain(deletedTopic(existing))
    else await registry.remove(deletedTopic(existing))
  }

  /** @param formerName the name under which an undeleted topic was retained. */
  async #reconcileTopic(topic: TopicImage, formerName: string | null = null): Promise<void> {
    await this.#options.registry.converge(this.#assignment(topic), formerName)
    this.#options.onApplied(topic.name)
  }

  #assignment(topic: TopicImage): TopicAssignment {
    const { brokerId, topicDefaults } = this.#options
    return {
      topic: topic.name,
      topicId: topic.topicId,
      config: {
        partitionCount: topic.partitions.length,
        ...resolveTopicConfig(
          isInternalTopic(topic.name) ? withInternalSettings(topic.name, topic.configs) : topic.configs,
          topicDefaults,
        ),
      },
      usesDiskReserve: isInternalTopic(topic.name),
      partitionCount: topic.partitions.length,
      partitions: topic.partitions
        .filter((partition) => replicaOfPartition(partition, brokerId) !== undefined)
        .map(({ partition, replicas, target, standbys, moved }) => ({
          partition,
          replicas,
          target,
          standbys,
          isOnInitialBrokers: !moved,
        })),
      origins: topic.origin?.partitions,
      recoveries: new Map(
        topic.partitions.flatMap(({ partition, recovery }) => (recovery ? [[partition, recovery]] : [])),
      ),
    }
  }
}

/** Internal topics are never tiered, and the cluster chooses their replication factor. */
function withInternalSettings(name: string, configs: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const settings = new Map([...configs, [REMOTE_STORAGE_ENABLE, 'false'], [MIN_INSYNC_REPLICAS, '1']])
  return name === OFFSETS_TOPIC ? settings.set('segment.ms', String(OFFSETS_SEGMENT_MS)) : settings
}

function changesTopicDefaults(record: RecordOf<'broker-settings-changed' | 'cluster-intent-changed'>): boolean {
  if (record.type === 'cluster-intent-changed') return true
  return [...Object.keys(record.set), ...record.unset].some((name) => name.startsWith(TOPIC_DEFAULTS_PREFIX))
}

function topicsWithReplicaOn(image: MetadataImage, brokerId: number): TopicImage[] {
  return [...image.topicsById.values()].filter(({ partitions }) =>
    partitions.some((partition) => replicaOfPartition(partition, brokerId) !== undefined),
  )
}

function deletedTopic({ name, topicId, partitions }: TopicImage): DeletedTopic {
  return { topic: name, topicId, partitionCount: partitions.length }
}
