/**
 * The last phase of a move. A leader makes an incoming replica a voter only after the controller has approved it, and
 * the controller then keeps that replica in the target. Otherwise a cancellation could delete a voter's log, and with
 * it acknowledged records.
 */
import { StratalogError } from '@stratalog/proto'
import { type MetadataImage, type PartitionImage, replicaOnBroker, sameReplicas } from '../metadata/metadata-image.ts'
import { unapprovedReplicas } from '../metadata/promotions.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { accepted, type CommandOf, type Decision, type DecisionContext } from './commands.ts'

/** Writes no records if the target has changed in the meantime or the topic was deleted. */
export function decideApprovePromotion(
  image: MetadataImage,
  { topicId, partition, target }: CommandOf<'approve-promotion'>,
): Decision {
  const current = image.topicsById.get(topicId)?.partitions[partition]
  if (current?.target == null || !sameReplicas(current.target, target)) return accepted([])
  if (unapprovedReplicas(image, current).length === 0) return accepted([])
  return accepted([{ type: 'promotion-approved', topicId, partition }])
}

/**
 * Whether the partition's target may become `replicas`. If an approved replica's broker is down, any change is allowed,
 * because the move might otherwise never end.
 */
export function mayChangeTarget(
  { brokers }: MetadataImage,
  { approvedBrokerIds = [] }: PartitionImage,
  replicas: readonly ReplicaId[],
  { isBrokerUp }: DecisionContext,
): boolean {
  const isKept = (id: number): boolean => replicaOnBroker(replicas, id) !== undefined
  const isDown = (id: number): boolean => !brokers.has(id) || !isBrokerUp(brokers.get(id)!)
  return approvedBrokerIds.every(isKept) || approvedBrokerIds.some(isDown)
}

export function moveIsFinishingError(topic: string, partition: number): StratalogError {
  const text = `the move of ${topic}-${partition} is finishing, so it can no longer be cancelled or changed`
  return new StratalogError('REASSIGNMENT_IN_PROGRESS', text, {
    topic,
    partition,
    hint: 'Wait until it has finished, and then start another move.',
  })
}
