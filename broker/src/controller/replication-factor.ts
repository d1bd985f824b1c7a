/** The controller's decision on changing a topic's replication factor. Pure. */

import { StratalogError } from '@stratalog/proto'
import type { MetadataImage, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { OFFSETS_REPLICATION_FACTOR } from '../metadata/offsets-topic.ts'
import { isFenced } from '../metadata/recovery-state.ts'
import { brokersWith, inActiveSite } from '../metadata/sites.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, findTopic } from './commands.ts'
import { targetReplicasOf } from './move-decisions.ts'
import { checkFitsNextSite, ReplicaPlacer } from './placement.ts'

/**
 * Starts a move for each partition that has a different number of replicas, or for none if one of them cannot move.
 * A move only adds replicas or only removes them, so no existing replica is copied. Result: topicId.
 */
export function decideChangeReplicationFactor(
  image: MetadataImage,
  { name, replicationFactor }: CommandOf<'change-replication-factor'>,
  context: DecisionContext,
): Decision {
  const topic = findTopic(image, name)
  if (topic instanceof StratalogError) return topic
  const error = checkRange(image, topic, replicationFactor) ?? checkFitsNextSite(image, name, replicationFactor)
  if (error !== null) return error
  const placer = ReplicaPlacer.onLiveBrokers(image, context)
  placer.beginTopic(topic)
  const { topicId } = topic
  const isBeingRestored = topic.partitions.some(({ wantedReplicaCount }) => wantedReplicaCount !== undefined)
  // The replicas on fenced brokers are replaced only in partitions that have a wanted replica count.
  const hasFencedBroker = [...image.brokers.values()].some((broker) => isFenced(image, broker))
  if (isBeingRestored && hasFencedBroker) {
    const text = `the replicas of lost brokers are still being replaced in topic ${name}`
    return new StratalogError('REASSIGNMENT_IN_PROGRESS', text, { topic: name })
  }
  const records: MetadataRecord[] = isBeingRestored ? [{ type: 'replica-count-accepted', topicId }] : []
  for (const partition of topic.partitions) {
    if ((partition.target ?? partition.replicas).length === replicationFactor) continue
    const brokerIds = chooseBrokers(name, partition, replicationFactor, placer)
    const target = brokerIds instanceof StratalogError ? brokerIds : targetReplicasOf(partition, brokerIds)
    if (target instanceof StratalogError) return target
    records.push({ type: 'partition-reassigned', topicId, partition: partition.partition, target })
  }
  return accepted(records, { topicId })
}

function checkRange(image: MetadataImage, { name }: TopicImage, factor: number): StratalogError | null {
  const max = brokersWith(image, 'active').length
  // The controller would add replicas to an internal topic again if it had fewer.
  const min = isInternalTopic(name) ? Math.min(OFFSETS_REPLICATION_FACTOR, max) : 1
  if (Number.isInteger(factor) && factor >= min && factor <= max) return null
  const text = `replication factor is ${factor}; for topic ${name} it must be ${min} to ${max}, the number of brokers${inActiveSite(image)}`
  const details = factor < min && min > 1 ? { hint: 'An internal topic cannot have fewer replicas.' } : {}
  return new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic: name, ...details })
}

function chooseBrokers(
  topic: string,
  { partition, replicas, target }: PartitionImage,
  factor: number,
  placer: ReplicaPlacer,
): readonly number[] | StratalogError {
  if (target !== null) {
    const text = `partition ${topic}-${partition} is being moved to brokers ${target.map(({ brokerId }) => brokerId).join(', ')}`
    const hint = 'Wait for the move to complete, or cancel it.'
    return new StratalogError('REASSIGNMENT_IN_PROGRESS', text, { topic, partition, hint })
  }
  const currentIds = replicas.map(({ brokerId }) => brokerId)
  if (factor < currentIds.length) return placer.removeReplicas(currentIds, currentIds.length - factor)
  const brokerIds = placer.addReplicas(currentIds, factor - currentIds.length)
  if (brokerIds.length === factor) return brokerIds
  const text = `replication factor is ${factor}, but ${topic}-${partition} can have at most ${brokerIds.length} replicas: the other brokers are down, drained or being decommissioned`
  return new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic, partition })
}
