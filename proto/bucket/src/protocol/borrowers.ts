/**
 * Protects a topic's objects while a topic that was restored from them, possibly in another cluster, still borrows them.
 *
 * The restoring broker writes the marker `borrowers/<cluster id>/<topic name>` in the lender's directory. The marker
 * only tells where to look: the borrower's manifests show whether it has finished copying. For partitions that have no
 * manifest yet, the broker then writes `lenders/<lender's topic id>` in the borrower's directory, where it is deleted
 * with the borrower. Between these two writes, the lender's delete delay protects the objects.
 */
import { fallbackOn } from '@stratalog/proto'
import { listPartitions, listTopicLocations } from '../format/history-listing.ts'
import { partitionDirectory, type TopicLocation, topicDirectory } from '../format/keys.ts'
import { readCurrentManifest } from '../format/verified-reads.ts'
import { type ListedObject, listObjects, type ObjectStore, type RequestOptions } from '../store/object-store.ts'
import { SubdirectoryStore } from '../store/subdirectory-store.ts'

export async function addBorrower(
  bucket: ObjectStore,
  lender: TopicLocation,
  { clusterId, directoryName }: Omit<TopicLocation, 'topicId'>,
  options: RequestOptions,
): Promise<void> {
  await bucket.put(`${prefixOf(lender)}${clusterId}/${directoryName}`, Buffer.from('{}\n'), options)
}

/** Records which partitions of a topic that now exists begin with the lender's objects. Errors: the store's. */
export async function addLender(
  bucket: ObjectStore,
  borrower: TopicLocation,
  lender: TopicLocation,
  partitions: readonly number[],
  options: RequestOptions,
): Promise<void> {
  await bucket.put(lenderKey(borrower, lender), Buffer.from(`${JSON.stringify(partitions)}\n`), options)
}

/** Returns the markers in a topic's directory. Errors: the store's. */
export async function listBorrowers(
  bucket: ObjectStore,
  lender: TopicLocation,
  options: RequestOptions = {},
): Promise<(ListedObject & Omit<TopicLocation, 'topicId'>)[]> {
  const prefix = prefixOf(lender)
  const markers = []
  for await (const object of listObjects(bucket, prefix, options)) {
    const [clusterId = '', directoryName] = object.key.slice(prefix.length).split('/')
    if (directoryName !== undefined) markers.push({ ...object, clusterId, directoryName })
  }
  return markers
}

/**
 * Whether a topic that has left a marker still borrows objects. Errors: the store's.
 * @param partition null for all partitions.
 */
export async function hasOtherBorrower(
  bucket: ObjectStore,
  lender: TopicLocation,
  partition: number | null,
  options: RequestOptions,
): Promise<boolean> {
  for (const { clusterId, directoryName } of await listBorrowers(bucket, lender, options)) {
    for (const borrower of await listTopicLocations(bucket, clusterId, directoryName, options)) {
      const body = await bucket.get(lenderKey(borrower, lender), options).catch(fallbackOn('OBJECT_NOT_FOUND', '[]'))
      const borrowed = new Set<number>(JSON.parse(body.toString()))
      const partitions = partition === null ? await listPartitions(bucket, lender, options) : [partition]
      for (const each of partitions) {
        const store = new SubdirectoryStore(bucket, partitionDirectory(borrower, each))
        const manifest = await readCurrentManifest(store, options)
        if (manifest === null && borrowed.has(each)) return true
        if (manifest?.origin?.directory === partitionDirectory(lender, each)) return true
      }
    }
  }
  return false
}

function prefixOf(lender: TopicLocation): string {
  return `${topicDirectory(lender)}/borrowers/`
}

function lenderKey(borrower: TopicLocation, lender: TopicLocation): string {
  return `${topicDirectory(borrower)}/lenders/${lender.topicId}`
}
