/**
 * Selects the replica that clients are sent to while a partition is dormant, that is, idle and without a leader. The
 * first client request makes that replica start an election.
 */
import { partitionForKey } from '@stratalog/proto'
import type { PartitionImage } from '../metadata/metadata-image.ts'

/**
 * Returns the broker of the preferred replica. If that broker is down, the choice is a hash of the partition, which
 * spreads its partitions over the other brokers. All brokers with the same view of who is up choose the same replica.
 * Returns null if too few replicas are up to elect a leader.
 */
export function contactReplicaOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
): number | null {
  const up = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * up.length <= replicas.length) return null
  if (up[0] === replicas[0]) return up[0]!.brokerId
  return up[partitionForKey(`${topicId}-${partition}`, up.length)]!.brokerId
}
