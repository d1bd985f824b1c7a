/**
 * Which incoming replicas of a move may be voters. A leader promotes one only after the controller has approved it, so a
 * move without approvals can be cancelled at once; see controller/retargeting.ts.
 */
import { featureGate } from '../config/feature-levels.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { type MetadataImage, type PartitionImage, replicaOnBroker } from './metadata-image.ts'

type LeveledImage = Pick<MetadataImage, 'featureLevel'>

/** Whether leaders wait for approvals. Below that feature level, every incoming replica may be a voter. */
export function needsApprovals({ featureLevel }: LeveledImage): boolean {
  return featureGate(() => featureLevel).allows('approved-promotions')
}

/** Returns the replicas of the target that must not become voters yet. */
export function unapprovedReplicas(image: LeveledImage, partition: PartitionImage): readonly ReplicaId[] {
  return incomingReplicas(partition).filter((replica) => !mayVote(image, partition, replica))
}

/** Returns the replicas of the target that are not among the current ones, but may be voters already. */
export function incomingVoters(image: LeveledImage, partition: PartitionImage): readonly ReplicaId[] {
  return incomingReplicas(partition).filter((replica) => mayVote(image, partition, replica))
}

/** Returns the voter sets that the partition's Raft group may have. In a joint configuration it needs both. */
export function possibleVoterSets(image: LeveledImage, partition: PartitionImage): (readonly ReplicaId[])[] {
  const { replicas, target } = partition
  const isSwapPossible = target !== null && unapprovedReplicas(image, partition).length === 0
  return isSwapPossible ? [replicas, target] : [replicas]
}

function mayVote(image: LeveledImage, { approvedBrokerIds = [] }: PartitionImage, { brokerId }: ReplicaId): boolean {
  return !needsApprovals(image) || approvedBrokerIds.includes(brokerId)
}

export function withPromotionApproved(partition: PartitionImage): PartitionImage {
  return { ...partition, approvedBrokerIds: incomingReplicas(partition).map(({ brokerId }) => brokerId) }
}

/** Removes the approvals of replicas that are no longer incoming. */
export function withoutOutdatedApprovals(partition: PartitionImage): PartitionImage {
  const { approvedBrokerIds, ...rest } = partition
  if (approvedBrokerIds === undefined) return partition
  const incoming = incomingReplicas(partition)
  const kept = approvedBrokerIds.filter((id) => replicaOnBroker(incoming, id) !== undefined)
  return kept.length === 0 ? rest : { ...rest, approvedBrokerIds: kept }
}

function incomingReplicas({ replicas, target }: PartitionImage): readonly ReplicaId[] {
  return (target ?? []).filter(({ brokerId }) => replicaOnBroker(replicas, brokerId) === undefined)
}
