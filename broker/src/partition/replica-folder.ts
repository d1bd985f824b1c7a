/**
 * Creates, validates and removes the directories of replicas.
 *
 * ```
 *  <topic>-<partition>               the replica in use
 *  <topic>-<partition>.stale-g<n>    an abandoned replica of generation n
 * ```
 * Topic names can be reused, but ids cannot. So, as in Kafka, a directory is opened or removed only for the topic whose
 * id is in its `partition.metadata`.
 *
 * A replica has no directory until its first write.
 *
 * A replica of an older generation may have cast votes and acknowledged entries that the Raft group no longer relies
 * on, so it must not be reopened. Its directory is renamed and kept until the new replica is a voter.
 */
import { basename, dirname, join, sep } from 'node:path'
import { StratalogError, topicPartitionKey } from '@stratalog/proto'
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
} from '@stratalog/proto/segment-files'
import { DELETED_DIRECTORY_SUFFIX } from '../log/file-names.ts'
import { type GroupStateRow, raftGroupKey } from '../replication/raft-group-state-store.ts'
import { runBounded } from '../runtime/run-bounded.ts'
import { type FileSystem, fileErrorCode } from '../storage/file-system.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'

/** `<topic>-<partition>`. */
const PARTITION_FOLDER = /-\d+$/

export function partitionDirectory(topicsDirectory: string, topic: string, partition: number): string {
  // Builds a flat string, because thousands of idle partitions retain it. `path.join` or a template would also retain
  // its parts.
  return [topicsDirectory, topicPartitionKey(topic, partition)].join(sep)
}

/**
 * Ensures that the directory exists and belongs to the topic.
 *
 * @param isNew whether the partition was never written here. A missing directory is created only in that case.
 * Durability: the topic id and the entry of a new directory are synced when this resolves.
 * Errors: PARTITION_DAMAGED if the directory of a previously written partition is missing or empty; STORAGE_ERROR if
 * the directory belongs to another topic.
 */
export async function claimFolder(
  fileSystem: FileSystem,
  folder: { readonly topic: string; readonly topicId: string; readonly partition: number; readonly directory: string },
  isNew: boolean,
): Promise<void> {
  const { topic, partition, topicId, directory } = folder
  if (isNew && !(await fileSystem.exists(directory))) return await makeFolder(fileSystem, directory, topicId)
  const found = await folderTopicId(fileSystem, directory)
  if (found === topicId) return
  const where = { topic, partition, metadata: { directory } }
  if (found !== null) {
    throw new StratalogError('STORAGE_ERROR', `${directory} belongs to another topic, with id ${found}`, {
      ...where,
      hint: 'Move the directory away; the next start creates an empty partition.',
    })
  }
  const names = await namesIn(fileSystem, directory)
  if (names.some((name) => parseSegmentFileName(name) !== null)) {
    const text = `${directory} contains segments but no ${PARTITION_METADATA_FILE} that identifies their topic`
    const hint = 'Restore the file from a backup, or move the directory away.'
    throw new StratalogError('STORAGE_ERROR', text, { ...where, hint })
  }
  if (!isNew) throw new StratalogError('PARTITION_DAMAGED', `the files of ${directory} are missing`, where)
  await makeFolder(fileSystem, directory, topicId)
}

async function makeFolder(fileSystem: FileSystem, directory: string, topicId: string): Promise<void> {
  await fileSystem.makeDirectory(directory)
  const steps = [
    () => fileSystem.writeFileAtomic(join(directory, PARTITION_METADATA_FILE), encodePartitionMetadata(topicId)),
    () => fileSystem.syncDirectory(dirname(directory)),
  ]
  await runBounded(steps, steps.length, (step) => step())
}

/** Whether `name` is a partition directory whose deletion has begun. */
export function isDeletedFolder(name: string): boolean {
  return (
    name.endsWith(DELETED_DIRECTORY_SUFFIX) && PARTITION_FOLDER.test(name.slice(0, -DELETED_DIRECTORY_SUFFIX.length))
  )
}

