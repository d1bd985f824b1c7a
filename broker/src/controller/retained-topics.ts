/**
 * The controller's decisions on retained topics: deleted topics that can still be undeleted. All functions are pure.
 *
 * ```
 *  existing ── retain ──> retained ── purge, or a partition loses its majority ──> permanently deleted
 *     ^──── undelete ────────┘
 * ```
 * Invariant: a broker removes a retained replica only after the metadata lists the broker as lost. When the topic is
 * undeleted, such a replica gets the next generation, so it never votes as if it still had its log.
 * Invariant: a topic is undeleted only if every partition still has a majority of its replicas. That majority includes
 * a replica with every committed record.
 */

import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import {
  hasRetainedReplicas,
  type MetadataImage,
  type PartitionImage,
  type RetainedTopic,
} from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { wantedReplicaCountOf } from '../metadata/recovery-state.ts'
import { assignedReplicas, withStandbys } from '../metadata/sites.ts'
import { GENERATION_MAX, type ReplicaId } from '../replication/raft-ids.ts'
import { atCapacity } from '../runtime/capacities.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext, quorumOf } from './commands.ts'
import { planReplicaCount } from './planner/planner.ts'
import { checkCaseOfName, checkNonInternalTopicName, findDeletableTopic } from './topic-decisions.ts'

/** Bounds the metadata of a cluster whose clients delete topics continuously. */
export const RETAINED_TOPIC_COUNT_MAX = 1000

/** Deletes a topic and retains it. Result: topicId, expiresAtMs. Errors: INVALID_REQUEST at the limit. */
export function decideRetainTopic(image: MetadataImage, command: CommandOf<'retain-topic'>): Decision {
  const topic = findDeletableTopic(image, command)
  if (topic instanceof StratalogError) return topic
  const { topicId } = topic
  const { deletedAtMs, expiresAtMs } = command
  if (image.retainedTopics.size >= RETAINED_TOPIC_COUNT_MAX) {
    const text = `${RETAINED_TOPIC_COUNT_MAX} deleted topics can still be undeleted, which is the limit`
    const hint = 'Delete this topic with --permanent, purge others, or lower retention.deleted.topics.ms.'
    return atCapacity(
      'deleted-topics',
      new StratalogError('INVALID_REQUEST', text, { topic: topic.name, hint, metadata: { reason: 'RETAINED_LIMIT' } }),
    )
  }
  return accepted([{ type: 'topic-retained', topicId, deletedAtMs, expiresAtMs }], { topicId, expiresAtMs })
}

/** Restores a retained topic, and starts replacing its replicas on brokers that have left. Result: topicId. */
export function decideUndeleteTopic(
  image: MetadataImage,
  { topicId, name }: CommandOf<'undelete-topic'>,
  context: DecisionContext,
): Decision {
  const retained = findRetainedTopic(image, topicId)
  if (retained instanceof StratalogError) return retained
  const error =
    checkNonInternalTopicName(name) ??
    checkNameFree(image, name) ??
    checkCaseOfName(image, name, context) ??
    checkRestorable(retained)
  if (error !== null) return error
  const partitions = retained.topic.partitions.map((partition) => restoredPartition(image, retained, partition))
  const record: MetadataRecord = { type: 'topic-undeleted', topicId, name, partitions }
  return accepted([record, ...planReplicaCount(replay(image, [record]), topicId, context).records], { topicId })
}

/** Permanently deletes a retained topic. Result: topicId. */
export function decidePurgeTopic(image: MetadataImage, { topicId, deletedAtMs }: CommandOf<'purge-topic'>): Decision {
  const retained = findRetainedTopic(image, topicId)
  if (retained instanceof StratalogError) return retained
  const isSameDeletion = deletedAtMs === undefined || deletedAtMs === retained.deletedAtMs
  return accepted(isSameDeletion ? [{ type: 'topic-deleted', topicId }] : [], { topicId })
}

