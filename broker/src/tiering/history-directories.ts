/** Maps topics and partitions to their directories in the bucket. */
import { type ObjectStore, partitionDirectory, SubdirectoryStore, type TopicLocation } from '@stratalog/bucket'
import { invariant, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'

export function topicLocation({ clusterId }: MetadataImage, topic: TopicImage): TopicLocation {
  invariant(clusterId !== null, 'a topic exists before its cluster')
  return { clusterId, directoryName: topic.originalName ?? topic.name, topicId: topic.topicId }
}

/** Returns a view of the partition's directory. Errors: UNKNOWN_TOPIC_ID if the topic was deleted. */
export function partitionStore(
  bucket: ObjectStore,
  image: MetadataImage,
  { topicId, partition }: TopicIdPartition,
): ObjectStore {
  const topic = image.topicsById.get(topicId)
  if (topic === undefined) throw new StratalogError('UNKNOWN_TOPIC_ID', 'the topic was deleted')
  return new SubdirectoryStore(bucket, partitionDirectory(topicLocation(image, topic), partition))
}