/** The id of the topic that the directory belongs to; null if directory or id is missing. */
export async function folderTopicId(fileSystem: FileSystem, directory: string): Promise<string | null> {
  try {
    return decodePartitionMetadata(await fileSystem.readFile(join(directory, PARTITION_METADATA_FILE)))
  } catch (error) {
    if (fileErrorCode(error) === 'ENOENT') return null
    throw error
  }
}

/** Names in a directory; none if it is missing. */
export async function namesIn(fileSystem: FileSystem, directory: string): Promise<string[]> {
  try {
    return await fileSystem.readDirectory(directory)
  } catch (error) {
    if (fileErrorCode(error) === 'ENOENT') return []
    throw error
  }
}

const STALE_SUFFIX = /\.stale-g\d+$/

/** Whether the replica was never written, so that it needs no directory. */
export function isUnwritten(row: GroupStateRow | null): boolean {
  return row === null || (row.isUnwritten === true && row.resetTo === null)
}

/**
 * Ensures that the directory holds the generation to open. An older one is renamed, and its stored Raft state deleted.
 *
 * Safe to repeat after a crash. Errors: those of {@link claimFolder}; STORAGE_ERROR if a newer generation has run here.
 * @returns whether there is a directory: a replica that was never written needs none.
 */
export async function claimReplica(spec: PartitionSpec, context: PartitionContext): Promise<boolean> {
  const { topic, topicId, partition, generation, directory } = spec
  const { groupStates, fileSystem } = context
  const key = raftGroupKey(topicId, partition)
  const stored = groupStates.get(key)
  if (stored !== null && stored.generation > generation) {
    const text = `generation ${stored.generation} of ${topic}-${partition} has run here; the metadata has generation ${generation}`
    throw new StratalogError('STORAGE_ERROR', text, {
      topic,
      partition,
      hint: 'The metadata is older than the last rebuild of this replica: was it restored from an old copy of the data directory?',
    })
  }
  if (generation > 0 && stored?.generation !== generation) {
    await setAside(fileSystem, directory, topicId, stored?.generation ?? null, generation)
    if (stored !== null) await groupStates.put(key, null)
  }
  const row = groupStates.get(key)
  const mayLackFolder = isUnwritten(row) && context.features.allows('late-folders')
  if (mayLackFolder && !(spec.hasFolder ?? (await fileSystem.exists(directory)))) return false
  // If the first write was a snapshot, a crash may have come between storing its position and creating the directory.
  await claimFolder(fileSystem, spec, row === null || row.isUnwritten === true)
  return true
}

/** Removes the directories of abandoned replicas. @param names the candidates; null = list the parent directory. */
export async function removeStaleReplicas(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[] | null = null,
): Promise<void> {
  const parent = dirname(directory)
  for (const name of names ?? (await namesIn(fileSystem, parent))) {
    if (folderOfReplica(name) !== basename(directory) || name === basename(directory)) continue
    await fileSystem.removeDirectory(join(parent, name))
  }
}

/** The name without the suffix of an abandoned replica. */
export function folderOfReplica(name: string): string {
  return name.replace(STALE_SUFFIX, '')
}

/** Renames the directory of an older generation. @param stored that generation; null if unknown. */
async function setAside(
  fileSystem: FileSystem,
  directory: string,
  topicId: string,
  stored: number | null,
  generation: number,
): Promise<void> {
  if (!(await fileSystem.exists(directory))) return
  const found = await folderTopicId(fileSystem, directory)
  if (found !== null && found !== topicId) return
  const aside = `${directory}.stale-g${stored ?? generation - 1}`
  if (await fileSystem.exists(aside)) {
    // An interrupted start already renamed the old directory, so this one belongs to the new replica and is still
    // empty.
    if (stored === null) return
    await fileSystem.removeDirectory(aside)
  }
  await fileSystem.rename(directory, aside)
  await fileSystem.syncDirectory(dirname(directory))
}
