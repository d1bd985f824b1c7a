/** Prepares the origin of a topic that is restored from history in this cluster's bucket, without copying it first. */
import {
  addBorrower,
  decodeManifest,
  epochOfStamp,
  isClusterId,
  isStamp,
  isTopicId,
  isTopicName,
  listObjects,
  type Manifest,
  manifestKey,
  type ObjectStore,
  objectNotFound,
  type Pointer,
  partitionDirectory,
  readPage,
  readPointer,
  SubdirectoryStore,
  type TopicLocation,
  walkObjects,
} from '@stratalog/bucket'
import { mapConcurrently, StratalogError } from '@stratalog/proto'
import type { TopicOrigin } from '../metadata/topic-origin.ts'
import type { PartitionOrigin } from '../partition/partition-types.ts'

export interface StoredHistory extends TopicLocation {
  /** The stamp of each partition's manifest; empty for a partition that has none. */
  readonly stamps: readonly string[]
}

const REQUESTS_IN_FLIGHT_MAX = 32
/** Larger partitions are not listed, so that a restore stays quick. Their leaders find a missing object while copying. */
const CHECKED_OBJECTS_MAX = 500

/**
 * Reads the manifests, and asks their owner to keep the objects. Errors: the bucket's, such as OBJECT_NOT_FOUND;
 * INVALID_REQUEST for an invalid field, a mirror, or a fork that still borrows objects.
 * @param borrower the topic that is to be created.
 */
export async function attachHistory(
  bucket: ObjectStore,
  history: StoredHistory,
  borrower: Omit<TopicLocation, 'topicId'>,
  signal: AbortSignal,
): Promise<TopicOrigin> {
  const { clusterId, directoryName, topicId, stamps } = history
  assertValid(isClusterId(clusterId), 'cluster_id')
  assertValid(isTopicName(directoryName), 'directory_name')
  assertValid(isTopicId(topicId), 'topic_id')
  assertValid(
    stamps.every((stamp) => stamp === '' || isStamp(stamp)),
    'stamps',
  )
  assertValid(isTopicName(borrower.directoryName), 'name')
  const partitions: (PartitionOrigin | null)[] = stamps.map(() => null)
  await mapConcurrently([...stamps.entries()], REQUESTS_IN_FLIGHT_MAX, async ([partition, stamp]) => {
    const store = new SubdirectoryStore(bucket, partitionDirectory(history, partition))
    if (stamp !== '') partitions[partition] = await readOrigin(store, stamp, signal)
  })
  if (partitions.some((origin) => origin !== null)) await addBorrower(bucket, history, borrower, { signal })
  return { clusterId, directoryName, topicId, partitions }
}

async function readOrigin(store: ObjectStore, stamp: string, signal: AbortSignal): Promise<PartitionOrigin | null> {
  const url = `${store.url}/${manifestKey(stamp)}`
  const body = await store.get(manifestKey(stamp), { signal })
  const manifest = decodeManifest(body, url)
  if (manifest.mirror !== undefined || manifest.origin !== undefined) {
    throw new StratalogError(
      'INVALID_REQUEST',
      `${url} belongs to a compacted topic, or to a fork that is still copying`,
    )
  }
  if (manifest.endOffset === 0) return null
  if (manifest.objectCount <= CHECKED_OBJECTS_MAX) await assertObjectsExist(store, manifest, signal)
  return originAt(await readPointer(store, manifest, { signal }), manifest)
}

async function assertObjectsExist(store: ObjectStore, manifest: Manifest, signal: AbortSignal): Promise<void> {
  const listed = new Set<string>()
  for await (const { key } of listObjects(store, '', { signal })) listed.add(key)
  for await (const { key } of walkObjects(manifest, (page) => readPage(store, page, { signal }))) {
    if (!listed.has(key)) throw objectNotFound(`${store.url}/${key}`)
  }
}

/** Describes the history of a manifest for a partition that begins with it, as release 0.3.0 can read it. */
export function originAt({ lastBlock: _, ...pointer }: Pointer, { endEpoch, visibleEnd }: Manifest): PartitionOrigin {
  const leaderEpoch = epochOfStamp(pointer.stamp)
  const borrowed: Pointer = { ...pointer, sweepFromMs: null, isBorrowing: true }
  return { pointer: borrowed, leaderEpoch, endEpoch: endEpoch || leaderEpoch, visibleEnd }
}

function assertValid(isValid: boolean, field: string): void {
  if (!isValid) throw new StratalogError('INVALID_REQUEST', `${field} is malformed`, { metadata: { field } })
}
