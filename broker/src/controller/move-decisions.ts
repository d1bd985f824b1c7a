/**
 * The controller's handling of commands that move a partition or replace (renew) a lost replica. Each `decide` function
 * is pure, and returns either an error or the metadata records to write. A replica's generation is a number that
 * distinguishes it from earlier replicas of the partition on the same broker.
 */

import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import {
  type MetadataImage,
  type PartitionImage,
  replicaOfPartition,
  sameReplicas,
} from '../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import { possibleVoterSets, unapprovedReplicas } from '../metadata/promotions.ts'
import { roleOf } from '../metadata/sites.ts'
import { GENERATION_MAX, type ReplicaId } from '../replication/raft-ids.ts'
import type { PlacementContext } from './commands.ts'
import {
  accepted,
  type CommandOf,
  type Decision,
  type DecisionContext,
  findBroker,
  findPartition,
  findTopic,
} from './commands.ts'
import { intentRecords } from './intent.ts'
import { checkFitsNextSite } from './placement.ts'
import { cancellationRecords, retargetRecords } from './retargeting.ts'

/**
 * Starts moving a partition. Writes no records if the replicas are already on, or moving to, these brokers.
 * @param replacesMove whether a move in progress is replaced. Otherwise it causes REASSIGNMENT_IN_PROGRESS.
 */
export function decideMovePartition(
  image: MetadataImage,
  command: CommandOf<'move-partition'>,
  context: PlacementContext,
  replacesMove = false,
): Decision {
  const { brokerIds } = command
  const topic = findTopic(image, command.topic)
  if (topic instanceof StratalogError) return topic
  const partition = findPartition(topic, command.partition)
  if (partition instanceof StratalogError) return partition
  const topicPartition = { topic: topic.name, partition: partition.partition }
  const error =
    checkBrokerIds(image, partition, brokerIds, topicPartition, context) ??
    checkFitsNextSite(image, topic.name, brokerIds.length)
  if (error !== null) return error
  const target = targetReplicasOf(partition, brokerIds)
  if (target instanceof StratalogError) return target
  if (isDeepStrictEqual(target, partition.target ?? partition.replicas)) return accepted([])
  if (partition.target !== null && !replacesMove) {
    const brokers = partition.target.map(({ brokerId }) => brokerId).join(', ')
    const text = `partition ${topic.name}-${partition.partition} is already being moved to brokers ${brokers}`
    return new StratalogError('REASSIGNMENT_IN_PROGRESS', text, topicPartition)
  }
  return accepted(retargetRecords(topic, partition, target))
}

/** Cancels a move. If its new replicas may be voters, the partition is moved back; see retargeting.ts. */
export function decideCancelMove(image: MetadataImage, command: CommandOf<'cancel-move'>): Decision {
  const topic = findTopic(image, command.topic)
  if (topic instanceof StratalogError) return topic
  const partition = findPartition(topic, command.partition)
  if (partition instanceof StratalogError) return partition
  const topicPartition = { topic: topic.name, partition: partition.partition }
  if (partition.target === null) {
    const text = `partition ${topic.name}-${partition.partition} is not being moved`
    return new StratalogError('NO_REASSIGNMENT_IN_PROGRESS', text, topicPartition)
  }
  const records = cancellationRecords(image, topic, partition)
  if (records instanceof StratalogError) return records
  // A changed replication factor is given up with the move. Otherwise the planner would start another.
  const undoesFactor = Boolean(partition.replicationFactor) && partition.wantedReplicaCount === undefined
  const intent = undoesFactor ? { replicationFactor: partition.replicas.length } : {}
  return accepted([...records, ...intentRecords(topic, [partition], intent)])
}

/** Lets a move's new replicas become voters. Writes no records if the target has changed or the topic was deleted. */
export function decideApprovePromotion(image: MetadataImage, command: CommandOf<'approve-promotion'>): Decision {
  const { topicId, partition } = command
  const current = partitionMovingTo(image, command)
  if (current === null || unapprovedReplicas(current).length === 0) return accepted([])
  return accepted([{ type: 'promotion-approved', topicId, partition }])
}

/**
 * Completes a move, which unassigns the replicas that are not in its target. Writes no records if the topic was deleted,
 * or if the report may be outdated: since the leader made it, the partition may have been moved away and back.
 */
export function decideCompleteReassignment(
  image: MetadataImage,
  command: CommandOf<'complete-reassignment'>,
  { lastMoveOffset = 0 }: DecisionContext,
): Decision {
  const { topicId, partition, metadataOffset = lastMoveOffset } = command
  if (metadataOffset < lastMoveOffset || partitionMovingTo(image, command) === null)
    return accepted([], { completed: false })
  return accepted([{ type: 'reassignment-completed', topicId, partition }], { completed: true })
}

/** Returns the partition if it is being moved to the command's target; otherwise null. */
function partitionMovingTo(
  image: MetadataImage,
  { topicId, partition, target }: CommandOf<'approve-promotion' | 'complete-reassignment'>,
): PartitionImage | null {
  const current = image.topicsById.get(topicId)?.partitions[partition]
  return current?.target != null && sameReplicas(current.target, target) ? current : null
}

/**
 * Replaces a lost replica, and writes no records if it was replaced already. The command's result is the generation of
 * the replacement.
 *
 * The command is rejected for a partition's only replica, because no other replica has its data.
 */
