/** Gives the target the staged topics by way of a restore, and removes what the stage no longer needs. */
import { partitionDirectory, readCurrentManifest, type SavedTopic, SubdirectoryStore } from '@stratalog/bucket'
import { isStratalogError } from '@stratalog/client'
import { executeRestore } from '../backup/restore.ts'
import { PartitionRestore } from '../backup/restore-partition.ts'
import { planRestore, type RestorePlan } from '../backup/restore-plan.ts'
import type { RestoreOptions } from '../backup/restore-run.ts'
import { historiesAsBackup, type RestoreSource } from '../backup/tiered-source.ts'
import { CommandError } from '../diagnostics/command-error.ts'
import { findTopic, type ImportContext, type TargetTopic } from './import-plan.ts'

/** Each attempt of a restore repeats a topic a few times itself. */
const ATTEMPTS_MAX = 20

export type WriteOptions = Pick<RestoreOptions, 'parallelism' | 'onProgress' | 'onWarning'>

/** Errors: INCOMPLETE; TOPIC_ALREADY_EXISTS if another client has written to a topic; cluster errors. */
export async function writeTopics(
  context: ImportContext,
  topics: readonly TargetTopic[],
  options: WriteOptions,
): Promise<void> {
  const { client, kafka, stage, target } = context
  const { signal } = kafka
  for (const { source, isAttached, existing } of topics) {
    const note = (await stage.readNote(source.name))!
    await stage.writeNote(source.name, {
      topicId: source.topicId,
      caughtUpAtMs: note.caughtUpAtMs,
      targetClusterId: target.clusterId,
      isAttached: isAttached || (existing !== null && note.isAttached),
    })
  }
  const staged = await historiesAsBackup(stage.storage, stage.clusterId, topics.map(savedTopicOf))
  const choice = {
    topics: [],
    renamed: {},
    withDeleted: false,
    withGroups: false,
    withAccess: false,
    withSettings: false,
  }
  const plan = { ...planRestore(staged.manifest, choice), schemas: null }
  const onWarning: WriteOptions['onWarning'] = (warning) => {
    // An import exists to keep Kafka's values.
    if (warning.code !== 'SETTING_PINNED') options.onWarning(warning)
  }
  const restoreOptions = {
    ...options,
    onWarning,
    replicationFactor: null,
    isDryRun: false,
    bytesPerSecondMax: null,
    signal,
  }
  for (let attempt = 1; ; attempt++) {
    try {
      const [failure] = (await executeRestore(client, staged.reader, plan, restoreOptions)).failures
      if (failure === undefined) return
      const hint =
        failure.code === 'BACKUP_DAMAGED'
          ? `delete that topic's directory in ${stage.storage.url}/${stage.clusterId}/topics, and no other`
          : failure.hint
      throw new CommandError('INCOMPLETE', failure.message, `${hint}; then run the command again`)
    } catch (error) {
      if (!isStratalogError(error) || error.code === 'CANCELLED' || attempt === ATTEMPTS_MAX) throw error
      if (error.retriable) continue
      if (error.code !== 'TOPIC_ALREADY_EXISTS' || error.topic === null) throw error
      await deleteUnfinished(context, staged, plan, error.topic)
      const message = `${error.topic} is written again, because an earlier attempt was interrupted, or the source topic has changed`
      onWarning({
        code: 'RESTORE_REPEATED',
        message,
        hint: 'no action is needed',
      })
    }
  }
}

function savedTopicOf({
  source,
  configs,
  inheritedConfigs,
  replicationFactor,
  isAttached,
  existing,
}: TargetTopic): SavedTopic {
  const { name, topicId, leaderIds } = source
  return {
    name,
    topicId,
    directoryName: name,
    deletedAtMs: null,
    isTiered: isAttached,
    isUploading: true,
    partitionCount: leaderIds.length,
    replicationFactor: replicationFactor ?? 0,
    hasDefaultReplicationFactor: replicationFactor === undefined,
    // A topic that was created beforehand keeps its own settings, also if it is written again.
    configs: { ...configs, ...existing?.configs },
    inheritedConfigs,
    delayedJobs: null,
  }
}

/** Deletes a topic in which a new leader has taken an offset that the import needs, unless it has other records. */
async function deleteUnfinished(
  { client, kafka }: ImportContext,
  { reader }: RestoreSource,
  plan: RestorePlan,
  name: string,
): Promise<void> {
  const { signal } = kafka
  const existing = await findTopic(client, name, signal)
  if (existing === null) return
  const planned = plan.topics.find((topic) => topic.name === name)!
  const context = { client, reader, signal, limiter: null, onWritten: () => undefined }
  for (const { partition } of existing.partitions) {
    const files = planned.partitions[partition]?.files ?? []
    if (
      await new PartitionRestore(
        context,
        { topic: name, topicId: existing.topicId, partition },
        files,
      ).hasOnlyBackupRecords()
    )
      continue
    const message = `${name}-${partition} has records in the target that Kafka does not have`
    throw new CommandError(
      'ALREADY_EXISTS',
      message,
      'stop its producers, delete it in the target, and run the command again',
    )
  }
  await client.admin.deleteTopic(name, { permanent: true, signal })
}

/** Returns false, and keeps the history of an imported topic, if its brokers are still copying it within their bucket. */
export async function removeStaged({ stage, target }: ImportContext, { source }: TargetTopic): Promise<boolean> {
  const { imported, isAttached } = (await stage.readNote(source.name))!
  const { topicId } = imported!
  for (const partition of isAttached ? source.leaderIds.keys() : []) {
    if (!(await stage.manifestOf(source, partition))?.objectCount) continue
    const directory = partitionDirectory(
      { clusterId: target.clusterId, directoryName: source.name, topicId },
      partition,
    )
    const manifest = await readCurrentManifest(new SubdirectoryStore(stage.storage, directory))
    if (manifest === null || manifest.origin !== undefined) return false
  }
  await stage.remove(source)
  return true
}
