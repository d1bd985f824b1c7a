/** Locates the coordinators and the participants of transactions. */
import { StratalogError } from '@stratalog/proto'
import type { PartitionLeaders } from '../../cluster/cluster-types.ts'
import {
  partitionOfProducer,
  partitionOfTransactionalId,
} from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { Participant } from '../../coordinator/transactions/transaction-types.ts'
import { isTopicStored, type MetadataImage, type TopicImage } from '../../metadata/metadata-image.ts'
import { TRANSACTIONS_TOPIC } from '../../metadata/transactions-topic.ts'
import type { CoordinatorPartitionLeader } from '../groups/group-locator.ts'

export interface TransactionLocatorOptions {
  readonly image: () => MetadataImage
  readonly cluster: PartitionLeaders
  readonly locator: { locate(groupId: string): CoordinatorPartitionLeader | null }
}

export class TransactionLocator {
  readonly #options: TransactionLocatorOptions

  constructor(options: TransactionLocatorOptions) {
    this.#options = options
  }

  /** The transaction state topic; null before the first transaction of the cluster. */
  get topic(): TopicImage | null {
    return this.#options.image().topicsByName.get(TRANSACTIONS_TOPIC) ?? null
  }

  /** The distinct brokers that coordinate transactions. */
  coordinatorIds(): readonly number[] {
    const { topic } = this
    if (topic === null) return []
    const ids = topic.partitions.map(
      ({ partition }) => this.#options.cluster.leaderOf(topic.topicId, partition).leaderId,
    )
    return [...new Set(ids.filter((id) => id !== null))]
  }

  /** A COORDINATOR_NOT_AVAILABLE error for each partition of the transaction state topic that has no leader. */
  leaderlessErrors(): readonly StratalogError[] {
    const { topic } = this
    if (topic === null) return []
    return topic.partitions
      .filter(({ partition }) => this.#options.cluster.leaderOf(topic.topicId, partition).leaderId === null)
      .map(({ partition }) => {
        const text = `${TRANSACTIONS_TOPIC}-${partition} currently has no leader, so its transactions are not listed`
        return new StratalogError('COORDINATOR_NOT_AVAILABLE', text, { topic: TRANSACTIONS_TOPIC, partition })
      })
  }

  /**
   * Returns the id of the broker that coordinates a producer's transactions.
   * Errors: UNKNOWN_PRODUCER_ID before the cluster's first transaction; COORDINATOR_NOT_AVAILABLE.
   */
  coordinatorOf(producerId: number): number {
    const { topic } = this
    if (topic === null) throw new StratalogError('UNKNOWN_PRODUCER_ID', `producer id ${producerId} was never issued`)
    const partition = partitionOfProducer(producerId, topic.partitions.length)
    const { leaderId } = this.#options.cluster.leaderOf(topic.topicId, partition)
    if (leaderId !== null) return leaderId
    const text = `${TRANSACTIONS_TOPIC}-${partition}, which stores the transaction, currently has no leader`
    throw new StratalogError('COORDINATOR_NOT_AVAILABLE', text, { topic: TRANSACTIONS_TOPIC, partition })
  }

  /** The partition whose leader coordinates this transactional id. Null before the first transaction. */
  locateTransactionalId(transactionalId: string): CoordinatorPartitionLeader | null {
    const { topic } = this
    if (topic === null) return null
    const partition = partitionOfTransactionalId(transactionalId, topic.partitions.length)
    return { partition, ...this.#options.cluster.leaderOf(topic.topicId, partition) }
  }

  /** The broker that leads the partition, or coordinates the group; null while there is none. */
  brokerOf(participant: Participant): number | null {
    const { cluster, locator } = this.#options
    if (participant.kind === 'group') return locator.locate(participant.groupId)?.leaderId ?? null
    return cluster.leaderOf(participant.topicId, participant.partition).leaderId
  }

  /**
   * Whether the participant's topic is missing from this broker's metadata. A deleted topic is not missing while it can
   * be undeleted, because its partitions must then still learn which transactions were committed.
   */
  isMissing(participant: Participant): boolean {
    return participant.kind === 'partition' && !isTopicStored(this.#options.image(), participant.topicId)
  }
}
