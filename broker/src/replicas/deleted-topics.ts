/**
 * Tracks deleted topics whose directories may still exist. Each has a row `local/deleted/<topic id>` in the broker's
 * key-value store.
 *
 * The row is written atomically with the topic's deletion, and is removed only after all of the topic's directories.
 * After a crash at any moment, every directory therefore belongs to an existing topic or to such a row.
 */
import { basename, join } from 'node:path'
import { mapConcurrently } from '@stratalog/proto'
import { DELETED_DIRECTORY_SUFFIX } from '../log/file-names.ts'
import {
  directoryTopicId,
  listDirectory,
  partitionDirectory,
  withoutStaleSuffix,
} from '../partition/replica-directory.ts'
import { type RaftGroupStateStore, raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { type KeyValueStore, keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'
import {
  type ReplicaName,
  retainedDirectory,
  retainedRowRemovals,
  retainedTopicIdOf,
  setAsideReplica,
  type TopicName,
} from './retained-replicas.ts'

const PREFIX = 'local/deleted/'
const CONCURRENT_REMOVALS_MAX = 16

export interface DeletedTopic extends TopicName {
  readonly partitionCount: number
}

export interface CleanUpContext {
  readonly store: KeyValueStore
  readonly groupStates: RaftGroupStateStore
  readonly fileSystem: FileSystem
  readonly topicsDirectory: string
  readonly logger: EventLog
}

/** Returns the operation that stores the row, to be written in the batch that deletes the topic. */
export function deletedTopicRow(deleted: DeletedTopic): StoreOperation {
  return { kind: 'put', key: PREFIX + deleted.topicId, value: Buffer.from(JSON.stringify(deleted)) }
}

/** Topics whose clean-up was interrupted. */
export async function loadDeletedTopics(store: KeyValueStore): Promise<DeletedTopic[]> {
  const rows = await Array.fromAsync(store.iterate(keysWithPrefix(PREFIX)))
  return rows.map(([, value]) => JSON.parse(value.toString()) as DeletedTopic)
}

/** Deletes the topic's directories, then its Raft state, and finally its rows. Idempotent. */
export async function cleanUpTopic(deleted: DeletedTopic, context: CleanUpContext): Promise<void> {
  const { topic, topicId, partitionCount } = deleted
  const { store, groupStates, fileSystem, topicsDirectory } = context
  const names = await listDirectory(fileSystem, topicsDirectory)
  await mapConcurrently(directoriesByPartition(topic, names), CONCURRENT_REMOVALS_MAX, ([partition, directories]) =>
    removeDirectories({ topic, topicId, partition }, directories, context),
  )
  const retained = names.filter((name) => retainedTopicIdOf(name) === topicId)
  await mapConcurrently(retained, CONCURRENT_REMOVALS_MAX, (name) =>
    fileSystem.removeDirectory(join(topicsDirectory, name)),
  )
  // This sync also covers directories that were removed before this call.
  await fileSystem.syncDirectory(topicsDirectory)
  const keys = Array.from({ length: partitionCount }, (_, partition) => raftGroupKey(topicId, partition))
  const hadReplicas = keys.some((key) => groupStates.get(key) !== null)
  await Promise.all(keys.map((key) => groupStates.put(key, null)))
  if (hadReplicas) {
    const reason = 'the topic was deleted, and is not retained on this broker'
    context.logger.info({ topic, topicId, reason }, 'the replicas of a topic were deleted')
  }
  const removals = await retainedRowRemovals(store, topicId)
  await store.batch([{ kind: 'delete', key: PREFIX + topicId }, ...removals], { sync: true })
}

/**
 * Sets aside the directories of a retained topic, whose replicas must be closed. Idempotent.
 * @param names the entries of the topics directory.
 */
export async function setAsideTopic(
  { topic, topicId }: TopicName,
  names: readonly string[],
  context: CleanUpContext,
): Promise<void> {
  const directories = directoriesByPartition(topic, names)
  if (directories.size === 0) return
  await mapConcurrently(directories, CONCURRENT_REMOVALS_MAX, async ([partition, ofPartition]) => {
    await setAsideReplica({ topic, topicId, partition }, context)
    await removeStaleDirectories(topicId, ofPartition, 'the topic was deleted', context)
  })
  await context.fileSystem.syncDirectory(context.topicsDirectory)
}

/** Groups the topic's directories by partition. `names` are the entries of the topics directory. */
function directoriesByPartition(topic: string, names: readonly string[]): ReadonlyMap<number, readonly string[]> {
  const directories = new Map<number, string[]>()
  for (const name of names) {
    const directoryName = withoutStaleSuffix(name.replace(DELETED_DIRECTORY_SUFFIX, ''))
    const partition = directoryName.slice(topic.length + 1)
    if (!directoryName.startsWith(`${topic}-`) || !/^\d+$/.test(partition)) continue
    directories.getOrInsert(Number(partition), []).push(name)
  }
  return directories
}

/** Deletes the directories and then the Raft state of a redundant replica; see redundancy.ts. Idempotent. */
export async function cleanUpReplica(replica: ReplicaName, context: Omit<CleanUpContext, 'store'>): Promise<void> {
  const { topic, topicId, partition } = replica
  const names = await listDirectory(context.fileSystem, context.topicsDirectory)
  await removeDirectories(replica, directoriesByPartition(topic, names).get(partition) ?? [], context)
  const retained = retainedDirectory(context.topicsDirectory, replica)
  if (names.includes(basename(retained))) await context.fileSystem.removeDirectory(retained)
  await context.fileSystem.syncDirectory(context.topicsDirectory)
  await context.groupStates.put(raftGroupKey(topicId, partition), null)
  const reason = 'its Raft group has committed a membership without it, and has all its records'
  context.logger.info({ topic, partition, reason }, 'a replica was deleted')
}

/** @param directories the directory names of the current and earlier generations of the replica. */
async function removeDirectories(
  { topic, topicId, partition }: ReplicaName,
  directories: readonly string[],
  context: Omit<CleanUpContext, 'store'>,
): Promise<void> {
  const { fileSystem, topicsDirectory } = context
  const directory = partitionDirectory(topicsDirectory, topic, partition)
  const renamed = directory + DELETED_DIRECTORY_SUFFIX
  await fileSystem.removeDirectory(renamed)
  if ((await directoryTopicId(fileSystem, directory)) === topicId) {
    // Rename first, so that if the broker crashes during the removal, its next start deletes the remaining files.
    await fileSystem.rename(directory, renamed)
    await fileSystem.removeDirectory(renamed)
  }
  await removeStaleDirectories(topicId, directories, 'the replica that replaced it was deleted', context)
}

/** Removes the directories of earlier generations, except those of another topic that has reused the name. */
async function removeStaleDirectories(
  topicId: string,
  names: readonly string[],
  reason: string,
  { fileSystem, topicsDirectory, logger }: Omit<CleanUpContext, 'store'>,
): Promise<void> {
  for (const name of names.filter((each) => withoutStaleSuffix(each) !== each)) {
    const directory = join(topicsDirectory, name)
    // The replica may have been abandoned because the file with its topic id is unreadable.
    const ownerId = await directoryTopicId(fileSystem, directory).catch(() => null)
    if (ownerId !== null && ownerId !== topicId) continue
    await fileSystem.removeDirectory(directory)
    logger.info({ directory, reason }, 'an abandoned replica was deleted')
  }
}
