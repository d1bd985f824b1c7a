/** Lists the clusters, topics and partitions that have tiered history in a bucket. keys.ts shows the layout. */
import { listDirectories, listPages, type ObjectStore, type RequestOptions } from '../store/object-store.ts'
import { type TopicLocation, topicDirectory } from './keys.ts'

const CLUSTER_ID = /^[\w-]{1,64}$/
const TOPIC_NAME = /^(?!\.{1,2}$)[\w.-]{1,249}$/
const TOPIC_ID = /^[0-9a-f]{32}$/
const PARTITION = /^(0|[1-9]\d{0,9})$/
/** These files identify a backup and a broker's data directory, which also have a subdirectory `topics`. */
const FOREIGN_FILES: readonly string[] = ['backup.json', 'meta.properties']

export function isClusterId(text: string): boolean {
  return CLUSTER_ID.test(text)
}

export function isTopicName(text: string): boolean {
  return TOPIC_NAME.test(text)
}

export function isTopicId(text: string): boolean {
  return TOPIC_ID.test(text)
}

/** Returns the ids of the clusters that have history directly below the store's root, sorted. */
export async function listClusterIds(store: ObjectStore, options: RequestOptions = {}): Promise<string[]> {
  const clusterIds: string[] = []
  for (const name of await listDirectories(store, '', options)) {
    if (isClusterId(name) && (await isClusterDirectory(store, name, options))) clusterIds.push(name)
  }
  return clusterIds
}

/** Returns the names under which the cluster's topics were created, sorted. */
export async function listTopicNames(
  store: ObjectStore,
  clusterId: string,
  options: RequestOptions = {},
): Promise<string[]> {
  return (await listDirectories(store, `${clusterId}/topics/`, options)).filter(isTopicName)
}

/** Returns the topics that were created under one name. There are several if the name was reused after a deletion. */
export async function listTopicLocations(
  store: ObjectStore,
  clusterId: string,
  directoryName: string,
  options: RequestOptions = {},
): Promise<TopicLocation[]> {
  const names = await listDirectories(store, `${clusterId}/topics/${directoryName}/`, options)
  return names.filter(isTopicId).map((topicId) => ({ clusterId, directoryName, topicId }))
}

/** Returns the partitions that have a directory, ascending. A partition that has never uploaded has none. */
export async function listPartitions(
  store: ObjectStore,
  topic: TopicLocation,
  options: RequestOptions = {},
): Promise<number[]> {
  const names = await listDirectories(store, `${topicDirectory(topic)}/`, options)
  return names
    .filter((name) => PARTITION.test(name))
    .map(Number)
    .sort((left, right) => left - right)
}

async function isClusterDirectory(store: ObjectStore, name: string, { signal }: RequestOptions): Promise<boolean> {
  // This request comes first, because an unrelated directory may have millions of keys.
  const topics = await store.list(`${name}/topics/`, { isShallow: true, signal })
  if (topics.directories.length === 0) return false
  for await (const { objects } of listPages(store, `${name}/`, { isShallow: true, signal })) {
    if (objects.some(({ key }) => FOREIGN_FILES.includes(key.slice(name.length + 1)))) return false
  }
  return true
}
