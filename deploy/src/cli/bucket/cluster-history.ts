/** Finds what a cluster has stored in a bucket, and the topics of other clusters that still need it. */
import {
  type ClusterManifest,
  clusterDirectory,
  listBorrowers,
  listObjects,
  listPartitions,
  listTopicLocations,
  listTopicNames,
  type Manifest,
  type ObjectStore,
  partitionDirectory,
  readClusterManifest,
  readCurrentManifest,
  type StoredCluster,
  SubdirectoryStore,
  type TopicLocation,
  topicDirectory,
} from '@stratalog/bucket'
import { mapConcurrently } from '@stratalog/proto'

export interface StoredDirectory {
  /** Ends in `/`. */
  readonly prefix: string
  readonly objectCount: number
  readonly bytes: number
  /** The time of its latest PUT, by the store's clock; 0 if it is empty. */
  readonly modifiedMs: number
}

export interface StoredTopic extends StoredDirectory {
  readonly name: string
  readonly location: TopicLocation
}

export interface ClusterHistory {
  readonly manifest: ClusterManifest
  readonly topics: readonly StoredTopic[]
  /** The cluster manifests and their files. */
  readonly state: StoredDirectory
}

/** How long after its marker a restored topic may still be missing from a cluster manifest that is written meanwhile. */
const CREATION_MS_MAX = 5 * 60_000

/**
 * Errors: the store's; OBJECT_CORRUPT.
 * @param sharesClusterId whether another cluster has the same id, and so the same directory. Only the topics that the
 * manifest lists are then known to belong to this one.
 */
export async function readClusterHistory(
  bucket: ObjectStore,
  cluster: StoredCluster,
  sharesClusterId: boolean,
): Promise<ClusterHistory> {
  const { clusterId } = cluster
  const manifest = await readClusterManifest(bucket, cluster.key)
  const names = new Map(manifest.topics.map(({ topicId, name }) => [topicId, name]))
  const directoryNames = await listTopicNames(bucket, clusterId)
  const found = await mapConcurrently(directoryNames, (name) => listTopicLocations(bucket, clusterId, name))
  const owned = found.flat().filter(({ topicId }) => !sharesClusterId || names.has(topicId))
  const topics = await mapConcurrently(owned, async (location) => {
    const name = names.get(location.topicId) ?? location.directoryName
    return { name, location, ...(await measure(bucket, `${topicDirectory(location)}/`)) }
  })
  return { manifest, topics, state: await measure(bucket, `${clusterDirectory(cluster)}/`) }
}

/**
 * Describes each topic that was restored from this history and may not have copied it yet. A topic that has no manifest
 * of its own counts too, because no delay protects it here. Errors: the store's; OBJECT_CORRUPT.
 * @param others the other clusters in the bucket.
 */
export async function findBorrowers(
  bucket: ObjectStore,
  { topics, state }: ClusterHistory,
  others: readonly StoredCluster[],
): Promise<string[]> {
  const manifests = await mapConcurrently(others, ({ key }) => readClusterManifest(bucket, key))
  const removedIds = new Set(topics.map(({ location }) => location.topicId))
  const found = await mapConcurrently(topics, async ({ location: lender }) => {
    const borrowers: string[] = []
    for (const { clusterId, directoryName, key, modifiedMs } of await listBorrowers(bucket, lender)) {
      const locations = await listTopicLocations(bucket, clusterId, directoryName)
      const stored = locations.filter(({ topicId }) => !removedIds.has(topicId))
      const live = manifests
        .flatMap((manifest) => (manifest.clusterId === clusterId ? manifest.topics : []))
        .filter((topic) => topic.directoryName === directoryName && topic.isTiered && topic.deletedAtMs === null)
        .map(({ topicId }) => ({ clusterId, directoryName, topicId }))
      // A marker precedes its topic, and the topic precedes the cluster manifest that lists it.
      const owners = others.filter((other) => other.clusterId === clusterId)
      const savedMs =
        owners.length === 0 && clusterId === lender.clusterId
          ? [state.modifiedMs]
          : owners.map((each) => each.modifiedMs)
      const isSettled = Date.now() - modifiedMs > CREATION_MS_MAX && savedMs.some((ms) => ms > modifiedMs)
      const name = `${directoryName} of cluster ${clusterId}`
      if (await isBorrowedBy(bucket, lender, stored, live)) borrowers.push(name)
      else if (live.length === 0 && !isSettled) borrowers.push(`${name} (see ${key})`)
    }
    return borrowers
  })
  return found.flat()
}

/**
 * @param stored topics that have a directory. A deleted one counts, because it may be undeleted.
 * @param live topics that exist, also if they have not written to the bucket yet.
 */
async function isBorrowedBy(
  bucket: ObjectStore,
  lender: TopicLocation,
  stored: readonly TopicLocation[],
  live: readonly TopicLocation[],
): Promise<boolean> {
  for (const partition of await listPartitions(bucket, lender)) {
    const manifestOf = (topic: TopicLocation): Promise<Manifest | null> =>
      readCurrentManifest(new SubdirectoryStore(bucket, partitionDirectory(topic, partition)))
    if (((await manifestOf(lender))?.endOffset ?? 0) === 0) continue
    // In this order, so that a first manifest that is written in between is seen.
    for (const topic of live) if ((await manifestOf(topic)) === null) return true
    for (const topic of [...live, ...stored]) {
      if ((await manifestOf(topic))?.origin?.directory === partitionDirectory(lender, partition)) return true
    }
  }
  return false
}

async function measure(bucket: ObjectStore, prefix: string): Promise<StoredDirectory> {
  const totals = { prefix, objectCount: 0, bytes: 0, modifiedMs: 0 }
  for await (const { bytes, modifiedMs } of listObjects(bucket, prefix)) {
    totals.objectCount++
    totals.bytes += bytes
    totals.modifiedMs = Math.max(totals.modifiedMs, modifiedMs)
  }
  return totals
}
