/**
 * Changes the target of a move in progress without taking a voter from the partition's Raft group. Pure.
 *
 * The controller does not know the group's membership: it may be the old replicas, the target, or both. A replica that
 * may be a voter therefore stays assigned until a leader has reported a committed membership without it. If a new target
 * omits such a replica, the present target becomes the partition's `replicas`, and the move continues from there:
 *
 * ```
 *                          replicas   target
 *  a move                  1,2,3      1,4,5
 *  after its cancellation  1,4,5      1,2,3
 * ```
 */

import { StratalogError } from '@stratalog/proto'
import {
  type MetadataImage,
  type PartitionImage,
  replicaOnBroker,
  type TopicImage,
} from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { incomingVoters } from '../metadata/promotions.ts'
import { roleOf } from '../metadata/sites.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'

type TopicIdentity = Pick<TopicImage, 'name' | 'topicId'>

/** Returns the records that cancel a move in progress. Errors: INVALID_REQUEST for a move out of the standby site. */
export function cancellationRecords(
  image: MetadataImage,
  topic: TopicIdentity,
  current: PartitionImage,
): MetadataRecord[] | StratalogError {
  if (current.replicas.some(({ brokerId }) => roleOf(image, brokerId) !== 'active')) {
    const text = `the move of ${topic.name}-${current.partition} to the active site ${image.sites.active} cannot be cancelled`
    const hint = 'To reverse a switch, run `stratalog site switch` with the other site.'
    return new StratalogError('INVALID_REQUEST', text, { topic: topic.name, partition: current.partition, hint })
  }
  if (!keepsVoters(current, current.replicas)) return retargetRecords(topic, current, current.replicas)
  return [{ type: 'reassignment-cancelled', topicId: topic.topicId, partition: current.partition }]
}

/** Returns the records that move a partition to `target`, whether or not a move is in progress. */
export function retargetRecords(
  { topicId }: TopicIdentity,
  current: PartitionImage,
  target: readonly ReplicaId[],
): MetadataRecord[] {
  const { partition } = current
  const reassignment: MetadataRecord = { type: 'partition-reassigned', topicId, partition, target }
  if (current.target === null || keepsVoters(current, target)) return [reassignment]
  const assigned = [...current.target, ...target]
  const leaving = current.replicas.filter(({ brokerId }) => replicaOnBroker(assigned, brokerId) === undefined)
  return [
    { type: 'partition-reassigned', topicId, partition, target: [...current.target, ...leaving] },
    { type: 'reassignment-completed', topicId, partition, isInterim: true },
    reassignment,
    // The former replicas are incoming now, and may still be voters.
    { type: 'promotion-approved', topicId, partition },
  ]
}

/** Whether `target` has every incoming replica of the move that may be a voter. */
export function keepsVoters(partition: PartitionImage, target: readonly ReplicaId[]): boolean {
  return incomingVoters(partition).every(({ brokerId }) => replicaOnBroker(target, brokerId) !== undefined)
}
