/**
 * Selects the replica that clients are sent to while a dormant partition has no leader. Their first request makes it
 * start an election.
 */
import { partitionForKey } from '@stratalog/proto'
import type { PartitionImage } from '../metadata/metadata-image.ts'

/**
 * Returns the preferred replica or, if that is down, another one, spreading a lost broker's partitions over the rest.
 * Brokers that agree on which brokers are up choose the same replica. Null if too few are up to elect a leader.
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
