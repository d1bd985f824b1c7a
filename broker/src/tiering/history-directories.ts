/** Maps topics and partitions to their directories in the bucket, and finds the topics that borrow from them. */
import {
  hasOtherBorrower,
  type ObjectStore,
  type Origin,
  type Pointer,
  partitionDirectory,
  readCurrentManifest,
  SubdirectoryStore,
  type TopicLocation,
  withOrigin,
} from '@stratalog/bucket'
import { invariant, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'

export interface HistoryName extends TopicIdPartition {
  readonly pointer?: Pointer
}

export function topicLocation({ clusterId }: MetadataImage, topic: TopicImage): TopicLocation {
  invariant(clusterId !== null, 'a topic exists before its cluster')
  return { clusterId, directoryName: topic.originalName ?? topic.name, topicId: topic.topicId }
}

/** Errors: UNKNOWN_TOPIC_ID if the topic was deleted. */
export function locationOf(image: MetadataImage, topicId: string): TopicLocation {
  const topic = image.topicsById.get(topicId)
  if (topic === undefined) throw new StratalogError('UNKNOWN_TOPIC_ID', 'the topic was deleted')
  return topicLocation(image, topic)
}

/**
 * Returns a view of the partition's directory. Errors: UNKNOWN_TOPIC_ID if the topic was deleted.
 * @param history with a pointer, the view also finds the objects that this pointer's manifest borrows.
 */
export function partitionStore(bucket: ObjectStore, image: MetadataImage, history: HistoryName): ObjectStore {
  const own = new SubdirectoryStore(bucket, partitionDirectory(locationOf(image, history.topicId), history.partition))
  const origin = history.pointer?.isBorrowing ? originOf(bucket, image, history) : undefined
  return origin === undefined ? own : withOrigin(own, origin, 'origin')
}

/** Returns a view of the partition's directory that finds the keys of any of its manifests, even borrowed ones. */
export function withBorrowedKeys(own: ObjectStore, origin: Origin | undefined): ObjectStore {
  return origin === undefined ? own : withOrigin(own, origin, 'own')
}

/** Returns undefined unless the partition is a fork. */
export function originOf(
  bucket: ObjectStore,
  image: MetadataImage,
  { topicId, partition }: TopicIdPartition,
): Origin | undefined {
  const origin = image.topicsById.get(topicId)?.origin
  const stamp = origin?.partitions[partition]?.pointer.stamp
  if (origin === undefined || stamp === undefined) return undefined
  const directory = partitionDirectory({ ...origin, clusterId: origin.clusterId ?? image.clusterId! }, partition)
  return { directory, store: new SubdirectoryStore(bucket, directory), stamp }
}

/**
 * Finds out whether forks or restored topics still borrow a topic's objects, which must then be neither swept nor deleted.
 *
 * A fork's manifest names its origin until all objects are copied. Errors: the bucket's.
 * @param lender without a partition, all partitions of the topic.
 */
export async function isBorrowed(
  bucket: ObjectStore,
  image: MetadataImage,
  lender: TopicLocation & { readonly partition?: number },
  signal: AbortSignal,
): Promise<boolean> {
  const topics = [...image.topicsById.values(), ...Array.from(image.retainedTopics.values(), ({ topic }) => topic)]
  for (const fork of topics) {
    if (fork.origin?.topicId !== lender.topicId) continue
    for (const [partition, origin] of fork.origin.partitions.entries()) {
      if (origin === null || partition !== (lender.partition ?? partition)) continue
      const store = new SubdirectoryStore(bucket, partitionDirectory(topicLocation(image, fork), partition))
      const manifest = await readCurrentManifest(store, { signal })
      if (manifest === null || manifest.origin !== undefined) return true
    }
  }
  return await hasOtherBorrower(bucket, lender, lender.partition ?? null, { signal })
}
