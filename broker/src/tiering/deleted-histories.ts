/**
 * Deletes the history of topics that were deleted permanently.
 *
 * Every broker stores a row `local/deleted-history/<topic id>` atomically with the topic's deletion, and removes it
 * once the topic's directory in the bucket is empty. The deletion therefore outlasts restarts, outages of the bucket and
 * the loss of brokers. A directory is never deleted merely because its topic is unknown.
 */

import { deleteKeys, listPages, type ObjectStore, type TopicLocation, topicDirectory } from '@stratalog/bucket'
import { isTopicStored, type MetadataImage, type TopicImage } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import { wantedReplicaCountOf } from '../metadata/recovery-state.ts'
import { expiryTimeMs } from '../runtime/clock.ts'
import { keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'
import { isBorrowed, topicLocation } from './history-directories.ts'
import type { TieringHost } from './tiering-types.ts'

/** What a restore needs to create a topic. */
export interface TopicDefinition extends TopicLocation {
  readonly name: string
  readonly partitionCount: number
  readonly replicationFactor: number
  readonly hasDefaultReplicationFactor?: boolean
  readonly configs: Readonly<Record<string, string>>
}

export interface DeletedHistory extends TopicDefinition {
  /** When this broker applied the deletion. */
  readonly deletedAtMs: number
}

const PREFIX = 'local/deleted-history/'
/** Each broker waits longer than the one before it by this fraction of the delay, so that usually only one deletes. */
const STAGGER_FRACTION = 0.02

export function definitionOf(image: MetadataImage, topic: TopicImage): TopicDefinition {
  return {
    ...topicLocation(image, topic),
    name: topic.name,
    partitionCount: topic.partitions.length,
    replicationFactor: wantedReplicaCountOf(topic.partitions[0]!),
    ...(topic.partitions[0]!.replicationFactor === 0 && { hasDefaultReplicationFactor: true }),
    configs: Object.fromEntries(topic.configs),
  }
}

/** Returns the permanently deleted topics whose directories are not emptied yet. Errors: the key-value store's. */
export async function listDeletedHistories(store: TieringHost['store']): Promise<DeletedHistory[]> {
  return await Array.fromAsync(store.iterate(keysWithPrefix(PREFIX)), ([, value]) => JSON.parse(value.toString()))
}

/** Returns the rows for the topics that these records delete permanently. */
export function deletedHistoryRows(
  records: readonly MetadataRecord[],
  before: MetadataImage,
  nowMs: number,
): StoreOperation[] {
  return records.flatMap((record): StoreOperation[] => {
    if (record.type !== 'topic-deleted') return []
    const topic = before.topicsById.get(record.topicId) ?? before.retainedTopics.get(record.topicId)?.topic
    if (topic === undefined) return []
    const deleted: DeletedHistory = { ...definitionOf(before, topic), deletedAtMs: nowMs }
    return [{ kind: 'put', key: PREFIX + topic.topicId, value: Buffer.from(JSON.stringify(deleted)) }]
  })
}

/** Empties the directories whose delay has passed. Errors: the bucket's and the key-value store's. */
export async function deleteDueHistories(
  { store, clock, image, brokerId }: Pick<TieringHost, 'store' | 'clock' | 'image' | 'brokerId'>,
  bucket: ObjectStore,
  delayMs: number,
  signal: AbortSignal,
): Promise<void> {
  const rank = [...image().brokers.keys()].filter((id) => id < brokerId).length
  const dueBeforeMs = expiryTimeMs(clock) - delayMs * (1 + rank * STAGGER_FRACTION)
  for (const deleted of await listDeletedHistories(store)) {
    if (deleted.deletedAtMs > dueBeforeMs || (await isBorrowed(bucket, image(), deleted, signal))) continue
    // A recovery of the metadata may have undone the deletion.
    if (!isTopicStored(image(), deleted.topicId)) await emptyDirectory(bucket, topicDirectory(deleted), signal)
    await store.batch([{ kind: 'delete', key: PREFIX + deleted.topicId }], { sync: false })
  }
}

async function emptyDirectory(bucket: ObjectStore, directory: string, signal: AbortSignal): Promise<void> {
  for await (const { objects } of listPages(bucket, `${directory}/`, { signal })) {
    const keys = objects.map(({ key }) => key)
    await deleteKeys(bucket, keys, { signal })
  }
}
