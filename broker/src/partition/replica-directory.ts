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
 * A replica that has lost data is replaced by one with the next generation number. A replica of an older generation
 * may have cast votes and acknowledged entries that the Raft group no longer relies on, so it must not be reopened. Its
 * directory is renamed and kept until the new replica is a voter, or a standby that has caught up.
 */

import { basename, dirname, join, sep } from 'node:path'
import { mapConcurrently, StratalogError, topicPartitionKey } from '@stratalog/proto'
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
} from '@stratalog/proto/segment-files'
import { DELETED_DIRECTORY_SUFFIX } from '../log/file-names.ts'
import { type GroupStateRow, raftGroupKey } from '../replication/raft-group-state-store.ts'
import { type FileSystem, nullIfMissing, readIfExists } from '../storage/file-system.ts'
import { writeNewFile } from '../storage/new-file.ts'
import type { PartitionContext, PartitionSpec } from './partition-types.ts'

/** `<topic>-<partition>`. */
const PARTITION_DIRECTORY = /-\d+$/
const DIVERGED_MARK = 'diverged'

export function partitionDirectory(topicsDirectory: string, topic: string, partition: number): string {
  // `Array.join` builds a flat string. A string from `path.join` or a template would also keep its parts in memory, for
  // each of thousands of idle partitions.
  return [topicsDirectory, topicPartitionKey(topic, partition)].join(sep)
}

/**
 * Ensures that the directory exists and belongs to the topic.
 *
 * @param isNew whether the partition was never written here. A missing directory is created only in that case.
 * Durability: the topic id and the entry of a new directory are synced when this resolves.
 * Errors: PARTITION_DAMAGED if the directory of a previously written partition is missing, empty or without its id; STORAGE_ERROR if
 * the directory belongs to another topic.
 */
export async function claimDirectory(
  fileSystem: FileSystem,
  location: {
    readonly topic: string
    readonly topicId: string
    readonly partition: number
    readonly directory: string
  },
  isNew: boolean,
): Promise<void> {
  const { topic, partition, topicId, directory } = location
  if (isNew && !(await fileSystem.exists(directory))) return await createDirectory(fileSystem, directory, topicId)
  const foundTopicId = await directoryTopicId(fileSystem, directory)
  if (foundTopicId === topicId) {
    // The first segment is created after the id is synced. Without one, the id may be only in the page cache.
    if (isNew && !(await hasSegments(fileSystem, directory))) await createDirectory(fileSystem, directory, topicId)
    return
  }
  const where = { topic, partition, metadata: { directory } }
  if (foundTopicId !== null) {
    throw new StratalogError('STORAGE_ERROR', `${directory} belongs to another topic, with id ${foundTopicId}`, {
      ...where,
      hint: "If another topic's name differs only in case, the disk cannot hold both: delete this topic. Otherwise move the directory away; the next start creates an empty partition.",
    })
  }
  if (await hasSegments(fileSystem, directory)) {
    const text = `${directory} contains segments but no ${PARTITION_METADATA_FILE} that identifies their topic`
    const content = JSON.stringify(encodePartitionMetadata(topicId).toString())
    const hint = `If they belong to this topic, write ${content} to that file. Otherwise move the directory away.`
    throw new StratalogError(isNew ? 'STORAGE_ERROR' : 'PARTITION_DAMAGED', text, { ...where, hint })
  }
  if (!isNew) throw new StratalogError('PARTITION_DAMAGED', `the files of ${directory} are missing`, where)
  await createDirectory(fileSystem, directory, topicId)
}

export async function hasSegments(fileSystem: FileSystem, directory: string): Promise<boolean> {
  return (await listDirectory(fileSystem, directory)).some((name) => parseSegmentFileName(name) !== null)
}

async function createDirectory(fileSystem: FileSystem, directory: string, topicId: string): Promise<void> {
  await fileSystem.makeDirectory(directory)
  const steps = [
    () => writeNewFile(fileSystem, join(directory, PARTITION_METADATA_FILE), encodePartitionMetadata(topicId)),
    () => fileSystem.syncDirectory(dirname(directory)),
  ]
  await mapConcurrently(steps, steps.length, (step) => step())
}

/** Whether `name` is a partition directory whose deletion has begun. */
export function isDeletedDirectory(name: string): boolean {
  return (
    name.endsWith(DELETED_DIRECTORY_SUFFIX) && PARTITION_DIRECTORY.test(name.slice(0, -DELETED_DIRECTORY_SUFFIX.length))
  )
}

/** The id of the topic that the directory belongs to; null if directory or id is missing. */
export async function directoryTopicId(fileSystem: FileSystem, directory: string): Promise<string | null> {
  const bytes = await readIfExists(fileSystem, join(directory, PARTITION_METADATA_FILE))
  return bytes === null ? null : decodePartitionMetadata(bytes)
}

/** Names in a directory; none if it is missing. */
export async function listDirectory(fileSystem: FileSystem, directory: string): Promise<string[]> {
  return (await fileSystem.readDirectory(directory).catch(nullIfMissing)) ?? []
}

