/**
 * Selects the replica that clients are sent to while a partition is dormant, that is, idle and without a leader. The
 * first client request makes that replica start an election.
 */
import { partitionForKey } from '@stratalog/proto'
import type { PartitionImage } from '../metadata/metadata-image.ts'

/**
 * Returns the broker of the preferred replica. If that broker is down, a hash of the partition selects a live replica,
 * which spreads the failed broker's partitions over the others. All brokers that agree on which brokers are up choose
 * the same replica. Returns null if too few replicas are up to elect a leader.
 */
export function contactReplicaOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
): number | null {
  const liveReplicas = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * liveReplicas.length <= replicas.length) return null
  if (liveReplicas[0] === replicas[0]) return liveReplicas[0]!.brokerId
  return liveReplicas[partitionForKey(`${topicId}-${partition}`, liveReplicas.length)]!.brokerId
}
