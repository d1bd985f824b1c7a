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
 * @param isReachable whether clients can connect to a live broker. Others are chosen only if none is reachable.
 */
export function contactReplicaOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
  isReachable: (brokerId: number) => boolean = () => true,
): number | null {
  const liveReplicas = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * liveReplicas.length <= replicas.length) return null
  const reachable = liveReplicas.filter(({ brokerId }) => isReachable(brokerId))
  const candidates = reachable.length > 0 ? reachable : liveReplicas
  if (candidates[0] === replicas[0]) return candidates[0]!.brokerId
  return candidates[partitionForKey(`${topicId}-${partition}`, candidates.length)]!.brokerId
}
