/** How the records of a disaster recovery change partitions in the metadata image, and queries of the result. Pure. */

import type { BrokerImage, MetadataImage, PartitionImage } from './metadata-image.ts'
import { isRemovedDirectory, replicaOnBroker } from './metadata-image.ts'
import type { PartitionIntent, PartitionRecovery } from './metadata-records.ts'
import { brokersWith, type SiteImage } from './sites.ts'
import { isInternalTopic } from './topic-name.ts'

/** Makes the recovered replica the only one. All other replicas have a lower generation, and are retired. */
export function withRecovery(
  { standbys: _, ...partition }: PartitionImage,
  recovery: PartitionRecovery,
): PartitionImage {
  const { replica } = recovery
  return withoutMetReplicaCount({
    ...partition,
    replicas: [replica],
    target: null,
    moved: true,
    retiredGeneration: replica.generation - 1,
    wantedReplicaCount: wantedReplicaCountOf(partition),
    recovery,
  })
}

export function withRecoveryCompleted(partition: PartitionImage): PartitionImage {
  const { recovery } = partition
  return recovery?.isPending ? { ...partition, recovery: { ...recovery, isPending: false } } : partition
}

/** Records the replica count of a partition that has a voter on a lost broker, so that it can be restored. */
export function withBrokerLost(partition: PartitionImage, brokerId: number): PartitionImage {
  if (replicaOnBroker([...partition.replicas, ...(partition.target ?? [])], brokerId) === undefined) return partition
  return { ...partition, wantedReplicaCount: wantedReplicaCountOf(partition) }
}

/** Drops the wanted replica count if the partition has that many replicas. */
export function withoutMetReplicaCount(partition: PartitionImage): PartitionImage {
  const isMet = partition.replicas.length >= (partition.wantedReplicaCount ?? 0)
  return isMet ? withoutWantedReplicaCount(partition) : partition
}

export function withoutWantedReplicaCount({ wantedReplicaCount: _, ...partition }: PartitionImage): PartitionImage {
  return partition
}

/** A new replication factor also replaces the number of replicas that the partition lacks. */
export function withIntent(partition: PartitionImage, intent: PartitionIntent): PartitionImage {
  const { replicationFactor } = intent
  const changed = { ...partition, ...intent }
  if (!replicationFactor || partition.wantedReplicaCount === undefined) return changed
  return withoutMetReplicaCount({ ...changed, wantedReplicaCount: replicationFactor })
}

/** The number of replicas that the partition should have, unless the cluster's size adds to it. */
export function wantedReplicaCountOf(partition: PartitionImage): number {
  const { replicationFactor, wantedReplicaCount = 0, replicas, target } = partition
  return replicationFactor || Math.max(wantedReplicaCount, (target ?? replicas).length)
}

/**
 * The number of in-sync replicas below which the partition is under-replicated. An internal topic needs no more than
 * there are active brokers, because an operator cannot lower its replication factor.
 */
export function requiredReplicaCount(
  image: SiteImage,
  topic: string,
  { replicas, wantedReplicaCount = 0 }: PartitionImage,
): number {
  const countMax = wantedReplicaCount > 0 && isInternalTopic(topic) ? brokersWith(image, 'active').length : Infinity
  return Math.max(replicas.length, Math.min(wantedReplicaCount, countMax))
}

/** Whether a recovery has declared the broker lost. It stays in the image until none of its replicas is assigned. */
export function isFenced(image: Pick<MetadataImage, 'removedBrokers'>, { directoryId }: BrokerImage): boolean {
  return isRemovedDirectory(image, directoryId)
}

/** Like {@link isFenced}, by broker id. */
export function isLost(image: MetadataImage, brokerId: number): boolean {
  const broker = image.brokers.get(brokerId)
  return broker?.isDecommissioning === true && isFenced(image, broker)
}

/**
 * Whether the controller may move the partition by itself. One that has lost its majority must be
 * recovered first, because a new replica could displace the unassigned one from which the recovery continues.
 */
export function isRestorable(image: MetadataImage, { replicas }: PartitionImage): boolean {
  return 2 * replicas.filter(({ brokerId }) => isLost(image, brokerId)).length <= replicas.length
}

/** The number of controllers that the cluster had before it lost brokers; 0 if it has never lost any. */
export function controllerCountBeforeLoss({ removedBrokers }: Pick<MetadataImage, 'removedBrokers'>): number {
  return Math.max(0, ...Array.from(removedBrokers.values(), ({ controllerCount = 0 }) => controllerCount))
}