const STALE_SUFFIX = /\.stale-g(\d+)$/

/** Whether the replica was never written, so that it needs no directory. */
export function isUnwritten(row: GroupStateRow | null): boolean {
  return row === null || (row.isUnwritten === true && row.resetTo === null)
}

/**
 * Ensures that the directory belongs to the generation in `spec`. The directory of an older generation is renamed, and
 * that generation's stored Raft state is deleted, unless a recovery takes it over.
 *
 * Safe to repeat after a crash. Fails as {@link claimDirectory} does, or with STORAGE_ERROR if a newer generation has
 * run here.
 * @returns whether the replica has a directory. A replica that was never written needs none.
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
  const takesOverLog = spec.recoveryTerm !== undefined && stored !== null
  if (generation > 0 && stored?.generation !== generation && !takesOverLog) {
    await renameAsStale(fileSystem, directory, topicId, stored?.generation ?? null, generation)
    if (stored !== null) await groupStates.put(key, null)
  }
  const row = groupStates.get(key)
  // A partition's directory is created with its first record.
  if (isUnwritten(row) && !(spec.hasDirectory ?? (await fileSystem.exists(directory)))) return false
  // If the first write was a snapshot, the broker may have crashed after storing the snapshot's position and before
  // creating the directory.
  await claimDirectory(fileSystem, spec, row === null || row.isUnwritten === true)
  return true
}

/** Records that the replica must be set aside when it is replaced. Durable when it resolves. */
export async function markDiverged(fileSystem: FileSystem, directory: string): Promise<void> {
  await fileSystem.makeDirectory(join(directory, DIVERGED_MARK))
  await fileSystem.syncDirectory(directory)
}

export function isMarkedDiverged(fileSystem: FileSystem, directory: string): Promise<boolean> {
  return fileSystem.exists(join(directory, DIVERGED_MARK))
}

/** Removes the directories of abandoned replicas. Call it only once the replica in `directory` is complete. */
export async function removeStaleReplicas(
  { fileSystem, logger }: Pick<PartitionContext, 'fileSystem' | 'logger'>,
  directory: string,
): Promise<void> {
  const parent = dirname(directory)
  for (const name of await listDirectory(fileSystem, parent)) {
    if (withoutStaleSuffix(name) !== basename(directory) || name === basename(directory)) continue
    await fileSystem.removeDirectory(join(parent, name))
    const reason = 'the replica that replaces it has caught up'
    logger.info({ directory: join(parent, name), reason }, 'an abandoned replica was deleted')
  }
}

/** The names of a partition's directories in `parent`: the replica in use first, then abandoned ones. */
export async function replicaDirectoryNames(
  fileSystem: FileSystem,
  parent: string,
  { topic, topicId, partition }: { readonly topic: string; readonly topicId: string; readonly partition: number },
): Promise<string[]> {
  const names: string[] = []
  for (const name of await listDirectory(fileSystem, parent)) {
    if (withoutStaleSuffix(name) !== topicPartitionKey(topic, partition)) continue
    if ((await directoryTopicId(fileSystem, join(parent, name))) === topicId) names.push(name)
  }
  return names
}

/** The names of the directories of all abandoned replicas in `parent`. */
export async function staleDirectoryNames(fileSystem: FileSystem, parent: string): Promise<string[]> {
  return (await listDirectory(fileSystem, parent)).filter((name) => STALE_SUFFIX.test(name))
}

/** The generation in the name of an abandoned replica's directory; null for any other name. */
export function staleGenerationOf(name: string): number | null {
  const digits = STALE_SUFFIX.exec(name)?.[1]
  return digits === undefined ? null : Number(digits)
}

/** The path of the abandoned replica of a generation. */
export function staleDirectory(directory: string, generation: number | string): string {
  return `${directory}.stale-g${generation}`
}

/** The name without the suffix of an abandoned replica. */
export function withoutStaleSuffix(name: string): string {
  return name.replace(STALE_SUFFIX, '')
}

/**
 * Renames the directory of an older generation.
 * @param oldGeneration that generation; null if unknown.
 */
async function renameAsStale(
  fileSystem: FileSystem,
  directory: string,
  topicId: string,
  oldGeneration: number | null,
  generation: number,
): Promise<void> {
  if (!(await fileSystem.exists(directory))) return
  const foundTopicId = await directoryTopicId(fileSystem, directory)
  if (foundTopicId !== null && foundTopicId !== topicId) return
  let digits = String(oldGeneration ?? generation - 1)
  // An interrupted start already renamed the old directory, so `directory` belongs to the new replica and is still empty.
  if (oldGeneration === null && (await fileSystem.exists(staleDirectory(directory, digits)))) return
  // The name is taken if the stored generation is outdated. Either directory may then have the only copy of a record.
  // A leading zero keeps the number below that of any later generation, on which `setAsideAbandoned` relies.
  while (await fileSystem.exists(staleDirectory(directory, digits))) digits = `0${digits}`
  await fileSystem.rename(directory, staleDirectory(directory, digits))
  await fileSystem.syncDirectory(dirname(directory))
}
