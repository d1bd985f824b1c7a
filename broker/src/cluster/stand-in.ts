/** Which replica clients are sent to while an idle partition has no leader. It stands for election when they ask, and so comes to lead. */
import type { PartitionImage } from '../metadata/metadata-image.ts'

/** 2^32 divided by the golden ratio: partitions at equal distances, as those of one broker are, get numbers that are spread evenly. */
const SPREAD_FACTOR = 0x9e3779b1

/**
 * The preferred replica, or without it any other, so that those of a lost broker are shared among the rest. Brokers that see the same
 * ones up name the same. Null when too few are up to elect a leader.
 * @param topicId in hexadecimal digits.
 */
export function standInOf(
  topicId: string,
  { partition, replicas }: Pick<PartitionImage, 'partition' | 'replicas'>,
  isUp: (brokerId: number) => boolean,
): number | null {
  const up = replicas.filter(({ brokerId }) => isUp(brokerId))
  if (2 * up.length <= replicas.length) return null
  if (up[0] === replicas[0]) return up[0]!.brokerId
  const spread = Math.imul(Number.parseInt(topicId.slice(-6), 16) + partition, SPREAD_FACTOR) >>> 16
  return up[spread % up.length]!.brokerId
}
