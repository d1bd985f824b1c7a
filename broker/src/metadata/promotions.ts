/** Which incoming replicas of a move may become voters; see controller/promotion-decisions.ts. */
import { featureGate } from '../config/feature-levels.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { type MetadataImage, type PartitionImage, replicaOnBroker } from './metadata-image.ts'

/** Returns the replicas of the target that must not become voters yet. */
export function unapprovedReplicas(
  { featureLevel }: Pick<MetadataImage, 'featureLevel'>,
  partition: PartitionImage,
): readonly ReplicaId[] {
  if (!featureGate(() => featureLevel).allows('approved-promotions')) return []
  return incomingReplicas(partition).filter(({ brokerId }) => !partition.approvedBrokerIds?.includes(brokerId))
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
