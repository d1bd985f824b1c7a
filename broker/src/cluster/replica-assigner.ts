/**
 * Opens, reconfigures and removes this broker's replicas according to the metadata.
 *
 * Changes arrive in metadata log order, and the registry preserves that order within each topic. Changes made while the
 * broker was down are found by comparing its directories with the image.
 */
import { invariant } from '@stratalog/proto'
import { resolveTopicConfig, TOPIC_DEFAULTS_PREFIX, type TopicDefaults } from '../config/topic-config.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataChange, MetadataSubscriber } from '../metadata/metadata-log.ts'
import type { MetadataRecord, RecordOf } from '../metadata/metadata-records.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { type DeletedTopic, deletedTopicRow } from '../replicas/deleted-topics.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import type { TopicAssignment } from '../replicas/topic-assignment.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'

export interface ReplicaAssignerOptions {
  readonly brokerId: number
  readonly topicDefaults: TopicDefaults
  readonly registry: ReplicaRegistry
  /** Called when a metadata change has been applied to this broker's replicas of a topic. */
  readonly onApplied: (topicName: string) => void
}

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
    this.#deferredTopicIds = await this.#options.registry.start(assignments)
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
   * with the metadata records, so that the topic's directories are removed even after a crash.
   */
  extraWrites(records: readonly MetadataRecord[], before: MetadataImage): readonly StoreOperation[] {
    return records
      .filter((record) => record.type === 'topic-deleted')
      .filter((record) => before.topicsById.has(record.topicId))
      .map((record) => deletedTopicRow(deletedTopic(before, record.topicId)))
  }

  /** Applies a metadata change to the replicas. The registry is called synchronously, to preserve the log's order. */
  async apply({ records, before, after }: MetadataChange): Promise<void> {
    const steps: Promise<void>[] = []
    const changedTopicIds = new Set<string>()
    for (const record of records) {
      switch (record.type) {
        case 'topic-deleted':
          // A topic that was created and deleted within these records never existed here.
          if (before.topicsById.has(record.topicId)) {
            steps.push(this.#options.registry.remove(deletedTopic(before, record.topicId)))
          }
          break
        case 'topic-created':
        case 'partitions-added':
        case 'topic-config-changed':
        case 'partition-reassigned':
        case 'reassignment-completed':
        case 'reassignment-cancelled':
        case 'replica-renewed':
          changedTopicIds.add(record.topicId)
          break
        case 'broker-registered':
          if (record.storageLost)
            for (const topic of topicsWithReplicaOn(after, record.brokerId)) changedTopicIds.add(topic.topicId)
          break
        case 'broker-settings-changed':
          if (changesTopicDefaults(record)) for (const topicId of after.topicsById.keys()) changedTopicIds.add(topicId)
          break
        default:
          break
      }
    }
    for (const topicId of changedTopicIds) {
      const topic = after.topicsById.get(topicId)
      if (topic !== undefined) steps.push(this.#reconcileTopic(topic))
    }
    await Promise.all(steps)
  }

  /** Resolves when the pending changes of a topic have been applied to this broker's replicas. */
  whenTopicApplied(topicName: string): Promise<void> {
    return this.#options.registry.whenIdle(topicName)
  }

  async #reconcileTopic(topic: TopicImage): Promise<void> {
    await this.#options.registry.converge(this.#assignment(topic))
    this.#options.onApplied(topic.name)
  }

  #assignment(topic: TopicImage): TopicAssignment {
    const { brokerId, topicDefaults } = this.#options
    const isLocal = (replica: ReplicaId): boolean => replica.brokerId === brokerId
    return {
      topic: topic.name,
      topicId: topic.topicId,
      config: resolveTopicConfig(topic.configs, topicDefaults),
      usesDiskReserve: isInternalTopic(topic.name),
      partitionCount: topic.partitions.length,
      partitions: topic.partitions
        .filter(({ replicas, target }) => replicas.some(isLocal) || target?.some(isLocal))
        .map(({ partition, replicas, target, moved }) => ({ partition, replicas, target, isOnInitialBrokers: !moved })),
    }
  }
}

function changesTopicDefaults({ set, unset }: RecordOf<'broker-settings-changed'>): boolean {
  return [...Object.keys(set), ...unset].some((name) => name.startsWith(TOPIC_DEFAULTS_PREFIX))
}

function topicsWithReplicaOn(image: MetadataImage, brokerId: number): TopicImage[] {
  const isOnBroker = (replica: ReplicaId): boolean => replica.brokerId === brokerId
  return [...image.topicsById.values()].filter(({ partitions }) =>
    partitions.some(({ replicas, target }) => replicas.some(isOnBroker) || target?.some(isOnBroker)),
  )
}

function deletedTopic(before: MetadataImage, topicId: string): DeletedTopic {
  const topic = before.topicsById.get(topicId)
  invariant(topic !== undefined, () => `the image has no topic ${topicId}`)
  const { name, partitions } = topic
  return { topic: name, topicId, partitionCount: partitions.length }
}
