/**
 * Tracks deleted topics whose directories may still exist. Each has a row `local/deleted/<topic id>` in the broker's
 * key-value store.
 *
 * The row is written atomically with the topic's deletion, and is removed only after all of the topic's directories.
 * After a crash at any moment, every directory therefore belongs to an existing topic or to such a row.
 */
import { DELETED_DIRECTORY_SUFFIX } from '../log/file-names.ts'
import {
  directoryTopicId,
  listDirectory,
  partitionDirectory,
  removeStaleReplicas,
  withoutStaleSuffix,
} from '../partition/replica-directory.ts'
import { type RaftGroupStateStore, raftGroupKey } from '../replication/raft-group-state-store.ts'
import { runBounded } from '../runtime/run-bounded.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { type KeyValueStore, keysWithPrefix, type StoreOperation } from '../storage/key-value-store.ts'

const PREFIX = 'local/deleted/'
const CONCURRENT_REMOVALS_MAX = 16

export interface DeletedTopic {
  readonly topic: string
  readonly topicId: string
  readonly partitionCount: number
}

export interface CleanUpContext {
  readonly store: KeyValueStore
  readonly groupStates: RaftGroupStateStore
  readonly fileSystem: FileSystem
  readonly topicsDirectory: string
}

interface ReplicaName {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

/** Returns the operation that stores the row, to be written in the batch that deletes the topic. */
export function deletedTopicRow(deleted: DeletedTopic): StoreOperation {
  return { kind: 'put', key: PREFIX + deleted.topicId, value: Buffer.from(JSON.stringify(deleted)) }
}

/** Topics whose clean-up was interrupted. */
export async function loadDeletedTopics(store: KeyValueStore): Promise<DeletedTopic[]> {
  const deleted: DeletedTopic[] = []
  for await (const [, value] of store.iterate(keysWithPrefix(PREFIX)))
    deleted.push(JSON.parse(value.toString()) as DeletedTopic)
  return deleted
}

/** Deletes the topic's directories, then its Raft state, and finally the row. Idempotent. */
export async function cleanUpTopic(deleted: DeletedTopic, context: CleanUpContext): Promise<void> {
  const { topic, topicId, partitionCount } = deleted
  const { store, groupStates, fileSystem, topicsDirectory } = context
  const directoriesToRemove = directoriesByPartition(topic, await listDirectory(fileSystem, topicsDirectory))
  await runBounded(directoriesToRemove, CONCURRENT_REMOVALS_MAX, ([partition, directories]) =>
    removeDirectories({ topic, topicId, partition }, directories, context),
  )
  // This sync also covers directories that were removed before this call.
  await fileSystem.syncDirectory(topicsDirectory)
  const keys = Array.from({ length: partitionCount }, (_, partition) => raftGroupKey(topicId, partition))
  await Promise.all(keys.map((key) => groupStates.put(key, null)))
  await store.batch([{ kind: 'delete', key: PREFIX + topicId }], { sync: true })
}

/** Groups the topic's directories by partition. `names` are the entries of the topics directory. */
function directoriesByPartition(topic: string, names: readonly string[]): ReadonlyMap<number, readonly string[]> {
  const directories = new Map<number, string[]>()
  for (const name of names) {
    const directoryName = withoutStaleSuffix(name.replace(DELETED_DIRECTORY_SUFFIX, ''))
    const partition = directoryName.slice(topic.length + 1)
    if (!directoryName.startsWith(`${topic}-`) || !/^\d+$/.test(partition)) continue
    const known = directories.get(Number(partition))
    if (known === undefined) directories.set(Number(partition), [name])
    else known.push(name)
  }
  return directories
}

/** Deletes the directories and then the Raft state of a replica that is no longer assigned here. Idempotent. */
export async function cleanUpReplica(replica: ReplicaName, context: Omit<CleanUpContext, 'store'>): Promise<void> {
  const { topic, topicId, partition } = replica
  const names = await listDirectory(context.fileSystem, context.topicsDirectory)
  await removeDirectories(replica, directoriesByPartition(topic, names).get(partition) ?? [], context)
  await context.fileSystem.syncDirectory(context.topicsDirectory)
  await context.groupStates.put(raftGroupKey(topicId, partition), null)
}

/** @param directories the directory names of the current and earlier generations of the replica. */
async function removeDirectories(
  { topic, topicId, partition }: ReplicaName,
  directories: readonly string[],
  { fileSystem, topicsDirectory }: Omit<CleanUpContext, 'store'>,
): Promise<void> {
  const directory = partitionDirectory(topicsDirectory, topic, partition)
  const renamed = directory + DELETED_DIRECTORY_SUFFIX
  await fileSystem.removeDirectory(renamed)
  if ((await directoryTopicId(fileSystem, directory)) === topicId) {
    // Rename first, so that if the broker crashes during the removal, its next start deletes the remaining files.
    await fileSystem.rename(directory, renamed)
    await fileSystem.removeDirectory(renamed)
  }
  await removeStaleReplicas(fileSystem, directory, directories)
}
