/** The controller's decision on changing a topic's replication factor. Pure. */

import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import type { MetadataImage, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import { brokerIdsOf } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { isLost } from '../metadata/recovery-state.ts'
import { assignedReplicas, inActiveSite } from '../metadata/sites.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, findTopic } from './commands.ts'
import { intentRecords, internalReplicaCount, memberCountOf } from './intent.ts'
import { checkFitsNextSite } from './placement.ts'
import type { Plan } from './planner/plan.ts'
import { planReplicaCount } from './planner/planner.ts'
import { isMovable } from './planner/redundancy-steps.ts'

/**
 * Stores the factor, and starts the moves that can start now. Below feature level 5 it cannot be stored, so the command
 * fails unless all of them can. Result: topicId.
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
  const { topicId, partitions } = topic
  const resized = partitions.filter(({ replicas, target }) => (target ?? replicas).length !== replicationFactor)
  const changes = [
    ...intentRecords(image, topic, partitions, { replicationFactor }),
    ...intentRecords(image, topic, resized, { placement: 'spread' }),
  ]
  const partitionIds = partitions.map(({ partition }) => partition)
  const desired = replay(image, [{ type: 'intent-changed', topicId, partitionIds, intent: { replicationFactor } }])
  const plan = planReplicaCount(desired, topicId, context)
  if (image.intent !== null) return accepted([...changes, ...plan.records], { topicId })
  const isBeingRestored = partitions.some(({ wantedReplicaCount }) => wantedReplicaCount !== undefined)
  const acceptance: MetadataRecord[] = isBeingRestored ? [{ type: 'replica-count-accepted', topicId }] : []
  return checkAllCanStart(topic, resized, plan) ?? accepted([...acceptance, ...plan.records], { topicId })
}

function checkAllCanStart(
  { name: topic, partitions }: TopicImage,
  resized: readonly PartitionImage[],
  { image, differences }: Plan,
): StratalogError | null {
  // Release 0.4.0 replaces the replicas on fenced brokers only in partitions that have a wanted replica count.
  if (partitions.some((each) => assignedReplicas(each).some(({ brokerId }) => isLost(image, brokerId)))) {
    const text = `the replicas of lost brokers are still being replaced in topic ${topic}`
    return new StratalogError('REASSIGNMENT_IN_PROGRESS', text, { topic })
  }
  const moving = resized.find((each) => each.target !== null || !isMovable(image, each))
  if (moving !== undefined) {
    const { partition, target } = moving
    const to = target === null ? 'the active site' : `brokers ${brokerIdsOf(target).join(', ')}`
    const hint = 'Wait for the move to complete, or cancel it.'
    return new StratalogError('REASSIGNMENT_IN_PROGRESS', `partition ${topic}-${partition} is being moved to ${to}`, {
      topic,
      partition,
      hint,
    })
  }
  const { place, obstacle } = differences.find((each) => each.obstacle !== null) ?? {}
  if (place === undefined) return null
  return new StratalogError(
    'INVALID_REPLICATION_FACTOR',
    `${topic}-${place.partition} cannot get that many replicas now: ${obstacle}`,
    place,
  )
}

function checkRange(image: MetadataImage, { name }: TopicImage, factor: number): StratalogError | null {
  const max = Math.max(1, memberCountOf(image))
  // The controller would add replicas to an internal topic again if it had fewer.
  const min = isInternalTopic(name) ? internalReplicaCount(image) : 1
  if (Number.isInteger(factor) && factor >= min && factor <= max) return null
  const text = `replication factor is ${factor}; for topic ${name} it must be ${min} to ${max}, the number of brokers${inActiveSite(image)}`
  const details = factor < min && min > 1 ? { hint: 'An internal topic cannot have fewer replicas.' } : {}
  return new StratalogError('INVALID_REPLICATION_FACTOR', text, { topic: name, ...details })
}