export function decideRenewReplica(
  image: MetadataImage,
  { topicId, partition: partitionId, lost }: CommandOf<'renew-replica'>,
): Decision {
  if (topicId === METADATA_TOPIC_ID) return decideRenewMetadataReplica(image, lost)
  const topic = image.topicsById.get(topicId)
  if (topic === undefined) return new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
  const partition = findPartition(topic, partitionId)
  if (partition instanceof StratalogError) return partition
  const topicPartition = { topic: topic.name, partition: partitionId }
  const { brokerId } = lost
  const current = replicaOfPartition(partition, brokerId)
  if (current === undefined) {
    const text = `broker ${brokerId} holds no replica of ${topic.name}-${partitionId}`
    return new StratalogError('REPLICA_NOT_AVAILABLE', text, topicPartition)
  }
  return decideRenewal(current, lost, topicPartition, topicId, possibleVoterSets(partition))
}

function decideRenewMetadataReplica(image: MetadataImage, lost: ReplicaId): Decision {
  const { brokerId } = lost
  const broker = findBroker(image, brokerId)
  if (broker instanceof StratalogError) return broker
  const current = { brokerId, generation: broker.metadataGeneration }
  const topicPartition = { topic: METADATA_TOPIC, partition: METADATA_PARTITION }
  return decideRenewal(current, lost, topicPartition, METADATA_TOPIC_ID, [image.controllers])
}

/**
 * Decides whether to replace a lost replica by one of the next generation.
 * @param voterSets the voters that the group may have. The renewal is rejected if the lost replica may be the only one.
 */
function decideRenewal(
  current: ReplicaId,
  lost: ReplicaId,
  topicPartition: { readonly topic: string; readonly partition: number },
  topicId: string,
  voterSets: readonly (readonly ReplicaId[])[],
): Decision {
  const { brokerId } = lost
  if (current.generation > lost.generation) return accepted([], { generation: current.generation })
  if (current.generation < lost.generation || lost.generation >= GENERATION_MAX) {
    const text = `cannot replace generation ${lost.generation} of the replica on broker ${brokerId}; its current generation is ${current.generation}`
    return new StratalogError('INVALID_REQUEST', text, topicPartition)
  }
  const { topic, partition } = topicPartition
  if (voterSets.some((voters) => voters.length === 1 && voters[0]!.brokerId === brokerId)) {
    const text = `the replica of ${topic}-${partition} on broker ${brokerId} is the only one: there is nothing to rebuild it from`
    return new StratalogError('PARTITION_DAMAGED', text, topicPartition)
  }
  const generation = lost.generation + 1
  return accepted([{ type: 'replica-renewed', topicId, partition, brokerId, generation }], { generation })
}

/** Returns the target replicas on these brokers. Existing ones are kept, and new ones get an unused generation. */
export function targetReplicasOf(
  partition: PartitionImage,
  brokerIds: readonly number[],
): readonly ReplicaId[] | StratalogError {
  const generation = partition.retiredGeneration + 1
  const target = brokerIds.map((brokerId) => replicaOfPartition(partition, brokerId) ?? { brokerId, generation })
  if (target.every((replica) => replica.generation <= GENERATION_MAX)) return target
  return new StratalogError(
    'INVALID_REPLICA_ASSIGNMENT',
    `partition ${partition.partition} has reached the limit of reassignments`,
  )
}

/**
 * Returns an error if any of the brokers cannot hold a replica of the partition, otherwise null. A broker that already
 * holds a replica may be down.
 */
export function checkBrokerIds(
  image: MetadataImage,
  partition: PartitionImage,
  brokerIds: readonly number[],
  topicPartition: { readonly topic: string; readonly partition: number },
  { isBrokerUp, hasDiskSpace }: PlacementContext,
): StratalogError | null {
  const name = `${topicPartition.topic}-${topicPartition.partition}`
  const invalid = (text: string) => new StratalogError('INVALID_REPLICA_ASSIGNMENT', text, topicPartition)
  if (brokerIds.length === 0) return invalid(`${name} would have no replicas; it must have at least one`)
  for (const [i, brokerId] of brokerIds.entries()) {
    if (brokerIds.indexOf(brokerId) !== i) return invalid(`${name} would have two replicas on broker ${brokerId}`)
    const broker = findBroker(image, brokerId)
    if (broker instanceof StratalogError) return invalid(broker.message)
    if (roleOf(image, brokerId) !== 'active') {
      const text = `broker ${brokerId} is in the standby site ${broker.site}, which has only non-voting replicas`
      return new StratalogError('INVALID_REPLICA_ASSIGNMENT', text, {
        ...topicPartition,
        hint: 'Choose brokers of the active site.',
      })
    }
    if (broker.isDecommissioning) return invalid(`broker ${brokerId} is being decommissioned`)
    if (replicaOfPartition(partition, brokerId) !== undefined) continue
    if (broker.isDrained) return invalid(`broker ${brokerId} is drained and accepts no new replicas`)
    if (hasDiskSpace?.(brokerId) === false) return invalid(`the disk of broker ${brokerId} is full`)
    if (!isBrokerUp(broker)) {
      return new StratalogError(
        'BROKER_NOT_AVAILABLE',
        `broker ${brokerId} is down and accepts no new replicas`,
        topicPartition,
      )
    }
  }
  return null
}
