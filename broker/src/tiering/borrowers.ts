/** Finds out whether forks or restored topics still borrow a topic's objects, which must then be neither swept nor deleted. */
import {
  hasOtherBorrower,
  type ObjectStore,
  partitionDirectory,
  readCurrentManifest,
  SubdirectoryStore,
  type TopicLocation,
} from '@stratalog/bucket'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { topicLocation } from './history-directories.ts'

/**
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
