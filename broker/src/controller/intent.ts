/**
 * The desired state of a cluster: how many replicas and controllers it should have. It follows from the metadata alone,
 * never from which brokers are up.
 *
 * A partition of a release before 0.5.0 has none stored, and its present placement counts as the intent.
 */

import { isDeepStrictEqual } from 'node:util'
import { CONTROLLER_COUNT, DEFAULT_REPLICATION_FACTOR } from '../config/shared-settings.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import { clusterSetting } from '../metadata/metadata-image.ts'
import type { ClusterIntent, MetadataRecord, PartitionIntent } from '../metadata/metadata-records.ts'
import { wantedReplicaCountOf } from '../metadata/recovery-state.ts'
import { brokersWith } from '../metadata/sites.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { failureDomainOf } from './failure-domains.ts'

/** The fewest voters that keep their majority when one is lost. */
export const TOLERANT_COUNT = 3

/** The brokers that should have voters, whether they are up or not. */
export function membersOf(image: MetadataImage): BrokerImage[] {
  return brokersWith(image, 'active').filter(({ isDecommissioning }) => !isDecommissioning)
}

/** Also counts the initial controllers that have never been up. */
export function memberCountOf(image: MetadataImage): number {
  return membersOf(image).length + image.controllers.filter(({ brokerId }) => !image.brokers.has(brokerId)).length
}

/** Whether the broker has reported its host and disk. */
export function isLocated({ profile }: BrokerImage): boolean {
  return profile !== undefined
}

/** The number of members that do not share a disk. A cluster grows by itself only onto those. */
export function diskCountOf(image: MetadataImage): number {
  const located = membersOf(image).filter(isLocated)
  return new Set(located.map((broker) => failureDomainOf(broker).diskId ?? broker.brokerId)).size
}

/** The replication factor of a topic for which nobody has chosen one. */
export function defaultReplicaCount(image: MetadataImage): number {
  return Math.max(1, Math.min(TOLERANT_COUNT, memberCountOf(image)))
}

/** The least replication factor of internal topics. */
export function internalReplicaCount(image: MetadataImage): number {
  const count = defaultReplicaCount(image)
  // Two voters would let either broker stop all groups, although topics with one replica outlive the other broker.
  return count === 2 && clusterSetting(image, DEFAULT_REPLICATION_FACTOR) === '1' ? 1 : count
}

export interface DesiredReplicas {
  readonly count: number
  /** Whether the count exceeds the present one only because the cluster has grown. */
  readonly isGrowth: boolean
}

/** Returns a function that gives the desired replicas of each partition of the image. */
export function desiredReplicasIn(image: MetadataImage): (topic: string, partition: PartitionImage) => DesiredReplicas {
  const internalCount = internalReplicaCount(image)
  const memberCount = memberCountOf(image)
  const hasGrown = diskCountOf(image) >= TOLERANT_COUNT
  return (topic, partition) => {
    const isDefault = partition.replicationFactor === 0
    const count = Math.min(wantedReplicaCountOf(partition), isDefault ? TOLERANT_COUNT : Number.POSITIVE_INFINITY)
    if (isInternalTopic(topic)) {
      // An operator cannot lower the factor of an internal topic, so it needs no more replicas than there are members.
      const possibleCount = Math.max(memberCount, (partition.target ?? partition.replicas).length)
      return { count: Math.max(internalCount, Math.min(count, possibleCount)), isGrowth: false }
    }
    const isGrowth = isDefault && hasGrown && count < TOLERANT_COUNT && partition.wantedReplicaCount === undefined
    return { count: isGrowth ? TOLERANT_COUNT : count, isGrowth }
  }
}

/** The number of controllers that the operator has asked for; null if it follows from the cluster's history. */
export function chosenControllerCount(image: MetadataImage): number | null {
  return Number(clusterSetting(image, CONTROLLER_COUNT)) || null
}

/** The number of controllers that the cluster should have, if it has the members for them. */
export function wantedControllerCount(image: MetadataImage): number {
  return chosenControllerCount(image) ?? image.intent.controllerCount
}

/** Like {@link wantedControllerCount}, but limited to the odd number that the members allow. */
export function desiredControllerCount(image: MetadataImage): number {
  const wanted = image.sites.switch === null ? wantedControllerCount(image) : image.controllers.length
  const limitTo = (count: number, limit: number): number => (count <= limit ? count : oddFloor(limit))
  const grown = Math.max(limitTo(wanted, diskCountOf(image)), Math.min(wanted, image.controllers.length))
  return limitTo(grown, memberCountOf(image))
}

/** An even number of voters tolerates no more failures than the next smaller one. */
export function oddFloor(count: number): number {
  return Math.max(1, count % 2 === 1 ? count : count - 1)
}

export function newClusterIntent(listedControllerCount: number): ClusterIntent {
  return { controllerCount: Math.max(TOLERANT_COUNT, listedControllerCount), spreadsControllers: true, settings: null }
}

/** Returns the record that stores the intent of some partitions; none if they have it. */
export function intentRecords(
  { topicId }: Pick<TopicImage, 'topicId'>,
  partitions: readonly PartitionImage[],
  intent: PartitionIntent,
): MetadataRecord[] {
  const changed = partitions.filter((partition) => !isDeepStrictEqual({ ...partition, ...intent }, partition))
  if (changed.length === 0) return []
  return [{ type: 'intent-changed', topicId, partitionIds: changed.map(({ partition }) => partition), intent }]
}
