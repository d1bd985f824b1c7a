/** Finishes the replica deletions that a crash or an error interrupted, and reports directories of unknown topics. */
import { join } from 'node:path'
import { InvariantError, topicPartitionKey } from '@stratalog/proto'
import type { PartitionContext } from '../partition/partition-types.ts'
import { isDeletedDirectory, listDirectory, withoutStaleSuffix } from '../partition/replica-directory.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import { type CleanUpContext, cleanUpTopic, loadDeletedTopics, setAsideTopic } from './deleted-topics.ts'
import { loadRetainedNames, retainedTopicIdOf } from './retained-replicas.ts'
import type { TopicAssignment } from './topic-assignment.ts'

export const NOT_REMOVED_WARNING = 'directories of a deleted topic could not be removed yet'
export const NOT_SET_ASIDE_WARNING = 'directories of a deleted topic could not be set aside yet'

export interface ReplicaCleanupOptions {
  /** `<data>/topics`. */
  readonly topicsDirectory: string
  readonly store: KeyValueStore
  readonly context: PartitionContext
}

/**
 * Finishes the interrupted deletions of topics and directories. Call it at startup, before any replica is opened.
 * @returns the ids of the topics whose directories may have been set aside (see retained-replicas.ts).
 */
export async function finishDeletions(
  assignments: readonly TopicAssignment[],
  options: ReplicaCleanupOptions,
): Promise<ReadonlySet<string>> {
  const retainedIds = await finishSettingAside(assignments, options)
  const assigned = new Set(assignments.map(({ topicId }) => topicId))
  for (const deleted of await loadDeletedTopics(options.store)) {
    // Skip a topic that is still assigned. It was deleted during startup, so it is opened first and removed later by
    // `ReplicaRegistry.remove`.
    if (!assigned.has(deleted.topicId)) await cleanUpTopic(deleted, cleanUpContext(options))
  }
  await removeLeftovers(options)
  return retainedIds
}

/** Sets aside the directories that still have a former name of their topic. Returns the ids of all such topics. */
async function finishSettingAside(
  assignments: readonly TopicAssignment[],
  options: ReplicaCleanupOptions,
): Promise<ReadonlySet<string>> {
  const retainedNames = await loadRetainedNames(options.store)
  if (retainedNames.length === 0) return new Set()
  const { fileSystem, logger } = options.context
  const currentNames = new Map(assignments.map(({ topicId, topic }) => [topicId, topic]))
  const directories = await listDirectory(fileSystem, options.topicsDirectory)
  for (const name of retainedNames) {
    if (currentNames.get(name.topicId) === name.topic) continue
    await logOnFailure(logger, name, NOT_SET_ASIDE_WARNING, () =>
      setAsideTopic(name, directories, cleanUpContext(options)),
    )
  }
  return new Set(retainedNames.map(({ topicId }) => topicId))
}

/** Logs and returns the directories that belong to no replica or retained topic. They are never deleted. */
export async function reportStrayDirectories(
  assignments: readonly TopicAssignment[],
  retainedIds: ReadonlySet<string>,
  { topicsDirectory, context }: ReplicaCleanupOptions,
): Promise<readonly string[]> {
  const known = new Set<string>()
  for (const { topic, topicId, partitionCount, partitions } of assignments) {
    for (const { partition } of partitions) known.add(topicPartitionKey(topic, partition))
    // A replica that is no longer assigned keeps its Raft state until it is deleted.
    for (let partition = 0; partition < partitionCount; partition++) {
      if (context.groupStates.get(raftGroupKey(topicId, partition))) known.add(topicPartitionKey(topic, partition))
    }
  }
  const stray = (await listDirectory(context.fileSystem, topicsDirectory)).filter(
    (name) => !known.has(withoutStaleSuffix(name)) && !retainedIds.has(retainedTopicIdOf(name) ?? ''),
  )
  if (stray.length > 0) {
    const hint = 'Nothing was removed. Move the directories away if they are not needed.'
    context.logger.warn({ folders: stray, hint }, 'found directories of unknown topics')
  }
  return stray
}

export function cleanUpContext({ store, topicsDirectory, context }: ReplicaCleanupOptions): CleanUpContext {
  const { groupStates, fileSystem, logger } = context
  return { store, groupStates, fileSystem, topicsDirectory, logger }
}

/** Runs a step and logs its failure; the next startup repeats a failed step. Only an InvariantError is rethrown. */
export async function logOnFailure(
  logger: EventLog,
  logFields: { readonly topic: string },
  failureMessage: string,
  step: () => Promise<void>,
): Promise<void> {
  try {
    await step()
  } catch (error) {
    if (error instanceof InvariantError) throw error
    logger.warn({ topic: logFields.topic, err: error }, failureMessage)
  }
}

/** Removes directories whose deletion was interrupted. Their suffix cannot occur in the name of a live partition. */
async function removeLeftovers(options: ReplicaCleanupOptions): Promise<void> {
  const { topicsDirectory, context } = options
  const { fileSystem } = context
  for (const name of await listDirectory(fileSystem, topicsDirectory)) {
    if (!isDeletedDirectory(name)) continue
    await logOnFailure(options.context.logger, { topic: name }, NOT_REMOVED_WARNING, () =>
      fileSystem.removeDirectory(join(topicsDirectory, name)),
    )
  }
}
