/** The controller's decision on changing a topic's replication factor. Pure. */

import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { inActiveSite } from '../metadata/sites.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, findTopic } from './commands.ts'
import { intentRecords, internalReplicaCount, memberCountOf } from './intent.ts'
import { checkFitsNextSite } from './placement.ts'
import { planReplicaCount } from './planner/planner.ts'

/** Stores the factor, and starts the moves that can start now. Result: topicId. */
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
  const factorRecords = intentRecords(topic, partitions, { replicationFactor })
  const { records } = planReplicaCount(replay(image, factorRecords), topicId, context)
  return accepted([...factorRecords, ...intentRecords(topic, resized, { placement: 'spread' }), ...records], {
    topicId,
  })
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
