/** Which replica clients are sent to while an idle partition has no leader. It stands for election when they ask, and so comes to lead. */
import { partitionForKey } from '@stratalog/proto'
import type { PartitionImage } from '../metadata/metadata-image.ts'

/**
 * The preferred replica, or without it any other, so that those of a lost broker are shared among the rest. Brokers that see the same
 * ones up name the same. Null when too few are up to elect a leader.
 */
export function standInOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
): number | null {
  const up = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * up.length <= replicas.length) return null
  if (up[0] === replicas[0]) return up[0]!.brokerId
  return up[partitionForKey(`${topicId}-${partition}`, up.length)]!.brokerId
}
