/**
 * Sets aside the replicas that a disaster recovery did not choose, and those that have diverged from their leader. They
 * may hold acknowledged records that the partition has lost, so they are kept; see set-aside-duplicates.ts.
 *
 * ```
 *  <data>/topics/<topic>-<partition>  ──>  <data>/set-aside/<topic id>-g<generation>/topics/<topic>-<partition>
 * ```
 * Each directory below `set-aside` has the layout of a data directory, so that `stratalog replay --data` reads it.
 */

import { dirname, join } from 'node:path'
import { topicPartitionKey } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { confStateOf } from 'raft-ts'
import {
  directoryTopicId,
  isMarkedDiverged,
  listDirectory,
  partitionDirectory,
  staleDirectory,
  staleGenerationOf,
  withoutStaleSuffix,
} from '../partition/replica-directory.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { replicaOn } from './own-replica.ts'
import type { ReplicaCleanupOptions } from './replica-cleanup.ts'
import { type ReplicaName, restoreReplica } from './retained-replicas.ts'
import type { TopicAssignment } from './topic-assignment.ts'

export const SET_ASIDE_DIRECTORY = 'set-aside'

/** Where the replicas of a generation are set aside, relative to the data directory. */
export function setAsidePath(topicId: string, generation: number): string {
  return join(SET_ASIDE_DIRECTORY, `${topicId}-g${generation}`)
}

/** The partitions whose stored replica on this broker is older than their last recovery, and was not its source. */
export function supersededPartitions(
  { topicId, recoveries }: TopicAssignment,
  { context }: ReplicaCleanupOptions,
): number[] {
  return [...(recoveries ?? [])].flatMap(([partition, { replica, sourceGeneration }]) => {
    const stored = context.groupStates.get(raftGroupKey(topicId, partition))
    if (stored === null || stored.generation >= replica.generation) return []
    return replica.brokerId === context.brokerId && sourceGeneration !== null ? [] : [partition]
  })
}

/** The partitions whose stored replica on this broker has diverged, and has been replaced. Errors: disk errors. */
export async function divergedPartitions(
  { topic, topicId, partitions }: TopicAssignment,
  { topicsDirectory, context }: ReplicaCleanupOptions,
): Promise<number[]> {
  const diverged: number[] = []
  for (const { partition, ...members } of partitions) {
    const stored = context.groupStates.get(raftGroupKey(topicId, partition))
    if (stored === null || stored.generation >= (replicaOn(context.brokerId, members)?.generation ?? 0)) continue
    const directory = partitionDirectory(topicsDirectory, topic, partition)
    if (await isMarkedDiverged(context.fileSystem, directory)) diverged.push(partition)
  }
  return diverged
}

/** Yields the partitions that a recovery continues from an abandoned replica here, each with its directory. */
export async function* abandonedSources(
  { topic, topicId, recoveries }: TopicAssignment,
  { topicsDirectory, context }: ReplicaCleanupOptions,
): AsyncGenerator<readonly [partition: number, directory: string]> {
  for (const [partition, { replica, sourceGeneration }] of recoveries ?? []) {
    const stored = context.groupStates.get(raftGroupKey(topicId, partition))
    if (replica.brokerId !== context.brokerId || sourceGeneration === null || stored === null) continue
    if (stored.generation <= sourceGeneration || stored.generation >= replica.generation) continue
    const directory = staleDirectory(partitionDirectory(topicsDirectory, topic, partition), sourceGeneration)
    if ((await directoryTopicId(context.fileSystem, directory)) === topicId) yield [partition, directory]
  }
}

/** Puts an abandoned replica in place of the closed one that was being rebuilt. Safe to repeat. Errors: disk and store errors. */
export async function restoreAbandoned(
  { topic, topicId }: TopicAssignment,
  [partition, source]: readonly [number, string],
  options: ReplicaCleanupOptions,
): Promise<void> {
  const { topicsDirectory, context } = options
  const { fileSystem, groupStates } = context
  const key = raftGroupKey(topicId, partition)
  const { generation, remote } = groupStates.get(key)!
  const directory = partitionDirectory(topicsDirectory, topic, partition)
  await setAside({ topic, topicId, partition }, directory, generation, options)
  const conf = { confState: confStateOf([]), confPosition: 0, pending: [] }
  const row = { generation, hardState: null, conf, flushedEnd: 0, resetTo: null }
  await groupStates.put(key, { ...row, ...(remote !== undefined && { isRemoteLost: true }) })
  context.openFiles.invalidateDirectory(source)
  await fileSystem.rename(source, directory)
  await fileSystem.syncDirectory(topicsDirectory)
}

/** Moves the directory of a closed replica, then drops its Raft state. Safe to repeat. Errors: disk and store errors. */
export async function setAsideSuperseded(
  { topic, topicId }: TopicAssignment,
  partition: number,
  options: ReplicaCleanupOptions,
): Promise<void> {
  const { topicsDirectory, context } = options
  const { fileSystem, groupStates } = context
  const key = raftGroupKey(topicId, partition)
  const replica = { topic, topicId, partition }
  await restoreReplica(replica, { fileSystem, topicsDirectory })
  const directory = partitionDirectory(topicsDirectory, topic, partition)
  await setAside(replica, directory, groupStates.get(key)?.generation ?? 0, options)
  await groupStates.put(key, null)
}

/**
 * Moves the directories of replicas that were abandoned before a recovery. They would otherwise be deleted once their
 * successor is a voter, although that may have copied a shorter log. Errors: disk errors.
 */
export async function setAsideAbandoned(
  { topic, topicId, recoveries }: TopicAssignment,
  options: ReplicaCleanupOptions,
): Promise<void> {
  if (!recoveries?.size) return
  const { topicsDirectory, context } = options
  for (const name of await listDirectory(context.fileSystem, topicsDirectory)) {
    const generation = staleGenerationOf(name)
    if (generation === null) continue
    for (const [partition, { replica }] of recoveries) {
      if (withoutStaleSuffix(name) !== topicPartitionKey(topic, partition) || generation >= replica.generation) continue
      await setAside({ topic, topicId, partition }, join(topicsDirectory, name), generation, options)
    }
  }
}

/** Does nothing to a directory that is missing, or belongs to another topic. Durable when it resolves. */
async function setAside(
  { topic, topicId, partition }: ReplicaName,
  directory: string,
  generation: number,
  { topicsDirectory, context }: ReplicaCleanupOptions,
): Promise<void> {
  const { fileSystem, openFiles, logger } = context
  if ((await directoryTopicId(fileSystem, directory)) === topicId) {
    const dataDirectory = dirname(topicsDirectory)
    let root = join(dataDirectory, setAsidePath(topicId, generation))
    // After a rollback of the store, several directories of a partition can have the same generation.
    while (await fileSystem.exists(partitionDirectory(join(root, 'topics'), topic, partition))) root += '+'
    const parent = join(root, 'topics')
    await fileSystem.makeDirectory(parent)
    for (const created of [root, dirname(root), dataDirectory]) await fileSystem.syncDirectory(created)
    openFiles.invalidateDirectory(directory)
    await fileSystem.rename(directory, partitionDirectory(parent, topic, partition))
    await fileSystem.syncDirectory(parent)
    const hint = `Export its records with \`${cli`replay ${topic} --data ${root} --unsafe-to-log-end`}\`.`
    logger.warn(
      { topic, partition, directory: root, hint },
      'a replica with records that its partition may have lost was set aside',
    )
  }
  await fileSystem.syncDirectory(topicsDirectory)
}