/** Gives up a broker's replicas of a retained topic. Purges the topic if it could not be undeleted without them. */
export function decideReclaimRetainedReplicas(
  image: MetadataImage,
  { topicId, brokerId }: CommandOf<'reclaim-retained-replicas'>,
): Decision {
  const retained = image.retainedTopics.get(topicId)
  if (retained === undefined || !hasRetainedReplicas(retained, brokerId)) return accepted([])
  const remainder = { ...retained, lostBrokerIds: [...retained.lostBrokerIds, brokerId] }
  if (checkRestorable(remainder) !== null) return accepted([{ type: 'topic-deleted', topicId }])
  return accepted([{ type: 'retained-replicas-reclaimed', topicId, brokerId }])
}

/** Returns the retained topics, the most recently deleted first. */
export function newestFirst({ retainedTopics }: Pick<MetadataImage, 'retainedTopics'>): RetainedTopic[] {
  return [...retainedTopics.values()].sort(
    (left, right) => right.deletedAtMs - left.deletedAtMs || (left.topic.topicId < right.topic.topicId ? -1 : 1),
  )
}

/** Returns QUORUM_WOULD_BE_LOST if a partition has lost too many replicas to be undeleted; otherwise null. */
export function checkRestorable({ topic, lostBrokerIds }: RetainedTopic): StratalogError | null {
  if (lostBrokerIds.length === 0) return null
  const isRestorable = (members: readonly ReplicaId[]): boolean => {
    const lost = members.filter(({ brokerId }) => lostBrokerIds.includes(brokerId))
    const canBeRenewed = lost.every(({ generation }) => generation < GENERATION_MAX)
    return canBeRenewed && members.length - lost.length >= quorumOf(members.length)
  }
  // During a move, the Raft group may use the current replicas, the target replicas, or both.
  const failed = topic.partitions.find(
    ({ replicas, target }) => !isRestorable(replicas) || !isRestorable(target ?? replicas),
  )
  if (failed === undefined) return null
  const { partition } = failed
  const text = `topic ${topic.name} cannot be undeleted: partition ${partition} no longer has a majority of its replicas`
  return new StratalogError('QUORUM_WOULD_BE_LOST', text, { topic: topic.name, partition, hint: 'Restore a backup.' })
}

function findRetainedTopic(image: MetadataImage, topicId: string): RetainedTopic | StratalogError {
  return (
    image.retainedTopics.get(topicId) ??
    new StratalogError('UNKNOWN_TOPIC_ID', `there is no deleted topic with id ${topicId}`)
  )
}

function checkNameFree(image: MetadataImage, name: string): StratalogError | null {
  if (!image.topicsByName.has(name)) return null
  const hint = 'Undelete the topic under another name, or delete the existing topic first.'
  return new StratalogError('TOPIC_ALREADY_EXISTS', `another topic is now named ${name}`, { topic: name, hint })
}

/** Gives each lost replica the next generation, and removes the replicas of brokers that have left the cluster. */
function restoredPartition(
  { brokers }: MetadataImage,
  { lostBrokerIds }: RetainedTopic,
  partition: PartitionImage,
): PartitionImage {
  const { replicas, target, standbys = [], moved, retiredGeneration } = partition
  const restore = (members: readonly ReplicaId[]): readonly ReplicaId[] =>
    members
      .filter(({ brokerId }) => brokers.has(brokerId))
      .map(({ brokerId, generation }) => ({
        brokerId,
        generation: generation + Number(lostBrokerIds.includes(brokerId)),
      }))
  const isRemoved = ({ brokerId }: ReplicaId): boolean => !brokers.has(brokerId)
  const removed = assignedReplicas(partition).filter(isRemoved)
  return {
    ...withStandbys(partition, restore(standbys)),
    replicas: restore(replicas),
    target: target === null ? null : restore(target),
    moved: moved || [...replicas, ...(target ?? [])].some(isRemoved),
    ...((target ?? replicas).some(isRemoved) && { wantedReplicaCount: wantedReplicaCountOf(partition) }),
    retiredGeneration: Math.max(retiredGeneration, ...removed.map(({ generation }) => generation)),
  }
}
