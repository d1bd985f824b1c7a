/**
 * Sets aside the directories of a retained topic (a deleted topic that can be undeleted), and moves them back.
 *
 * ```
 *  <topic>-<partition>  <──>  <topic id>-<partition>.retained
 * ```
 * The new name frees the topic's name, and hides the directory from programs that read the data directory. The
 * replica's Raft state stays in the store, so an undeleted replica resumes as it would after a restart.
 *
 * A row `local/retained/<topic id>/<topic>` is written atomically with the deletion. It means that the topic may have
 * directories that are set aside, or that still have this topic name. The row stays until the topic's directories are
 * removed, so that a start can finish any sequence of deletions and undeletions that the broker did not complete.
 */

import { join } from 'node:path'
import { directoryTopicId, partitionDirectory } from '../partition/replica-directory.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { deletionsOf, type KeyValueStore, keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'

const PREFIX = 'local/retained/'
const RETAINED_NAME = /^([0-9a-f]{32})-\d+\.retained$/

export interface TopicName {
  readonly topic: string
  readonly topicId: string
}

export interface ReplicaName extends TopicName {
  readonly partition: number
}

interface TopicsDirectory {
  readonly fileSystem: FileSystem
  readonly topicsDirectory: string
}

/** Returns the operation that stores the row, to be written in the batch that deletes the topic. */
export function retainedTopicRow({ topic, topicId }: TopicName): StoreOperation {
  return { kind: 'put', key: `${PREFIX}${topicId}/${topic}`, value: Buffer.from(JSON.stringify({ topic, topicId })) }
}

/** Returns the names under which topics were retained. */
export async function loadRetainedNames(store: KeyValueStore): Promise<TopicName[]> {
  return await Array.fromAsync(
    store.iterate(keysWithPrefix(PREFIX)),
    ([, value]) => JSON.parse(value.toString()) as TopicName,
  )
}

/** Returns the operations that remove a topic's rows. */
export async function retainedRowRemovals(store: KeyValueStore, topicId: string): Promise<StoreOperation[]> {
  return await deletionsOf(store, `${PREFIX}${topicId}/`)
}

export function retainedDirectory(topicsDirectory: string, { topicId, partition }: ReplicaName): string {
  return join(topicsDirectory, `${topicId}-${partition}.retained`)
}

/** The topic id of a directory that was set aside; null for any other name. */
export function retainedTopicIdOf(directoryName: string): string | null {
  return RETAINED_NAME.exec(directoryName)?.[1] ?? null
}

/** Sets aside the directory of a closed replica, unless it belongs to another topic. The rename is not synced. */
export async function setAsideReplica(replica: ReplicaName, location: TopicsDirectory): Promise<void> {
  const { fileSystem, topicsDirectory } = location
  const directory = partitionDirectory(topicsDirectory, replica.topic, replica.partition)
  if ((await directoryTopicId(fileSystem, directory)) !== replica.topicId) return
  await fileSystem.rename(directory, retainedDirectory(topicsDirectory, replica))
}

/** Moves a replica's directory back if it was set aside. Durable when it resolves. */
export async function restoreReplica(replica: ReplicaName, location: TopicsDirectory): Promise<void> {
  const { fileSystem, topicsDirectory } = location
  const retained = retainedDirectory(topicsDirectory, replica)
  if (!(await fileSystem.exists(retained))) return
  await fileSystem.rename(retained, partitionDirectory(topicsDirectory, replica.topic, replica.partition))
  await fileSystem.syncDirectory(topicsDirectory)
}
