/** Decides which standby replicas a partition has. Pure. */

import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import type { MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { brokerIdsOf } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { wantedStandbyCount, withStandbys } from '../../metadata/sites.ts'
import type { DecisionContext } from '../commands.ts'
import { targetReplicasOf } from '../move-decisions.ts'
import { ReplicaPlacer } from '../placement.ts'

/**
 * Adds standby replicas to new partitions, if the cluster has a standby site.
 * @param topic the topic that they are added to; null for a new one.
 */
export function withInitialStandbys(
  image: MetadataImage,
  topic: TopicImage | null,
  partitions: readonly PartitionImage[],
  context: DecisionContext,
): readonly PartitionImage[] {
  const wantedCount = wantedStandbyCount(image, context.standbyReplicaCount?.())
  if (wantedCount === 0) return partitions
  const placer = ReplicaPlacer.onStandbyBrokers(image, context)
  if (placer.candidateCount === 0) return partitions
  if (topic !== null) placer.beginTopic(topic)
  return partitions.map((partition) => {
    const brokerIds = placer.place(Math.min(wantedCount, placer.candidateCount))
    return withStandbys(
      partition,
      brokerIds.map((brokerId) => ({ brokerId, generation: 0 })),
    )
  })
}

/** Returns the records that give up the standbys on a lost broker, without waiting for their replacements. */
export function standbyRemovalRecords(image: MetadataImage, brokerId: number): MetadataRecord[] {
  return [...image.topicsById.values()].flatMap((topic) =>
    topic.partitions.flatMap((partition) => {
      const otherIds = brokerIdsOf(partition.standbys).filter((id) => id !== brokerId)
      return standbyRecords(topic, partition, otherIds)
    }),
  )
}

/**
 * Returns the record that puts the standbys on these brokers, ignoring repeated ids. There is none if nothing would
 * change, or if the partition's generations are exhausted.
 */
export function standbyRecords(
  { topicId }: TopicImage,
  partition: PartitionImage,
  brokerIds: readonly number[],
): MetadataRecord[] {
  const distinctIds = [...new Set(brokerIds)]
  if (isDeepStrictEqual(distinctIds, brokerIdsOf(partition.standbys))) return []
  const standbys = targetReplicasOf(partition, distinctIds)
  if (standbys instanceof StratalogError) return []
  return [{ type: 'standbys-changed', topicId, partition: partition.partition, standbys }]
}
