/** Audits the tiered history of all clusters at a URL, or of one topic. Nothing is written, and no broker is needed. */

import {
  isLostObject,
  listClusterIds,
  listPartitions,
  listTopicLocations,
  listTopicNames,
  type ObjectStore,
  partitionDirectory,
  readCurrentManifest,
  SubdirectoryStore,
  type TopicLocation,
} from '@stratalog/bucket'
import { mapConcurrently } from '@stratalog/proto'
import { REQUESTS_IN_FLIGHT_MAX } from '../../backup/concurrency.ts'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { auditPartition, type HistoryProblem } from './verify-partition.ts'

export interface VerifiedPartition {
  readonly clusterId: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The history's range; null if the partition has no readable manifest. */
  readonly startOffset: number | null
  readonly endOffset: number | null
  readonly objectCount: number
  readonly bytes: number
  /** Their keys are relative to the bucket's URL. */
  readonly problems: readonly HistoryProblem[]
}

export interface HistoryAuditOptions {
  /** A name or id. Every topic that matches is audited. */
  readonly topic: string | undefined
  readonly isDeep: boolean
  readonly signal: AbortSignal
  readonly onObject: (bytes: number) => void
}

/** In a deep audit, each partition holds up to 16 MiB. */
const PARTITIONS_IN_FLIGHT_MAX = 8

/** Returns the partitions by cluster, directory and number. Errors: `NOT_FOUND`; the store's. */
export async function auditHistory(store: ObjectStore, options: HistoryAuditOptions): Promise<VerifiedPartition[]> {
  const { topic, isDeep, signal, onObject } = options
  const all = await findTopics(store, signal)
  const topics = topic === undefined ? all : await selectTopics(store, all, topic, signal)
  const locations = await flatMapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, async (location) =>
    (await listPartitions(store, location, { signal })).map((partition) => ({ ...location, partition })),
  )
  return await flatMapConcurrently(locations, PARTITIONS_IN_FLIGHT_MAX, async (location) => {
    const { clusterId, directoryName, topicId, partition } = location
    const auditOptions = { topicId, partition, isDeep, signal, onObject }
    const directory = partitionDirectory(location, partition)
    const { manifest, problems } = await auditPartition(store, directory, auditOptions)
    const verified: VerifiedPartition = {
      clusterId,
      topic: manifest?.topic ?? directoryName,
      topicId,
      partition,
      startOffset: manifest?.startOffset ?? null,
      endOffset: manifest?.endOffset ?? null,
      objectCount: manifest?.objectCount ?? 0,
      bytes: manifest?.bytes ?? 0,
      problems: problems.map((problem) => ({ ...problem, key: `${directory}/${problem.key}` })),
    }
    return [verified]
  })
}

async function findTopics(store: ObjectStore, signal: AbortSignal): Promise<TopicLocation[]> {
  const topics: TopicLocation[][] = []
  for (const clusterId of await listClusterIds(store, { signal })) {
    const names = await listTopicNames(store, clusterId, { signal })
    topics.push(
      await flatMapConcurrently(names, REQUESTS_IN_FLIGHT_MAX, (name) =>
        listTopicLocations(store, clusterId, name, { signal }),
      ),
    )
  }
  if (topics.length > 0) return topics.flat()
  const hint = "specify the brokers' remote.storage.url; for a backup, use `stratalog backup verify`"
  throw new CommandError('NOT_FOUND', `${store.url} has no tiered history`, hint, EXIT_STATUS.notFound)
}

/** A topic that was undeleted under another name has that name only in its manifests. */
async function selectTopics(
  store: ObjectStore,
  topics: readonly TopicLocation[],
  nameOrId: string,
  signal: AbortSignal,
): Promise<TopicLocation[]> {
  const selected = await flatMapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, async (topic) => {
    if (topic.directoryName === nameOrId || topic.topicId === nameOrId) return [topic]
    const [partition] = await listPartitions(store, topic, { signal })
    if (partition === undefined) return []
    try {
      const manifest = await readCurrentManifest(new SubdirectoryStore(store, partitionDirectory(topic, partition)), {
        signal,
      })
      return manifest?.topic === nameOrId ? [topic] : []
    } catch (error) {
      if (!isLostObject(error)) throw error
      return []
    }
  })
  if (selected.length > 0) return selected
  const hint = 'a tiered topic appears after its first upload; omit --topic to see all topics'
  throw new CommandError('NOT_FOUND', `${store.url} has no topic ${nameOrId}`, hint, EXIT_STATUS.notFound)
}

/** Returns the results in the order of the items. */
async function flatMapConcurrently<Item, Result>(
  items: readonly Item[],
  countMax: number,
  task: (item: Item) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const results: (readonly Result[])[] = items.map(() => [])
  await mapConcurrently([...items.entries()], countMax, async ([index, item]) => {
    results[index] = await task(item)
  })
  return results.flat()
}
