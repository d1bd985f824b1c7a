/**
 * Which incoming replicas of a move may be voters. A leader promotes one only after the controller has approved it, so a
 * move without approvals can be cancelled at once; see controller/retargeting.ts.
 */
import type { ReplicaId } from '../replication/raft-ids.ts'
import { type PartitionImage, replicaOnBroker } from './metadata-image.ts'

/** Returns the replicas of the target that must not become voters yet. */
export function unapprovedReplicas(partition: PartitionImage): readonly ReplicaId[] {
  return incomingReplicas(partition).filter((replica) => !mayVote(partition, replica))
}

/** Returns the replicas of the target that are not among the current ones, but may be voters already. */
export function incomingVoters(partition: PartitionImage): readonly ReplicaId[] {
  return incomingReplicas(partition).filter((replica) => mayVote(partition, replica))
}

/** Returns the voter sets that the partition's Raft group may have. In a joint configuration it needs both. */
export function possibleVoterSets(partition: PartitionImage): (readonly ReplicaId[])[] {
  const { replicas, target } = partition
  const isSwapPossible = target !== null && unapprovedReplicas(partition).length === 0
  return isSwapPossible ? [replicas, target] : [replicas]
}

function mayVote({ approvedBrokerIds = [] }: PartitionImage, { brokerId }: ReplicaId): boolean {
  return approvedBrokerIds.includes(brokerId)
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
